#include "node/joining/startup.hpp"

#include <algorithm>
#include <asio/co_spawn.hpp>
#include <exception>
#include <utility>
#include <variant>

#include "base/printable.hpp"
#include "base/random_name.hpp"
#include "base/wall_clock.hpp"
#include "node/joining/founding_note.hpp"
#include "node/joining/join_messages.hpp"
#include "node/joining/observation.hpp"
#include "node/joining/other_clusters.hpp"
#include "node/joining/other_machines.hpp"
#include "node/joining/rejoining.hpp"
#include "node/joining/start_check.hpp"
#include "node/report/log.hpp"
#include "node/report/refusals.hpp"
#include "replication/reset.hpp"
#include "settings/data_owner.hpp"
#include "transport/address.hpp"
#include "transport/coroutine.hpp"

namespace bellwether::node {
namespace {

// Members dial a missing member again within this time (transport/peer_link.cpp).
constexpr std::chrono::milliseconds dialled_within{990};
// Dead addresses delay a start by this time. A node waits longer where a missed response would make two clusters.
constexpr std::chrono::milliseconds usual_inquiry{500};
constexpr std::chrono::milliseconds careful_inquiry{2'000};
constexpr std::chrono::milliseconds successor_asked_every{250};

}  // namespace

Startup::Startup(asio::io_context& io, Options& options, OwnData& data, Reception& reception, bool is_service,
                 Events events)
    : io_(io),
      options_(options),
      data_(data),
      reception_(reception),
      is_service_(is_service),
      events_(std::move(events)),
      dialled_timer_(io),
      pause_timer_(io) {}

start_table::Flags Startup::flags() const {
  return {.has_clusterip = options_.seeds_are_given,
          .may_found = options_.make_master_on_error,
          .rejoins = options_.rejoin,
          .has_join_timeout = options_.join_timeout_is_given};
}

bool Startup::accepts_directory() {
  directory_ = data_.condition();
  if (decide(directory_, flags(), seen_).action != start_table::Action::exit) return did(data_.prepare());
  act();
  return false;
}

void Startup::begin(std::string listens_on) {
  listens_on_ = std::move(listens_on);
  if (data_.is_member())
    verdicts_ = read_verdicts(data_.directory().path(), data_.identity()->cluster, data_.identity()->id);
  dialled_timer_.expires_after(dialled_within);
  ask();
}

void Startup::on_successors(std::vector<Successor> successors, bool had_leader, Index last) {
  // The node may have become a member since its directory was opened. A successor means the same for all members.
  directory_ = start_table::Directory::with_fellows;
  successors_ = std::move(successors);
  seen_.successors = counted(successors_.size());
  had_leader_ = had_leader;
  own_ = {data_.identity()->cluster, {}, last, data_.directory().path()};
  // The running node has greeted its successors, and what responded at its start is outdated.
  findings_.clear();
  act();
}

void Startup::act() {
  using start_table::Action;
  events_.on_step();
  const start_table::Decision decision = decide(directory_, flags(), seen_);
  if (decision.stores_claim) record_claim();
  switch (decision.action) {
    case Action::ask:
      return ask_again();
    case Action::resume:
      store(decision.verdict);
      return events_.on_member();
    case Action::found:
      if (!did(data_.found_cluster())) return;
      store(decision.verdict);
      return events_.on_member();
    case Action::join:
    case Action::join_without_timeout:
      return join(decision.action == Action::join);
    case Action::join_at_clusterip: {
      const Inquiry::Finding& member = foreign_.front();
      return give_way_to({member.status.cluster, {member.status.id, member.address}});
    }
    case Action::join_claimant:
      return data_.is_member() ? give_way_to(*claimant_) : join_caller();
    case Action::join_successor:
      // The old cluster may have acknowledged writes since this start, which the successor lacks.
      (had_leader_ ? log::warn
                   : log::info)(follows_successor(data_.identity()->cluster, successors_.front()));
      if (did(data_.begin_joining(successors_.front()))) events_.restart();
      return;
    case Action::exit:
      break;
  }
  store(decision.verdict);
  const Obstacle obstacle{in_words(decision.advice), exit_status_after(decision.advice)};
  decision.greets ? greet_and_fail(obstacle) : events_.fail(obstacle);
}

// ---- observing

void Startup::ask() {
  const auto members = data_.other_members();
  auto addresses = addresses_to_ask(options_, members);
  if (members) {
    const auto add = [&](const std::string& address) {
      if (address != options_.advertise && std::ranges::count(addresses, address) == 0)
        addresses.push_back(address);
    };
    // The cause of a stored refusal or claim is greeted if it responds, and a member with a leader ends a stop by F3.
    if (const auto& refusal = verdicts_.refusal; refusal && refusal->is_by_successor) {
      add(refusal->cause.member.address);
      std::ranges::for_each(*members, add);
    }
    const auto note = read_founding_note(data_.directory().path(), data_.identity()->cluster);
    if (note && note->claimed_address == options_.advertise) add(note->claimant.member.address);
  } else {
    plan_ = plan_to_join(options_, data_.token(), data_.identity(), data_.rejoin());
    const start_table::Observation silence{.search = start_table::Search::timed_out};
    plan_.search.starts_cluster_otherwise =
        decide(directory_, flags(), silence).action == start_table::Action::found;
    addresses.insert(addresses.end(), plan_.search.seeds.begin(), plan_.search.seeds.end());
  }
  reception_.joins_as(data_.token(), options_.advertise);
  reception_.may_start_cluster(plan_.search.starts_cluster_otherwise);
  // A lone node announces itself before it asks. So of two that start together, at least one sees the other.
  reception_.announce_deciding(is_lone(directory_));
  const bool is_careful =
      members && (options_.rejoin || verdicts_.refusal || (is_lone(directory_) && options_.seeds_are_given));
  auto done = [this](const Findings& findings) {
    if (!is_stopped_) on_findings(findings);
  };
  inquiry_ = std::make_shared<Inquiry>(io_, std::move(addresses),
                                       is_careful ? careful_inquiry : usual_inquiry, std::move(done));
  inquiry_->start();
}

// Lone nodes that have seen each other pause for different times, so that one of them goes first.
void Startup::ask_again() {
  std::chrono::milliseconds pause = successor_asked_every;
  if (is_lone(directory_)) {
    reception_.announce_deciding(false);
    pause =
        std::chrono::milliseconds(random_number() % static_cast<std::uint64_t>(2 * careful_inquiry.count()));
    log::info("another node at --clusterip is starting as a cluster of its own, so this node asks again");
  } else if (!asks_until_) {
    log::info(std::string(
                  "--rejoin: this node looks for a recovered cluster until --join-timeout, and otherwise ") +
              (seen_.was_stopped ? "exits" : "resumes as the same member"));
    asks_until_ = std::chrono::steady_clock::now() + options_.join_timeout;
  }
  pause_timer_.expires_after(pause);
  pause_timer_.async_wait([this](const std::error_code& error) {
    if (!error && !is_stopped_) ask();
  });
}

void Startup::on_findings(Findings findings) {
  events_.on_step();
  if (const auto obstacle = why_not_to_start(options_, findings)) return events_.fail({*obstacle});
  findings_ = std::move(findings);
  const bool is_late = asks_until_ && std::chrono::steady_clock::now() >= *asks_until_;
  data_.is_member() ? observe_as_member() : observe_as_joiner();
  seen_.search = is_late ? start_table::Search::timed_out : start_table::Search::asked;
  seen_.is_other_deciding = std::ranges::any_of(
      inquiry_->deciding(), [this](const std::string& other) { return other != options_.advertise; });
  const start_table::Action action = decide(directory_, flags(), seen_).action;
  const bool takes_part = action == start_table::Action::resume || action == start_table::Action::join ||
                          action == start_table::Action::join_without_timeout;
  takes_part ? check_reach() : act();
}

void Startup::observe_as_member() {
  const std::string& cluster = data_.identity()->cluster;
  const replication::StableState& stable = data_.log()->state;
  const state::Tables tail = replication::tail_state_of(stable);
  own_ = {cluster, tail.former(), stable.last(), data_.directory().path()};
  // A restore writes only a base, and the first leader appends an entry. A recovery appends its own entry.
  const bool is_freshly_restored =
      !tail.former().empty() && stable.base() && stable.base()->index == stable.last();
  Surroundings around = observe(
      {cluster, tail.former(), is_freshly_restored, verdicts_, given_clusterip(options_), options_.rejoin},
      findings_);
  seen_ = around.seen;
  foreign_ = std::move(around.foreign);
  successors_ = std::move(around.successors);

  if (const auto note = read_founding_note(data_.directory().path(), cluster); note && !claimant_) {
    claimant_ = claimant_of({*note, tail.members(), options_.advertise, options_.allow_open},
                            unrelated_among(findings_, cluster, tail.former()), wall_clock_ms());
  }
  seen_.is_claimed = claimant_.has_value();
}

void Startup::observe_as_joiner() {
  const std::string& cluster = plan_.request.cluster;
  if (!cluster.empty())
    std::erase_if(findings_, [&](const auto& finding) { return finding.status.cluster != cluster; });
  foreign_ = cluster.empty() ? findings_ : Findings();
  seen_ = {.foreign_at_clusterip = count_clusters(foreign_)};
}

// A node that only its own machine can reach must not be a member beside other machines.
void Startup::check_reach() {
  if (!is_reached_from_here_only(options_, listens_on_)) return act();
  const auto members = data_.other_members();
  Findings own = findings_;
  if (members)
    std::erase_if(own, [&](const auto& other) { return other.status.cluster != data_.identity()->cluster; });
  auto addresses =
      addresses_of_members(members ? likely_addresses(options_, *members) : plan_.search.seeds, own);
  auto done = [this](const std::exception_ptr& exception, const std::vector<std::string>& elsewhere) {
    if (exception) transport::report_exception(exception, "looking where the members are");
    if (is_stopped_) return;
    if (elsewhere.empty()) return act();
    events_.fail({out_of_reach(options_, listens_on_, elsewhere), exit_status::usage});
  };
  asio::co_spawn(io_, on_other_machines(std::move(addresses), usual_inquiry), std::move(done));
}

// ---- acting

// A full disk must not keep a node from starting, and a node that refuses exits anyway. So an error is only reported.
void Startup::store(start_table::Verdict verdict) {
  if (verdict == start_table::Verdict::none) return;
  verdicts_ =
      verdicts_after(verdicts_, verdict, cause_of_refusal(successors_, foreign_), given_clusterip(options_));
  const auto stored =
      write_verdicts(data_.directory().path(), data_.identity()->cluster, data_.identity()->id, verdicts_);
  if (!stored)
    log::warn("this node cannot record which cluster it serves, so its next start may decide differently: " +
              stored.error().what);
}

void Startup::record_claim() {
  const std::filesystem::path& directory = data_.directory().path();
  const auto note = read_founding_note(directory, data_.identity()->cluster);
  if (!note || !claimant_ || note->claimed_address == options_.advertise) return;
  const auto stored = store_claim(directory, *note, options_.advertise, *claimant_);
  if (!stored) log::error(stored.error().what);
}

// Only members that have responded are greeted.
void Startup::greet_and_fail(const Obstacle& obstacle) {
  Findings others = findings_;
  std::erase_if(others, [this](const auto& other) { return other.status.cluster == own_.cluster; });
  if (others.empty()) return events_.fail(obstacle);
  // Other lone nodes need not wait for this one any longer.
  reception_.announce_deciding(false);
  Hello hello;
  hello.version_max = state::newest_level;
  hello.cluster = own_.cluster;
  hello.former = own_.former;
  hello.epoch = data_.identity()->epoch;
  hello.from = data_.identity()->id;
  hello.address = options_.advertise;
  const auto done = [this, obstacle, pending = std::make_shared<std::size_t>(others.size())] {
    if (--*pending == 0 && !is_stopped_) events_.fail(obstacle);
  };
  for (const auto& other : others) greet(io_, other.own_address(), hello, done);
}

void Startup::join(bool has_timeout) {
  // This comes before the request, because an id that was given to a node that cannot use its directory is wasted.
  if (!did(data_.make_way_for_join())) return;
  if (directory_ == start_table::Directory::removed) {
    log::info("--rejoin: " + name_of(data_.identity()->id) +
              " was removed from its cluster; this node joins it again as a new member");
  } else if (directory_ == start_table::Directory::empty && !has_searched_twice_) {
    log::info(introduction(options_, data_.directory().path(), plan_.search, findings_));
    events_.on_newcomer();
  }
  if (!has_timeout) plan_.search.waits_for = whom_it_waits_for(*data_.identity());
  // The cluster that was found is the one to join, whatever happens meanwhile.
  if (!findings_.empty()) {
    plan_.request.cluster = findings_.front().status.cluster;
    plan_.search.starts_cluster_otherwise = false;
  }
  joiner_ = std::make_shared<Joiner>(io_, plan_.request, plan_.search,
                                     [this](Joiner::Outcome outcome) { on_joined(std::move(outcome)); });
  // The joiner may finish at once, and on_joined() then releases it.
  const std::shared_ptr<Joiner> joiner = joiner_;
  joiner->start();
}

bool Startup::end_soon() {
  is_ending_ = true;
  if (joiner_) joiner_->end_soon();
  return joiner_ != nullptr;
}

void Startup::on_joined(Joiner::Outcome outcome) {
  events_.on_step();
  joiner_.reset();
  if (is_stopped_) return;
  if (const auto* joined = std::get_if<Joined>(&outcome)) {
    if (!did(data_.become(*joined))) return;
    store(start_table::Verdict::serves);
    return events_.on_member();
  }
  if (std::holds_alternative<Joiner::Undecided>(outcome)) {
    return events_.fail(
        {"stopped while it joined, and no member said in time whether this node is one now. It is one if "
         "bellwetherctl members shows " +
         options_.advertise + ": then start it again, or remove it with bellwetherctl remove ID"});
  }
  if (is_ending_) return events_.on_ended();
  if (const auto* outdated = std::get_if<Joiner::LeaderBelowFloor>(&outcome))
    return events_.fail({outdated->why, exit_status::usage});
  if (const auto* refused = std::get_if<Joiner::Refused>(&outcome))
    return events_.fail({"the join was refused: " + refused->why});
  unreached_ = std::get<Joiner::Unreached>(std::move(outcome));
  // This node may be a member that has lost its disk. Its cluster then dials it, and must not get a rival.
  dialled_timer_.async_wait([this](const std::error_code& error) {
    if (!error && !is_stopped_) on_silence();
  });
}

void Startup::on_silence() {
  if (const auto& hello = reception_.last_hello();
      hello && !claimant_ && directory_ == start_table::Directory::empty) {
    // The caller's cluster may have come up at --clusterip just after the last attempt.
    if (options_.seeds_are_given && !std::exchange(has_searched_twice_, true)) return ask();
    claimant_ = {hello->cluster, {hello->from, hello->address}};
    seen_.is_claimed = true;
  }
  seen_.search = start_table::Search::timed_out;
  act();
}

void Startup::join_caller() {
  log::warn("this node creates no cluster, because " + describe_claim(options_, *claimant_) +
            ". It joins that cluster as a new member. For a separate cluster, use another --myport");
  options_.seeds.clear();
  if (const auto member = transport::parse_address(claimant_->member.address))
    options_.seeds.push_back(*member);
  options_.seeds_are_given = true;
  options_.make_master_on_error = false;
  has_searched_twice_ = true;
  ask();
}

void Startup::give_way_to(const Successor& other) {
  const std::string why = claimant_ ? describe_claim(options_, *claimant_)
                                    : "--clusterip leads to cluster " + printable(other.cluster);
  log::warn(why + ". This node stops serving cluster " + data_.identity()->cluster +
            (directory_ == start_table::Directory::lone_unused ? ", to which no client has written"
                                                               : " because of --rejoin") +
            ". It keeps that data aside, and joins cluster " + printable(other.cluster) + " as a new member");
  if (did(data_.begin_joining(other))) events_.restart();
}

std::string Startup::in_words(start_table::Advice advice) const {
  using enum start_table::Advice;
  const std::filesystem::path& directory = data_.directory().path();
  switch (advice) {
    case name_one_cluster:
      return why_not_to_join(foreign_).value_or("");
    case name_the_claimant:
      return claimant_is_not_named(options_, *claimant_,
                                   data_.is_member() ? directory : std::filesystem::path());
    case rejoin_or_recover:
      return with_way_out(*data_.damage(), directory);
    case rejoin_after_removal:
      return name_of(data_.identity()->id) +
             " was removed from its cluster and does not come back by itself: with --rejoin it joins again "
             "as a "
             "new member, and what is in " +
             directory.string() + " is kept aside";
    case rejoin_successor:
      return stopped_by_successors(own_,
                                   successors_.empty() ? std::vector{verdicts_.refusal->cause} : successors_);
    case settle_the_claim:
      return claim_needs_operator(options_, *claimant_, data_.identity()->cluster, directory);
    case choose_a_cluster:
    case discard_unused_cluster:
      return beside_foreign(advice);
    case start_a_member:
    case none:
      break;
  }
  return nobody_responded();
}

std::string Startup::beside_foreign(start_table::Advice advice) const {
  if (foreign_.empty()) return two_clusters(advice, own_, verdicts_.refusal->cause, nullptr);
  const Inquiry::Finding& other = foreign_.front();
  return two_clusters(advice, own_, {other.status.cluster, {other.status.id, other.own_address()}},
                      &other.status);
}

std::string Startup::nobody_responded() const {
  const std::string& tried = unreached_.tried;
  if (data_.rejoin()) {
    return "this node joins again as a new member (--rejoin), and no member could be reached: " + tried +
           "; start the others first, or name one by --clusterip. What is in its directory stays as it is "
           "until "
           "then. If that is the only copy: " +
           recover_command(data_.directory().path());
  }
  if (const auto& identity = data_.identity()) {
    const auto* how = directory_ == start_table::Directory::left ? " left" : " was removed from";
    return name_of(identity->id) + how + " its cluster, and no member could be reached: " + tried +
           "; start one of the members that remained first: " + names_of(identity->contacts);
  }
  if (!unreached_.has_met_strangers) return nobody_to_join(plan_.search, tried, is_service_);
  return "no member admitted this node: " + tried +
         ". A node of the same cluster needs the same --secret file: copy it from a member to this machine";
}

bool Startup::did(const OwnData::Done& done) const {
  if (!done)
    events_.fail(
        {settings::with_permission_advice(done.error().why, options_.data_directory), done.error().status});
  return done.has_value();
}

}  // namespace bellwether::node

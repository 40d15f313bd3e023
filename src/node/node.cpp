#include "node/node.hpp"

#include <unistd.h>

#include <algorithm>
#include <limits>
#include <utility>

#include "base/random_name.hpp"
#include "base/version.hpp"
#include "base/wall_clock.hpp"
#include "node/joining/kept_copies.hpp"
#include "node/joining/start_check.hpp"
#include "node/options/host_names.hpp"
#include "node/report/exit_status.hpp"
#include "node/report/floor.hpp"
#include "node/report/log.hpp"
#include "node/report/member_metrics.hpp"
#include "node/report/refusals.hpp"
#include "node/report/story.hpp"
#include "settings/shell_word.hpp"
#include "transport/address.hpp"

namespace bellwether::node {
namespace {

OwnName own_name(const Options& options, const storage::Identity& identity,
                 const replication::StableState& stable) {
  OwnName own;
  own.cluster = identity.cluster;
  own.epoch = identity.epoch;
  own.former = stable.decided_state().former();
  own.key = identity.key;
  own.id = identity.id;
  own.incarnation = random_number();
  own.address = options.advertise;
  own.priority = options.priority;
  own.name = member_name(options);
  own.outside_address = options.advertise_outside;
  own.rack = options.rack;
  own.release = version_with_commit();
  own.shared_flags = shared_flags(options);
  return own;
}

// A snapshot has the store and its history, which must stay well below limits::snapshot_bytes_max.
constexpr std::uint64_t history_room_bytes_max = 512 * limits::mib;

replication::Options core_options(const Options& options, const storage::Identity& identity,
                                  const storage::LogStore& store) {
  replication::Options core;
  core.self = identity.id;
  core.incarnation = random_number();
  core.priority = options.priority;
  core.heartbeat = static_cast<replication::Ticks>(options.heartbeat.count());
  core.evict_rounds = options.evict_rounds;
  core.serves_strangers = options.allow_open;
  core.paces_producers = !options.no_pacing;
  core.makes_logs = !options.no_new_logs;
  core.new_topics = {options.default_partitions,
                     static_cast<std::uint64_t>(options.default_retention.count()),
                     options.default_retention_bytes};
  core.prefix_limits = options.prefix_limits;
  core.retain_bytes = options.retention.bytes;
  core.has_archive = store.archive() != nullptr;
  core.store_bytes_max = options.store_bytes;
  core.history.bytes_max = options.store_bytes / 4;
  core.history.room_bytes = std::min(options.store_bytes, history_room_bytes_max);
  for (const auto& [id, address] : identity.contacts) {
    if (id != identity.id) core.contacts.insert(id);
  }
  return core;
}

asio::awaitable<void> drain_nothing() { co_return; }

std::unique_ptr<Printer> printer_for(const Options& options) {
  if (options.quiet) return nullptr;
  return std::make_unique<Printer>(STDOUT_FILENO, [](std::uint64_t skipped) {
    log::warn(std::to_string(skipped) + " messages were not printed: nobody reads stdout fast enough");
  });
}

std::vector<std::string> seed_addresses(const Options& options) {
  std::vector<std::string> addresses;
  for (const auto& seed : options.seeds) addresses.push_back(transport::to_string(seed));
  return addresses;
}

// A process is taken for dead when it is not heard for that long; its id is free for the next start then.
std::chrono::milliseconds alive_within(const Options& options) {
  return std::max(options.heartbeat * 5, std::chrono::milliseconds(500));
}

}  // namespace

Node::Node(asio::io_context& io, const Options& options, storage::DataDirectory& directory,
           storage::Identity identity, storage::LogStore& store, const replication::StableState& stable,
           Metrics& metrics, const SecurityWatch& door, Events events)
    : io_(io),
      directory_(directory),
      identity_(std::move(identity)),
      own_(own_name(options, identity_, stable)),
      addresses_(own_.id, own_.address, identity_.contacts),
      levels_(directory.path(), own_.cluster),
      metrics_(metrics),
      events_(std::move(events)),
      printer_(printer_for(options)),
      notices_(identity_.id, options.heartbeat, options.stays_learner),
      setup_(identity_.id, options),
      peers_(io, own_, directory.path(), peer_events()),
      inbound_(own_, alive_within(options)),
      engine_(io, core_options(options, identity_, store), stable, store, engine_events()),
      repairs_(io, engine_, [this] { on_readable(); }),
      compactor_(io, own_.id, engine_, engine_events().send, [this] { on_readable(); }),
      copies_(engine_, directory.path(), identity_),
      catch_up_(identity_.id),
      member_states_(
          own_.id, own_.outside_address, own_.rack, options.heartbeat,
          [this](NodeId peer) { return peers_.is_down(peer); },
          service::Waits::limit_for(options.session_ttl_min, options.heartbeat)),
      uplink_(io, own_.id, engine_.replica(), peers_,
              std::bind_front(&MemberStates::on_uplink, &member_states_), options.spread_consumers),
      service_(io, status_source(options, door), engine_, member_states_, options.keyring, events_.on_revoked,
               events_.other_limits),
      dispatcher_(io, own_, engine_, service_, inbound_, metrics, dispatcher_events()),
      link_watch_(io, own_.address, addresses_.wanted(), refusals_),
      rivals_(directory.path(), own_.cluster),
      recovered_elsewhere_(given_clusterip(options), options.rejoin, rivals_.all(), options.heartbeat),
      rejoins_(options.rejoin),
      is_dev_(options.is_dev),
      search_(io, seed_addresses(options),
              [this](const std::vector<Inquiry::Finding>& findings) { on_answers(findings); }),
      other_clusters_(io, seed_addresses(options), options.seeds_are_given, hello_to(own_, nobody),
                      contact_events()),
      claims_(io, options, directory.path(), own_.cluster, claim_events()) {
  names_.hear(own_.id, own_.address, own_.priority);
  people_call_[own_.id] = own_.name;
  service_.measure_disk(directory.path());
  service_.complete_vitals_by([this](service::Vitals& vitals) {
    setup_.add_to(vitals);
    vitals.other_cluster_at = other_clusters_.found_at();
    vitals.consumers_limited_for = uplink_.limited_for();
    vitals.could_spread_consumers = uplink_.could_spread();
    vitals.slow_sync = metrics_.slow_syncs().usual_if_slow(SlowSyncs::Clock::now());
  });
  follow_configuration();
  engine_.step()->on_remembered_levels(levels_.all());
  // The first round of heartbeats listens for other members, which a node with --dev never has.
  if (is_dev_) engine_.advance_clock(options.heartbeat);
  metrics_.add([this](metrics::Exposition& exposition) { tell_metrics(exposition); });
  if (options.bucket) service_.start_backup(io, options, identity_.cluster);
}

StatusSource Node::status_source(const Options& options, const SecurityWatch& door) const {
  return {.replica = engine_.replica(),
          .self = identity_.id,
          .heartbeat = options.heartbeat,
          .cluster = identity_.cluster,
          .door = &door,
          .refusals = &refusals_,
          .names = &people_call_,
          .links = &link_watch_,
          .is_cut_off = [this](NodeId peer) { return peers_.is_stalled(peer); }};
}

Engine::Events Node::engine_events() {
  Engine::Events events;
  events.send = [this](NodeId to, Message message) {
    if (auto* heartbeat = std::get_if<HeartbeatRequest>(&message)) {
      heartbeat->report = service_.own_report();
      setup_.add_to(heartbeat->report);
      heartbeat->report.full_uplink_rate = member_states_.uplink().full_rate;
    }
    peers_.send(to, std::move(message));
  };
  events.on_installed = [this](const replication::Snapshot& snapshot) { on_installed(snapshot); };
  events.on_decided = [this](const replication::DecidedEntry& decided) { on_decided(decided); };
  events.on_appended = [this](const Entry& entry) { service_.on_appended(entry); };
  events.on_answer = [this](const Asker& asker, const replication::Answer& answer) {
    if (std::holds_alternative<replication::JoinDone>(answer)) levels_.note(engine_.replica().levels());
    dispatcher_.on_answer(asker, answer);
  };
  events.on_role_change = [this](const replication::RoleChange& change) {
    metrics_.on_role_change(change.role);
  };
  events.on_repaired = [this](std::vector<replication::RepairedEntry> entries) {
    repairs_.on_repaired(std::move(entries));
  };
  events.on_notice = [](const std::string& text) { log::info(text); };
  events.on_step = [this] { on_step(); };
  events.linked_at = [this](NodeId peer) { return peers_.is_up(peer) ? peers_.reached_at(peer) : ""; };
  return events;
}

Peers::Events Node::peer_events() {
  Peers::Events events;
  events.on_up = [this](NodeId peer, const Hello& theirs) {
    learn_levels(peer, theirs);
    refusals_.erase(peer);
    recovered_elsewhere_.on_member_up({peer, theirs.address});
    other_clusters_.on_member_at(theirs.address);
    id_conflict_.on_up(peer);
    link_watch_.links().on_up(peer, OneWayLinks::Clock::now());
    member_states_.on_reached(peer, peers_.remembered().of(peer));
    engine_.step()->on_link_up(peer);
  };
  events.on_down = [this](NodeId peer) {
    id_conflict_.on_down(peer);
    link_watch_.links().on_down(peer);
    engine_.step()->on_link_down(peer);
  };
  events.on_stuck = [this](NodeId peer, bool is_stuck) { engine_.step()->on_link_stuck(peer, is_stuck); };
  events.on_refused = [this](NodeId peer, const ErrorAnswer& why) { on_refused(peer, why); };
  return events;
}

Dispatcher::Events Node::dispatcher_events() {
  Dispatcher::Events events;
  events.on_hello = [this](const Hello& hello) { on_hello(hello); };
  events.on_hello_of_other_cluster = [this](const Hello& hello, bool is_authenticated) {
    claims_.on_hello_of_other_cluster(hello, is_authenticated);
  };
  events.on_accept = [this](const Accept& accept) { member_states_.on_accept(accept); };
  events.on_heartbeat = [this](NodeId from, const HeartbeatRequest& heartbeat) {
    member_states_.on_heartbeat(from, heartbeat);
    setup_.on_heartbeat(from, heartbeat.report);
    link_watch_.links().on_heartbeat(from, peers_.is_stalled(from), OneWayLinks::Clock::now());
    if (heartbeat.stops) engine_.step()->on_stopped(from);
    engine_.step()->on_scarce_space(from, heartbeat.report.is_space_scarce);
    engine_.step()->on_scarce_space(own_.id, service_.own_report().is_space_scarce);
  };
  events.purge_files = [this](Index index) { return copies_.purge(compactor_.purge(index)); };
  events.on_silent = [this](NodeId peer) {
    peers_.on_silent(peer);
    link_watch_.links().on_closed(peer);
  };
  return events;
}

AddressClaims::Events Node::claim_events() {
  AddressClaims::Events events;
  events.tail_state = [this]() -> const state::Tables& { return engine_.replica().tail_state(); };
  events.on_claimed = [this](const Result<void>& stored) {
    if (departure_ || is_given_up_) return;
    give_up_cluster();
    events_.on_claimed(stored);
  };
  events.on_contact = [this](const Contact& other, Encounter how) { other_clusters_.meet(other, how); };
  return events;
}

OtherClusters::Events Node::contact_events() {
  OtherClusters::Events events;
  events.state = [this]() -> const state::Tables& { return engine_.replica().decided_state(); };
  events.on_asked = [this](const std::vector<Inquiry::Finding>& findings) {
    if (rejoins_) look_for_successors(findings);
  };
  events.on_successor = [this](const std::string& cluster) {
    recovered_elsewhere_.note_possible_rival(cluster);
    // A node alone makes no steps.
    follow_successors();
  };
  return events;
}

void Node::on_installed(const replication::Snapshot& snapshot) {
  service_.on_installed();
  const std::string text = "a snapshot has replaced the log up to entry " + std::to_string(snapshot.index);
  if (engine_.replica().keeps_archive()) return log::info(text);
  log::info(text + ": the earlier messages of all topics are not kept here" +
            (printer_ ? ", nor printed" : ""));
}

void Node::on_decided(const replication::DecidedEntry& decided) {
  service_.on_decided(*decided.entry);
  metrics_.on_decided(*decided.entry);
  if (printer_ && engine_.replica().role() == replication::Role::leader)
    printer_->print(decided.offset, decided.entry);
  notices_.on_decided(decided, engine_.replica());
}

// ---- entries that cannot be read any more
void Node::on_damage(const storage::Damage& damage) {
  if (repairs_.on_damage(damage)) return;
  log::fatal("this node cannot read its uncommitted entries, and stops: " + damage.what);
  engine_.stop();
  events_.on_exit(exit_status::failed);
}

void Node::on_readable() {
  const auto step = engine_.step();
  service_.tails().on_readable();
}

void Node::on_step() {
  follow_configuration();
  names_.correct(*engine_.step());
  member_states_.on_step(engine_.replica(), engine_.step_began());
  engine_.store().expect_consumers(engine_.replica().leader() == own_.id || !own_.rack.empty() ||
                                   uplink_.always_spreads());
  service_.on_step();
  compactor_.on_step();
  if (!departure_) copies_.on_step(member_states_);
  notices_.on_step(engine_.replica());
  catch_up_.on_step(engine_.replica(), engine_.store(), member_states_.own_state(),
                    member_states_.committed());
  metrics_.on_step(engine_.replica().leader());
  const auto leader = engine_.replica().leader();
  had_leader_ = had_leader_ || leader;
  // Another member may name a leader that is below the floor.
  if (is_starting_ && leader) is_starting_ = *leader != own_.id && !peers_.is_up(*leader);
  if (!departure_) search_.on_step(leader && !is_starting_, addresses_.wanted());
  if (!departure_ && identity_.membership == storage::Membership::leaving && is_sure_to_stay())
    write_membership(storage::Membership::member);  // the leave of an earlier process came to nothing
  if (engine_.replica().is_removed() && !std::exchange(removed_, true)) on_removed();
  if (engine_.replica().is_of_another_history() && !std::exchange(is_outvoted_, true)) on_other_history();
  if (rejoins_ && !gives_up_its_log_ && engine_.replica().is_left_behind()) on_left_behind();
  follow_successors();
}

// A removal may be in the log still when a leader is elected, and be decided after that. It stands before the entries of that
// leader: once one of these is decided, whoever is a member was not removed.
bool Node::is_sure_to_stay() const {
  const auto& replica = engine_.replica();
  const Index decided = replica.decided();
  return replica.leader() && decided > replica.base() &&
         replica.ballot_at(decided) == replica.leader_ballot() &&
         replica.tail_state().members().has(identity_.id);
}

void Node::tell_metrics(metrics::Exposition& exposition) {
  const auto& replica = engine_.replica();
  const auto& store = engine_.store();
  Holdings holdings;
  holdings.log_bytes = store.position_behind(replica.last()) - store.position_behind(replica.base()) +
                       engine_.disk_report().archive_bytes;
  holdings.unsynced_bytes = store.unsynced_bytes();
  holdings.undecided_bytes = replica.undecided_bytes();
  add_member(exposition, service_.standing(), holdings);
  exposition.gauges("bellwether_member_info", "1, with the ids of this member and of its cluster.",
                    {{{{"member", std::to_string(number(own_.id))}, {"cluster_id", own_.cluster}}, 1}});
  add_limited_clients(exposition, engine_.paced_by(), uplink_.limited_for());
  exposition.gauge("bellwether_full_uplink_bytes_per_second",
                   "The rate at which this node's uplink has limited its consumers within ten minutes, or 0.",
                   static_cast<double>(member_states_.uplink().full_rate));
  service_.tell_capacity(exposition);
  add_store(exposition, replica.store(), service_.store_watches());
  add_transactions(exposition, replica.decided_state().transactions());
}

// ---- members
void Node::on_hello(const Hello& hello) {
  peers_.on_hello(hello);
  other_clusters_.on_member_at(hello.address);
  setup_.on_hello(hello);
  link_watch_.links().on_accepted(hello.from);
  names_.hear(hello.from, hello.address, hello.priority);
  people_call_[hello.from] = hello.name;
  member_states_.on_hello(hello.from, hello.outside_address, hello.rack, hello.release);
  learn_levels(hello.from, hello);
  if (const auto wrong = clocks_.hear(hello.from, hello.clock_ms, wall_clock_ms())) log::warn(*wrong);
}

void Node::learn_levels(NodeId peer, const Hello& hello) {
  const auto step = engine_.step();
  step->on_level(peer, hello.version_max);
  step->on_remembered_levels(hello.levels);
  levels_.note(engine_.replica().levels());
}

void Node::on_refused(NodeId peer, const ErrorAnswer& why) {
  if (is_given_up_) return;
  const bool is_outdated = is_from_below_floor(why);
  const std::string text =
      is_outdated ? below_floor_text("that node") : why.message + (why.hint.empty() ? "" : "; " + why.hint);
  const bool is_member = engine_.replica().tail_state().members().has(peer);
  if (std::exchange(refusals_[peer], text) != text && is_member)
    log::warn((is_outdated ? "no link to " + name_of(peer) + ": " : name_of(peer) + " refuses this node: ") +
              text);
  if (why.code == ErrorCode::id_in_use && id_conflict_.on_id_in_use(IdConflict::Clock::now()))
    return on_stolen_id(peer);
  if (!why.recovered_as.empty() && addresses_.wanted().contains(peer)) {
    const std::string address = addresses_.wanted().at(peer);
    recovered_elsewhere_.hear({why.recovered_as, {peer, address}});
    // A newcomer dials former members while it copies the log, so only a voter's contact counts.
    if (engine_.replica().tail_state().members().is_voter(own_.id))
      other_clusters_.meet({why.recovered_as, {own_.cluster}, address, address}, Encounter::at_known_address);
  }
  follow_successors();
  if (why.code != ErrorCode::removed) return;
  engine_.step()->on_message(peer, Removed{});
}

void Node::follow_configuration() {
  if (!addresses_.follow(engine_.replica())) return;
  names_.on_configuration();
  peers_.set_wanted(addresses_.wanted());
}

void Node::on_answers(const std::vector<Inquiry::Finding>& findings) {
  if (departure_) return;
  const auto why = why_not_to_follow(own_.cluster, engine_.replica().promised(), findings);
  if (why && is_starting_ && !is_given_up_) {
    give_up_cluster();
    return events_.on_leader_below_floor(*why);
  }
  look_for_successors(findings);
  if (engine_.replica().tail_state().members().is_voter(own_.id)) other_clusters_.meet(findings);
  auto found = addresses_in(findings, identity_.cluster);
  if (addresses_.hear(std::move(found), engine_.replica())) peers_.set_wanted(addresses_.wanted());
}

// A program below the floor stops no running member, not even as the survivor of a recovery (KV17).
void Node::look_for_successors(std::vector<Inquiry::Finding> findings) {
  std::erase_if(findings, [this](const Inquiry::Finding& finding) {
    return !is_starting_ && finding.status.cluster != own_.cluster && is_below_floor(finding.status);
  });
  recovered_elsewhere_.hear(own_.cluster, findings);
}

// ---- the end
void Node::depart(Departure::Way way) {
  if (departure_) return;
  service_.leave();
  service_.finish_backup([this, way] {
    if (!removed_) begin_departure(way);
  });
}

void Node::begin_departure(Departure::Way way) {
  other_clusters_.stop();
  // The departure waits for these takes together with the forwarded writes, and admits no new ones.
  service_.forwarded_writes().close();
  service_.end_takes();
  // Noted first: this process may end before it hears that the cluster has removed it. A disk that takes no writes would
  // hold up the leave itself.
  if (way == Departure::Way::leave && !engine_.replica().disk_stalled())
    write_membership(storage::Membership::leaving);
  // The service ends before the clients' connections do, as in a stop without syslog. Otherwise a blocking query would get
  // no response, and a client that waits for an etcd lock would lose its position. Appends still work after that.
  auto announce = [this] {
    service_.end();
    announce_stop();
  };
  // A node with --dev is about to remove its data, so it has no reason to wait for syslog's senders.
  auto drain = [this, announce] { return is_dev_ ? drain_nothing() : events_.drain_syslog(announce); };
  departure_ = std::make_shared<Departure>(io_, identity_.id, engine_, service_.tails(),
                                           service_.forwarded_writes(), std::move(drain),
                                           [this](Departure::Result result) { on_departed(result); });
  departure_->begin(way);
}

// The other members stop naming this one to clients.
void Node::announce_stop() {
  for (const auto& [id, address] : addresses_.wanted())
    peers_.send(id, HeartbeatRequest{.lost = std::nullopt, .stops = true});
}

void Node::on_departed(Departure::Result result) {
  service_.end();
  engine_.step()->give_up();
  engine_.write_checkpoint();  // here, where the log has all that it covers
  engine_.stop();
  announce_stop();
  if (result == Departure::Result::left) {
    mark(storage::Membership::left);
    constexpr std::uint64_t mib = 1024 * 1024;
    log::info("left the cluster. A next start joins it as a new member, and keeps the " +
              std::to_string(bytes_on_disk(directory_.path()) / mib) + " MiB in " +
              directory_.path().string() +
              " until it has caught up. To restart a node as the same member, stop it with SIGTERM: kill, or "
              "systemctl stop");
  } else if (result == Departure::Result::stopped) {
    if (identity_.membership == storage::Membership::leaving) write_membership(storage::Membership::member);
    log::info(is_dev_ ? "stopped; the temporary data is removed"
                      : "stopped; this node stays a member and resumes when it is started again");
  }
  events_.on_exit(result == Departure::Result::still_member ? exit_status::failed : exit_status::done);
}

void Node::on_removed() {
  if (departure_) return;  // which waits for exactly that
  if (identity_.membership == storage::Membership::leaving) {
    log::info(
        "this node was leaving when it was stopped the last time, and the cluster has removed it since");
    mark(storage::Membership::left);
    return events_.on_exit(exit_status::done);
  }
  log::error(
      "this node was removed from the cluster and stops; it joins again, as a new member, only if it is "
      "started with --rejoin");
  mark(storage::Membership::removed);
  service_.tails().end_all("removed");
  events_.on_exit(exit_status::removed);
}

// OC9. Its messages may be nowhere else, so nothing of them is touched before a person has looked.
void Node::on_other_history() {
  if (departure_) return;
  std::vector<LeaderInfo> others;
  Index first = std::numeric_limits<Index>::max();
  for (const auto& [id, index] : engine_.replica().strangers()) {
    others.push_back(member_info(engine_.replica(), id));
    first = std::min(first, index);
  }
  log::fatal(
      "this node has committed other entries than " + names_of(others) + ", entry " + std::to_string(first) +
      " among them, and stops: its disk or theirs went back to an old copy. Messages near that entry may be "
      "nowhere else: bellwetherctl inspect " +
      settings::shell_word(directory_.path().string()) + " --dump FROM TO shows them. " +
      (rejoins_ ? "--rejoin: this node joins as a new member, and its old data is kept aside"
                : "Started with --rejoin it joins as a new member, and its old data is kept aside"));
  gives_up_its_log_ = rejoins_;
  service_.tails().end_all("leaving");
  events_.on_exit(exit_status::other_history);
}

// Without --rejoin it waits for the voter that may know more.
void Node::on_left_behind() {
  if (departure_) return;
  log::warn(
      why_in_doubt(engine_.replica()) +
      ". A majority goes on. --rejoin: this node joins as a new member, and its old data is kept aside");
  gives_up_its_log_ = true;
  service_.tails().end_all("leaving");
  events_.on_exit(exit_status::failed);
}

void Node::follow_successors() {
  const auto successors =
      recovered_elsewhere_.on_step(engine_.replica().leader().has_value(), RecoveredElsewhere::Clock::now());
  rivals_.write(recovered_elsewhere_.rivals());
  if (successors.empty() || departure_ || removed_ || is_given_up_) return;
  give_up_cluster();
  events_.on_successors(successors, had_leader_, engine_.replica().last());
}

void Node::give_up_cluster() {
  is_given_up_ = true;
  service_.tails().end_all("leaving");
  engine_.stop();
}

// Nothing is handed over: the members do not hear this process.
void Node::on_stolen_id(NodeId peer) {
  if (departure_) return;
  log::fatal(
      "another process runs as " + names_of({member_info(engine_.replica(), identity_.id)}) + ", " +
      names_of({member_info(engine_.replica(), peer)}) +
      " says, and this one stops: " + directory_.path().string() +
      " is a copy, or the copied one. Two nodes must not run on copies of one data directory; the copy has "
      "to be deleted");
  service_.tails().end_all("leaving");
  engine_.stop();
  events_.on_exit(exit_status::failed);
}

void Node::mark(storage::Membership membership) {
  identity_.contacts.clear();
  for (const auto& [id, member] : engine_.replica().tail_state().members().all()) {
    if (id != identity_.id) identity_.contacts.emplace_back(id, member.address);
  }
  write_membership(membership);
}

void Node::write_membership(storage::Membership membership) {
  identity_.membership = membership;
  const auto written = directory_.write_identity(identity_);
  if (!written) log::error(written.error().what);
}

}  // namespace bellwether::node

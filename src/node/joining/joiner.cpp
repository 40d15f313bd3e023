#include "node/joining/joiner.hpp"

#include <algorithm>
#include <asio/this_coro.hpp>
#include <utility>

#include "client/member_connection.hpp"
#include "node/joining/start_check.hpp"
#include "node/report/floor.hpp"
#include "node/report/log.hpp"
#include "protocol/error_answer.hpp"
#include "transport/coroutine.hpp"
#include "transport/replicas.hpp"

namespace bellwether::node {
namespace {

using std::chrono::milliseconds;

constexpr milliseconds answer_within{2'000};
constexpr milliseconds ask_again_after{100};
constexpr milliseconds dial_again_after{250};
// A later look-up also finds the replicas that have started since.
constexpr milliseconds look_up_again_after{1'000};
constexpr milliseconds makes_way_at_least{1'000};
// How long a node that is to end waits for the answer to a question under way, and for a decision that has begun.
constexpr milliseconds last_answer_within{300};
constexpr milliseconds decided_within{5'000};
// A node that never gives up soon says for which members it waits, unless one of them answers at once. After a minute, which
// is longer than a person needs to start some terminals or a machine, the node also says what to do if none will ever come
// back.
constexpr milliseconds says_whom_after{500};
constexpr milliseconds despairs_after{60'000};
// A join that goes well takes a few retries, which are not worth a line in the log.
constexpr int quiet_retries_max = 10;

}  // namespace

Joiner::Joiner(asio::io_context& io, Join request, Search search, OnDone on_done)
    : io_(io),
      request_(std::move(request)),
      search_(std::move(search)),
      on_done_(std::move(on_done)),
      timer_(io) {}

void Joiner::start() {
  if (search_.seeds.empty()) return finish(Unreached{"no --clusterip names another node"});
  for (const auto& seed : search_.seeds) begin(&Joiner::find_replicas, seed);
  wait_for_answers(search_.waits_for.empty() ? search_.timeout : says_whom_after);
}

void Joiner::begin(Way way, const std::string& address) {
  auto run = [self = shared_from_this(), way, address] { return (self.get()->*way)(address); };
  auto ended = [](const std::exception_ptr& exception) {
    if (exception) transport::report_exception(exception, "joining");
  };
  transport::start_coroutine(io_.get_executor(), std::move(run), std::move(ended));
}

void Joiner::wait_for_answers(std::chrono::milliseconds within) {
  timer_.expires_after(within);
  timer_.async_wait([self = shared_from_this()](const std::error_code& error) {
    if (!error) self->on_silence();
  });
}

void Joiner::end_soon() {
  is_ending_ = true;
  wait_for_answers(may_be_member_ ? decided_within : last_answer_within);
}

asio::awaitable<void> Joiner::find_replicas(std::string seed) {
  asio::steady_timer pause(io_);
  while (!done_) {
    const auto found = co_await transport::replicas_at(seed, answer_within);
    if (done_) break;
    auto& known = replicas_[seed];
    for (const auto& replica : found) {
      if (std::ranges::find(known, replica) != known.end()) continue;
      known.push_back(replica);
      begin(&Joiner::try_through, replica);
    }
    pause.expires_after(look_up_again_after);
    co_await pause.async_wait(transport::as_result);
  }
}

asio::awaitable<void> Joiner::try_through(std::string seed) {
  asio::steady_timer pause(io_);
  auto target = seed;
  while (!done_) {
    // A leader below the floor would admit this node, and keep a member that can never link to it. So the status comes
    // first (KV17).
    Packet request = StatusRequest{};
    auto answer = co_await client::ask_once(target, std::move(request), answer_within);
    if (done_) break;
    const auto* status = answer ? std::get_if<StatusAnswer>(&*answer) : nullptr;
    Step step;
    if (status != nullptr && is_of_own_cluster(*status) && is_below_floor(*status)) {
      step = on_member_below_floor(seed, target, *status);
    } else {
      request = request_;
      if (answer) answer = co_await client::ask_once(target, std::move(request), answer_within);
      if (done_) break;
      step = on_answer(seed, target, answer);
    }
    target = std::move(step.target);
    pause.expires_after(step.after);
    co_await pause.async_wait(transport::as_result);
  }
}

bool Joiner::is_of_own_cluster(const StatusAnswer& status) const {
  return request_.cluster.empty() || request_.cluster == status.cluster ||
         std::ranges::count(status.former, request_.cluster) > 0;
}

// The leader of such a member may run a release that this node can join.
Joiner::Step Joiner::on_member_below_floor(const std::string& seed, const std::string& target,
                                           const StatusAnswer& status) {
  const Inquiry::Finding member{target, status};
  if (auto why = why_not_to_follow(status.cluster, Ballot(), {member})) {
    finish(LeaderBelowFloor{*std::move(why)});
    return {target};
  }
  ErrorAnswer redirection = refusal(ErrorCode::not_leader, below_floor_text("the member " + target));
  redirection.leader = status.leader;
  return on_error(seed, target, redirection);
}

Joiner::Step Joiner::on_answer(const std::string& seed, const std::string& target,
                               const Result<Packet>& answer) {
  if (!answer) {
    has_met_strangers_ = has_met_strangers_ || answer.error().code == std::errc::protocol_error;
    return not_reached(seed, answer.error().what);
  }
  if (const auto* error = std::get_if<ErrorAnswer>(&*answer)) return on_error(seed, target, *error);
  if (const auto* joined = std::get_if<Joined>(&*answer)) finish(*joined);
  return not_reached(seed, target + ": it sent an unexpected response");
}

Joiner::Step Joiner::on_error(const std::string& seed, const std::string& target, const ErrorAnswer& error) {
  switch (error.code) {
    case ErrorCode::not_leader:
      reached_ = true;
      if (!error.leader || error.leader->address == target) return wait_for(seed, error);
      return {error.leader->address, milliseconds(0)};
    // The leader's first answer to every join, while the cluster decides.
    case ErrorCode::retry:
      reached_ = true;
      if (!std::exchange(may_be_member_, true) && is_ending_) end_soon();
      if (++retries_ <= quiet_retries_max) return {target, ask_again_after};
      return wait_for(target, error);
    case ErrorCode::no_leader:
    case ErrorCode::no_majority:
    case ErrorCode::leaving:
    case ErrorCode::unknown:
      reached_ = true;
      return wait_for(seed, error);
    // The other node is about to start a cluster. If this node would start one, too, the node with the lesser address does.
    case ErrorCode::busy:
      if (search_.starts_cluster_otherwise) {
        const std::string& other = error.leader ? error.leader->address : target;
        is_to_make_way_ = is_to_make_way_ || other < request_.address;
      } else {
        reached_ = true;
      }
      failures_[seed] = target + ": " + error.message;
      return wait_for(seed, error);
    case ErrorCode::refused:
      finish(Refused{target + ": " + error.message + (error.hint.empty() ? "" : "; " + error.hint)});
      return {target, milliseconds(0)};
    case ErrorCode::wrong_cluster:
      if (!search_.waits_for.empty() && foreign_.insert(target).second) {
        log::warn(
            target + " is a member of another cluster than " + request_.cluster +
            ", which this node left and joins again, so this node does not join through it. If that other "
            "cluster was started by mistake, stop it; to join it, start this node with a new --data-dir");
      }
      return not_reached(seed, target + ": " + error.message);
    // The other end is no member of the cluster: it is this node itself, or a node that still joins, or one that was removed.
    default:
      return not_reached(seed, target + ": " + error.message);
  }
}

Joiner::Step Joiner::wait_for(const std::string& seed, const ErrorAnswer& error) {
  // Each of the members that are asked may have a reason of its own.
  if (reasons_.insert(error.message).second) {
    waiting_for_ = error.message;
    log::info("waiting to join: " + error.message);
  }
  return {seed, ask_again_after};
}

Joiner::Step Joiner::not_reached(const std::string& seed, const std::string& why) {
  failures_[seed] = why;
  return {seed, dial_again_after};
}

void Joiner::on_silence() {
  if (done_) return;
  if (is_ending_) return may_be_member_ ? finish(Undecided{}) : finish(Unreached{});
  if (reached_) return;
  if (!search_.waits_for.empty()) return wait_on();
  if (is_to_make_way_ && !std::exchange(has_made_way_, true))
    return wait_for_answers(std::max(search_.timeout, makes_way_at_least));
  give_up();
}

void Joiner::wait_on() {
  if (!std::exchange(has_said_whom_, true)) {
    log::info("this node waits for " + search_.waits_for +
              ". Start them in any order; this node joins by itself as soon as one of them leads");
    return wait_for_answers(despairs_after);
  }
  log::warn(
      "this node still waits for " + search_.waits_for +
      ". If none of them will ever come back, stop this node and start it with a new --data-dir: it is a "
      "new node then, without the messages of that cluster");
}

std::string Joiner::standing() const {
  if (!waiting_for_.empty()) return "waits to join: " + waiting_for_;
  if (!search_.waits_for.empty()) return "waits for " + search_.waits_for;
  return "looks for members of a cluster";
}

void Joiner::give_up() {
  std::string tried;
  for (const auto& address : whom_it_asked()) {
    if (!tried.empty()) tried += ", ";
    const auto failed = failures_.find(address);
    tried += failed == failures_.end() ? address + ": no answer" : failed->second;
  }
  finish(Unreached{tried, has_met_strangers_});
}

// Returns the address of each replica, and the name of each seed that is still being looked up.
std::vector<std::string> Joiner::whom_it_asked() const {
  std::vector<std::string> asked;
  for (const auto& seed : search_.seeds) {
    const auto found = replicas_.find(seed);
    if (found == replicas_.end() || found->second.empty()) {
      asked.push_back(seed);
    } else {
      asked.insert(asked.end(), found->second.begin(), found->second.end());
    }
  }
  return asked;
}

void Joiner::finish(Outcome outcome) {
  if (std::exchange(done_, true)) return;
  timer_.cancel();
  on_done_(std::move(outcome));
}

}  // namespace bellwether::node

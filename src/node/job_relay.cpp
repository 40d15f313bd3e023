#include "node/job_relay.hpp"

#include <algorithm>
#include <asio/steady_timer.hpp>
#include <optional>
#include <utility>
#include <variant>

#include "node/descriptors.hpp"
#include "node/report/refusals.hpp"
#include "node/report/story.hpp"
#include "service/job_queues.hpp"

namespace bellwether::node {
namespace {

constexpr std::chrono::milliseconds job_connect_timeout{1'000};
// The leader needs up to 5 s to find that it has lost its majority.
constexpr std::chrono::milliseconds job_response_timeout{8'000};
constexpr std::chrono::seconds job_retries_end_after{5};
// A thousand waiting calls retry during an election, so the pause doubles.
constexpr std::chrono::milliseconds job_retry_pause_min{20};
constexpr std::chrono::milliseconds job_retry_pause_max{320};
constexpr std::chrono::seconds job_connection_idle_max{30};

bool is_worth_retrying(const Packet& response) {
  const auto* error = std::get_if<ErrorAnswer>(&response);
  return error != nullptr && (error->code == ErrorCode::retry || error->code == ErrorCode::no_leader ||
                              error->code == ErrorCode::leaving);
}

Packet member_stops() { return refusal(ErrorCode::leaving, "this member is stopping", "ask another member"); }

bool has_jobs(const Packet& response) {
  const auto* answer = std::get_if<JobsAnswer>(&response);
  return answer != nullptr && !answer->jobs.empty();
}

Packet leader_unreached(const Error& error) {
  return refusal(ErrorCode::no_leader, "this member cannot reach the leader: " + error.what,
                 "try again soon");
}

}  // namespace

struct JobRelay::Call {
  JobsRequest request;
  service::OnReply<JobsAnswer> done;
  transport::Wakeup wakeup;
  bool is_cancelled = false;
  // This member stops, so the take must lock no further jobs.
  bool is_ending = false;
  Connection connection = {};
  std::optional<Packet> local_response = {};
};

JobRelay::JobRelay(asio::io_context& io, NodeId self, Engine& engine, const service::Service& service)
    : io_(io), self_(self), engine_(engine), service_(service), calls_max_(relayed_calls_max()) {}

Subscription JobRelay::call(JobsRequest request, service::OnReply<JobsAnswer> done) {
  const auto call = std::make_shared<Call>(
      Call{std::move(request), std::move(done), transport::Wakeup(io_.get_executor())});
  if (call->request.action == JobsRequest::Action::take) takes_.insert(call);
  transport::start_coroutine(io_.get_executor(), carry(call));
  return {call.get(), [call](void* /*handle*/) {
            call->is_cancelled = true;
            if (call->connection) call->connection->close();
          }};
}

// A closed connection would lose a response that is on its way. After a half-close the leader still sends that response,
// and otherwise ends the wait.
void JobRelay::end_takes() {
  for (const CallPtr& call : takes_) {
    call->is_ending = true;
    if (call->connection) call->connection->end_requests();
    call->wakeup.notify();
  }
}

// A call at a former leader would wait until its time is over.
void JobRelay::on_step() {
  const NodeId leader = engine_.replica().leader().value_or(nobody);
  const bool has_changed = std::exchange(leader_, leader) != leader;
  for (; !idle_.empty() &&
         (has_changed || engine_.step_began() - idle_.front().since > job_connection_idle_max);
       idle_.pop_front())
    idle_.front().connection->close();
  if (!has_changed) return;
  for (const Connection& connection : std::exchange(busy_, {})) connection->close();
}

asio::awaitable<void> JobRelay::carry(CallPtr call) {
  using std::chrono::milliseconds;
  const auto wait_until = Clock::now() + milliseconds(call->request.wait_ms);
  auto give_up_at = Clock::now() + job_retries_end_after;
  for (milliseconds pause = job_retry_pause_min; !call->is_cancelled;
       pause = std::min(2 * pause, job_retry_pause_max)) {
    const auto began = Clock::now();
    const auto left = std::max(std::chrono::ceil<milliseconds>(wait_until - began), milliseconds(0));
    call->request.wait_ms = static_cast<std::uint64_t>(left.count());
    const NodeId leader = engine_.replica().leader().value_or(nobody);
    Packet response;
    if (call->is_ending) {
      response = member_stops();
    } else if (leader == nobody) {
      response = refusal(ErrorCode::no_leader, why_nobody_leads(engine_.replica(), self_), "try again soon");
    } else if (leader == self_) {
      response = co_await ask_here(call);
    } else {
      response = co_await ask_at(leader, call);
    }
    if (call->is_cancelled) break;
    if (call->is_ending && !has_jobs(response)) response = member_stops();
    // The time that a call has spent waiting for jobs is no time without a leader.
    if (const auto waited = std::min<Clock::duration>(Clock::now() - began, left);
        waited > 2 * job_connect_timeout)
      give_up_at = began + waited + job_retries_end_after;
    if (call->is_ending || !is_worth_retrying(response) || Clock::now() >= give_up_at) {
      service::from_packet(std::move(call->done))(response);
      break;
    }
    asio::steady_timer timer(io_, pause);
    co_await timer.async_wait(transport::as_result);
  }
  takes_.erase(call);
  // The callback may own the call's handle.
  call->done = nullptr;
}

asio::awaitable<Packet> JobRelay::ask_here(CallPtr call) {
  const auto queues = service_.job_queues();
  if (!queues) co_return Packet(service::not_joined_yet());
  call->local_response.reset();
  queues->serve(
      call->request, [call] { return call->is_cancelled || call->is_ending; },
      service::to_packet([call](Packet response) {
        call->local_response = std::move(response);
        call->wakeup.notify();
      }));
  // A leader that stops need not wait for the response, because its locks end with its leadership.
  while (!call->local_response && !call->is_ending) co_await call->wakeup.wait();
  if (!call->local_response) co_return member_stops();
  co_return *std::move(call->local_response);
}

asio::awaitable<Packet> JobRelay::ask_at(NodeId leader, CallPtr call) {
  // Waiting calls must leave some connections for the workers that have jobs to finish.
  if (calls_ >= (call->request.wait_ms > 0 ? calls_max_ - calls_max_ / 4 : calls_max_)) {
    co_return Packet(refusal(ErrorCode::busy, "this member relays too many calls of workers",
                             "try again soon, or ask another member"));
  }
  ++calls_;
  Result<Connection> connection = Connection();
  if (idle_.empty() || leader != leader_) {
    std::string address = engine_.address_of(leader);
    connection = co_await client::MemberConnection::open(std::move(address), job_connect_timeout);
    if (connection) (*connection)->mark_as_member_link();
  } else {
    connection = std::move(idle_.back().connection);
    idle_.pop_back();
  }
  Result<Packet> response = Packet(refusal(ErrorCode::retry, "the leader has changed", "try again soon"));
  if (connection && !call->is_cancelled && !call->is_ending && leader == leader_) {
    call->connection = *connection;
    busy_.insert(*connection);
    Packet request = call->request;
    const auto timeout = std::chrono::milliseconds(call->request.wait_ms) + job_response_timeout;
    response = co_await (*connection)->ask(std::move(request), timeout);
    call->connection.reset();
  }
  --calls_;
  if (!connection) co_return leader_unreached(connection.error());
  if (busy_.erase(*connection) > 0 && response && !call->is_cancelled && !call->is_ending) {
    idle_.push_back({*std::move(connection), Clock::now()});
  } else {
    (*connection)->close();
  }
  if (!response) co_return leader_unreached(response.error());
  co_return *std::move(response);
}

}  // namespace bellwether::node

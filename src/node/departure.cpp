#include "node/departure.hpp"

#include <asio/steady_timer.hpp>
#include <utility>
#include <variant>

#include "client/member_connection.hpp"
#include "node/report/log.hpp"
#include "transport/coroutine.hpp"

namespace bellwether::node {
namespace {

using Clock = std::chrono::steady_clock;

constexpr std::chrono::milliseconds look_again_after{10};
constexpr std::chrono::milliseconds removed_within{1'500};  // one attempt
constexpr const char* nobody_to_follow = "it cannot leave without a majority";

}  // namespace

Departure::Departure(asio::io_context& io, NodeId self, Engine& engine, Tails& tails,
                     service::ForwardedWrites& forwarded, Drain drain, OnDone on_done)
    : io_(io),
      self_(self),
      engine_(engine),
      tails_(tails),
      forwarded_(forwarded),
      drain_(std::move(drain)),
      on_done_(std::move(on_done)) {}

void Departure::begin(Way way) {
  under_way_ = true;
  auto run_it = [self = shared_from_this(), way] { return self->run(way); };
  auto ended = [](const std::exception_ptr& exception) {
    if (exception) transport::report_exception(exception, "leaving");
  };
  transport::start_coroutine(io_.get_executor(), std::move(run_it), std::move(ended));
}

asio::awaitable<void> Departure::run(Way way) {
  co_await finish_forwarded_writes();
  // A leader stores nothing after stop_serving(), so the only voter has to store its syslog first.
  if (!can_be_missed()) {
    // Clients cannot renew their leases while the port is closed, and have no other member to turn to.
    engine_.step()->stop_lease_clock();
    tails_.end_all("leaving");
    co_await drain_();
  }
  engine_.step()->stop_serving();
  tails_.end_all("leaving");
  co_await hand_over();
  // Any other member forwards its syslog to the next leader, so that the hand-over waits for no sender.
  if (!leads()) co_await drain_();
  auto result = Result::stopped;
  if (way == Way::leave) result = co_await leave();
  on_done_(result);
}

asio::awaitable<void> Departure::finish_forwarded_writes() {
  const auto deadline = Clock::now() + forwarded_writes_within;
  forwarded_.close();
  while (forwarded_.are_in_flight() && Clock::now() < deadline) co_await pause();
}

// ---- leadership
asio::awaitable<void> Departure::hand_over() {
  const auto deadline = Clock::now() + hand_over_within;
  if (!leads() || !can_be_missed()) co_return;
  log::info("handing leadership over");
  // The others may all be leaving, too: it removes them, and is the last one then.
  while (can_be_missed() && !somebody_else_leads() && !engine_.replica().is_suspended() &&
         Clock::now() < deadline) {
    if (leads() && !engine_.replica().is_handing_over()) engine_.step()->resign();
    co_await pause();
  }
}

bool Departure::leads() const { return engine_.replica().role() == replication::Role::leader; }

bool Departure::somebody_else_leads() const {
  const auto leader = engine_.replica().leader();
  return leader && *leader != self_;
}

// ---- membership
// Another voter needs this node until its removal is decided, and as soon as its promotion is in the log.
bool Departure::can_be_missed() const {
  const auto& members = engine_.replica().decided_state().members();
  return !members.is_voter(self_) || members.voters().size() > 1 ||
         engine_.replica().tail_state().members().voters().size() > 1;
}

asio::awaitable<Departure::Result> Departure::leave() {
  const auto deadline = Clock::now() + leave_within;
  while (can_be_missed()) {
    if (engine_.replica().is_removed()) co_return Result::left;
    if (Clock::now() >= deadline) {
      log::error("still a member: the removal was not committed: " + last_obstacle_);
      co_return Result::still_member;
    }
    if (somebody_else_leads()) {
      const bool removed = co_await ask_to_be_removed();
      if (removed) co_return Result::left;
    } else if (leads()) {
      if (!engine_.replica().is_handing_over()) engine_.step()->resign();
      if (!engine_.replica().is_handing_over()) last_obstacle_ = nobody_to_follow;
    }
    co_await pause();
  }
  log::info("the last voter does not leave: it stops, and is the same member when it is started again");
  co_return Result::stopped;
}

asio::awaitable<bool> Departure::ask_to_be_removed() {
  std::string leader = engine_.address_of(*engine_.replica().leader());
  Packet request(RemoveRequest{self_});
  const auto answer = co_await client::ask_once(std::move(leader), std::move(request), removed_within);
  if (!answer) {
    last_obstacle_ = answer.error().what;
    co_return false;
  }
  if (const auto* error = std::get_if<ErrorAnswer>(&*answer)) {
    last_obstacle_ = error->message;
    co_return false;
  }
  co_return std::holds_alternative<Done>(*answer);
}

asio::awaitable<void> Departure::pause() {
  asio::steady_timer timer(io_);
  timer.expires_after(look_again_after);
  co_await timer.async_wait(transport::as_result);
}

}  // namespace bellwether::node

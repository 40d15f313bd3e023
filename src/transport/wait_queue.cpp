#include "transport/wait_queue.hpp"

#include <asio/post.hpp>
#include <utility>

namespace bellwether::transport {

namespace {

constexpr std::chrono::milliseconds wait_queue_poll{1};
constexpr std::chrono::milliseconds wait_queue_sweep{100};

bool has_left(const WaitQueue::Waiter& waiter) { return waiter.is_gone && waiter.is_gone(); }

void give_turn(const WaitQueue::Waiter& waiter) {
  if (!has_left(waiter)) waiter.on_turn();
}

}  // namespace

void WaitQueue::wait(Waiter waiter, Clock::time_point since) {
  waiters_.emplace(since, std::move(waiter));
  sweep();
  serve_soon();
}

void WaitQueue::wake_all() {
  for (const auto& [since, waiter] : std::exchange(waiters_, {})) give_turn(waiter);
}

void WaitQueue::serve_soon() {
  const Turn turn = serves_soon_ ? Turn::after_notice : next_turn();
  if (turn == Turn::after_notice) return;
  serves_soon_ = true;
  auto go_on = lifetime_.guard([this](std::error_code = {}) { serve(); });
  if (turn == Turn::now) return asio::post(timer_.get_executor(), std::move(go_on));
  timer_.expires_after(wait_queue_poll);
  timer_.async_wait(std::move(go_on));
}

void WaitQueue::serve() {
  const auto until = rules_.now() + rules_.step_time;
  while (next_turn() == Turn::now) {
    is_serving_ = true;
    give_turn(waiters_.extract(waiters_.begin()).mapped());
    is_serving_ = false;
    if (rules_.now() >= until) break;
  }
  serves_soon_ = false;
  sweep();
  serve_soon();
}

// Removes the waiters that are gone or have timed out. Their turns are chained, so that sockets are served
// between them.
void WaitQueue::sweep() {
  const auto now = rules_.now();
  if (now - swept_at_ < wait_queue_sweep) return;
  swept_at_ = now;
  for (auto at = waiters_.begin(); at != waiters_.end();) {
    const auto waiter = at++;
    if (has_left(waiter->second) || std::max(waiter->second.until, extended_until_) <= now)
      expired_.push_back(std::move(waiters_.extract(waiter).mapped()));
  }
  expire_soon();
}

void WaitQueue::expire_soon() {
  if (expired_.empty()) return;
  asio::post(timer_.get_executor(), lifetime_.guard([this] {
    if (expired_.empty()) return;
    const Waiter waiter = std::move(expired_.front());
    expired_.pop_front();
    give_turn(waiter);
    expire_soon();
  }));
}

}  // namespace bellwether::transport

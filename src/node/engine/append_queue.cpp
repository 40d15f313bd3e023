#include "node/engine/append_queue.hpp"

namespace bellwether::node {
namespace {

// The queue polls, since capacity returns in several ways: by a sync, a decision, a new segment, or the loss of the leadership.
// Megabytes are on their way to the disks meanwhile, so the pause costs no throughput.
constexpr std::chrono::milliseconds append_queue_poll{1};
// No further waiter is served in a turn that has lasted so long (CA1).
constexpr std::chrono::milliseconds append_queue_turn{1};
constexpr std::chrono::milliseconds append_queue_sweep{100};

}  // namespace

void AppendQueue::wait(Waiter waiter) {
  waiting_.push_back(std::move(waiter));
  if (waiting_.size() == 1) serve_after(append_queue_poll);
}

void AppendQueue::serve_after(std::chrono::milliseconds pause) {
  timer_.expires_after(pause);
  timer_.async_wait([this](const std::error_code& error) {
    if (!error) serve();
  });
}

void AppendQueue::serve() {
  const auto began = Clock::now();
  if (began - swept_at_ >= append_queue_sweep) {
    swept_at_ = began;
    dismiss_those_who_give_up();
  }
  while (!waiting_.empty()) {
    if (!fits_(waiting_.front().bytes)) return serve_after(append_queue_poll);
    if (Clock::now() - began >= append_queue_turn) return serve_after({});
    const Waiter first = std::move(waiting_.front());
    waiting_.pop_front();
    is_serving_ = true;
    first.go_on();
    is_serving_ = false;
  }
}

void AppendQueue::dismiss_those_who_give_up() {
  std::deque<Waiter> leaving;
  for (Waiter& waiter : std::exchange(waiting_, {}))
    (waiter.gives_up() ? leaving : waiting_).push_back(std::move(waiter));
  for (const Waiter& waiter : leaving) waiter.go_on();
}

}  // namespace bellwether::node

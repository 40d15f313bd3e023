#include "node/reading/read_budget.hpp"

#include <algorithm>
#include <asio/post.hpp>
#include <utility>

namespace bellwether::node {
namespace {

// A read gets this fraction of the free bytes, and less if others wait. So clients that read repeatedly end
// up with equal shares.
constexpr std::size_t shares_of_free_bytes = 8;
// Leases end on any thread without a notification, so a full budget with waiters polls at this interval.
constexpr std::chrono::milliseconds full_budget_pause{2};
constexpr std::chrono::milliseconds sweep_interval{250};

ReadBudget::Counter new_lease_counter() { return std::make_shared<std::atomic<std::size_t>>(0); }

bool has_left(const ReadBudget::Waiter& waiter) { return waiter.is_gone && waiter.is_gone(); }

void take_turn(const ReadBudget::Waiter& waiter) {
  if (!has_left(waiter)) waiter.on_turn();
}

}  // namespace

void ReadBudget::Lease::resize(std::size_t bytes) {
  // The difference wraps around if the lease shrinks, and so does the sum.
  *counter_ += bytes - bytes_;
  bytes_ = bytes;
}

ReadBudget::ReadBudget(asio::io_context& io, std::size_t bytes_max, std::function<Clock::time_point()> now)
    : bytes_max_(bytes_max),
      now_(std::move(now)),
      timer_(io),
      current_(new_lease_counter()),
      previous_(new_lease_counter()),
      period_began_(now_()) {}

std::size_t ReadBudget::used_bytes() {
  if (const auto now = now_(); now - period_began_ >= lease_period) {
    previous_ = std::exchange(current_, new_lease_counter());
    period_began_ = now;
  }
  return *current_ + *previous_;
}

std::shared_ptr<ReadBudget::Lease> ReadBudget::begin_read(std::size_t wanted_bytes) {
  const std::size_t free_bytes = bytes_max_ - std::min(bytes_max_, used_bytes());
  const std::size_t share = free_bytes / (shares_of_free_bytes + waiters_.size());
  auto lease = std::make_shared<Lease>(current_);
  lease->resize(std::min(wanted_bytes, std::max(share, lease_bytes_min)));
  ++running_;
  return lease;
}

void ReadBudget::end_read() {
  --running_;
  admit_soon();
}

void ReadBudget::wait(Waiter waiter, Clock::time_point since) {
  waiters_.emplace(since, std::move(waiter));
  sweep();
  admit_soon();
}

void ReadBudget::wake_all() {
  for (const auto& [since, waiter] : std::exchange(waiters_, {})) take_turn(waiter);
}

// Each waiter gets a step of its own, because its read may take a millisecond (CA1).
void ReadBudget::admit_soon() {
  if (waiters_.empty() || running_ >= reads_at_once_max || std::exchange(admits_soon_, true)) return;
  auto admit = [weak = weak_from_this()](std::error_code = {}) {
    if (const auto self = weak.lock()) self->admit_next();
  };
  if (has_room()) return asio::post(timer_.get_executor(), std::move(admit));
  timer_.expires_after(full_budget_pause);
  timer_.async_wait(std::move(admit));
}

void ReadBudget::admit_next() {
  admits_soon_ = false;
  if (!waiters_.empty() && has_room()) take_turn(waiters_.extract(waiters_.begin()).mapped());
  sweep();
  admit_soon();
}

// Removes the waiters that are gone or have timed out. Their turns are chained, so that sockets are served
// between them.
void ReadBudget::sweep() {
  const auto now = now_();
  if (now - swept_at_ < sweep_interval) return;
  swept_at_ = now;
  for (auto at = waiters_.begin(); at != waiters_.end();) {
    const auto waiter = at++;
    if (has_left(waiter->second) || waiter->second.until <= now)
      expired_.push_back(std::move(waiters_.extract(waiter).mapped()));
  }
  expire_soon();
}

void ReadBudget::expire_soon() {
  if (expired_.empty()) return;
  asio::post(timer_.get_executor(), [weak = weak_from_this()] {
    const auto self = weak.lock();
    if (!self || self->expired_.empty()) return;
    const Waiter waiter = std::move(self->expired_.front());
    self->expired_.pop_front();
    take_turn(waiter);
    self->expire_soon();
  });
}

}  // namespace bellwether::node

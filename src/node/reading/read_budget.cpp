#include "node/reading/read_budget.hpp"

#include <algorithm>
#include <utility>

namespace bellwether::node {
namespace {

// A read gets this fraction of the free bytes, and less if others wait. So clients that read repeatedly end
// up with equal shares.
constexpr std::size_t shares_of_free_bytes = 8;

ReadBudget::Counter new_lease_counter() { return std::make_shared<std::atomic<std::size_t>>(0); }

}  // namespace

void ReadBudget::Lease::resize(std::size_t bytes) {
  // The difference wraps around if the lease shrinks, and so does the sum.
  *counter_ += bytes - bytes_;
  bytes_ = bytes;
}

ReadBudget::ReadBudget(asio::io_context& io, std::size_t bytes_max, std::function<Clock::time_point()> now)
    : bytes_max_(bytes_max),
      now_(std::move(now)),
      current_(new_lease_counter()),
      previous_(new_lease_counter()),
      period_began_(now_()),
      waiters_(io, {.turn_of = [this](const auto&) { return next_turn(); }, .now = now_}) {}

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
  waiters_.serve_soon();
}

// Leases end on any thread without a notification, whereas reads end by end_read().
transport::WaitQueue::Turn ReadBudget::next_turn() {
  using Turn = transport::WaitQueue::Turn;
  if (running_ >= reads_at_once_max) return Turn::after_notice;
  return has_room() ? Turn::now : Turn::later;
}

}  // namespace bellwether::node

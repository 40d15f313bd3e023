#include "api/kafka/produce_admission.hpp"

#include <algorithm>
#include <chrono>

namespace bellwether::kafka {
namespace {

constexpr std::chrono::milliseconds admission_timeout{500};
// Until it has arrived, a request counts as at most this size, so one announced length cannot block everyone.
constexpr std::size_t announced_bytes_max = 16 * 1024 * 1024;

}  // namespace

void ProduceAdmission::Share::request(std::size_t bytes) {
  if (state_ != State::idle) return;
  length_ = bytes;
  requested_bytes_ = std::min(bytes, announced_bytes_max);
  enter(State::waiting);
  admission_.admit();
}

void ProduceAdmission::Share::update(std::size_t held_bytes, bool is_read) {
  admission_.counted_bytes_ += held_bytes - std::exchange(held_bytes_, held_bytes);
  if (is_read) enter(State::idle);
  admission_.admit();
}

void ProduceAdmission::Share::enter(State state) {
  if (state_ == State::waiting) admission_.waiting_.erase(position_);
  if (state_ == State::reading) {
    admission_.reading_.erase(position_);
    admission_.counted_bytes_ -= requested_bytes_;
  }
  if (is_admitted() && is_huge()) admission_.huge_bytes_ -= length_;
  state_ = state;
  if (is_admitted() && is_huge()) admission_.huge_bytes_ += length_;
  if (state_ == State::waiting) position_ = admission_.waiting_.insert(admission_.waiting_.end(), this);
  if (state_ == State::reading) {
    position_ = admission_.reading_.insert(admission_.reading_.end(), this);
    admission_.counted_bytes_ += requested_bytes_;
  }
}

// The last admitted request may exceed the bound, so that a request of any size is eventually admitted.
void ProduceAdmission::admit() {
  if (waiting_.empty()) return;
  const auto now = transport::Clock::now();
  while (!reading_.empty() && reading_.front()->overdue_at_ <= now)
    reading_.front()->enter(Share::State::overdue);
  for (auto next = waiting_.begin(); next != waiting_.end() && counted_bytes_ < bytes_max_;) {
    Share& first = **next++;
    if (first.is_huge() && huge_bytes_ >= bytes_max_) continue;
    first.enter(Share::State::reading);
    first.overdue_at_ = now + admission_timeout;
    first.on_admitted_();
  }
  if (waiting_.empty() || reading_.empty() || next_check_) return;
  const auto left = std::chrono::ceil<std::chrono::milliseconds>(reading_.front()->overdue_at_ - now);
  next_check_.emplace(executor_, left, [this] {
    next_check_.reset();
    admit();
  });
}

}  // namespace bellwether::kafka

#include "transport/admission.hpp"

#include <algorithm>
#include <chrono>

namespace bellwether::transport {
namespace {

constexpr std::chrono::milliseconds admission_timeout{500};
// Until it has arrived, a request counts as at most this size, so one announced length cannot block everyone.
constexpr std::size_t announced_bytes_max = 16 * 1024 * 1024;

}  // namespace

void Admission::Share::request(std::size_t bytes) {
  if (state_ != State::idle) return;
  length_ = bytes;
  requested_bytes_ = std::min(bytes, announced_bytes_max);
  enter(State::waiting);
  admission_.admit();
}

void Admission::Share::hold_when_possible(std::size_t bytes) {
  enter(State::arrived);
  length_ = bytes;
  admission_.admit();
}

void Admission::Share::update(std::size_t held_bytes, bool is_read) {
  admission_.held_bytes_ += held_bytes - std::exchange(held_bytes_, held_bytes);
  if (is_read) enter(State::idle);
  admission_.admit();
}

void Admission::Share::enter(State state) {
  if (state_ == State::waiting) admission_.waiting_.erase(position_);
  if (state_ == State::arrived) admission_.arrived_.erase(position_);
  if (state_ == State::reading) {
    admission_.reading_.erase(position_);
    admission_.reading_bytes_ -= requested_bytes_;
  }
  if (is_admitted() && is_huge()) admission_.huge_bytes_ -= length_;
  if (state_ == State::overdue) admission_.overdue_bytes_ -= requested_bytes_;
  state_ = state;
  if (state_ == State::overdue) admission_.overdue_bytes_ += requested_bytes_;
  if (is_admitted() && is_huge()) admission_.huge_bytes_ += length_;
  if (state_ == State::waiting) position_ = admission_.waiting_.insert(admission_.waiting_.end(), this);
  if (state_ == State::arrived) position_ = admission_.arrived_.insert(admission_.arrived_.end(), this);
  if (state_ == State::reading) {
    position_ = admission_.reading_.insert(admission_.reading_.end(), this);
    admission_.reading_bytes_ += requested_bytes_;
  }
}

// The last admitted request may exceed the bound, so that a request of any size is eventually admitted.
bool Admission::has_room() const {
  return held_bytes_ + reading_bytes_ - std::min(reading_bytes_, overdue_bytes_) < bytes_max_;
}

void Admission::admit() {
  while (!arrived_.empty() && held_bytes_ < bytes_max_) {
    Share& first = *arrived_.front();
    first.enter(Share::State::idle);
    first.held_bytes_ += first.length_;
    held_bytes_ += first.length_;
    first.on_admitted_();
  }
  if (waiting_.empty()) return;
  const auto now = Clock::now();
  while (!reading_.empty() && reading_.front()->overdue_at_ <= now)
    reading_.front()->enter(Share::State::overdue);
  for (auto next = waiting_.begin(); next != waiting_.end() && has_room();) {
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

}  // namespace bellwether::transport

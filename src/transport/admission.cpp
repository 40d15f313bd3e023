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
  state_ = State::waiting;
  requested_bytes_ = std::min(bytes, announced_bytes_max);
  if (bytes > requested_bytes_) huge_ = admission_.huge_.acquire(bytes, [this] { ask_to_read(); });
  if (!huge_.is_waiting()) ask_to_read();
  admission_.find_overdue();
}

void Admission::Share::ask_to_read() {
  reading_ = admission_.intake_.acquire(requested_bytes_, [this] { begin_reading(); });
  if (reading_) begin_reading();
}

void Admission::Share::begin_reading() {
  overdue_at_ = Clock::now() + admission_timeout;
  enter(State::reading);
  on_admitted_();
}

void Admission::Share::hold_when_possible(std::size_t bytes) {
  const auto on_held = [this] {
    enter(State::idle);
    on_admitted_();
  };
  arrived_ = admission_.held_.acquire(bytes, on_held);
  arrived_ ? on_held() : enter(State::arrived);
  admission_.find_overdue();
}

void Admission::Share::update(std::size_t held_bytes, bool is_read) {
  if (is_read) arrived_.reset();
  held_.resize(held_bytes);
  is_read ? enter(State::idle) : admission_.set_reading_capacity();
  admission_.find_overdue();
}

// The capacity follows the held bytes before any permit is released, or too many requests would be admitted.
void Admission::Share::enter(State state) {
  if (reading_.is_waiting()) reading_.reset();
  if (state_ == State::reading) admission_.reading_.erase(position_);
  if (state_ == State::overdue) admission_.overdue_bytes_ -= requested_bytes_;
  state_ = state;
  if (state_ == State::overdue) admission_.overdue_bytes_ += requested_bytes_;
  if (state_ == State::reading) position_ = admission_.reading_.insert(admission_.reading_.end(), this);
  admission_.set_reading_capacity();
  if (state_ != State::reading) reading_.reset();
  if (!is_admitted()) huge_.reset();
}

void Admission::set_reading_capacity() {
  const std::size_t left = bytes_max_ - std::min(bytes_max_, held_.used());
  intake_.set_capacity(left == 0 ? 0 : left + overdue_bytes_);
}

void Admission::find_overdue() {
  if (!intake_.has_waiters()) return next_check_.reset();
  const auto now = Clock::now();
  while (!reading_.empty() && reading_.front()->overdue_at_ <= now)
    reading_.front()->enter(Share::State::overdue);
  if (!intake_.has_waiters() || reading_.empty() || next_check_) return;
  const auto left = std::chrono::ceil<std::chrono::milliseconds>(reading_.front()->overdue_at_ - now);
  next_check_.emplace(executor_, left, [this] {
    next_check_.reset();
    find_overdue();
  });
}

}  // namespace bellwether::transport

#include "api/kafka/intake.hpp"

#include <algorithm>
#include <chrono>

namespace bellwether::kafka {
namespace {

constexpr std::chrono::milliseconds admission_lasts{500};
// A request counts with no more than this until it has arrived, so that one announcement cannot stop all other producers.
constexpr std::size_t announced_bytes_max = 16 * 1024 * 1024;

}  // namespace

void Intake::Share::ask(std::size_t bytes) {
  if (state_ != State::idle) return;
  asked_bytes_ = std::min(bytes, announced_bytes_max);
  enter(State::waiting);
  intake_.admit();
}

void Intake::Share::update(std::size_t held_bytes, bool is_read) {
  intake_.counted_bytes_ += held_bytes - std::exchange(held_bytes_, held_bytes);
  if (is_read) enter(State::idle);
  intake_.admit();
}

void Intake::Share::enter(State state) {
  if (state_ == State::waiting) intake_.waiting_.erase(place_);
  if (state_ == State::reading) {
    intake_.reading_.erase(place_);
    intake_.counted_bytes_ -= asked_bytes_;
  }
  state_ = state;
  if (state_ == State::waiting) place_ = intake_.waiting_.insert(intake_.waiting_.end(), this);
  if (state_ == State::reading) {
    place_ = intake_.reading_.insert(intake_.reading_.end(), this);
    intake_.counted_bytes_ += asked_bytes_;
  }
}

// The last request may exceed the bound, so that one of any size gets its turn.
void Intake::admit() {
  if (waiting_.empty()) return;
  const auto now = transport::Clock::now();
  while (!reading_.empty() && reading_.front()->overdue_at_ <= now)
    reading_.front()->enter(Share::State::overdue);
  while (!waiting_.empty() && counted_bytes_ < bytes_max_) {
    Share& first = *waiting_.front();
    first.enter(Share::State::reading);
    first.overdue_at_ = now + admission_lasts;
    first.on_admitted_();
  }
  if (waiting_.empty() || reading_.empty() || next_look_) return;
  const auto left = std::chrono::ceil<std::chrono::milliseconds>(reading_.front()->overdue_at_ - now);
  next_look_.emplace(executor_, left, [this] {
    next_look_.reset();
    admit();
  });
}

}  // namespace bellwether::kafka

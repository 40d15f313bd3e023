#include "transport/semaphore.hpp"

#include <list>

#include "base/assert.hpp"

namespace bellwether::transport {

struct Semaphore::Request {
  std::size_t units = 0;
  // The function is null once the request is granted.
  std::function<void()> on_granted;
  std::list<Request*>::iterator position = {};
};

struct Semaphore::State {
  std::size_t capacity = 0;
  std::size_t used = 0;
  std::list<Request*> waiting = {};
  bool is_granting = false;

  // A callback may release or acquire permits, and the outermost call then goes on granting.
  void grant() {
    if (waiting.empty() || std::exchange(is_granting, true)) return;
    while (!waiting.empty() && used < capacity) {
      Request& first = *waiting.front();
      waiting.pop_front();
      used += first.units;
      std::exchange(first.on_granted, nullptr)();
    }
    is_granting = false;
  }
};

Semaphore::Permit& Semaphore::Permit::operator=(Permit&& other) noexcept {
  Permit former(std::move(other));
  std::swap(state_, former.state_);
  std::swap(request_, former.request_);
  std::swap(units_, former.units_);
  return *this;
}

bool Semaphore::Permit::is_waiting() const { return request_ && request_->on_granted; }

void Semaphore::Permit::resize(std::size_t units) {
  BELLWETHER_ASSERT(static_cast<bool>(*this));
  // The difference wraps around if the permit shrinks, and so does the sum.
  state_->used += units - std::exchange(units_, units);
  state_->grant();
}

void Semaphore::Permit::reset() {
  if (!state_) return;
  const std::shared_ptr<State> state = std::exchange(state_, nullptr);
  if (is_waiting()) {
    state->waiting.erase(request_->position);
  } else {
    state->used -= units_;
  }
  request_.reset();
  state->grant();
}

Semaphore::Semaphore(std::size_t capacity) : state_(std::make_shared<State>(State{capacity})) {}

Semaphore::Permit Semaphore::try_acquire(std::size_t units) {
  return !has_waiters() && state_->used + units <= state_->capacity ? force(units) : Permit();
}

Semaphore::Permit Semaphore::acquire(std::size_t units, std::function<void()> on_granted) {
  if (!has_waiters() && state_->used < state_->capacity) return force(units);
  Permit permit = force(0);
  permit.units_ = units;
  permit.request_ = std::make_shared<Request>(Request{units, std::move(on_granted)});
  permit.request_->position = state_->waiting.insert(state_->waiting.end(), permit.request_.get());
  return permit;
}

Semaphore::Permit Semaphore::force(std::size_t units) {
  Permit permit;
  permit.state_ = state_;
  permit.units_ = units;
  state_->used += units;
  return permit;
}

void Semaphore::set_capacity(std::size_t capacity) {
  state_->capacity = capacity;
  state_->grant();
}

std::size_t Semaphore::used() const { return state_->used; }
bool Semaphore::has_waiters() const { return !state_->waiting.empty(); }

}  // namespace bellwether::transport

// base/lifetime.hpp: ties callbacks and resources to the lifetime of an object.
#pragma once

#include <memory>
#include <utility>

namespace bellwether {

// Destroying the last copy cancels a watch, a wait or a request, so that its callback is no longer called.
using Subscription = std::shared_ptr<void>;
// Destroying the last copy gives back a share of something limited, such as memory or connections.
using Reservation = std::shared_ptr<void>;
// Destroying the last copy resumes what was paused.
using PauseHandle = std::shared_ptr<void>;

// An object has a member of this type if its callbacks may outlive it. Even a timer that is destroyed may have queued
// its handler already.
class Lifetime {
 public:
  // Returns a function that calls `callback` only while this object exists. Any thread may copy the function, but only
  // the object's thread may call it.
  template <typename Callback>
  auto guard(Callback callback) const {
    return [alive = watch(), callback = std::move(callback)](auto&&... arguments) mutable -> void {
      if (!alive.expired()) callback(std::forward<decltype(arguments)>(arguments)...);
    };
  }
  std::weak_ptr<void> watch() const { return alive_; }

 private:
  std::shared_ptr<void> alive_ = std::make_shared<bool>();
};

}  // namespace bellwether

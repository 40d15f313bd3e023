// base/step_name.hpp: the names under which the I/O thread's time is counted (docs/internals/calm.md, CA20). Code that begins to work for a
// call says its name, and the time up to the next name, or up to the end of the handler, counts for that call.
// Bounds:  names come from the program's own tables, never from a client.
// Threads: the I/O thread.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace bellwether {

class StepName {
 public:
  class Listener {
   public:
    virtual ~Listener() = default;
    // The work for current() is over, and that for `next` begins.
    virtual void on_begin(StepName next) = 0;
  };

  // The name "other", for work that says no name.
  StepName() = default;
  // Adds the name to the list unless it is there. Make names when their owner is made, so that the metrics list them from the start.
  explicit StepName(std::string_view text);

  void begin() const;
  // Returns a function that calls `callback` under this name.
  template <typename Callback>
  auto bind(Callback callback) const {
    return [name = *this, callback = std::move(callback)](auto&&... arguments) mutable -> void {
      name.begin();
      callback(std::forward<decltype(arguments)>(arguments)...);
    };
  }
  // Returns the place of this name in all().
  std::size_t number() const { return number_; }

  static StepName current();
  static const std::vector<std::string>& all();
  // Null ends the listening.
  static void listen(Listener* listener);

 private:
  std::size_t number_ = 0;
};

}  // namespace bellwether

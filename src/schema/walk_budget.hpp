// schema/walk_budget.hpp: counts the steps and the depth of one comparison or one decoded value, so that no input can
// exhaust a worker's time or stack (SR12).
#pragma once

#include <cstddef>
#include <optional>
#include <string>

#include "schema/limits.hpp"

namespace bellwether::schema {

class WalkBudget {
 public:
  // A level stands for one frame of a recursion, for as long as it exists. It also costs one step.
  class Level {
   public:
    explicit Level(WalkBudget& budget) : budget_(budget) {
      budget_.is_too_deep_ |= ++budget_.depth_ > limits::walk_depth_max;
      ++budget_.steps_;
    }
    ~Level() { --budget_.depth_; }
    Level(const Level&) = delete;
    Level& operator=(const Level&) = delete;

   private:
    WalkBudget& budget_;
  };

  // Returns false if the budget is exhausted. It then stays so.
  bool spend(std::size_t steps = 1) {
    steps_ += steps;
    return !is_exhausted();
  }
  bool is_exhausted() const { return is_too_deep_ || steps_ > limits::walk_steps_max; }

  // Returns the exceeded limit as the end of a sentence, or nullopt.
  std::optional<std::string> excess() const {
    if (is_too_deep_) return "is nested deeper than " + std::to_string(limits::walk_depth_max) + " levels";
    if (is_exhausted()) return "takes more than " + std::to_string(limits::walk_steps_max) + " steps";
    return std::nullopt;
  }

 private:
  std::size_t steps_ = 0;
  std::size_t depth_ = 0;
  bool is_too_deep_ = false;
};

}  // namespace bellwether::schema

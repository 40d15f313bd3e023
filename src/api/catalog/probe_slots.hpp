// api/catalog/probe_slots.hpp: decides which checks run when more are due than a member runs at once. The check that
// has waited longest goes first. Slow checks get only some of the slots, so the others keep their intervals.
// Threads: one.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <vector>

namespace bellwether::catalog {

class ProbeSlots {
 public:
  static constexpr std::size_t probes_at_once_max = 256;
  static constexpr std::size_t slow_probes_max = 192;
  // A check is slow if its last probe has taken this long.
  static constexpr std::chrono::seconds slow_from{1};

  // Returns the checks that get a slot now. Each pointer leads to the fields `due` and `is_slow`.
  template <typename Pointer>
  std::vector<Pointer> take(std::vector<Pointer> waiting) {
    const auto keep_oldest = [&waiting](auto first, std::size_t count) {
      const auto last = first + std::min(static_cast<std::ptrdiff_t>(count), waiting.end() - first);
      std::nth_element(first, last, waiting.end(),
                       [](const auto& a, const auto& b) { return a->due < b->due; });
      waiting.erase(last, waiting.end());
    };
    const auto is_fast = [](const Pointer& check) { return !check->is_slow; };
    keep_oldest(std::partition(waiting.begin(), waiting.end(), is_fast), slow_probes_max - slow_);
    keep_oldest(waiting.begin(), probes_at_once_max - taken_);
    taken_ += waiting.size();
    slow_ += waiting.size() - static_cast<std::size_t>(std::ranges::count_if(waiting, is_fast));
    return waiting;
  }

  void release(bool was_slow) {
    --taken_;
    if (was_slow) --slow_;
  }

 private:
  std::size_t taken_ = 0;
  std::size_t slow_ = 0;
};

}  // namespace bellwether::catalog

// schema/json/verdicts.hpp: remembers the verdicts of one comparison, and ends its recursion (SR8).
//
// A pair that is already being compared is assumed to be compatible. A verdict of "compatible" that rests on
// such an assumption is provisional until the assumed pair is decided. If that pair fails, the comparison may
// still succeed through another branch, so the provisional verdicts are forgotten. A verdict of
// "incompatible" is always final, since assumptions only help.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <map>
#include <utility>
#include <vector>

#include "schema/json/problem.hpp"

namespace bellwether::schema::json {

class Verdicts {
 public:
  using Key = std::vector<std::uintptr_t>;

  // Returns the known or assumed verdict, or else calls `compare_pair`, which may call this function again.
  template <typename Compare>
  Problems decide(Key key, const Compare& compare_pair) {
    const auto [entry, is_new] = entries_.try_emplace(std::move(key));
    if (!is_new) {
      oldest_assumption_ = std::min(oldest_assumption_, entry->second.position);
      return entry->second.problems;
    }
    const std::size_t position = entry->second.position = provisional_.size();
    provisional_.push_back(entry);
    const std::size_t outer_assumption = std::exchange(oldest_assumption_, none);
    Problems problems = compare_pair();
    if (problems.is_empty() && oldest_assumption_ < position) {
      oldest_assumption_ = std::min(oldest_assumption_, outer_assumption);
      return problems;
    }
    for (; provisional_.size() > position + 1; provisional_.pop_back()) {
      if (problems.is_empty())
        provisional_.back()->second.position = none;
      else
        entries_.erase(provisional_.back());
    }
    provisional_.pop_back();
    entry->second = {none, problems};
    oldest_assumption_ = outer_assumption;
    return problems;
  }

 private:
  static constexpr std::size_t none = std::numeric_limits<std::size_t>::max();

  struct Entry {
    // This is the entry's index in `provisional_`, or `none` if the verdict is final.
    std::size_t position = none;
    Problems problems;
  };

  std::map<Key, Entry> entries_;
  std::vector<std::map<Key, Entry>::iterator> provisional_;
  // This is the lowest position on which the current pair has relied so far.
  std::size_t oldest_assumption_ = none;
};

}  // namespace bellwether::schema::json

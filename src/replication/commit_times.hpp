// replication/commit_times.hpp: remembers when recent entries were committed, which gives the age of a member's backlog.
// Threads: values.
#pragma once

#include <algorithm>
#include <iterator>
#include <optional>
#include <utility>
#include <vector>

#include "protocol/ids.hpp"

namespace bellwether::replication {

template <typename Time>
class CommitTimes {
 public:
  using Duration = decltype(std::declval<Time>() - std::declval<Time>());

  // The entries after the previous call's, up to `committed`, were committed no earlier than `since`. Times are kept to
  // a 64th of `horizon`, and older entries are only known to be older than that.
  void note(Index committed, Time since, Duration horizon) {
    if (!ranges_.empty() && committed <= ranges_.back().last) return;
    if (ranges_.empty() || ranges_.back().since + horizon / ranges_max <= since)
      ranges_.push_back({committed, since});
    ranges_.back().last = committed;
    while (ranges_.size() > 1 && ranges_[1].since + horizon < since) ranges_.erase(ranges_.begin());
  }

  // Returns when the first entry after `has` was committed, or nullopt if there is none.
  std::optional<Time> first_after(Index has) const {
    const auto range = std::ranges::upper_bound(ranges_, has, {}, &Range::last);
    return range == ranges_.end() ? std::nullopt : std::optional(range->since);
  }

  // Returns the last entry that was committed before this time, or 0.
  Index last_before(Time time) const {
    const auto later = std::ranges::lower_bound(ranges_, time, {}, &Range::since);
    return later == ranges_.begin() ? 0 : std::prev(later)->last;
  }

 private:
  struct Range {
    Index last = 0;
    Time since;
  };
  static constexpr int ranges_max = 64;

  std::vector<Range> ranges_;
};

}  // namespace bellwether::replication

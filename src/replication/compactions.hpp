// replication/compactions.hpp: how far a leader compacts the history of the store by itself (docs/internals/store.md, KV6).
// Threads: none, no lock.
#pragma once

#include <deque>
#include <optional>

#include "replication/options.hpp"
#include "state/store.hpp"

namespace bellwether::replication {

class Compactions {
 public:
  // Returns the revision up to which the next entry is to compact, if any, and counts that compaction as begun.
  std::optional<Revision> take_due(const state::Store& store, const state::HistoryLimits& limits, Ticks now) {
    if (marks_.empty() || now - marks_.back().at >= limits.recent_ms / marks_max)
      marks_.push_back({now, store.revision()});
    for (; !marks_.empty() && now - marks_.front().at >= limits.recent_ms; marks_.pop_front())
      aged_ = marks_.front().revision;
    const auto upto = store.history().compaction_due(limits, begun_, aged_);
    if (upto) begun_ = *upto;
    return upto;
  }

 private:
  static constexpr Ticks marks_max = 50;

  // The store had this revision at that time.
  struct Mark {
    Ticks at = 0;
    Revision revision = 0;
  };

  std::deque<Mark> marks_;
  // The events up to this revision are known not to be recent. A new leader knows that of none.
  Revision aged_ = 0;
  Revision begun_ = 0;
};

}  // namespace bellwether::replication

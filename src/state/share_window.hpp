// state/share_window.hpp: what a share group stores of a partition beside its start, as the metadata of that committed
// offset (QU3). docs/internals/share-groups.md has the format.
// Threads: values.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/ids.hpp"
#include "state/offset_gaps.hpp"

namespace bellwether::state {

struct ShareRecord {
  // A rejected or exhausted record has failed, and waits for its dead letter. Locked records are stored as unfinished.
  enum class State : std::uint8_t { unfinished, rejected, exhausted, done };

  State state = State::unfinished;
  // This many attempts have ended. The number is 0 once the record is done.
  std::uint8_t attempts = 0;

  bool has_failed() const { return state == State::rejected || state == State::exhausted; }
  friend bool operator==(const ShareRecord&, const ShareRecord&) = default;
};

// These records are done without having been accepted. They are counted since the partition's last reset.
struct ShareTotals {
  std::uint64_t dead_letters = 0;
  // These records have failed, and got no dead letter.
  std::uint64_t skipped = 0;
  // These records were deleted before they were finished.
  std::uint64_t lost = 0;

  friend bool operator==(const ShareTotals&, const ShareTotals&) = default;
};

struct ShareWindow {
  struct Run {
    ShareRecord record;
    std::uint64_t length = 0;
  };

  ShareTotals totals;
  // The runs begin at the start. No attempt has ended for the records after them.
  std::vector<Run> runs;

  void append(ShareRecord record, std::uint64_t count = 1) {
    if (runs.empty() || runs.back().record != record) runs.push_back({record});
    runs.back().length += count;
  }
  std::string encode() const;
  // Takes whatever it does not understand for unfinished records, which repeats jobs instead of losing them.
  static ShareWindow decode(std::string_view metadata);
  // Returns the metadata of an empty window with the same totals.
  static std::string_view without_runs(std::string_view metadata);

  // Returns how many of the records in [first, end) are not done. Every view of a share group's lag comes from here.
  // The caller passes the first retained offset, and Partition::committed_end().
  std::uint64_t lag(Offset start, const OffsetGaps& gaps, Offset first, Offset end) const;
  // Returns how many records wait for their dead letter. They count for the lag.
  std::uint64_t awaiting_letters() const;
  // Returns how many unfinished records have had an attempt.
  std::uint64_t retried() const;
  // Returns the distance from the start to the end of the last record whose attempt has ended.
  std::uint64_t length() const;
  // Returns how many of these records are not done.
  std::uint64_t open_records() const;
  // Returns one for each record that is not done, plus the bytes of the done runs. The weight bounds the size of the
  // metadata, and finishing a record never raises it (QU18).
  std::uint64_t weight() const;
  static std::uint32_t weight_of_done_run(std::uint64_t length);
};

}  // namespace bellwether::state

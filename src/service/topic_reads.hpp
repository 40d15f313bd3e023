// service/topic_reads.hpp: the requests and results of TopicService's reads of partitions.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <limits>
#include <optional>
#include <string>
#include <vector>

#include "base/lifetime.hpp"
#include "protocol/stored_batch.hpp"
#include "protocol/timestamp_filter.hpp"
#include "protocol/topic_ids.hpp"

namespace bellwether::service {

// A committed read ends at the last stable offset, and omits the records of aborted transactions (TX9, TX10).
enum class Isolation : std::uint8_t { committed, uncommitted };

// This member can read the offsets [first, end_offset) of a partition. Offsets within a gap (LG13) have no message.
struct PartitionBounds {
  Offset first = 0;
  Offset end_offset = 0;
  // An open transaction holds committed reads back from this offset on.
  Offset held_from = std::numeric_limits<Offset>::max();

  Offset last_stable_offset() const { return std::min(held_from, end_offset); }
  Offset end(Isolation isolation) const {
    return isolation == Isolation::committed ? last_stable_offset() : end_offset;
  }
  friend bool operator==(const PartitionBounds&, const PartitionBounds&) = default;
};
using PartSpan = PartitionBounds;

enum class ReadError {
  none,
  // The topic was removed, or this member has not learned of the partition yet.
  unknown,
  // The offset lies before PartitionBounds::first.
  dropped,
  // An entry is damaged on the disk, and this member is fetching it from others (S6). The caller retries
  // after a pause, because wait() would return at once.
  unreadable,
};

struct ReadPosition {
  PartitionId partition{};
  Offset offset = 0;
  // The partition's first batch is returned even if it is larger.
  std::size_t bytes_max = std::numeric_limits<std::size_t>::max();
  Isolation isolation = Isolation::committed;
  // With a filter, the read may pass over batches as over a gap, and may thus return none before the partition's end.
  TimestampFilter timestamps = {};
};

// A read returns its first batch whatever the limits say, and it may return less than they allow.
struct ReadLimits {
  std::size_t bytes_max = 1024 * 1024;
  std::size_t batches_max = 2048;
  // The caller does not care where plain batches begin, so neighbours within an entry may be joined.
  bool wants_runs = false;
  // A read waits while other reads hold all the memory (LG14). At this time it gives up and returns no batches.
  std::chrono::steady_clock::time_point wait_until = std::chrono::steady_clock::time_point::max();
  // Waiting reads are served in the order of this time, which is now by default. A client that retries
  // passes the time of its first attempt, and so keeps its position in the queue.
  std::optional<std::chrono::steady_clock::time_point> waits_since = {};
  // The caller still holds the lease of an earlier read. If it waited for more memory, all callers could
  // deadlock. So this read goes ahead of those that wait, or returns no batches.
  bool is_follow_up = false;
  // If this function returns true while the read waits, the read is dropped without a callback.
  std::function<bool()> is_gone = {};
};

struct PartitionResult {
  // The error `unreadable` may come with the batches that precede the damage.
  ReadError error = ReadError::none;
  // The partition had these bounds when the read ended.
  PartitionBounds bounds;
  // The next read begins here: after the returned batches, and after a gap that follows them.
  Offset next = 0;
};

struct ReadResult {
  // The batches are in the order of the replicated log. Each partition begins with the batch that contains its offset, or with the
  // first batch after the gap that contains it. There is at least one batch if a partition without an error has anything to read.
  // Markers are included, and a committed read returns aborted batches without their bytes. records::has_messages() is false for both.
  std::vector<StoredBatch> batches;
  // The partitions are in the order of the request.
  std::vector<PartitionResult> partitions;
  // This text tells an operator why a partition is unreadable.
  std::string damage;
  // The batches count in the read budget until the lease is destroyed. The caller keeps the lease until the client has the response.
  Reservation lease = {};
};

struct TimeLookup {
  PartitionId partition{};
  // The time 0 finds the oldest message that is kept. That result is cached, so it is cheap.
  std::uint64_t time_ms = 0;
  // The search leaves out the offsets before `from`, and the batches that are dated after `until_ms`.
  Offset from = 0;
  std::uint64_t until_ms = std::numeric_limits<std::uint64_t>::max();
};

struct OffsetAndTime {
  ReadError error = ReadError::none;
  // These fields describe the first message that was appended at the requested time or later. If there is
  // no such message, they are the partition's end offset and nullopt.
  Offset offset = 0;
  std::optional<std::uint64_t> time_ms;
};

}  // namespace bellwether::service

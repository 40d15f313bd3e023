// compaction/schedule.hpp: when a partition needs a pass, and the entry that begins it
// (docs/internals/compaction.md, RT14). `end` is the partition's next offset, or its first offset that is too
// young for compaction, and `now_ms` is the agreed time.
#pragma once

#include <cstdint>
#include <vector>

#include "protocol/entry.hpp"
#include "protocol/limits.hpp"
#include "protocol/topic_configs.hpp"
#include "state/partition.hpp"
#include "state/topics.hpp"

namespace bellwether::compaction {

// Fewer new bytes than this wait for `max.compaction.lag.ms`.
constexpr std::uint64_t new_bytes_min = limits::mib;
// Each pass copies the whole partition, so a shorter `segment.ms` counts as this one.
constexpr std::uint64_t segment_ms_min = 5'000;

// A consumer that stops at an end offset that it has looked up would miss every key whose only remaining value lies beyond
// that offset. So a pass spares the messages that are within both of these limits, as Kafka spares its active segment.
constexpr std::uint64_t spared_ms_max = 3'600'000;
constexpr std::uint64_t spared_bytes_max = 1024 * limits::mib;

// On a full disk a smaller gain is worth a pass, and for a purge any gain is. Neither spares the newest messages, and nor does
// a disk that is about to be full, since all topics would then be refused until the pass has freed them.
enum class Urgency { usual, last_space, full_disk, purge };

// A disk is about to be full if its member reports it as nearly full, and less than this is left for messages.
constexpr std::uint64_t last_space_bytes = 1024 * limits::mib;

// This search finds the start of the first batch that has an offset from `from` on and was appended at `since_ms` or later.
struct EndSearch {
  Offset from = 0;
  std::uint64_t since_ms = 0;
};

// Returns how long a pass spares a message at most.
std::uint64_t spared_ms(const TopicPolicy& policy);
// Returns the offset before which no message is spared, however young it is. It may lie inside a batch.
Offset first_spared(const state::Partition& partition, const state::Topic& topic, Urgency urgency);
// A pass ends at the lowest offset that these searches find, or else at the partition's next offset.
std::vector<EndSearch> end_searches(const state::Partition& partition, const state::Topic& topic,
                                    std::uint64_t now_ms, Urgency urgency = Urgency::usual);

// Returns true for an unfinished pass, too.
bool is_due(const state::Partition& partition, const TopicPolicy& policy, Offset end, std::uint64_t now_ms,
            Urgency urgency = Urgency::usual);
PassEntry begin_pass(const state::Partition& partition, Offset end, std::uint64_t now_ms);

}  // namespace bellwether::compaction

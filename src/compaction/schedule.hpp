// compaction/schedule.hpp: when a partition needs a pass, and the entry that begins it
// (docs/internals/compaction.md, RT14). `end` is the partition's next offset, or its first offset that is too
// young for compaction, and `now_ms` is the agreed time.
#pragma once

#include <cstdint>

#include "protocol/entry.hpp"
#include "protocol/limits.hpp"
#include "protocol/topic_configs.hpp"
#include "state/partition.hpp"

namespace bellwether::compaction {

// Fewer new bytes than this wait for `max.compaction.lag.ms`.
constexpr std::uint64_t new_bytes_min = limits::mib;
// Each pass copies the whole partition, so a shorter `segment.ms` counts as this one.
constexpr std::uint64_t segment_ms_min = 5'000;

// On a full disk a smaller gain is worth a pass, and for a purge any gain is.
enum class Urgency { usual, full_disk, purge };

// Returns true for an unfinished pass, too.
bool is_due(const state::Partition& partition, const TopicPolicy& policy, Offset end, std::uint64_t now_ms,
            Urgency urgency = Urgency::usual);
PassEntry begin_pass(const state::Partition& partition, Offset end, std::uint64_t now_ms);

}  // namespace bellwether::compaction

// backup/offset_skips.hpp: chooses how many offsets each partition skips at a restore or a forced recovery
// (docs/internals/backups.md, "Offsets").
// Errors:  a skip that would take an offset to 2^53.
// Threads: values.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "backup/recent_rate.hpp"
#include "base/result.hpp"
#include "protocol/stored_batch.hpp"
#include "state/topics.hpp"

namespace bellwether::backup {

// This is the operator's choice, --skip-offsets.
struct SkipRule {
  enum class Kind { by_rate, fixed, by_clock };
  Kind kind = Kind::by_rate;
  Offset fixed = 0;
};

// Collects what a backup or a survivor shows of the offsets that the former cluster has used.
class UsedOffsets {
 public:
  // The batches come in the log's order.
  void add(const StoredBatch& batch);
  void note_end(PartitionId partition, Offset end);
  // The data ends with these topics, at `end_ms`. If that is 0, the time of the last batch counts.
  void finish(const state::Topics& topics, std::uint64_t end_ms);
  // Prefers what a later backup of the same cluster knows. Both must be finished.
  void update(const UsedOffsets& later);

  // Returns ResetCluster::skips for a cluster that continues with the topics `kept` in this dated epoch.
  Result<std::vector<Offset>> skips_for(const state::Topics& kept, const SkipRule& rule,
                                        std::uint64_t epoch) const;

 private:
  struct Use {
    Offset end = 0;
    std::uint64_t end_ms = 0;
    RecentRate rate = {};

    Offset next_offset(const SkipRule& rule, std::uint64_t epoch) const;
  };

  std::map<PartitionId, Use> partitions_;
  std::map<std::string, std::vector<PartitionId>> last_topics_;
  std::uint64_t end_ms_ = 0;
};

}  // namespace bellwether::backup

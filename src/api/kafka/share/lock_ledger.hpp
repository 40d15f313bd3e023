// api/kafka/share/lock_ledger.hpp: counts what each worker of a share group holds in all partitions together (QU7, QU13).
// Threads: none, no lock.
#pragma once

#include <algorithm>
#include <cstdint>
#include <unordered_map>

#include "base/assert.hpp"
#include "protocol/job_calls.hpp"
#include "state/group_progress.hpp"

namespace bellwether::kafka {

// A member has this number as long as it has a session. Each `take` of an HTTP worker has one of its own.
enum class LockOwner : std::uint64_t { none };

inline bool is_http_worker(LockOwner owner) {
  return (static_cast<std::uint64_t>(owner) & JobReceipt::owner_mark) != 0;
}

class LockLedger {
 public:
  static constexpr std::uint32_t unlimited = UINT32_MAX;

  void add(LockOwner owner, std::uint32_t records, bool are_suspects) {
    Holding& holding = holdings_[owner];
    holding.records += records;
    if (is_http_worker(owner)) http_locks_ += records;
    holding.suspects += are_suspects ? records : 0;
  }

  // The suspects are among the records.
  void remove(LockOwner owner, std::uint32_t records, std::uint32_t suspects) {
    const auto found = holdings_.find(owner);
    BELLWETHER_ASSERT(found != holdings_.end() && found->second.records >= records);
    found->second.suspects -= suspects;
    found->second.records -= records;
    if (is_http_worker(owner)) http_locks_ -= records;
    if (found->second.records == 0) holdings_.erase(found);
  }

  std::uint64_t http_locks() const { return http_locks_; }
  bool holds_any(LockOwner owner) const { return holdings_.contains(owner); }

  // Returns how many more records the owner may lock under this worker limit, where 0 sets no limit. A crash ends all
  // locks of a worker, so one that holds a suspect gets nothing more.
  std::uint32_t allowance(LockOwner owner, std::uint32_t limit) const {
    const auto found = holdings_.find(owner);
    const Holding holding = found == holdings_.end() ? Holding() : found->second;
    if (holding.suspects > 0) return 0;
    return limit == 0 ? unlimited : limit - std::min(limit, holding.records);
  }

  void add_backoff() { ++backoffs_; }
  void remove_backoff() {
    BELLWETHER_ASSERT(backoffs_ > 0);
    --backoffs_;
  }

  bool has_backoffs() const { return backoffs_ > 0; }

  // Returns true if no record is locked or waits for its retry. Neither state is stored.
  bool is_empty() const { return holdings_.empty() && backoffs_ == 0; }

  state::JobOutcomes& outcomes() { return outcomes_; }
  const state::JobOutcomes& outcomes() const { return outcomes_; }

 private:
  struct Holding {
    std::uint32_t records = 0;
    std::uint32_t suspects = 0;
  };

  std::unordered_map<LockOwner, Holding> holdings_;
  std::uint64_t backoffs_ = 0;
  std::uint64_t http_locks_ = 0;
  state::JobOutcomes outcomes_;
};

}  // namespace bellwether::kafka

// state/command_cost.hpp: estimates the cost of one entry's commands before any of them runs (docs/internals/calm.md, CA1). Both
// branches of a transaction count, so the estimate errs on the large side.
// Cost:    logarithmic for each operation. The keys of a session that ends are counted until the limit is passed.
// Threads: none, no lock.
#pragma once

#include <cstdint>
#include <string_view>

#include "base/cost.hpp"
#include "protocol/command.hpp"
#include "state/store.hpp"

namespace bellwether::state {

// Changing a key takes as long as reading this many keys.
constexpr std::uint64_t records_per_change = 4;

class CommandCost {
 public:
  CommandCost(const Store& store, const Cost& limit) : store_(store), limit_(limit) {}

  void add(const command::Command& command);
  // A retried command runs again on the keys of an earlier revision if its outcome contains records (KV5).
  void add_recall(const command::Command& command, Revision earlier);
  void add_staging(const command::CommitOffsets& offsets);
  void add_settling(std::uint64_t producer);

  const Cost& sum() const { return sum_; }
  bool is_within_limit() const { return sum_.is_within(limit_); }

 private:
  void count(const command::Transaction& transaction);
  void count(const command::Open&) { sum_.records += records_per_change; }
  void count(const command::End& end);
  void count(const command::Lift&) { sum_.records += records_per_change; }
  void count(const command::Compact& compaction);
  void count(const command::SkipRevisions& /*skip*/) { ++sum_.records; }
  void count(const command::Revoke&);
  void count(const command::CommitOffsets& setting);
  void count(const command::DeleteOffsets& removal);
  void count(const command::DeleteGroup&) { sum_.records += records_per_change; }
  void count(const command::StoreAssignment& setting);
  void count(const command::ForgetPartitions&) { count_all_groups(); }
  void count(const command::ConfigureGroup& change);

  void count(const command::Put& put);
  void count(const command::Delete& removal);
  void count(const command::Read& read) { sum_ += content_of(read.keys); }
  void count(const command::Check&) { ++sum_.records; }
  void count(const command::Acquire& acquire) { count_locking(acquire.value); }
  void count(const command::Release& release) { count_locking(release.value); }
  void count(const command::CheckHolder&) { ++sum_.records; }
  void count(const command::Nested& nested) { count(*nested.transaction); }

  void count_write(std::string_view value);
  void count_locking(std::string_view value);
  void count_for_group(std::uint64_t offsets, std::uint64_t bytes);
  void count_all_groups();
  Cost content_of(const KeyRange& range) const;
  Cost content_of_key(std::string_view key) const;

  const Store& store_;
  const Cost limit_;
  Cost sum_;
  // The commands so far write this much, which a later one may find in its range.
  Cost written_;
  std::uint64_t longest_value_ = 0;
  // The commands so far may add this many consumer groups, committed offsets and bytes.
  std::uint64_t new_groups_ = 0;
  Cost new_offsets_;
};

}  // namespace bellwether::state

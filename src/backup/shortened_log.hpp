// backup/shortened_log.hpp: where a restored log ends if it is to end earlier than the backup, and what of the rest counts all the
// same.
// Threads: values.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "protocol/entry.hpp"
#include "protocol/topic_ids.hpp"
#include "state/revoked.hpp"

namespace bellwether::backup {

// With both, the log ends at whichever comes first.
struct LogLimit {
  std::optional<Offset> offset;  // before this message
  std::optional<std::uint64_t>
      time_ms;  // before the first entry that a leader has made at that time or later
  // The offset counts in this partition of this topic. An empty name means `messages`.
  std::string log = {};
  std::uint32_t partition = 0;
  // The log ends with this entry at the latest. The entry must be restorable (RT20).
  std::optional<Index> last_entry = {};
  // A newer backup has these revoked names, which stay revoked (OS11).
  state::Revoked revoked_later = {};
};

// Returns what remains of this entry: all of it, its first batches, or null. The limit's offset counts in `partition`, and `next` is
// the next offset of `messages`. A batch is stored whole or not at all, so the batch that has the message at the limit is dropped, and
// so is everything after it, in any topic.
EntryPtr within(const LogLimit& limit, PartitionId partition, Index index, const EntryPtr& entry,
                Offset next);

// The revocations that a shorter log leaves out still apply to the restored cluster. A login is refused there if it
// was revoked at the restore point or in the later state, so a restore never repeats an undo (LI10).
class LaterRevocations {
 public:
  // Takes only the revocations of tokens, because that of a login may have been lifted since.
  void collect(const Entry& entry);
  // The commands of a gap are gone, so the snapshot after it has to tell what they revoked.
  void collect(const state::Revoked& later, const state::Revoked& restored);
  std::size_t count() const { return count_; }
  // Returns the names of the later states that did not fit into `restored` beside those of the restore point.
  std::vector<std::string> missing_from(const state::Revoked& restored) const;
  EntryPtr as_entry(Index index, Ballot ballot, std::uint64_t time_ms) const;  // count() > 0

 private:
  void add(const command::Revoke& revocation);

  state::Revoked::Names names_;
  state::Revoked::Names of_later_states_;
  std::string commands_;
  std::uint32_t count_ = 0;
};

}  // namespace bellwether::backup

// backup/contents.hpp: what a backup holds, as its file `backup.json` says it. Whatever the folder has beyond that is the rest of a
// run that was cut short, and counts for nothing (docs/internals/backups.md).
// Errors:  text that is damaged or of another format.
// Threads: values.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"
#include "protocol/ballot.hpp"
#include "protocol/entry.hpp"
#include "protocol/ids.hpp"
#include "replication/snapshot.hpp"

namespace bellwether::backup {

inline constexpr const char* contents_name = "backup.json";

// A file with the live batches of the entries (from, to], which the cluster had archived before the backup got them.
struct ArchiveFile {
  Index from = 0;
  Index to = 0;
  // This is the ballot of the entry `to`, or zero if the sender did not know it.
  Ballot ballot = {};
  // A state before this entry may need batches that the file lacks.
  Index usable_at = 0;
  std::uint64_t bytes = 0;
  std::uint64_t chain = 0;
  // The file has so many messages of the topic `messages`.
  std::uint64_t messages = 0;
  // If this is not 0, a snapshot of the entry `to` closes the gap.
  std::uint64_t snapshot_bytes = 0;
};

struct Contents {
  std::string cluster;
  bool is_closed = false;  // the cluster served only those who log in
  // The version keeps older releases from touching a backup of which they understand only a part. Versions 2 to 4
  // have a log of level 3 to 5, and only version 4 has `archives`.
  std::uint64_t version = 1;
  Index base = 0;  // the entries up to it are missing, and the state behind them has a file; 0: none are
  Offset first_offset = 0;       // of the first message that is there
  Index last = 0;                // the last entry
  Ballot last_ballot;            // of that entry
  Offset next_offset = 0;        // behind the last message
  std::uint64_t bytes = 0;       // of all entries
  std::uint64_t chain = 0;       // add_to_chain() of all entries
  Index newest_file = 0;         // its first entry; 0: there is no entry
  std::uint64_t newest_end = 0;  // of what counts in that file
  // Everything that the cluster acknowledged before this time is there, by the clock of the machine that made the backup.
  // 0: the first run has not come to its end yet.
  std::uint64_t complete_to_ms = 0;
  std::vector<ArchiveFile> archives;

  // Returns true if the newest archive files still wait for their snapshot.
  bool has_open_gap() const { return !archives.empty() && archives.back().snapshot_bytes == 0; }
  // The next run continues after this entry.
  Index position() const { return has_open_gap() ? archives.back().to : last; }
};

// These functions extend the contents by the next entry, or by a snapshot that has its bytes in memory.
void count_entry(Contents& contents, const Entry& entry);
void count_snapshot(Contents& contents, const replication::Snapshot& snapshot);

// A snapshot, or the cluster's beginning, with the consecutive entries (base, last].
struct Stretch {
  Index base = 0;
  Index last = 0;
  // Only the states from this entry on find all their messages in the backup (RT20).
  Index usable_at = 0;
};

std::vector<Stretch> stretches_of(const Contents& contents);
// Returns the stretches whose end can be restored. Fails if there is none.
Result<std::vector<Stretch>> usable_stretches(const Contents& contents);

std::string encode_contents(const Contents& contents);
Result<Contents> decode_contents(std::string_view text);

// One sum over the sums of all entries in their order: it tells whether these entries belong together.
std::uint64_t add_to_chain(std::uint64_t chain, std::uint64_t entry_sum);

// Returns the version of a backup whose log has this level.
std::uint64_t version_for_level(std::uint32_t level);

}  // namespace bellwether::backup

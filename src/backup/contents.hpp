// backup/contents.hpp: what a backup holds, as its file `backup.json` says it. Whatever the folder has beyond that is the rest of a
// run that was cut short, and counts for nothing (docs/internals/storage.md, "Backups").
// Errors:  text that is damaged or of another format.
// Threads: values.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/result.hpp"
#include "protocol/ballot.hpp"
#include "protocol/ids.hpp"

namespace bellwether::backup {

inline constexpr const char* contents_name = "backup.json";

struct Contents {
  std::string cluster;
  bool is_closed = false;  // the cluster served only those who log in
  // All versions have the same fields. The number keeps older releases from touching a backup of which they
  // understand only a part: version 2 has a log of level 3, and version 3 one of level 4.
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
};

std::string encode_contents(const Contents& contents);
Result<Contents> decode_contents(std::string_view text);

// One sum over the sums of all entries in their order: it tells whether these entries belong together.
std::uint64_t add_to_chain(std::uint64_t chain, std::uint64_t entry_sum);

// Returns the version of a backup whose log has this level.
std::uint64_t version_for_level(std::uint32_t level);

}  // namespace bellwether::backup

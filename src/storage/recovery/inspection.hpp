// storage/recovery/inspection.hpp: looks at a log that no node uses, without changing anything: what there is, whether
// every record is whole, and the messages.
// Errors:  a log that cannot be listed or read is told with what could be found out before.
// Threads: one.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/result.hpp"
#include "storage/archive/manifest.hpp"
#include "storage/files/folder.hpp"
#include "storage/recovery/recovery.hpp"
#include "storage/segment_list.hpp"

namespace bellwether::storage {

struct CheckpointFound {
  Index index = 0;
  std::string problem;  // empty: it is good
};

struct RepairFound {  // a file of entries that their segment cannot give back
  std::uint64_t segment = 0;
  std::size_t entries = 0;
  std::string problem;  // empty: it is good
};

// What reading every record shows, a line each.
struct Verification {
  std::vector<std::string> problems;
  std::vector<std::string>
      repaired;  // damage that costs nothing: every entry can be read, some from a repair
};

struct Inspection {
  std::vector<ListedSegment> segments;
  std::vector<CheckpointFound> checkpoints;  // the newest first
  std::vector<RepairFound> repairs;          // in the segments' order
  std::optional<LogReading> reading;         // as a start would read it; none: it would refuse
  std::string problem;                       // what damage there is, though a start may go on after it
  // The manifest is null if the log has no archive.
  ManifestPtr archive;
  bool are_manifests_equal = true;

  // Returns the first offset that is kept of the topic `messages`. Requires `reading`.
  Offset first_offset() const;
};

Inspection inspect_log(Folder& folder);

struct TopicCount {
  std::string name;
  // Transactions' markers and the messages that compaction has removed count, too.
  std::uint64_t messages = 0;
};

// Counts what a log keeps of each of `topics`. `archive` and `base` are the log's, and may be null.
std::vector<TopicCount> count_kept_messages(const state::Topics& topics, const ManifestPtr& archive,
                                            const replication::SnapshotPtr& base);
// Returns a text such as "101 messages in 2 topics (orders: 100, messages: 1)", which names the largest topics.
std::string summarize(std::vector<TopicCount> topics);

// Reads every record of every segment, every index, repair, checkpoint and packed file. `progress` gets each
// segment that is done.
Verification verify_log(Folder& folder, const Inspection& inspection,
                        const std::function<void(const SegmentHeader&)>& progress);

// Whether a start could read the log and every record of it is whole, or what it held can be read from a repair: a
// start alone looks into its newest segments only. Indexes and checkpoints are made anew when they are not good, so they do not matter here.
// The archive has to be whole, too.
// `progress`: the share that is done, at least once for each segment.
// Errors:  the first damage (bad_message), no log (no_such_file_or_directory), or what reading failed with.
Result<void> check_log(Folder& folder, const std::function<void(double)>& progress = {});

// The entries that bring messages [from, to) of a log that could be read, in order. False from `visit` ends it.
// An archived batch comes as an entry of its own.
using VisitEntry = std::function<bool(Offset first_message, const Entry& entry)>;
Result<void> visit_messages(Folder& folder, const Inspection& inspection, Offset from, Offset to,
                            const VisitEntry& visit);

// Visits the entries in about the last `bytes` of a log that could be read, in order. Damaged ones are left out.
void visit_last_entries(Folder& folder, const LogReading& reading, std::uint64_t bytes,
                        const std::function<void(Index, const Entry&)>& visit);

}  // namespace bellwether::storage

// producer/files/state.hpp: what a producer of files has to know after a restart, and its form as text. A batch is in the
// state before it is sent: after a kill exactly the same batch goes out again, under the same number.
// Lines that an older release can do without begin with # and a word, because that release skips them as comments.
//
// Format 1 is one snapshot, up to the line "end". In format 2, updates follow the snapshot. Each begins with the line
// "update BYTES CHECKSUM". A torn last update is ignored, because nothing is sent before its update is durable.
// Errors:  a text that this release cannot read is refused with the line that is wrong.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"
#include "producer/files/content.hpp"
#include "producer/files/file_system.hpp"
#include "protocol/ids.hpp"

namespace bellwether::producer::files {

constexpr std::uint32_t copy_of_nothing = 0;

enum class SkipReason {
  // An earlier release has skipped the file.
  unknown,
  older,
  copy,
  // The file has taken the name of a finished rotation or of an archive.
  replacement,
  // The file is named like a rotation, but the log was not rotated.
  stray,
};

// A file that is followed, by whatever name it has now.
struct FileRecord {
  std::uint32_t key = 0;  // by which batches name it
  std::string log;        // the path that it was followed under, as app.log
  std::string path;       // where it was last, as app.log.1
  // If the log is reached through a symbolic link, this is the file's own name. The file is found there after the link has moved.
  std::string target;
  // If this is set, --with-origin names it in place of the log.
  std::string origin;
  // The file was found under this matching name, which may be that of a log of its own.
  std::string own_path;
  FileId id;
  std::uint64_t born_ns = 0;
  Content content;
  // The file's data ended here at the last look, with these bytes. The state of an earlier release has neither.
  std::uint64_t size = 0;
  Fingerprint end;
  // The file was last changed at this time or later. It is 0 in the state of an earlier release.
  std::int64_t modified_ns = 0;
  // The producer began to follow the log at this time, with this file. Older archives are never shipped.
  std::int64_t followed_ns = 0;
  // The file has grown under its own path, so it is a log and no finished rotation.
  // An ignored file with this mark is judged again when it grows, whatever its name.
  bool is_live = false;
  // The file is lost, and a look has found its own path empty.
  bool was_vacated = false;
  bool is_inside_line = false;  // the place is in the middle of a line that is left out
  // It is not read, and noted only so that it is not taken for a new file: it is older than the first start, or a copy.
  // If it might be a log of its own, its position is the size at which it was judged. Otherwise that is 0.
  bool is_ignored = false;
  std::uint32_t copy_of = 0;  // the key of the file that it begins like; 0: none
  SkipReason skip_reason = SkipReason::unknown;

  // Returns the content that was seen, whether it is shipped or not.
  Content seen() const {
    return size >= content.place && end.bytes > 0 ? Content{size, content.head, end} : content;
  }
  friend bool operator==(const FileRecord&, const FileRecord&) = default;
};

// Describes a batch that was or will be sent, and has no response yet.
struct GroupRecord {
  Sequence sequence = 0;
  std::uint32_t file = 0;  // its key
  std::uint64_t from = 0;
  std::uint64_t to = 0;
  std::uint32_t lines = 0;
  std::uint64_t sum = 0;  // of the bytes from `from` to `to`
  // This text precedes each line. The next start may have a longer origin, with which the batch would be too large to send.
  std::string origin{};
  // The key of the messages, if they have one, is recorded for the same reason.
  std::string message_key{};
  friend bool operator==(const GroupRecord&, const GroupRecord&) = default;
};

struct State {
  // The cluster's log that the lines go to. Empty: `messages`, as in the states of older releases.
  std::string destination;
  std::string cluster;  // empty: no producer is registered yet
  ProducerId producer = no_producer;
  Sequence next = 1;                  // of the next new group
  std::vector<std::string> patterns;  // that were looked for
  std::vector<FileRecord> files;      // those of one log from the oldest to the newest
  std::vector<GroupRecord> groups;    // in the order of their numbers
  // The partition in which the lines of each log were last stored, by the path of the log.
  std::map<std::string, std::uint32_t> partitions{};
  // These files have disappeared, in this order.
  std::vector<FileRecord> former{};
  // These are the compressed files beside the logs, without their last extensions.
  std::set<std::string> archives{};
  friend bool operator==(const State&, const State&) = default;
};

struct StateUpdate {
  // The producer and the batches replace the earlier ones. Files, partitions and archives are added or replaced.
  State changed;
  std::vector<std::uint32_t> dropped_files;
  std::vector<std::uint32_t> dropped_former;
  std::vector<std::string> dropped_partitions;
  std::vector<std::string> dropped_archives{};
  // The files with these keys move to the end, in this order.
  std::vector<std::uint32_t> order;
};

// Returns the state in format 1.
std::string to_text(const State& state);
// Turns a text of format 1 into format 2, to which updates can be appended.
std::string open_for_updates(std::string_view text);
bool is_open_for_updates(std::string_view text);
std::string to_text(const StateUpdate& update);
Result<State> parse_state(std::string_view text);

}  // namespace bellwether::producer::files

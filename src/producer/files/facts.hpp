// producer/files/facts.hpp: describes an unknown file to classify(). FactFinder gathers these values.
// Threads: any; no state and no I/O.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <vector>

#include "producer/files/state.hpp"

namespace bellwether::producer::files {

// A writer may go on for a while in a file that was renamed. After so long without a new byte the file counts as complete.
constexpr std::chrono::seconds complete_after{10};

// Tells how an unknown file compares with the data that was seen in a known one.
enum class Relation {
  none,
  // The two files begin alike, and differ later.
  header,
  // The file ends within the known data.
  prefix,
  same,
  // The file has all of the known data, and more.
  longer,
};

// Describes what an unknown file has in common with one record.
struct Overlap {
  Relation relation = Relation::none;
  // The file has the record's bytes up to this offset, and can be read from there without a duplicate.
  std::optional<std::uint64_t> shared_bytes{};
  // The file has nothing to ship, because each of its bytes was shipped or is in the record's open file.
  bool is_contained = false;

  bool has_all() const { return relation == Relation::same || relation == Relation::longer; }
  // Returns true if the file ends before the position, and only its head could be compared.
  bool is_unconfirmed_prefix() const {
    return relation == Relation::prefix && !is_contained && !shared_bytes;
  }
};

struct Match : Overlap {
  // Tells what has become of the record's own file.
  enum class Source {
    // The file has the name that its logger writes to.
    written,
    rotated,
    // The file has lost the record's content, or has lost its name, and no other file continues the record yet.
    truncated,
    missing,
    // The record has moved from a truncated file to its copy in this look.
    copied,
    former,
  };
  Source source = Source::written;
  std::uint32_t key = 0;
  bool has_full_head = false;
  // The data of the record's file ended here at the last look.
  std::uint64_t size = 0;
  // The unknown file is named like a rotation of the record's log.
  bool is_namesake = false;
  // The record's file had the very name that the unknown file has.
  bool had_name = false;
  // The record's file still had the name under which it may be a log of its own.
  bool is_at_own_path = false;
  // The record's file was last seen as the log itself, and with lines that are not shipped.
  bool was_log = false;
  bool is_unfinished = false;
  // An earlier look has found the unknown file to be a copy of the record's file.
  bool was_contained = false;
  // The record's file is truncated, but still has the head and the tail.
  bool keeps_position = false;
  // The record's file is open, and may still give lines.
  bool is_open = false;
};

struct Facts {
  enum class Name {
    // A logger writes to this name.
    log,
    // Only a rotation or a copy is named like app.log.1.
    rotation,
    // A name such as app.1.log that a pattern matches may also be that of another log.
    ambiguous,
  };
  Name name = Name::log;
  bool is_matched = true;
  // The name has a date, so no later rotation gets it again.
  bool is_dated = false;
  std::uint64_t data_bytes = 0;
  std::vector<Match> matches{};

  // The log has no records yet, and this tells why.
  enum class FirstLook { no, of_pattern, of_new_log };
  FirstLook first_look = FirstLook::no;
  // The log may have had lines that no record describes: it was replaced, truncated, missing or empty.
  bool may_have_rotated = false;
  // These two leave a rotation possible, though unlikely. The log was empty and is older than the file, or a new
  // file with the same content has continued the log in this look.
  bool is_beside_empty_log = false;
  bool is_log_continued = false;
  // The file's last change lies before its birth, as gunzip and `cp -p` leave it.
  bool is_backdated = false;
  // The file's last change lies after that of the log at the previous look, so the file is no old rotation.
  bool is_newer_than_log = false;
  // The file is a rotation of a rotated file, as worker.1.log.1 is.
  bool is_second_rotation = false;
  // The file was born before the one that has the log's name, so it is no copy that was made after that rotation.
  bool predates_log = false;
  // The log is a link that moves from one of its rotations to the next.
  bool is_behind_link = false;
  // The log is such a link, and all files that it has led to are newer.
  bool is_older_than_all_shipped = false;
  // A pattern matches the rotation's name, and the file was begun and written after the log, which was not rotated.
  bool follows_log = false;

  // A finished rotation had this name, and is gone.
  bool replaces_rotation = false;
  // The file begins or ends like one that had its name.
  bool resembles_predecessor = false;
  // This is about the file's name with an ending such as .gz. A new archive has come since the previous look.
  enum class Archive { none, is_new, is_known, was_removed };
  Archive archive = Archive::none;

  // This is set if an earlier verdict has skipped the file.
  std::optional<SkipReason> skipped_as{};
  bool was_skipped_after_rotation = false;
  bool has_grown = false;
  // These are the times since the file began to wait for a verdict, and since its last change.
  std::chrono::nanoseconds waiting_for{};
  std::chrono::nanoseconds quiet_for{};
};

}  // namespace bellwether::producer::files

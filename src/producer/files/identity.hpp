// producer/files/identity.hpp: decides what a file is. A known file is recognized by its inode and birth time. An
// unknown one gets its verdict from the first rule of classify() that applies. docs/internals/producer.md has the same
// rules in the same order.
//
// When a history fails, change a rule or the manual's list of what is undecidable. Do not add a fact for one history.
// Threads: any; no state and no I/O.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>

#include "producer/files/facts.hpp"
#include "producer/files/file_system.hpp"
#include "producer/files/state.hpp"

namespace bellwether::producer::files {

enum class Inode { same, other, same_if_content_fits };

// The device is not compared, because it may have another number after a restart of the machine.
Inode compare_inodes(const FileRecord& record, const FileInfo& info);

// The rules are tried in this order.
constexpr auto rule_names = std::to_array<std::string_view>({"old-next-file",
                                                             "old-matched",
                                                             "old-unmatched",
                                                             "replaced",
                                                             "copytruncate",
                                                             "renamecopy",
                                                             "renamecopy-unfinished",
                                                             "log-being-unpacked",
                                                             "copy-at-log-name",
                                                             "log-unpacked",
                                                             "new-log",
                                                             "copy",
                                                             "copy-being-unpacked",
                                                             "copy-unpacked",
                                                             "still-skipped",
                                                             "short-copy",
                                                             "grown-by-unpacking",
                                                             "grown-beside-archive",
                                                             "being-unpacked",
                                                             "former-name",
                                                             "before-link",
                                                             "may-become-copy",
                                                             "longer-copy",
                                                             "next-file",
                                                             "missed-rotation",
                                                             "behind-link",
                                                             "own-log",
                                                             "grown",
                                                             "possible-rotation",
                                                             "mirrored-rotation",
                                                             "stray"});

// A name that rule_names lacks does not compile.
struct Rule {
  consteval Rule(const char* text) : name(text) {
    if (!std::ranges::contains(rule_names, name)) std::unreachable();
  }
  std::string_view name;
};

struct Verdict {
  enum class Kind {
    // The record of `match` moves to this file, and goes on at its position.
    continue_record,
    // The file gets a record in this log, and is read from `from`.
    ship,
    ship_as_own_log,
    skip,
    // A later look decides.
    wait,
    // A later look decides, and nothing else of the log is read or decided until then.
    hold_log,
  };
  Rule rule;
  Kind kind = Kind::wait;
  // This element of Facts::matches has led to the verdict.
  const Match* match = nullptr;
  std::uint64_t from = 0;
  SkipReason reason = SkipReason::unknown;
  // The verdict leaves out bytes that may never have been shipped, so the producer names the file.
  bool is_doubtful = false;
  // A logger writes to the shipped file although it has a rotation's name, so it is read after the log.
  bool is_written_to = false;
};

Verdict classify(const Facts& facts);

}  // namespace bellwether::producer::files

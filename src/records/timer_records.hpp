// records/timer_records.hpp: the records of a topic of timers (docs/internals/timers.md). The key is the timer's id, a header
// has its time, and a tombstone cancels it.
// Units:   milliseconds since the Unix epoch.
// Threads: any; no state.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "protocol/limits.hpp"
#include "records/message.hpp"

namespace bellwether::records {

constexpr std::string_view due_header = "bellwether-at";
constexpr std::string_view job_key_header = "bellwether-key";
// A member that has converted a delay to a time keeps the delay here, so that a retry has the same digest.
constexpr std::string_view delay_header = "bellwether-delay";

constexpr std::size_t timer_id_bytes_max = 255;
constexpr std::size_t timer_bytes_max = limits::mib;
// These are the years 2001 to 2100. A number of seconds falls before them, and one of microseconds after them.
constexpr std::uint64_t due_ms_min = 978'307'200'000;
constexpr std::uint64_t due_ms_end = 4'133'980'800'000;

constexpr std::string_view due_time_rule =
    "a time is RFC 3339 with a zone, such as 2030-01-31T09:00:00Z, or Unix milliseconds, from 2001 to 2100";
constexpr std::string_view timer_id_rule = "the id of a timer, which is its record's key, has 1 to 255 bytes";
constexpr std::string_view timer_size_rule = "a timer may have 1 MiB, including its id and its headers";

// Returns nullopt unless the text follows `due_time_rule`. A fraction of a millisecond is rounded up.
std::optional<std::uint64_t> parse_due_time(std::string_view text);

// Returns the value of the last header with this name, which is the one that Kafka's clients read.
OptionalBytes last_header(const Message& message, std::string_view name);

struct TimerFields {
  OptionalBytes id;
  bool is_tombstone = false;
  OptionalBytes due;
  std::size_t bytes = 0;

  static TimerFields of(const Message& message);
  // Returns the rule that the record violates, or an empty text.
  std::string_view problem() const;
};

// check_messages() fills this in as it walks a batch.
struct TimerCheck {
  // The caller sets this field. If it is false, only `has_due_header` is meaningful.
  bool expects_timers = false;

  bool has_due_header = false;
  bool only_cancels = true;
  // The first invalid record violates this rule.
  std::string_view problem = {};

  void add(const TimerFields& fields);
};

}  // namespace bellwether::records

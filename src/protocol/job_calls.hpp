// protocol/job_calls.hpp: the limits of the calls of HTTP workers, and the receipt that names a job which one has taken (QU15).
// Threads: values.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "protocol/ids.hpp"
#include "protocol/topic_ids.hpp"

namespace bellwether {

// This bounds the jobs of one `take`, and the receipts of any other call.
constexpr std::uint32_t jobs_per_call_max = 100;
constexpr std::size_t topics_per_take_max = 8;
constexpr std::uint64_t job_wait_ms_max = 60'000;
constexpr std::uint64_t job_delay_ms_max = 3'600'000;
constexpr std::size_t job_reason_bytes_max = 256;

// A receipt is 48 hexadecimal digits: the three fields, and a checksum that also covers a `scope`. The scope names the
// group and the topic, so a mistyped or misdirected receipt finishes no other job.
struct JobReceipt {
  // The sessions of Kafka's workers have owners without this bit, so no receipt can act on their locks.
  static constexpr std::uint64_t owner_mark = std::uint64_t{1} << 63U;

  PartitionId partition{};
  Offset offset = 0;
  std::uint64_t owner = owner_mark;

  std::string text(std::string_view scope) const;
  // Returns nullopt unless text() has made the text with the same scope.
  static std::optional<JobReceipt> read(std::string_view text, std::string_view scope);
  static bool is_well_formed(std::string_view text);

  friend bool operator==(const JobReceipt&, const JobReceipt&) = default;
};

}  // namespace bellwether

// api/kafka/limits.hpp: what a client of Kafka's protocol may ask for. docs/limits.md says what happens at each limit.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

namespace bellwether::kafka::limits {

// This is the default of Kafka's socket.request.max.bytes. The listener knows the protocol by the first byte of the length.
constexpr std::size_t produce_bytes_max = 100 * 1024 * 1024;
// All other calls have this limit.
constexpr std::size_t request_bytes_max = 16 * 1024 * 1024 - 1;
constexpr std::size_t request_bytes_before_login_max = 16 * 1024;
// All arrays of one request together. That is enough to name every log and part of a cluster twice.
constexpr std::size_t request_elements_max = 25'000;
constexpr std::size_t request_logs_max = 2'000;
// The settings that a request has for one log, and the value of a setting that is looked at, are read on the I/O thread (CA1).
constexpr std::size_t log_settings_max = 256;
constexpr std::size_t setting_bytes_max = 64;
// A connection remembers a refused batch for so many parts (KA6).
constexpr std::size_t refused_parts_max = 1'024;
constexpr std::size_t batch_bytes_max = 8 * 1024 * 1024;
// No further batch of a request is unpacked and checked once those before it have come to so much (KA4).
constexpr std::size_t request_unpacked_bytes_max = 256 * 1024 * 1024;
// The messages in one answer to Fetch, unless its first batch alone is larger.
constexpr std::size_t fetch_bytes_max = 8 * 1024 * 1024;
// A Fetch waits so long for memory, unless it allows a longer wait itself. Some clients give up 10 s after their own wait is over.
constexpr std::chrono::milliseconds fetch_memory_within{5'000};
// After so many reads a search by timestamp skips the entries that are older than its timestamp by more than the second limit (KA13).
// Kafka refuses records that are further ahead of its clock (`log.message.timestamp.after.max.ms`).
constexpr std::size_t time_search_reads_max = 32;
constexpr std::int64_t timestamp_ahead_ms_max = 3'600'000;
// Java's clients close their quiet connections after 9 minutes, and take it badly if the other side is first.
constexpr std::chrono::milliseconds idle_within{600'000};
// Metadata and FindCoordinator wait so long for a leader, since some clients try only three times (KA2).
constexpr std::chrono::milliseconds leader_within{2'000};
// A member that does not answer is listed as a broker for so long. Sarama dials a dead coordinator for as long as it is listed.
// @platformatic/kafka looks for another one only when a dial has failed, and dials none that is not listed.
constexpr std::uint64_t silent_broker_ms = 10'000;

}  // namespace bellwether::kafka::limits

// api/kafka/limits.hpp: the limits on Kafka clients. docs/internals/limits.md says what happens at each limit.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

namespace bellwether::kafka::limits {

// This is the default of Kafka's socket.request.max.bytes. The listener detects the protocol by the first
// byte of the length.
constexpr std::size_t produce_bytes_max = 100 * 1024 * 1024;
// This limit applies to all other APIs.
constexpr std::size_t request_bytes_max = 16 * 1024 * 1024 - 1;
constexpr std::size_t unauthenticated_request_bytes_max = 16 * 1024;
// This bounds all arrays of a request together. It is enough to list every topic and partition twice.
constexpr std::size_t request_elements_max = 25'000;
constexpr std::size_t request_topics_max = 2'000;
// This limit is small because a topic's configs are checked on the I/O thread (CA1).
constexpr std::size_t topic_configs_max = 256;
// A connection remembers refused batches for this many partitions (KA6).
constexpr std::size_t refused_partitions_max = 1'024;
constexpr std::size_t batch_bytes_max = 8 * 1024 * 1024;
// A response to Produce names this many invalid records.
constexpr std::size_t record_errors_max = 100'000;
// Once a request's batches have decompressed to this size, no further one is decompressed and checked (KA4).
constexpr std::size_t request_decompressed_bytes_max = 256 * 1024 * 1024;
// This bounds the records in one Fetch response, unless its first batch alone is larger.
constexpr std::size_t fetch_bytes_max = 8 * 1024 * 1024;
// A Fetch waits this long for memory, or max_wait_ms if longer. Some clients give up 10 s after max_wait_ms.
constexpr std::chrono::milliseconds fetch_memory_timeout{5'000};
// This bounds a node's fetch sessions, and separately its quiet partitions. Further consumers go without (KA15).
constexpr std::size_t fetch_cache_bytes_max = 16 * 1024 * 1024;
// More consumers than this keep the reader threads busy without reading ahead (KA16).
constexpr std::size_t reads_ahead_max = 4;
// No index has the timestamps in the files of older releases. After this many reads, a search skips such batches if
// they were appended more than the second limit before its timestamp (KA13). Kafka refuses records further in the
// future (`log.message.timestamp.after.max.ms`).
constexpr std::size_t unindexed_reads_max = 32;
constexpr std::int64_t timestamp_ahead_ms_max = 3'600'000;
// Java clients close idle connections after 9 minutes, and cope badly if the broker closes them first.
constexpr std::chrono::milliseconds idle_timeout{600'000};
// A connection whose JWT has expired stays open for this long, but serves only SASL and ApiVersions (LI12).
constexpr std::chrono::milliseconds reauthentication_timeout{600'000};
// Metadata and FindCoordinator wait this long for a leader, because some clients try only three times (KA2).
constexpr std::chrono::milliseconds leader_timeout{2'000};
// An unreachable node stays listed as a broker for this long. Sarama dials a dead coordinator while it is
// listed. @platformatic/kafka looks for a new one only after a failed dial, and dials only listed brokers.
constexpr std::uint64_t silent_broker_ms = 10'000;

// ---- consumer groups

constexpr std::size_t group_members_max = 1'000;
constexpr std::size_t member_protocols_max = 16;
// This bounds group_instance_id, protocol_type and protocol names. A client_id is truncated to it.
constexpr std::size_t identifier_bytes_max = 255;
// This bounds the total size of a group's subscriptions, and separately that of its assignments.
constexpr std::size_t group_bytes_max = 1024 * 1024;
constexpr std::int32_t session_timeout_ms_min = 1'000;
constexpr std::int32_t session_timeout_ms_max = 1'800'000;
// These two apply to all groups that have members or pending member ids.
constexpr std::size_t active_groups_max = 10'000;
constexpr std::size_t active_group_bytes_max = 64 * 1024 * 1024;
// These three apply to groups of the consumer protocol (KIP-848).
constexpr std::size_t regex_bytes_max = 4 * 1024;
constexpr std::size_t compiled_regex_bytes_max = 1024 * 1024;
constexpr std::size_t group_written_bytes_per_s_max = 4 * 1024 * 1024;
// Once a response of ConsumerGroupDescribe lists subscriptions of this size, the client has to ask again for the other groups.
constexpr std::size_t described_bytes_max = 32 * 1024 * 1024;
// This bounds the total committed_metadata of one OffsetCommit.
constexpr std::size_t commit_metadata_bytes_max = 1024 * 1024;

// ---- share groups

// The first limit is for all share sessions of a node, and the second for their partitions together.
constexpr std::size_t share_sessions_max = 10'000;
constexpr std::size_t share_session_partitions_max = 2'000'000;
// Clients open one session on a connection.
constexpr std::size_t connection_share_sessions_max = 100;
// A group remembers this many topic names to which it has subscribed (QU5).
constexpr std::size_t share_topic_names_max = 4'000;
// A response has at most this size, or one batch, because its locks run while a slow client receives it.
constexpr std::size_t share_fetch_bytes_max = std::size_t{1024} * 1024;
// This bounds MaxRecords, because one step locks all records of a response (CA1).
constexpr std::uint32_t share_fetch_records_max = 10'000;
// A write of this size still fits the reserve of a full disk (S5).
constexpr std::size_t share_write_bytes_max = std::size_t{64} * 1024;
// No fresh records are delivered while the windows of a group, or those of all groups, have this many.
constexpr std::size_t share_group_window_records_max = 1'000'000;
constexpr std::size_t share_window_records_max = 4'000'000;
// A leader remembers the spent credit of this many share groups that it had to drop (PA1).
constexpr std::size_t share_dropped_credits_max = 1'000;

}  // namespace bellwether::kafka::limits

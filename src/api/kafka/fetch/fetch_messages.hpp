// api/kafka/fetch/fetch_messages.hpp: the request and response of Fetch. They have the same shape, so one struct
// for a topic and one for a partition serve both.
#pragma once

#include <cstdint>
#include <limits>
#include <string_view>
#include <utility>
#include <vector>

#include "api/kafka/shared_messages.hpp"
#include "api/kafka/wire.hpp"

namespace bellwether::kafka {

struct FetchPartition {
  std::int32_t partition_index = 0;
  std::int64_t fetch_offset = 0;
  std::int32_t partition_max_bytes = 0;

  Code error_code = Code::none;
  // QuietPartitions watches the partition, so its session need not check it again until it changes.
  bool is_quiet = false;
  // The client knows the following offsets from an earlier response of its fetch session.
  bool is_unchanged = false;
  // A follower leaves the partition out of this response, because its end is not confirmed.
  bool is_omitted = false;
  std::int64_t log_start_offset = -1;
  std::int64_t high_watermark = -1;
  std::int64_t last_stable_offset = -1;
  std::int32_t preferred_read_replica = -1;
  // This field belongs to the request, and fills a gap in the struct here.
  std::int32_t current_leader_epoch = -1;
  Chunks records = {};

  // librdkafka lists all its partitions in each request, so the calls of Wire are worth inlining here.
  [[gnu::flatten]] void fields(Wire& io) {
    io.field(partition_index);
    if (io.reads()) {
      if (io.from(9)) io.field(current_leader_epoch);
      io.field(fetch_offset);
      if (io.from(12)) io.constant(std::int32_t{0});  // last_fetched_epoch
      if (io.from(5)) io.constant(std::int64_t{0});   // log_start_offset
      return io.field(partition_max_bytes);
    }
    io.field(error_code);
    io.field(high_watermark);
    if (io.from(4)) io.field(last_stable_offset);
    if (io.from(5)) io.field(log_start_offset);
    if (io.from(4)) io.empty_array();  // aborted_transactions
    if (io.from(11)) io.field(preferred_read_replica);
    io.field(records);
  }
};

template <typename Partition>
struct TopicByNameOrId {
  std::string_view topic;
  Uuid topic_id{};
  std::vector<Partition> partitions;

  void fields(Wire& io) {
    if (io.upto(12)) io.field(topic);
    if (io.from(13)) io.field(topic_id);
    io.field(partitions);
  }
};
using FetchTopic = TopicByNameOrId<FetchPartition>;
using ForgottenTopic = TopicByNameOrId<std::int32_t>;

struct FetchRequest {
  std::int32_t max_wait_ms = 0;
  std::int32_t min_bytes = 0;
  std::int32_t max_bytes = std::numeric_limits<std::int32_t>::max();
  std::int32_t session_id = 0;
  std::int32_t session_epoch = -1;
  std::vector<FetchTopic> topics;
  std::vector<ForgottenTopic> forgotten_topics_data;
  std::string_view rack_id;
  std::int8_t isolation_level = 0;

  // With a session_epoch of -1 or 0 the request lists all its partitions, whatever its session_id (KIP-227).
  bool continues_session() const { return session_id != 0 && session_epoch != -1 && session_epoch != 0; }
  std::size_t partition_count() const {
    std::size_t count = 0;
    for (const FetchTopic& topic : topics) count += topic.partitions.size();
    return count;
  }

  void fields(Wire& io) {
    io.constant(std::int32_t{0});  // replica_id
    io.field(max_wait_ms);
    io.field(min_bytes);
    if (io.from(3)) io.field(max_bytes);
    if (io.from(4)) io.field(isolation_level);
    if (io.from(7)) io.field(session_id);
    if (io.from(7)) io.field(session_epoch);
    io.field(topics);
    const auto key_of = [](const auto& entry) { return std::pair(entry.topic, entry.topic_id); };
    merge_topics(topics, key_of);
    io.limit_topics(topics.size());
    if (io.from(7)) io.field(forgotten_topics_data);
    merge_topics(forgotten_topics_data, key_of);
    io.limit_topics(forgotten_topics_data.size());
    if (io.from(11)) io.field(rack_id);
  }
};

struct FetchResponse {
  Code error_code = Code::none;
  std::vector<FetchTopic> responses = {};
  // 0 tells the client that it has no session, so its next request lists all partitions (KIP-227).
  std::int32_t session_id = 0;

  void fields(Wire& io) {
    if (io.from(1)) io.constant(std::int32_t{0});  // throttle_time_ms
    if (io.from(7)) io.field(error_code);
    if (io.from(7)) io.field(session_id);
    io.field(responses);
  }
};

}  // namespace bellwether::kafka

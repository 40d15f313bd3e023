// api/kafka/share/share_messages.hpp: the requests and responses of a share group's workers (KIP-932).
// Source:  the definitions of ShareGroupHeartbeat, ShareFetch and ShareAcknowledge in Apache Kafka.
// Threads: values. The views of a request point into its frame.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "api/kafka/fetch/fetch_messages.hpp"
#include "api/kafka/groups/consumer_messages.hpp"
#include "api/kafka/shared_messages.hpp"

namespace bellwether::kafka {

// The response is a ConsumerHeartbeatResponse.
struct ShareHeartbeatRequest {
  static constexpr std::int32_t leave_epoch = -1;

  std::string_view group_id;
  std::string_view member_id;
  std::int32_t member_epoch = 0;
  std::optional<std::string_view> rack_id = {};
  // The names are sorted. They are null if they have not changed.
  std::optional<std::vector<std::string_view>> subscribed_topic_names = {};

  // The handler adds these fields. The last one has the offsets that `by_duration` leads to.
  std::string_view client_id = {};
  std::string_view client_host = {};
  std::map<PartitionId, Offset> starts_by_time = {};

  bool is_join() const { return member_epoch == 0; }
  void fields(Wire& io);
  void prepare(std::int16_t version);
};

enum class AcknowledgeType : std::uint8_t { gap, accept, release, reject, renew };

struct AcknowledgementBatch {
  std::int64_t first_offset = 0;
  std::int64_t last_offset = 0;
  // There is one type for all offsets, or one for each.
  Bytes acknowledge_types;

  Offset first() const { return static_cast<Offset>(first_offset); }
  Offset end() const { return static_cast<Offset>(last_offset) + 1; }
  AcknowledgeType type_at(Offset offset) const {
    return static_cast<AcknowledgeType>(
        acknowledge_types.span()[acknowledge_types.size() == 1 ? 0 : offset - first()]);
  }
  void fields(Wire& io);
};

// Returns true if the ranges ascend, and have the right number of known types (QU10).
bool are_well_formed(std::span<const AcknowledgementBatch> batches, bool may_renew);

struct AcquiredRecords {
  std::int64_t first_offset = 0;
  std::int64_t last_offset = 0;
  std::int16_t delivery_count = 0;

  void fields(Wire& io);
  friend bool operator==(const AcquiredRecords&, const AcquiredRecords&) = default;
};

// This is a partition as a worker names it, whether it exists or not.
struct NamedPartition {
  Uuid topic_id{};
  std::int32_t index = 0;

  friend auto operator<=>(const NamedPartition&, const NamedPartition&) = default;
};

// The response has the shape of the request, so one struct serves both.
struct SharePartitionData {
  std::vector<AcknowledgementBatch> acknowledgements;
  Code acknowledge_error = Code::none;
  Code fetch_error = Code::none;
  // RecordsBuilder fills in the records here.
  FetchPartition fetched;
  std::vector<AcquiredRecords> acquired;
};
using SharePartitions = std::map<NamedPartition, SharePartitionData>;

struct RequestedSharePartition {
  std::int32_t partition_index = 0;
  std::vector<AcknowledgementBatch> acknowledgement_batches;

  void fields(Wire& io) {
    io.field(partition_index);
    io.field(acknowledgement_batches);
  }
};

// A ShareAcknowledge is like a ShareFetch that fetches nothing, and adds no partition to its session.
struct ShareRequest {
  static constexpr std::int32_t opening_epoch = 0;
  static constexpr std::int32_t closing_epoch = -1;

  bool is_fetch = true;
  std::string_view group_id;
  std::string_view member_id;
  std::int32_t share_session_epoch = opening_epoch;
  std::int32_t max_wait_ms = 0;
  std::int32_t min_bytes = 0;
  std::int32_t max_bytes = 0;
  std::int32_t max_records = 0;
  std::int8_t share_acquire_mode = 0;
  bool is_renew_ack = false;
  std::vector<TopicPartitions<RequestedSharePartition, Uuid>> topics;
  std::vector<PartitionsByTopicId> forgotten_topics_data;

  // sort_partitions() makes these two of the lists above, and gives malformed acknowledgements their error.
  SharePartitions partitions;
  std::vector<NamedPartition> forgotten;
  // The handler adds the name in the client's token.
  std::string client_name;

  void sort_partitions();
  bool has_acknowledgements() const;
  bool wants_records() const {
    return max_records > 0 && !is_renew_ack && share_session_epoch != closing_epoch;
  }
  void fields(Wire& io);
};

struct ShareAcknowledgeRequest : ShareRequest {
  ShareAcknowledgeRequest() { is_fetch = false; }
};

struct ShareResponse {
  bool is_fetch = true;
  Code error_code = Code::none;
  std::int32_t acquisition_lock_timeout_ms = 0;
  SharePartitions partitions = {};

  void fields(Wire& io);
};

}  // namespace bellwether::kafka

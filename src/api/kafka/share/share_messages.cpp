#include "api/kafka/share/share_messages.hpp"

#include <algorithm>

namespace bellwether::kafka {
namespace {

struct RespondedSharePartition {
  std::int32_t partition_index = 0;
  SharePartitionData* data = nullptr;
  bool is_fetch = true;

  void fields(Wire& io) {
    io.field(partition_index);
    if (is_fetch) {
      io.field(data->fetch_error);
      io.constant(std::optional<std::string_view>());  // error_message
    }
    io.field(data->acknowledge_error);
    io.constant(explain(data->acknowledge_error));
    // The current leader and its epoch are unknown, because franz-go would take 0 for a broker.
    io.constant(std::int32_t{-1});
    io.constant(std::int32_t{-1});
    io.tagged_fields();
    if (!is_fetch) return;
    io.field(data->fetched.records);
    io.field(data->acquired);
  }

  static std::optional<std::string_view> explain(Code code) {
    if (code == Code::invalid_record_state)
      return "the worker does not hold the record's lock, or may not renew it; if jobs take long, raise "
             "share.record.lock.duration.ms";
    if (code == Code::invalid_request)
      return "the acknowledgements are malformed, or name records that were not delivered";
    return std::nullopt;
  }
};

}  // namespace

void ShareHeartbeatRequest::fields(Wire& io) {
  io.field(group_id);
  io.field(member_id);
  io.field(member_epoch);
  io.field(rack_id);
  io.field(subscribed_topic_names);
}

void ShareHeartbeatRequest::prepare(std::int16_t /*version*/) {
  if (!subscribed_topic_names) return;
  auto& names = *subscribed_topic_names;
  std::ranges::sort(names);
  names.erase(std::ranges::unique(names).begin(), names.end());
}

void AcknowledgementBatch::fields(Wire& io) {
  io.field(first_offset);
  io.field(last_offset);
  // An array of i8 is encoded like a byte string, and this way it does not count for limits::request_elements_max.
  io.field(acknowledge_types);
}

bool are_well_formed(std::span<const AcknowledgementBatch> batches, bool may_renew) {
  const auto is_known = [may_renew](std::byte type) {
    return static_cast<AcknowledgeType>(type) <=
           (may_renew ? AcknowledgeType::renew : AcknowledgeType::reject);
  };
  std::int64_t previous = -1;
  for (const AcknowledgementBatch& batch : batches) {
    const auto types = batch.acknowledge_types.span();
    if (batch.first_offset <= previous || batch.last_offset < batch.first_offset) return false;
    if (types.size() != 1 && types.size() != batch.end() - batch.first()) return false;
    if (!std::ranges::all_of(types, is_known)) return false;
    previous = batch.last_offset;
  }
  return true;
}

void AcquiredRecords::fields(Wire& io) {
  io.field(first_offset);
  io.field(last_offset);
  io.field(delivery_count);
}

bool ShareRequest::has_acknowledgements() const {
  return std::ranges::any_of(partitions,
                             [](const auto& named) { return !named.second.acknowledgements.empty(); });
}

void ShareRequest::fields(Wire& io) {
  io.field(group_id);
  io.field(member_id);
  io.field(share_session_epoch);
  if (is_fetch) {
    io.field(max_wait_ms);
    io.field(min_bytes);
    io.field(max_bytes);
    io.field(max_records);
    io.constant(std::int32_t{0});  // batch_size
    if (io.from(2)) io.field(share_acquire_mode);
  }
  if (io.from(2)) io.field(is_renew_ack);
  io.field(topics);
  if (is_fetch) io.field(forgotten_topics_data);
}

void ShareRequest::sort_partitions() {
  for (auto& [topic_id, requested] : std::exchange(topics, {})) {
    for (auto& [index, batches] : requested)
      std::ranges::move(batches, std::back_inserter(partitions[{topic_id, index}].acknowledgements));
  }
  for (auto& [name, data] : partitions) {
    if (!are_well_formed(data.acknowledgements, is_renew_ack)) data.acknowledge_error = Code::invalid_request;
  }
  for (const auto& [topic_id, indexes] : forgotten_topics_data) {
    for (const std::int32_t index : indexes) forgotten.push_back({topic_id, index});
  }
  std::ranges::sort(forgotten);
}

void ShareResponse::fields(Wire& io) {
  std::vector<TopicPartitions<RespondedSharePartition, Uuid>> responses;
  for (auto& [name, data] : partitions) {
    if (responses.empty() || responses.back().name != name.topic_id) responses.push_back({name.topic_id});
    responses.back().partitions.push_back({name.index, &data, is_fetch});
  }
  io.constant(std::int32_t{0});  // throttle_time_ms
  io.field(error_code);
  io.constant(std::optional<std::string_view>());  // error_message
  if (is_fetch || io.from(2)) io.field(acquisition_lock_timeout_ms);
  io.field(responses);
  io.empty_array();  // node_endpoints
}

}  // namespace bellwether::kafka

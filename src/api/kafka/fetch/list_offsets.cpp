// Handles ListOffsets: finds the start, the end or a timestamp in partitions. A majority must confirm the
// leader after the request has arrived, because a consumer seeks to the offset that it receives (KA11).
#include <algorithm>
#include <memory>
#include <optional>
#include <span>
#include <unordered_set>
#include <utility>
#include <vector>

#include "api/kafka/cluster_view.hpp"
#include "api/kafka/fetch/time_search.hpp"
#include "api/kafka/handlers.hpp"
#include "api/kafka/shared_messages.hpp"
#include "service/topic_service.hpp"

namespace bellwether::kafka {
namespace {

// These values of `timestamp` have a special meaning.
constexpr std::int64_t latest_timestamp = -1;
constexpr std::int64_t earliest_timestamp = -2;
constexpr std::int64_t max_timestamp = -3;
// There is no tiered storage, so all records are local (KIP-405, KIP-1005).
constexpr std::int64_t earliest_local_timestamp = -4;
constexpr std::int64_t latest_tiered_timestamp = -5;

// The response has the shape of the request, so one struct serves both.
struct ListOffsetsPartition {
  std::int32_t partition_index = 0;
  std::int64_t target_timestamp = latest_timestamp;

  Code error_code = Code::none;
  std::int64_t timestamp = -1;
  std::int64_t offset = -1;

  void fields(Wire& io) {
    io.field(partition_index);
    if (io.reads()) {
      if (io.from(4)) io.constant(std::int32_t{0});  // current_leader_epoch
      io.field(target_timestamp);                    // timestamp
      if (io.upto(0)) io.constant(std::int32_t{0});  // max_num_offsets
      return;
    }
    io.field(error_code);
    if (io.upto(0))
      return io.constant(std::vector<std::int64_t>(offset < 0 ? 0 : 1, offset));  // old_style_offsets
    io.field(timestamp);
    io.field(offset);
    if (io.from(4)) io.constant(std::int32_t{-1});  // leader_epoch (KA2)
  }

  bool is_search() const { return target_timestamp >= 0 || target_timestamp == max_timestamp; }
};

using ListOffsetsTopic = TopicPartitions<ListOffsetsPartition>;

struct ListOffsetsRequest {
  std::vector<ListOffsetsTopic> topics;
  std::int8_t isolation_level = 0;

  bool reads_committed() const { return isolation_level != 0; }
  void fields(Wire& io) {
    io.constant(std::int32_t{0});  // replica_id
    if (io.from(2)) io.field(isolation_level);
    io.field(topics);
    merge_topics(topics, &ListOffsetsTopic::name);
    io.limit_topics(topics.size());
  }
};
using ListOffsetsResponse = ResultsResponse<ListOffsetsTopic, 2>;

Code code_of_search(service::ReadError fault) {
  return fault == service::ReadError::unreadable ? Code::kafka_storage_error : Code::not_leader_or_follower;
}

class ListOffsets : public std::enable_shared_from_this<ListOffsets> {
 public:
  ListOffsets(ContextPtr context, std::shared_ptr<ScannedTimes> scanned, ListOffsetsRequest request)
      : context_(std::move(context)),
        scanned_(std::move(scanned)),
        request_(std::move(request)),
        topics_(*context_->service().logs()) {}

  void start() {
    if (!serves_client()) return resolve(false);
    topics_.confirm(step_.bind([self = shared_from_this()](const auto& response) {
      self->resolve(response.has_value() && self->serves_client());
    }));
  }

 private:
  bool serves_client() const {
    const auto leadership = topics_.leadership();
    return leadership.is_here() ||
           (leadership.leader != nobody && context_->client().software.lists_offsets_at_follower);
  }

  void resolve(bool is_confirmed) {
    for (ListOffsetsTopic& topic : request_.topics) {
      const state::Topic* stored_topic = topics_.logs().find(topic.name);
      const bool may_use = service::may_use_log(context_->grant(), topic.name);
      const bool may_read =
          !service::refuse(context_->grant(), service::OfTopic{access::Right::view, topic.name});
      cost_.records += 1 + topic.partitions.size();
      for (ListOffsetsPartition& partition : topic.partitions) {
        if (partition.is_search() ? !may_read : !may_use) {
          partition.error_code = Code::topic_authorization_failed;
        } else {
          partition.error_code =
              is_confirmed ? resolve_partition(stored_topic, partition) : Code::not_leader_or_follower;
        }
      }
    }
    search_from(0);
  }

  // Each step of a search visits all of its partitions, so a large request is searched in chunks (CA1).
  void search_from(std::size_t first) {
    constexpr std::size_t searched_together_max = 2'000;
    if (first == queries_.size())
      return context_->respond(ListOffsetsResponse{std::move(request_.topics)}, cost_);
    const auto chunk =
        std::span(queries_).subspan(first, std::min(searched_together_max, queries_.size() - first));
    search_times(context_, scanned_, chunk,
                 [self = shared_from_this(), first](const std::vector<TimeResult>& results) {
                   self->on_results(first, results);
                 });
  }

  Code resolve_partition(const state::Topic* topic, ListOffsetsPartition& partition) {
    const auto id = find_partition(topic, partition.partition_index);
    const auto bounds = id ? topics_.span(*id, context_->grant()) : std::nullopt;
    if (!bounds) return Code::unknown_topic_or_partition;
    const std::int64_t target = partition.target_timestamp;
    if (target < latest_tiered_timestamp) return Code::invalid_request;
    const auto isolation =
        request_.reads_committed() ? service::Isolation::committed : service::Isolation::uncommitted;
    if (partition.is_search()) {
      if (!searched_ids_.insert(*id).second) return Code::invalid_request;
      queries_.push_back({*id, *bounds, target >= 0 ? std::optional(target) : std::nullopt});
      searched_.push_back(&partition);
    } else if (target == latest_timestamp) {
      partition.offset = shown_offset(topics_.logs(), *id, bounds->end(isolation), isolation);
    } else if (target == earliest_timestamp || target == earliest_local_timestamp) {
      partition.offset = shown_offset(topics_.logs(), *id, bounds->first, isolation);
    }
    return Code::none;
  }

  // As in Kafka, a search looks at all records, and a committed one has no result beyond the last stable offset.
  bool is_held_back(PartitionId id, std::int64_t offset) const {
    const auto bounds = request_.reads_committed() ? topics_.span(id, context_->grant()) : std::nullopt;
    return bounds && std::cmp_greater_equal(offset, bounds->last_stable_offset());
  }

  // If no record is recent enough, version 0 returns the high watermark, and later versions return no offset.
  void on_results(std::size_t first, const std::vector<TimeResult>& results) {
    for (std::size_t at = 0; at < results.size(); ++at) {
      ListOffsetsPartition& partition = *searched_[first + at];
      if (results[at].fault != service::ReadError::none) {
        partition.error_code = code_of_search(results[at].fault);
        continue;
      }
      if (is_held_back(queries_[first + at].partition, results[at].offset)) continue;
      partition.offset = results[at].offset;
      partition.timestamp = results[at].time_ms;
      if (partition.offset < 0 && partition.target_timestamp >= 0 && context_->version().number == 0)
        partition.offset = shown_offset(topics_.logs(), queries_[first + at].partition,
                                        queries_[first + at].span.end_offset);
    }
    search_from(first + results.size());
  }

  const ContextPtr context_;
  const std::shared_ptr<ScannedTimes> scanned_;
  ListOffsetsRequest request_;
  service::TopicService& topics_;
  const StepName step_ = StepName::current();
  Cost cost_;
  std::unordered_set<PartitionId> searched_ids_;
  // These two vectors are parallel.
  std::vector<TimeQuery> queries_;
  std::vector<ListOffsetsPartition*> searched_;
};

}  // namespace

void add_list_offsets(ApiTable& apis, const std::shared_ptr<ScannedTimes>& scanned) {
  apis.add<ListOffsetsRequest>({.api_key = 2, .name = "ListOffsets", .max_version = 9, .flexible_from = 6},
                               [scanned](const ContextPtr& context, ListOffsetsRequest request) {
                                 std::make_shared<ListOffsets>(context, scanned, std::move(request))->start();
                               });
}

}  // namespace bellwether::kafka

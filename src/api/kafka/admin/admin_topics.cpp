// Handles CreateTopics, DeleteTopics, CreatePartitions and DeleteRecords. Every node stores every partition,
// so a replication factor only says how many replicas clients are shown (KA19).
#include <algorithm>

#include "api/kafka/admin/config_entries.hpp"
#include "api/kafka/cluster_view.hpp"
#include "api/kafka/handlers.hpp"

namespace bellwether::kafka {
namespace {

using TopicAction = ChangeTopicRequest::Action;

// The leader enforces the same limits. This check provides Kafka's error codes and serves `validate_only`.
std::optional<ApiError> check_partition_count(const state::Topics& topics, std::size_t before,
                                              std::int64_t count) {
  using bellwether::limits::log_parts_max, bellwether::limits::logs_max, bellwether::limits::parts_max;
  if (count < 1 || static_cast<std::size_t>(count) > log_parts_max)
    return ApiError{Code::invalid_partitions,
                    "a topic has 1 to " + std::to_string(log_parts_max) + " partitions"};
  if (static_cast<std::size_t>(count) <= before) {
    return ApiError{Code::invalid_partitions,
                    "the topic has " + std::to_string(before) + " partitions already, and can only get more"};
  }
  if (topics.has_room_for(before == 0 ? 1 : 0, static_cast<std::size_t>(count) - before)) return std::nullopt;
  return ApiError{Code::policy_violation, "a cluster has at most " + std::to_string(logs_max) +
                                              " topics and " + std::to_string(parts_max) +
                                              " partitions; remove some topics"};
}

// As in Kafka, a topic that is named twice gets one error and is not changed: the entries may conflict.
template <typename Topic, typename KeyOf>
void mark_duplicates(Wire& io, std::vector<Topic>& topics, KeyOf key_of) {
  if (!io.error().empty() || topics.size() > limits::request_topics_max) return;
  merge_topics(topics, key_of, [](Topic& first, const Topic&) { first.is_duplicate = true; });
}

ApiError duplicate_topic() { return {Code::invalid_request, "the request names this topic more than once"}; }

// ---- CreateTopics

struct CreatableTopicConfigs {
  ConfigEntry config;
  void fields(Wire& io) {
    io.field(config.name);
    io.field(config.value);
    io.constant(false);  // read_only
    io.constant(config.config_source());
    io.constant(false);  // is_sensitive
  }
};

struct CreatableTopicResult {
  std::string_view name;
  ApiError error;
  Uuid topic_id = {};
  std::int32_t num_partitions = -1;
  std::int16_t replication_factor = -1;
  std::vector<CreatableTopicConfigs> configs = {};

  void fields(Wire& io) {
    io.field(name);
    if (io.from(7)) io.field(topic_id);
    io.field(error.error_code);
    if (io.from(1)) io.field(error.error_message);
    if (io.upto(4)) return;
    io.field(num_partitions);
    io.field(replication_factor);
    io.field(configs);
  }
};

struct CreatableTopic {
  struct Assignment {
    std::vector<std::int32_t> broker_ids;
    void fields(Wire& io) {
      io.constant(std::int32_t{0});  // partition_index
      io.field(broker_ids);
    }
  };
  std::string_view name;
  // With -1 the assignments or the broker's default determine the count.
  std::int32_t num_partitions = -1;
  std::int16_t replication_factor = -1;
  std::vector<Assignment> assignments;
  std::vector<AlterableConfig> configs;
  ConfigChange configured;
  bool is_duplicate = false;

  void fields(Wire& io) {
    io.field(name);
    io.field(num_partitions);
    io.field(replication_factor);
    io.field(assignments);
    io.field(configs);
  }

  Plan plan(const RequestContext& context) {
    if (is_duplicate) return duplicate_topic();
    if (!is_log_name(name)) return invalid_topic_name();
    ChangeTopicRequest change{.action = TopicAction::make, .log = std::string(name)};
    if (const auto refusal = service::refuse_change(context.grant(), change)) return api_error_of(*refusal);
    const state::Topics& topics = context.service().logs()->logs();
    if (topics.find(name) != nullptr)
      return ApiError{Code::topic_already_exists, "the topic " + change.log + " exists already"};
    if (num_partitions == -1)
      num_partitions = static_cast<std::int32_t>(
          assignments.empty() ? context.service().logs()->default_partitions() : assignments.size());
    if (auto refusal = check_partition_count(topics, 0, num_partitions)) return *std::move(refusal);
    if (auto refusal = configured.apply_all(configs)) return *std::move(refusal);
    const auto factor = assignments.empty() ? replication_factor : std::ssize(assignments.front().broker_ids);
    if (factor > 0 && std::cmp_less_equal(factor, bellwether::limits::members_max))
      configured.configs =
          edit_configs(configured.configs, config_edit(replication_factor_config, std::to_string(factor)));
    change.parts = static_cast<std::uint32_t>(num_partitions);
    if (configured.retain_ms > 0 || find_config(configured.configs, "retention.ms"))
      change.retain_ms = configured.retain_ms;
    change.config_edits = configured.configs;
    return change;
  }

  CreatableTopicResult result(const RequestContext& context, ApiError error) const {
    CreatableTopicResult created{name, std::move(error)};
    if (created.error.error_code != Code::none) return created;
    const state::Topic* topic = context.service().logs()->logs().find(name);
    if (topic != nullptr) created.topic_id = uuid_of(*topic);
    // The leader may have added its default retention.
    const ConfigChange stored =
        topic != nullptr ? ConfigChange{topic->retain_ms, topic->configs} : configured;
    const ClusterSize size = size_of_cluster(context.service());
    created.num_partitions = num_partitions;
    const std::size_t factor = policy_of(configured.configs).replication_factor;
    created.replication_factor = static_cast<std::int16_t>(factor != 0 ? factor : size.brokers);
    for (ConfigEntry& config :
         topic_configs(stored.retain_ms, stored.configs, size, context.service().logs()->node_retention()))
      created.configs.push_back({std::move(config)});
    return created;
  }
};

struct CreateTopicsRequest {
  std::vector<CreatableTopic> topics;
  bool validate_only = false;
  void fields(Wire& io) {
    io.field(topics);
    mark_duplicates(io, topics, &CreatableTopic::name);
    io.constant(std::int32_t{0});  // timeout_ms
    if (io.from(1)) io.field(validate_only);
  }
};
using CreateTopicsResponse = ResultsResponse<CreatableTopicResult, 2>;

// ---- DeleteTopics

struct DeletableTopicResult {
  std::optional<std::string> name;
  Uuid topic_id = {};
  ApiError error;
  void fields(Wire& io) {
    io.field(name);
    if (io.from(6)) io.field(topic_id);
    io.field(error.error_code);
    if (io.from(5)) io.field(error.error_message);
  }
};

struct DeleteTopicState {
  // If the name is null, topic_id identifies the topic.
  std::optional<std::string> name;
  Uuid topic_id = {};
  bool is_duplicate = false;

  std::pair<std::optional<std::string>, Uuid> identity() const { return {name, name ? Uuid() : topic_id}; }

  void fields(Wire& io) {
    io.field(name);
    io.field(topic_id);
  }

  Plan plan(const RequestContext& context) {
    if (is_duplicate) return duplicate_topic();
    if (name && topic_id != Uuid())
      return ApiError{Code::invalid_request, "name a topic either by its name or by its id"};
    if (const auto refusal = service::refuse(context.grant(), access::Right::manage))
      return api_error_of(*refusal);
    if (!name) {
      const state::Topic* topic = find_topic(context.service().logs()->logs(), topic_id);
      if (topic == nullptr || !service::may_use_log(context.grant(), topic->name))
        return ApiError{Code::unknown_topic_id, "no topic has this id"};
      name = topic->name;
    }
    const auto topic = topic_to_change(context, *name);
    if (!topic) return topic.error();
    if ((*topic)->id == messages_log) return default_topic_is_fixed();
    topic_id = uuid_of(**topic);
    return ChangeTopicRequest{.action = TopicAction::remove, .log = *name, .id = (*topic)->id};
  }

  DeletableTopicResult result(const RequestContext&, ApiError error) {
    return {std::move(name), topic_id, std::move(error)};
  }
};

struct DeleteTopicsRequest {
  static constexpr bool validate_only = false;
  std::vector<DeleteTopicState> topics;
  void fields(Wire& io) {
    if (io.from(6)) {
      io.field(topics);
    } else {
      std::vector<std::string> topic_names;
      io.field(topic_names);
      for (std::string& name : topic_names) topics.push_back({std::move(name)});
    }
    mark_duplicates(io, topics, &DeleteTopicState::identity);
    io.constant(std::int32_t{0});  // timeout_ms
  }
};
using DeleteTopicsResponse = ResultsResponse<DeletableTopicResult, 1>;

// ---- CreatePartitions

struct CreatePartitionsTopicResult {
  std::string_view name;
  ApiError error;
  void fields(Wire& io) {
    io.field(name);
    io.field(error.error_code);
    io.field(error.error_message);
  }
};

struct CreatePartitionsTopic {
  struct Assignment {
    std::vector<std::int32_t> broker_ids;
    void fields(Wire& io) { io.field(broker_ids); }
  };
  std::string_view name;
  std::int32_t count = 0;
  bool is_duplicate = false;

  void fields(Wire& io) {
    io.field(name);
    io.field(count);
    io.constant(std::vector<Assignment>());  // assignments
  }

  Plan plan(const RequestContext& context) const {
    if (is_duplicate) return duplicate_topic();
    const auto found = topic_to_change(context, name);
    if (!found) return found.error();
    const state::Topic& topic = **found;
    if (topic.id == messages_log) return default_topic_is_fixed();
    if (auto refusal =
            check_partition_count(context.service().logs()->logs(), topic.partitions.size(), count))
      return *std::move(refusal);
    return ChangeTopicRequest{.action = TopicAction::set,
                              .log = topic.name,
                              .id = topic.id,
                              .parts = static_cast<std::uint32_t>(count)};
  }

  CreatePartitionsTopicResult result(const RequestContext&, ApiError error) const {
    return {name, std::move(error)};
  }
};

struct CreatePartitionsRequest {
  std::vector<CreatePartitionsTopic> topics;
  bool validate_only = false;
  void fields(Wire& io) {
    io.field(topics);
    mark_duplicates(io, topics, &CreatePartitionsTopic::name);
    io.constant(std::int32_t{0});  // timeout_ms
    io.field(validate_only);
  }
};
using CreatePartitionsResponse = ResultsResponse<CreatePartitionsTopicResult>;

// ---- DeleteRecords

struct DeleteRecordsPartitionResult {
  std::int32_t partition_index = 0;
  std::int64_t low_watermark = -1;
  Code error_code = Code::none;
  void fields(Wire& io) {
    io.field(partition_index);
    io.field(low_watermark);
    io.field(error_code);
  }
};
using DeleteRecordsTopicResult = TopicPartitions<DeleteRecordsPartitionResult>;

struct DeleteRecordsPartition {
  std::int32_t partition_index = 0;
  // The records before this offset are deleted. -1 means the high watermark.
  std::int64_t offset = 0;
  Code error_code = Code::none;
  PartitionId id{};
  void fields(Wire& io) {
    io.field(partition_index);
    io.field(offset);
  }
};

struct DeleteRecordsTopic : TopicPartitions<DeleteRecordsPartition> {
  Plan plan(const RequestContext& context) {
    const auto found = topic_to_change(context, name, TopicAction::trim);
    if (!found) return found.error();
    const state::Topic& topic = **found;
    if (partitions.size() > bellwether::limits::log_parts_max) return ApiError{Code::invalid_request};
    // As in Kafka, a tool that purges topics must not delete the only value of a key.
    if (!topic.policy.deletes) return ApiError{Code::policy_violation};
    ChangeTopicRequest change{.action = TopicAction::trim, .log = topic.name, .id = topic.id};
    change.firsts.resize(topic.partitions.size());
    bool moves_any = false;
    for (DeleteRecordsPartition& partition : partitions) {
      const auto index = static_cast<std::size_t>(partition.partition_index);
      if (index >= topic.partitions.size()) {
        partition.error_code = Code::unknown_topic_or_partition;
        continue;
      }
      partition.id = topic.partitions[index];
      const state::Partition& stored = *context.service().logs()->logs().find(partition.id);
      const Offset first = partition.offset == -1 ? stored.next : static_cast<Offset>(partition.offset);
      if (first > stored.next) {
        partition.error_code = Code::offset_out_of_range;
      } else if (first > stored.first) {
        change.firsts[index] = std::max(change.firsts[index], first);
        moves_any = true;
      }
    }
    return moves_any ? Plan(std::move(change)) : ApiError();
  }

  DeleteRecordsTopicResult result(const RequestContext& context, const ApiError& error) const {
    // Clients send DeleteRecords to the partition's leader, not to the controller.
    const Code topic_error =
        error.error_code == Code::not_controller ? Code::not_leader_or_follower : error.error_code;
    DeleteRecordsTopicResult topic{name};
    topic.partitions.reserve(partitions.size());
    for (const DeleteRecordsPartition& partition : partitions) {
      DeleteRecordsPartitionResult& deleted = topic.partitions.emplace_back();
      deleted.partition_index = partition.partition_index;
      deleted.error_code = partition.error_code == Code::none ? topic_error : partition.error_code;
      if (deleted.error_code != Code::none) continue;
      const auto bounds = context.service().logs()->span(partition.id, context.grant());
      if (bounds)
        deleted.low_watermark = shown_offset(context.service().logs()->logs(), partition.id, bounds->first);
      if (!bounds) deleted.error_code = Code::unknown_topic_or_partition;
    }
    return topic;
  }
};

struct DeleteRecordsRequest {
  static constexpr bool validate_only = false;
  std::vector<DeleteRecordsTopic> topics;
  void fields(Wire& io) {
    io.field(topics);
    io.limit_topics(topics.size());
    io.constant(std::int32_t{0});  // timeout_ms
  }
};
using DeleteRecordsResponse = ResultsResponse<DeleteRecordsTopicResult>;

}  // namespace

void add_topic_apis(ApiTable& apis) {
  add_admin_api<CreateTopicsResponse>(
      apis, &CreateTopicsRequest::topics,
      {.api_key = 19, .name = "CreateTopics", .max_version = 7, .flexible_from = 5});
  add_admin_api<DeleteTopicsResponse>(
      apis, &DeleteTopicsRequest::topics,
      {.api_key = 20, .name = "DeleteTopics", .max_version = 6, .flexible_from = 4});
  add_admin_api<CreatePartitionsResponse>(
      apis, &CreatePartitionsRequest::topics,
      {.api_key = 37, .name = "CreatePartitions", .max_version = 3, .flexible_from = 2});
  add_admin_api<DeleteRecordsResponse>(
      apis, &DeleteRecordsRequest::topics,
      {.api_key = 21, .name = "DeleteRecords", .max_version = 2, .flexible_from = 2});
}

}  // namespace bellwether::kafka

// Handles ShareGroupDescribe and DescribeShareGroupOffsets. Both show what is stored, so every node serves them.
#include <algorithm>
#include <set>

#include "api/kafka/authorized_operations.hpp"
#include "api/kafka/groups/describe_messages.hpp"
#include "api/kafka/share/share_apis.hpp"
#include "api/kafka/share/share_record.hpp"
#include "service/store_service.hpp"
#include "state/group_progress.hpp"

namespace bellwether::kafka {
namespace {

// A worker describes groups from this copy, which a majority has confirmed unless there is an error (KA11).
struct ShareSnapshot {
  Code error = Code::none;
  state::ConsumerGroups groups;
  TopicTablePtr table;
  service::GrantPtr grant;
  state::QueueAgesPtr ages;
  const state::Topics* topics = nullptr;
  // The client has to ask again for the groups that follow limits::described_bytes_max.
  std::size_t listed_bytes = 0;

  Code check(std::string_view group_id) const {
    if (error != Code::none) return error;
    if (!command::is_group_name(group_id)) return Code::invalid_group_id;
    if (listed_bytes > limits::described_bytes_max) return Code::coordinator_not_available;
    return may_see_group(grant, groups.find(group_id), *topics) ? Code::none
                                                                : Code::group_authorization_failed;
  }
  // Returns null unless a share group has this name.
  const state::ConsumerGroup* find(std::string_view group_id) const {
    const state::ConsumerGroup* stored = groups.find(group_id);
    return stored != nullptr && stored->is_share() ? stored : nullptr;
  }
};

void respond_from_snapshot(const RuntimePtr& runtime, const ContextPtr& context,
                           std::function<Encoded(ShareSnapshot&, Version)> describe) {
  auto done = [runtime, context, describe = std::move(describe)](const auto& groups) mutable {
    ShareSnapshot snapshot{groups ? Code::none : group_code_of(groups.error()),
                           groups.value_or(state::ConsumerGroups()), runtime->topics(), context->grant(),
                           runtime->queue_ages()};
    respond_from_topics(context, context->service().logs()->logs(), {.bytes = limits::described_bytes_max},
                        [snapshot = std::move(snapshot), describe = std::move(describe),
                         version = context->version()](const state::Topics& topics) mutable {
                          snapshot.topics = &topics;
                          return describe(snapshot, version);
                        });
  };
  context->service().store()->ask(
      service::StoreService::Freshness::latest, context->grant(), access::Right::monitor,
      &service::StoreService::glance, [](const state::Store& store) { return store.readers(); },
      std::move(done), context->requester());
}

// ---- ShareGroupDescribe

struct DescribedWorker {
  MemberRecordPtr member;
  DescribedAssignment assignment;

  void fields(Wire& io) {
    io.constant(member->member_id);
    io.constant(member->rack_id.empty() ? std::nullopt : std::optional(member->rack_id));
    io.constant(member->epoch);
    io.constant(member->client_id);
    io.constant(member->client_host);
    io.constant(*member->names);
    io.field(assignment);
  }
};
using DescribedShareGroup = DescribedGroup<DescribedWorker>;

DescribedShareGroup describe_share_group(ShareSnapshot& snapshot, std::string_view group_id) {
  if (const Code code = snapshot.check(group_id); code != Code::none) return {group_id, code};
  const state::ConsumerGroup* stored = snapshot.find(group_id);
  if (stored == nullptr) return {group_id, Code::group_id_not_found, "there is no such share group"};
  const ShareGroupRecord record = decode_share_record(stored->assignment().get());
  if (!std::ranges::all_of(record.names_in_use(), std::bind_front(&may_monitor_topic, snapshot.grant)))
    return {group_id, Code::topic_authorization_failed,
            "the group reads a topic that the token may not read"};
  DescribedShareGroup described{.group_id = group_id,
                                .group_state = record.group.members.empty() ? "Empty" : "Stable",
                                .group_epoch = record.group.epoch,
                                .assignor_name = "simple"};
  for (const MemberRecordPtr& member : record.group.members) {
    described.members.push_back(
        {member, DescribedAssignment(share_assignment(*member, record.topics, *snapshot.table))});
    for (const std::string& name : *member->names) snapshot.listed_bytes += name.size();
    snapshot.listed_bytes +=
        sizeof(std::int32_t) * count_partitions(described.members.back().assignment.topic_partitions);
  }
  return described;
}

void describe_share_groups(const RuntimePtr& runtime, const ContextPtr& context,
                           GroupDescribeRequest request) {
  respond_from_snapshot(
      runtime, context, [request = std::move(request)](ShareSnapshot& snapshot, Version version) {
        ResultsResponse<DescribedShareGroup> response;
        for (const std::string_view group_id : request.group_ids) {
          auto& group = response.results.emplace_back(describe_share_group(snapshot, group_id));
          if (request.include_authorized_operations && group.error_code == Code::none)
            group.authorized_operations = operations::on_group(snapshot.grant, group_id);
        }
        return encode(response, version);
      });
}

// ---- DescribeShareGroupOffsets

struct ShareOffsetsRequest {
  struct Group {
    std::string_view group_id;
    // Null requests all partitions that have a start.
    std::optional<std::vector<TopicPartitions<std::int32_t>>> topics;

    void fields(Wire& io) {
      io.field(group_id);
      io.field(topics);
    }
  };
  std::vector<Group> groups;

  void fields(Wire& io) { io.field(groups); }
};

struct DescribedStart {
  std::int32_t partition_index = 0;
  Code error_code = Code::none;
  std::int64_t start_offset = -1;
  std::int64_t lag = -1;

  void fields(Wire& io) {
    io.field(partition_index);
    io.field(start_offset);
    io.constant(std::int32_t{-1});  // leader_epoch
    if (io.from(1)) io.field(lag);
    io.field(error_code);
    io.constant(std::optional<std::string_view>());  // error_message
  }
};

struct DescribedStarts {
  std::string_view group_id;
  Code error_code = Code::none;
  std::vector<IdentifiedTopic<DescribedStart>> topics = {};

  void fields(Wire& io) {
    io.field(group_id);
    io.field(topics);
    io.field(error_code);
    io.constant(std::optional<std::string_view>());  // error_message
  }
};

// As in Kafka, an unknown group, topic or partition is no error.
DescribedStart describe_start(const ShareSnapshot& snapshot, const state::ConsumerGroup* group,
                              const state::Topic* topic, std::int32_t index) {
  const state::Topics& topics = *snapshot.topics;
  const auto id = find_partition(topic, index);
  const state::CommittedOffset* start = id && group != nullptr ? group->find(*id) : nullptr;
  if (start == nullptr) return {index};
  const state::Partition& partition = *topics.find(start->part);
  const Offset end = state::due_end_of(*group, start->part, partition.committed_end(), snapshot.ages.get());
  const std::uint64_t lag =
      state::ShareWindow::decode(start->text()).lag(start->next, partition.gaps, partition.first, end);
  return {index, Code::none, shown_offset(topics, start->part, start->next), static_cast<std::int64_t>(lag)};
}

DescribedStarts describe_starts(ShareSnapshot& snapshot, const ShareOffsetsRequest::Group& request) {
  DescribedStarts described{request.group_id, snapshot.check(request.group_id)};
  if (described.error_code != Code::none) return described;
  const state::ConsumerGroup* group = snapshot.find(request.group_id);
  auto requested = request.topics.value_or(std::vector<TopicPartitions<std::int32_t>>());
  if (!request.topics) {
    for (auto& [topic, indexes] : snapshot.table->by_topic(service::partitions_read_by(group)))
      requested.push_back({topic->name, std::move(indexes)});
  }
  for (const auto& [name, indexes] : requested) {
    const bool may_monitor = may_monitor_topic(snapshot.grant, name);
    const state::Topic* topic = may_monitor ? snapshot.topics->find(name) : nullptr;
    described.topics.push_back({name, topic == nullptr ? Uuid() : uuid_of(*topic)});
    for (const std::int32_t index : indexes) {
      described.topics.back().partitions.push_back(
          may_monitor ? describe_start(snapshot, group, topic, index)
                      : DescribedStart{index, Code::topic_authorization_failed});
    }
    snapshot.listed_bytes += name.size() + indexes.size() * sizeof(DescribedStart);
  }
  return described;
}

void describe_share_offsets(const RuntimePtr& runtime, const ContextPtr& context,
                            ShareOffsetsRequest request) {
  respond_from_snapshot(runtime, context,
                        [request = std::move(request)](ShareSnapshot& snapshot, Version version) {
                          ResultsResponse<DescribedStarts> response;
                          std::set<std::string_view> seen;
                          for (const auto& group : request.groups) {
                            if (seen.insert(group.group_id).second)
                              response.results.push_back(describe_starts(snapshot, group));
                          }
                          return encode(response, version);
                        });
}

}  // namespace

void add_share_describe(ApiTable& apis, const RuntimePtr& runtime) {
  apis.add<GroupDescribeRequest>(
      {.api_key = 77, .name = "ShareGroupDescribe", .min_version = 1, .max_version = 1, .flexible_from = 0},
      std::bind_front(&describe_share_groups, runtime));
  apis.add<ShareOffsetsRequest>(
      {.api_key = 90, .name = "DescribeShareGroupOffsets", .max_version = 1, .flexible_from = 0},
      std::bind_front(&describe_share_offsets, runtime));
}

}  // namespace bellwether::kafka

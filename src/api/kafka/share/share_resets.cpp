// Handles AlterShareGroupOffsets and DeleteShareGroupOffsets. The store voids the group's locks with either (QU1).
#include <algorithm>

#include "api/kafka/share/share_apis.hpp"
#include "service/audit.hpp"
#include "service/http_workers.hpp"
#include "service/store_service.hpp"

namespace bellwether::kafka {
namespace {

template <typename Topic>
struct ShareResetResponse {
  Code error_code = Code::none;
  std::optional<std::string> error_message = {};
  std::vector<Topic> responses = {};

  void fields(Wire& io) {
    io.constant(std::int32_t{0});  // throttle_time_ms
    io.field(error_code);
    io.field(error_message);
    io.field(responses);
  }
};

// The responses have the shape of the requests, so each of the next two structs serves both.
struct AlteredStart {
  std::int32_t partition_index = 0;
  std::int64_t start_offset = 0;
  Code error_code = Code::none;

  void fields(Wire& io) {
    io.field(partition_index);
    if (io.reads()) return io.field(start_offset);
    io.field(error_code);
    io.constant(std::optional<std::string_view>());  // error_message
  }
};

struct DeletedStarts {
  std::string_view name;
  Uuid topic_id{};
  Code error_code = Code::none;

  void fields(Wire& io) {
    io.field(name);
    if (io.reads()) return;
    io.field(topic_id);
    io.field(error_code);
    io.constant(std::optional<std::string_view>());  // error_message
  }
};

template <typename Topic>
struct ShareResetRequest {
  std::string_view group_id;
  std::vector<Topic> topics;

  void fields(Wire& io) {
    io.field(group_id);
    io.field(topics);
    io.limit_topics(topics.size());
  }
};
using AlterStartsRequest = ShareResetRequest<IdentifiedTopic<AlteredStart>>;
using DeleteStartsRequest = ShareResetRequest<DeletedStarts>;

struct ResetError {
  Code code = Code::none;
  std::string message = {};
};

ResetError reset_error_of(FailedOperation::Why why) {
  using enum FailedOperation::Why;
  if (why == has_members) return {Code::non_empty_group, "the group has workers; stop them first"};
  if (why == group_absent || why == other_kind)
    return {Code::group_id_not_found, "there is no such share group"};
  if (why == groups_full)
    return {Code::policy_violation, "groups with members have reached the limit for groups"};
  return {Code::not_coordinator, "the leader has changed"};
}

ResetError reset_error_of(const std::expected<Outcome, ErrorAnswer>& outcome) {
  if (outcome)
    return outcome->failures.empty() ? ResetError() : reset_error_of(outcome->failures.front().why);
  const ErrorAnswer& error = outcome.error();
  return {error.code == ErrorCode::version ? Code::policy_violation : group_code_of(error), error.message};
}

// These two functions note each error in the request, and return the command with its audit line.
std::pair<command::Command, std::string> plan_reset(const RequestContext& context,
                                                    AlterStartsRequest& request,
                                                    const command::GroupFence& fence,
                                                    const state::ConsumerGroup* stored) {
  const state::Topics& topics = context.service().logs()->logs();
  command::CommitOffsets commit{request.group_id, {}, true, fence};
  for (auto& [name, topic_id, partitions] : request.topics) {
    const bool may_read = admits_topic(context, name);
    const state::Topic* topic = may_read ? topics.find(name) : nullptr;
    if (topic != nullptr) topic_id = uuid_of(*topic);
    for (auto& [index, offset, code] : partitions) {
      const auto id = find_partition(topic, index);
      if (!id) {
        code = may_read ? Code::unknown_topic_or_partition : Code::topic_authorization_failed;
      } else if (offset < 0) {
        code = Code::invalid_request;
      } else {
        commit.places.push_back({*id, static_cast<Offset>(offset)});
      }
    }
  }
  std::string what = commit.places.empty() ? "" : service::describe(commit, stored, topics);
  return {std::move(commit), std::move(what)};
}

std::pair<command::Command, std::string> plan_reset(const RequestContext& context,
                                                    DeleteStartsRequest& request,
                                                    const command::GroupFence& fence,
                                                    const state::ConsumerGroup* stored) {
  const state::Topics& topics = context.service().logs()->logs();
  command::DeleteOffsets removal{request.group_id, {}, fence};
  merge_topics(request.topics, &DeletedStarts::name, [](const auto&, const auto&) {});
  for (auto& [name, topic_id, code] : request.topics) {
    const bool may_read = admits_topic(context, name);
    const state::Topic* topic = may_read ? topics.find(name) : nullptr;
    code = may_read ? Code::unknown_topic_or_partition : Code::topic_authorization_failed;
    if (topic == nullptr || stored == nullptr) continue;
    if (std::ranges::none_of(topic->partitions,
                             [stored](PartitionId id) { return stored->find(id) != nullptr; }))
      continue;
    topic_id = uuid_of(*topic);
    code = Code::none;
    std::ranges::copy(topic->partitions, std::back_inserter(removal.partitions));
  }
  std::string what = service::describe(removal, topics);
  return {std::move(removal), std::move(what)};
}

template <typename Topic>
void reset_share_group(const RuntimePtr& runtime, const ContextPtr& context,
                       ShareResetRequest<Topic> decoded) {
  using Response = ShareResetResponse<Topic>;
  const auto request = std::make_shared<ShareResetRequest<Topic>>(std::move(decoded));
  const auto respond = [context, request](const ResetError& error) {
    if (error.code != Code::none) return context->respond(Response{error.code, error.message});
    context->respond(Response{.responses = std::move(request->topics)},
                     {.records = 1, .bytes = context->request_bytes()});
  };
  const auto reset = [context, request, respond](Coordinator* coordinator,
                                                 const state::ConsumerGroups& groups) {
    if (const Code code = check_group_access(*context, request->group_id, coordinator, groups);
        code != Code::none)
      return context->respond(Response{code});
    if (coordinator->kind_of(groups, request->group_id) == GroupKind::consumer)
      return respond(reset_error_of(FailedOperation::Why::other_kind));
    if (coordinator->find_with_members(groups, request->group_id) != nullptr)
      return respond(reset_error_of(FailedOperation::Why::has_members));
    const state::ConsumerGroup* stored = groups.find(request->group_id);
    if (stored == nullptr && std::is_same_v<Topic, DeletedStarts>)
      return respond(reset_error_of(FailedOperation::Why::group_absent));
    auto planned = plan_reset(*context, *request, {.epoch = coordinator->epoch(), .is_share = true}, stored);
    // A request that changes nothing must not raise the cluster's level.
    if (planned.second.empty()) return respond({});
    const auto store = [context, respond, planned = std::move(planned)](const service::Reply<Done>& idle) {
      if (!idle && idle.error().code == ErrorCode::id_in_use)
        return respond(reset_error_of(FailedOperation::Why::has_members));
      if (!idle) return respond({group_code_of(idle.error()), idle.error().message});
      context->service().store()->run(planned.first, context->grant(),
                                      [context, respond, line = planned.second](const auto& outcome) {
                                        context->audit(service::audit_of(line, outcome));
                                        respond(reset_error_of(outcome));
                                      });
    };
    // After a deletion, an HTTP worker's next take would begin the topic anew (QU20).
    if (!std::is_same_v<Topic, DeletedStarts>) return store(Done{});
    service::await_no_http_workers(context->service(), request->group_id, store);
  };
  // A topic is reported as unknown only after a confirmation (KA11).
  context->service().logs()->confirm(StepName::current().bind([runtime, context, reset](const auto& reply) {
    reply ? runtime->run(reset) : context->respond(Response{Code::not_coordinator});
  }));
}

}  // namespace

void add_share_resets(ApiTable& apis, const RuntimePtr& runtime) {
  apis.add<AlterStartsRequest>({.api_key = 91, .name = "AlterShareGroupOffsets", .flexible_from = 0},
                               std::bind_front(&reset_share_group<IdentifiedTopic<AlteredStart>>, runtime));
  apis.add<DeleteStartsRequest>({.api_key = 92, .name = "DeleteShareGroupOffsets", .flexible_from = 0},
                                std::bind_front(&reset_share_group<DeletedStarts>, runtime));
}

}  // namespace bellwether::kafka

// Handles ConsumerGroupHeartbeat (docs/internals/consumer-groups.md).
#include "api/kafka/groups/group_apis.hpp"
#include "base/printable.hpp"

namespace bellwether::kafka {
namespace {

ConsumerHeartbeatResponse check_fields(const ConsumerHeartbeatRequest& request) {
  const auto& [member_id, instance_id] = request.member;
  if (member_id.empty() || instance_id == "")
    return {Code::invalid_request, "the member id and the instance id must not be empty"};
  if (std::max({member_id.size(), instance_id.value_or("").size(), request.rack_id.value_or("").size()}) >
      limits::identifier_bytes_max)
    return {Code::invalid_request, "the member id, the instance id and the rack may have 255 bytes each"};
  // franz-go sends -2 without its instance id, which is not needed to find the member.
  if (request.member_epoch < ConsumerHeartbeatRequest::static_leave_epoch)
    return {Code::invalid_request, "a member leaves with the epoch -1, or with -2 if it is static"};
  if (request.is_join() && (request.rebalance_timeout_ms < 0 ||
                            (!request.subscribed_topic_names && !request.subscribed_topic_regex)))
    return {Code::invalid_request, "the first heartbeat needs a rebalance timeout and a subscription"};
  const std::string_view assignor = request.server_assignor.value_or(uniform_assignor);
  if (assignor != uniform_assignor && assignor != range_assignor)
    return {Code::unsupported_assignor, "set group.remote.assignor to uniform or range"};
  return {};
}

std::size_t hash_of_permissions(const service::GrantPtr& grant) {
  return grant ? std::hash<std::string>()(grant->rights()) : 0;
}

// A heartbeat may first have to wait for the log's level, and for the match of its regex. It then starts again.
class ConsumerHeartbeat : public std::enable_shared_from_this<ConsumerHeartbeat> {
 public:
  ConsumerHeartbeat(RuntimePtr runtime, ContextPtr context, ConsumerHeartbeatRequest request)
      : runtime_(std::move(runtime)), context_(std::move(context)), request_(std::move(request)) {
    request_.client_id = context_->client_id();
    request_.client_host = context_->client().host;
  }

  void start() { runtime_->run(std::bind_front(&ConsumerHeartbeat::at_coordinator, shared_from_this())); }

 private:
  ConsumerHeartbeatResponse check(Coordinator* coordinator, const state::ConsumerGroups& group_store) const {
    const Code code =
        request_.member_epoch > 0 && !request_.subscribed_topic_names && !request_.subscribed_topic_regex
            ? check_group_request(*context_, request_.group_id, coordinator)
            : check_membership(*context_, request_.group_id, coordinator, group_store);
    if (code != Code::none) return {code};
    if (coordinator->kind_of(group_store, request_.group_id) == GroupKind::share)
      return {Code::group_id_not_found,
              "a share group has this name; use another group.id, or delete that group"};
    if (auto refusal = check_fields(request_); refusal.error_code != Code::none) return refusal;
    if (!request_.subscribed_topic_names || request_.member_epoch < 0) return {};
    return check_subscription(*request_.subscribed_topic_names, context_->grant());
  }

  void at_coordinator(Coordinator* coordinator, const state::ConsumerGroups& group_store) {
    if (auto refusal = check(coordinator, group_store); refusal.error_code != Code::none)
      return context_->respond(std::move(refusal));
    if (request_.is_join()) {
      const std::string why = why_join_waits(*context_, request_.group_id, GroupProtocol::consumer,
                                             request_.member, *coordinator, group_store);
      if (!why.empty()) return hold(why);
    }
    if (!request_.match && request_.member_epoch >= 0) {
      const ConsumerProtocolGroup* group = coordinator->find_consumer_group(group_store, request_.group_id);
      std::string regex(request_.subscribed_topic_regex.value_or(""));
      if (!request_.subscribed_topic_regex && group != nullptr)
        regex = group->outdated_regex(request_.member.member_id, hash_of_permissions(context_->grant()));
      if (!regex.empty()) return match(std::move(regex));
    }
    is_of_restored_cluster_ = coordinator->is_of_restored_cluster();
    coordinator->heartbeat(
        group_store, request_,
        std::bind_front(&ConsumerHeartbeat::respond, shared_from_this(), topics_.leadership()));
  }

  void hold(const std::string& why) {
    hold_join(context_, request_.group_id, why, [context = context_, why] {
      context->respond(ConsumerHeartbeatResponse{Code::coordinator_not_available, why});
    });
  }

  void match(std::string regex) {
    auto work = [regex = std::move(regex), topics = runtime_->topics(), grant = context_->grant()] {
      return match_topics(regex, *topics, std::bind_front(&may_read_topic, grant),
                          hash_of_permissions(grant));
    };
    auto done = [self = shared_from_this()](const auto& matched) {
      if (!matched)
        return self->context_->respond(
            ConsumerHeartbeatResponse{Code::invalid_regular_expression, matched.error()});
      self->request_.match = *matched;
      self->start();
    };
    context_->service().workers().put_aside(std::move(work), std::move(done), context_->requester());
  }

  // The errors about instance ids are fatal for a consumer, so a leader that was deposed must not give them (KA11).
  void respond(const service::TopicService::Leadership& leadership, ConsumerHeartbeatResponse response) {
    FencedGroups& fenced = context_->client().fenced_groups;
    if (request_.member_epoch < 0 || (request_.is_join() && response.error_code == Code::none)) {
      fenced.release(request_.group_id);
    } else if (is_of_restored_cluster_) {
      fenced.on_response(request_.group_id, request_.member.member_id, response.error_code);
    }
    if (response.error_code != Code::fenced_instance_id &&
        response.error_code != Code::unreleased_instance_id)
      return context_->respond(std::move(response));
    topics_.confirm(
        [self = shared_from_this(), leadership, response = std::move(response)](const auto& reply) {
          const bool still_leads = reply && self->topics_.leadership() == leadership;
          self->context_->respond(still_leads ? response : ConsumerHeartbeatResponse{Code::not_coordinator});
        });
  }

  const RuntimePtr runtime_;
  const ContextPtr context_;
  service::TopicService& topics_ = *context_->service().logs();
  ConsumerHeartbeatRequest request_;
  bool is_of_restored_cluster_ = false;
};

}  // namespace

ConsumerHeartbeatResponse check_subscription(const std::vector<std::string_view>& names,
                                             const service::GrantPtr& grant) {
  if (names.size() > limits::request_topics_max)
    return {Code::invalid_request, "a consumer may subscribe to 2,000 topics by name"};
  for (const std::string_view name : names) {
    if (name.size() > limits::identifier_bytes_max)
      return {Code::invalid_request, "the name of a subscribed topic is too long"};
    if (!may_read_topic(grant, name))
      return {Code::topic_authorization_failed, "the token may not read the topic " + printable(name)};
  }
  return {};
}

void add_consumer_heartbeat(ApiTable& apis, const RuntimePtr& runtime) {
  apis.add<ConsumerHeartbeatRequest>(
      {.api_key = 68,
       .name = "ConsumerGroupHeartbeat",
       .min_version = 1,
       .max_version = 1,
       .flexible_from = 0},
      [runtime](const ContextPtr& context, ConsumerHeartbeatRequest request) {
        std::make_shared<ConsumerHeartbeat>(runtime, context, std::move(request))->start();
      });
}

}  // namespace bellwether::kafka

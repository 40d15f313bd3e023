// Handles ShareGroupHeartbeat (QU4, QU5).
#include <algorithm>
#include <asio/post.hpp>

#include "api/kafka/fetch/time_search.hpp"
#include "api/kafka/share/share_apis.hpp"
#include "api/kafka/share/share_group.hpp"

namespace bellwether::kafka {
namespace {

// A heartbeat may first have to wait for the log's level, for its group, and for a search by time. It then starts again.
class ShareHeartbeat : public std::enable_shared_from_this<ShareHeartbeat> {
 public:
  ShareHeartbeat(RuntimePtr runtime, std::shared_ptr<ScannedTimes> scanned, ContextPtr context,
                 ShareHeartbeatRequest request)
      : runtime_(std::move(runtime)),
        scanned_(std::move(scanned)),
        context_(std::move(context)),
        request_(std::move(request)) {
    request_.client_id = context_->client_id();
    request_.client_host = context_->client().host;
  }

  void start() {
    if (context_->service().logs() != nullptr)
      runtime_->run(std::bind_front(&ShareHeartbeat::at_coordinator, shared_from_this()));
  }

  void start_in_next_step() {
    asio::post(context_->executor(), step_.bind(std::bind_front(&ShareHeartbeat::start, shared_from_this())));
  }

 private:
  ConsumerHeartbeatResponse check(Coordinator* coordinator, const state::ConsumerGroups& group_store) const {
    const auto& names = request_.subscribed_topic_names;
    if (request_.group_id.empty() || request_.member_id.empty() || request_.rack_id == "")
      return {Code::invalid_request, "the group id, the member id and the rack must not be empty"};
    const Code code = request_.member_epoch <= 0 || names
                          ? check_membership(*context_, request_.group_id, coordinator, group_store)
                          : check_group_request(*context_, request_.group_id, coordinator);
    if (code != Code::none) return {code};
    if (std::max(request_.member_id.size(), request_.rack_id.value_or("").size()) >
        limits::identifier_bytes_max)
      return {Code::invalid_request, "the member id and the rack may have 255 bytes each"};
    if (request_.member_epoch < ShareHeartbeatRequest::leave_epoch)
      return {Code::invalid_request, "a member leaves with the epoch -1"};
    if (request_.is_join() && (!names || names->empty()))
      return {Code::invalid_request, "the first heartbeat needs a subscription"};
    if (coordinator->kind_of(group_store, request_.group_id) == GroupKind::consumer)
      return {Code::group_id_not_found,
              "a consumer group has this name; use another group.id, or delete that group"};
    return names && request_.member_epoch >= 0 ? check_subscription(*names, context_->grant())
                                               : ConsumerHeartbeatResponse();
  }

  void at_coordinator(Coordinator* coordinator, const state::ConsumerGroups& group_store) {
    if (auto refusal = check(coordinator, group_store); refusal.error_code != Code::none)
      return context_->respond(std::move(refusal));
    if (request_.subscribed_topic_names && request_.member_epoch >= 0 &&
        !coordinator->has_space_for_members(request_.is_join()))
      return hold("the active groups have reached their memory limit");
    if (const auto queries = missing_starts(group_store); !queries.empty()) return search(queries);
    const auto self = shared_from_this();
    const auto beat = [&](ShareGroup& group) {
      if (!group.is_open()) return group.when_open(std::bind_front(&ShareHeartbeat::on_open, self));
      if (request_.subscribed_topic_names && prepared_names_ < request_.subscribed_topic_names->size()) {
        prepared_names_ = group.prepare(request_, prepared_names_);
        return start_in_next_step();
      }
      group.heartbeat(request_, [context = context_](ConsumerHeartbeatResponse response) {
        context->respond(std::move(response));
      });
    };
    const auto absent = request_.is_join() ? Coordinator::IfAbsent::create : Coordinator::IfAbsent::fail;
    if (coordinator->with_share_group(group_store, request_.group_id, absent, beat)) return;
    // A restore can lose the group, and librdkafka would give up after GROUP_ID_NOT_FOUND.
    request_.is_join() ? hold("too many groups are active")
                       : context_->respond(ConsumerHeartbeatResponse{Code::unknown_member_id});
  }

  void on_open(bool is_open) {
    if (is_open) return start();
    if (topics_.leadership().is_here()) return hold("the group could not be stored");
    context_->respond(ConsumerHeartbeatResponse{Code::not_coordinator});
  }

  void hold(const std::string& why) {
    hold_join(context_, request_.group_id, why, [context = context_, why] {
      context->respond(ConsumerHeartbeatResponse{Code::coordinator_not_available, why});
    });
  }

  // Returns the next searches that `by_duration` needs.
  std::vector<TimeQuery> missing_starts(const state::ConsumerGroups& group_store) const {
    constexpr std::size_t queries_max = 2'000;
    if (!request_.subscribed_topic_names || request_.member_epoch < 0) return {};
    const ShareSettings settings(group_store.configs_of(request_.group_id));
    if (settings.start != ShareSettings::Start::by_duration) return {};
    const std::int64_t since_ms =
        std::max<std::int64_t>(static_cast<std::int64_t>(topics_.now_ms()) - settings.start_ago_ms, 0);
    const state::ConsumerGroup* stored = group_store.find(request_.group_id);
    std::vector<TimeQuery> queries;
    for (const std::string_view name : *request_.subscribed_topic_names) {
      const state::Topic* topic = topics_.logs().find(name);
      if (topic == nullptr || queries.size() >= queries_max) continue;
      for (const PartitionId id : topic->partitions) {
        if (request_.starts_by_time.contains(id) || (stored != nullptr && stored->find(id) != nullptr))
          continue;
        queries.push_back(
            {id, topics_.span(id, service::own_work).value_or(service::PartitionBounds()), since_ms});
      }
    }
    return queries;
  }

  void search(const std::vector<TimeQuery>& queries) {
    auto done = [self = shared_from_this(), queries](const std::vector<TimeResult>& results) {
      for (std::size_t at = 0; at < results.size(); ++at) {
        if (results[at].fault != service::ReadError::none)
          return self->hold("a partition cannot be read at the moment");
        self->request_.starts_by_time[queries[at].partition] =
            results[at].offset < 0 ? queries[at].span.end_offset : static_cast<Offset>(results[at].offset);
      }
      self->start();
    };
    search_times(context_, scanned_, queries, std::move(done));
  }

  const RuntimePtr runtime_;
  const std::shared_ptr<ScannedTimes> scanned_;
  const ContextPtr context_;
  service::TopicService& topics_ = *context_->service().logs();
  const StepName step_ = StepName::current();
  ShareHeartbeatRequest request_;
  std::size_t prepared_names_ = 0;
};

}  // namespace

void add_share_heartbeat(ApiTable& apis, const RuntimePtr& runtime,
                         const std::shared_ptr<ScannedTimes>& scanned) {
  apis.add<ShareHeartbeatRequest>(
      {.api_key = 76, .name = "ShareGroupHeartbeat", .min_version = 1, .max_version = 1, .flexible_from = 0},
      [runtime, scanned](const ContextPtr& context, ShareHeartbeatRequest request) {
        // After a change of the topics, making their table takes a step of its own (CA1).
        runtime->topics();
        std::make_shared<ShareHeartbeat>(runtime, scanned, context, std::move(request))->start_in_next_step();
      });
}

}  // namespace bellwether::kafka

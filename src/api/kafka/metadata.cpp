// Handles Metadata: brokers, leader and partitions (KA2). It auto-creates topics if the client allows (LG5).
#include <algorithm>
#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "api/kafka/authorized_operations.hpp"
#include "api/kafka/client_software.hpp"
#include "api/kafka/cluster_view.hpp"
#include "api/kafka/handlers.hpp"
#include "service/topic_service.hpp"

namespace bellwether::kafka {
namespace {

// One request creates at most this many topics. The client gets a retriable error for the others.
constexpr std::size_t auto_created_topics_max = 64;

struct MetadataRequest {
  struct Topic {
    Uuid topic_id{};
    std::optional<std::string_view> name;

    void fields(Wire& io) {
      if (io.from(10)) io.field(topic_id);
      io.field(name);
    }
    bool is_by_id() const { return name.value_or("").empty() && topic_id != Uuid{}; }
    friend auto operator<=>(const Topic&, const Topic&) = default;
  };
  // Null requests all topics.
  std::optional<std::vector<Topic>> topics;
  bool allow_auto_topic_creation = true;
  bool include_cluster_authorized_operations = false;
  bool include_topic_authorized_operations = false;

  void fields(Wire& io) {
    io.field(topics);
    if (topics) io.limit_topics(topics->size());
    if (io.from(4)) io.field(allow_auto_topic_creation);
    if (io.between(8, 10)) io.field(include_cluster_authorized_operations);
    if (io.from(8)) io.field(include_topic_authorized_operations);
  }

  void prepare(std::int16_t version) {
    if (version == 0 && topics && topics->empty()) topics.reset();
    if (!topics) return;
    // Duplicates are removed, or a short request that repeats one topic could have a very long response.
    for (Topic& topic : *topics)
      if (!topic.is_by_id()) topic.topic_id = {};
    std::sort(topics->begin(), topics->end());
    topics->erase(std::unique(topics->begin(), topics->end()), topics->end());
  }
};

struct MetadataResponse {
  struct Partition {
    std::int32_t partition_index = 0;
    ClusterView* view = nullptr;
    Replicas* replicas = nullptr;
    void fields(Wire& io) {
      io.constant(view->leader.node_id == no_broker ? Code::leader_not_available : Code::none);  // error_code
      io.field(partition_index);
      io.field(view->leader.node_id);  // leader_id
      if (io.from(7)) io.field(view->leader_epoch);
      io.field(replicas->replica_nodes);
      io.field(replicas->isr_nodes);
      if (io.from(5)) io.field(replicas->offline_replicas);
    }
  };
  struct Topic {
    Code error_code = Code::none;
    // An error for a topic id has an empty name. After a null name, a Java consumer never asks for metadata again.
    std::string name;
    Uuid topic_id{};
    std::size_t partition_count = 0;
    std::int32_t topic_authorized_operations = operations::omitted;
    std::size_t replication_factor = 0;
    ClusterView* view = nullptr;
    void fields(Wire& io) {
      io.field(error_code);
      io.field(name);
      if (io.from(10)) io.field(topic_id);
      if (io.from(1)) io.constant(false);  // is_internal
      Replicas replicas = view->replicas.with_factor(replication_factor);
      std::vector<Partition> partitions;
      while (partitions.size() < partition_count)
        partitions.push_back({static_cast<std::int32_t>(partitions.size()), view, &replicas});
      io.field(partitions);
      if (io.from(8)) io.field(topic_authorized_operations);
    }
  };
  ClusterView view;
  std::vector<Topic> topics;
  std::int32_t cluster_authorized_operations = operations::omitted;

  void fields(Wire& io) {
    if (io.from(3)) io.constant(std::int32_t{0});  // throttle_time_ms
    write_brokers(io, view, io.from(1));
    if (io.from(2)) io.field(view.cluster_id);
    if (io.from(1)) io.field(view.leader.node_id);  // controller_id
    for (Topic& topic : topics) topic.view = &view;
    io.field(topics);
    if (io.between(8, 10)) io.field(cluster_authorized_operations);
  }
};

class Metadata : public std::enable_shared_from_this<Metadata> {
 public:
  Metadata(ContextPtr context, MetadataRequest request)
      : context_(std::move(context)), request_(std::move(request)), topics_(*context_->service().logs()) {}

  void on_leader(bool is_confirmed) {
    step_.begin();
    is_confirmed_ = is_confirmed;
    if (!is_confirmed && !needs_broker_list()) return context_->disconnect();
    if (is_confirmed && request_.allow_auto_topic_creation && request_.topics && !context_->is_gone())
      create_missing_topics();
    count_down();
  }

 private:
  // A node that may be stale reports nothing about topics (KA2). A topic error makes a running consumer
  // rebalance, so the node responds only to a client that may know no other address. Running clients keep
  // dialing an isolated node while the others list it. A request for all topics cannot carry an error.
  bool needs_broker_list() const {
    const auto since = topics_.leadership().cut_off_since;
    const bool is_still_listed = since && std::chrono::steady_clock::now() - *since <
                                              std::chrono::milliseconds(limits::silent_broker_ms);
    return request_.topics &&
           (request_.topics->empty() || (!context_->client().knows_brokers && !is_still_listed));
  }

  void create_missing_topics() {
    for (const MetadataRequest::Topic& topic : *request_.topics) {
      const std::string_view name = topic.name.value_or("");
      if (!is_log_name(name) || topics_.logs().find(name) != nullptr) continue;
      if (service::refuse(context_->grant(), service::OfTopic{access::Right::append, name})) continue;
      outcomes_.emplace(name, Code::leader_not_available);
      if (outcomes_.size() > auto_created_topics_max) continue;
      ++awaited_;
      ChangeTopicRequest change{.action = ChangeTopicRequest::Action::ensure, .log = std::string(name)};
      topics_.change(std::move(change), context_->grant(),
                     service::auditing_creation(context_->service(), context_->actor(), name,
                                                [self = shared_from_this(), name](const auto& response) {
                                                  self->on_created(name, response);
                                                }));
    }
  }

  void on_created(std::string_view name, const service::Reply<Done>& response) {
    step_.begin();
    if (!response) {
      is_auto_creation_off_ = is_auto_creation_off_ || response.error().code == ErrorCode::no_log;
      if (response.error().code == ErrorCode::log_limit) outcomes_[name] = Code::policy_violation;
      // The response has no error_message, so the reason is logged.
      if (response.error().code == ErrorCode::log_limit || response.error().code == ErrorCode::version)
        context_->warn("cannot create the topic " + std::string(name) + ": " + response.error().message);
      if (response.error().code == ErrorCode::no_log)
        context_->warn("cannot create the topic " + std::string(name) +
                       ", because automatic creation is off (--no-new-topics). Create it, or give a source "
                       "connector the settings topic.creation.default.*");
    }
    count_down();
  }

  ClusterView brokers_and_replicas() const {
    ClusterView view = view_of(*context_);
    if (!keeps_dialling_listed_brokers(context_->version().number) || view.leader.node_id == no_broker)
      return view;
    std::erase_if(view.brokers, [&offline = view.replicas.offline_replicas](const Broker& broker) {
      return std::ranges::count(offline, broker.node_id) > 0;
    });
    return view;
  }

  void count_down() {
    if (--awaited_ > 0) return;
    MetadataResponse response{brokers_and_replicas(), {}};
    context_->client().knows_brokers = true;
    if (request_.include_cluster_authorized_operations)
      response.cluster_authorized_operations = operations::on_cluster(context_->grant());
    if (request_.topics) {
      for (const MetadataRequest::Topic& requested : *request_.topics)
        response.topics.push_back(describe(requested));
    } else {
      for (const auto& [name, topic] : topics_.logs().all())
        if (service::may_use_log(context_->grant(), name)) response.topics.push_back(describe(topic));
    }
    Cost cost;
    for (const MetadataResponse::Topic& topic : response.topics) cost.records += 1 + topic.partition_count;
    context_->respond(std::move(response), cost);
  }

  MetadataResponse::Topic describe(const state::Topic& topic) const {
    return {Code::none,
            topic.name,
            uuid_of(topic),
            topic.partitions.size(),
            request_.include_topic_authorized_operations ? operations::on_topic(context_->grant(), topic.name)
                                                         : operations::omitted,
            topic.policy.replication_factor};
  }

  MetadataResponse::Topic describe(const MetadataRequest::Topic& requested) const {
    if (requested.is_by_id()) {
      if (!is_confirmed_) return {Code::leader_not_available, "", requested.topic_id};
      const state::Topic* topic = find_topic(topics_.logs(), requested.topic_id);
      if (topic != nullptr && service::may_use_log(context_->grant(), topic->name)) return describe(*topic);
      return {topic == nullptr ? Code::unknown_topic_id : Code::topic_authorization_failed, "",
              requested.topic_id};
    }
    const std::string name(requested.name.value_or(""));
    if (!service::may_use_log(context_->grant(), name) &&
        context_->refuses(service::OfTopic{access::Right::monitor, name}))
      return {Code::topic_authorization_failed, name};
    if (const state::Topic* topic = topics_.logs().find(name); topic != nullptr && is_confirmed_)
      return describe(*topic);
    if (!is_log_name(name)) return {Code::invalid_topic_exception, name};
    if (!is_confirmed_) return {Code::leader_not_available, name};
    const auto outcome = outcomes_.find(name);
    if (outcome == outcomes_.end() || is_auto_creation_off_) return {Code::unknown_topic_or_partition, name};
    return {outcome->second, name};
  }

  const ContextPtr context_;
  const MetadataRequest request_;
  service::TopicService& topics_;
  const StepName step_ = StepName::current();
  bool is_confirmed_ = false;
  // The leader runs with `--no-new-logs`.
  bool is_auto_creation_off_ = false;
  // Counts the leader confirmation and each topic creation in flight.
  std::size_t awaited_ = 1;
  // The error code for each topic that was to be created, in case it is still missing at the end.
  std::map<std::string_view, Code> outcomes_;
};

}  // namespace

void add_metadata(ApiTable& apis) {
  apis.add<MetadataRequest>({.api_key = 3, .name = "Metadata", .max_version = 12, .flexible_from = 9},
                            [](const ContextPtr& context, MetadataRequest request) {
                              const auto metadata = std::make_shared<Metadata>(context, std::move(request));
                              with_leader(context, std::bind_front(&Metadata::on_leader, metadata));
                            });
}

}  // namespace bellwether::kafka

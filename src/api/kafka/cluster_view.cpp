#include "api/kafka/cluster_view.hpp"

#include <algorithm>
#include <asio/steady_timer.hpp>
#include <memory>
#include <utility>
#include <variant>

#include "records/fields.hpp"
#include "service/topic_service.hpp"
#include "transport/address.hpp"

namespace bellwether::kafka {
namespace {

// Kafka reserves the ids whose first half is 0. A topic without an origin has the letters "bellweth" there.
constexpr std::uint64_t uuid_prefix = 0x6265'6c6c'7765'7468;

// The timer's handler owns the wait.
class LeaderWait : public std::enable_shared_from_this<LeaderWait> {
 public:
  LeaderWait(service::TopicService& topics, const asio::any_io_executor& executor,
             std::function<void(bool)> then)
      : topics_(topics), timer_(executor, limits::leader_timeout), then_(std::move(then)) {}

  void start() {
    timer_.async_wait([self = shared_from_this()](std::error_code) { self->finish(false); });
    watch_ = topics_.watch_leadership([weak = weak_from_this()] {
      if (const auto self = weak.lock()) self->confirm();
    });
    confirm();
  }

 private:
  bool knows_leader() const { return topics_.leadership().leader != nobody; }

  void confirm() {
    if (topics_.leadership().cut_off_since) return finish(false);
    if (!then_ || !knows_leader() || std::exchange(is_confirming_, true)) return;
    topics_.confirm([weak = weak_from_this()](const auto& response) {
      const auto self = weak.lock();
      if (!self) return;
      self->is_confirming_ = false;
      if (self->knows_leader()) self->finish(response.has_value());
    });
  }

  void finish(bool is_confirmed) {
    timer_.cancel();
    if (const auto then = std::exchange(then_, nullptr)) then(is_confirmed);
  }

  service::TopicService& topics_;
  asio::steady_timer timer_;
  std::function<void(bool)> then_;
  Subscription watch_;
  bool is_confirming_ = false;
};

struct ListedBroker {
  Broker broker;
  bool with_rack = false;
  void fields(Wire& io) {
    io.field(broker.node_id);  // broker_id in DescribeCluster
    io.field(broker.host);
    io.field(broker.port);
    if (with_rack) io.field(broker.rack);
  }
};

bool is_broker(const MemberStatus& member, const service::TopicService::MemberState& state,
               const service::TopicService::Leadership& leadership, const ClientSoftware& software) {
  if (state.has_stopped) return false;
  if (leadership.leader == nobody) return member.id != leadership.self;
  const bool needs_rack = software.rebalances_without_rack && !state.rack.empty();
  if (software.waits_for_listed_brokers && state.has_failed && !needs_rack) return false;
  return member.reachable || member.unreachable_ms < limits::silent_broker_ms;
}

// Only a node with --dev has a mapped address, and it is the only member.
std::string broker_address(const RequestContext& context, const MemberStatus& member,
                           const service::TopicService::MemberState& state) {
  if (!context.client().is_inside && !state.outside_address.empty()) return state.outside_address;
  const std::string mapped = context.service().mapped_address(context.client().host);
  return mapped.empty() ? member.address : mapped;
}

}  // namespace

Replicas Replicas::with_factor(std::size_t factor) const {
  if (factor == 0 || factor == replica_nodes.size()) return *this;
  Replicas shown = *this;
  std::vector<std::int32_t>& nodes = shown.replica_nodes;
  std::ranges::stable_partition(
      nodes, [this](std::int32_t node) { return std::ranges::count(isr_nodes, node) > 0; });
  nodes.resize(std::min(nodes.size(), factor));
  const auto is_left_out = [&nodes](std::int32_t node) { return std::ranges::count(nodes, node) == 0; };
  std::erase_if(shown.isr_nodes, is_left_out);
  std::erase_if(shown.offline_replicas, is_left_out);
  for (std::int32_t node = 1; nodes.size() < factor; ++node) {
    if (!is_left_out(node)) continue;
    nodes.push_back(node);
    shown.offline_replicas.push_back(node);
  }
  return shown;
}

void write_brokers(Wire& io, const ClusterView& view, bool with_racks) {
  std::vector<ListedBroker> brokers;
  for (const Broker& broker : view.brokers) brokers.push_back({broker, with_racks});
  io.field(brokers);
}

ClusterView view_of(const RequestContext& context) {
  const service::TopicService& topics = *context.service().logs();
  const auto leadership = topics.leadership();
  const StatusAnswer status = std::get<StatusAnswer>(context.service().status());
  ClusterView view;
  auto& [replica_nodes, isr_nodes, offline_replicas] = view.replicas;
  view.cluster_id = status.cluster;
  view.leader_epoch = leadership.epoch;
  const bool is_outside =
      !context.client().is_inside && !topics.state_of(leadership.self).outside_address.empty();
  for (const MemberStatus& member : status.members) {
    const auto state = topics.state_of(member.id);
    const auto address = transport::parse_address(broker_address(context, member, state));
    if (!address) continue;
    Broker broker{static_cast<std::int32_t>(number(member.id)), address->host, address->port};
    if (!state.rack.empty()) broker.rack = state.rack;
    const bool leads = member.id == leadership.leader;
    if (leads) view.leader = broker;
    // A member tells its outside address only when it connects, and a client would keep the inside one for minutes.
    const bool lacks_address = is_outside && state.outside_address.empty() && !state.is_in_sync;
    const bool is_listed = is_broker(member, state, leadership, context.client().software);
    if (leads || (is_listed && !lacks_address) || status.members.size() == 1) view.brokers.push_back(broker);
    if (!member.vote && !leads) continue;
    replica_nodes.insert(leads ? replica_nodes.begin() : replica_nodes.end(), broker.node_id);
    // A member that refuses connections counts as reachable until the round ends, but an unlisted one is not in sync.
    const bool is_dropped = !is_listed && leadership.leader != nobody;
    if (!leads && (!member.reachable || state.has_stopped || is_dropped)) {
      offline_replicas.push_back(broker.node_id);
    } else if (leads || state.is_in_sync) {
      isr_nodes.push_back(broker.node_id);
    }
  }
  return view;
}

void with_leader(const ContextPtr& context, std::function<void(bool)> then) {
  auto done = [context, then = std::move(then)](bool is_confirmed) {
    if (!is_confirmed) context->close_after_responses();
    then(is_confirmed);
  };
  std::make_shared<LeaderWait>(*context->service().logs(), context->executor(), std::move(done))->start();
}

Uuid uuid_of(const state::Topic& topic) {
  Uuid uuid{};
  // The highest bit stays 0, or the id's base64 form could begin with a hyphen, which tools take for an option.
  records::store_big_endian<std::uint64_t>(uuid.data(), uuid_prefix ^ topic.origin >> 1);
  records::store_big_endian<std::uint64_t>(uuid.data() + sizeof uuid_prefix, number(topic.id));
  return uuid;
}

const state::Topic* find_topic(const state::Topics& topics, const Uuid& uuid) {
  const state::Topic* topic =
      topics.find(TopicId{records::load_big_endian<std::uint64_t>(uuid.data() + sizeof uuid_prefix)});
  return topic != nullptr && uuid_of(*topic) == uuid ? topic : nullptr;
}

std::int64_t shown_offset(const state::Topics& topics, PartitionId partition, Offset position,
                          service::Isolation isolation) {
  if (const state::Partition* stored = topics.find(partition)) {
    position = stored->gaps.highest(position);
    const Offset end =
        isolation == service::Isolation::committed ? stored->last_stable_offset() : stored->next;
    if (position == end) position = stored->gaps.lowest(position);
  }
  return static_cast<std::int64_t>(position);
}

std::optional<PartitionId> find_partition(const state::Topic* topic, std::int32_t partition_index) {
  const auto index = static_cast<std::size_t>(partition_index);
  if (topic == nullptr || partition_index < 0 || index >= topic->partitions.size()) return std::nullopt;
  return topic->partitions[index];
}

}  // namespace bellwether::kafka

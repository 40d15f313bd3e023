#include "api/kafka/cluster_view.hpp"

#include <algorithm>
#include <asio/steady_timer.hpp>
#include <memory>
#include <string_view>
#include <utility>
#include <variant>

#include "service/log_service.hpp"
#include "transport/address.hpp"

namespace bellwether::kafka {
namespace {

// Kafka reserves the ids whose first half is 0.
constexpr std::string_view uuid_front = "bellweth";

// The timer's handler owns the wait.
class LeaderWait : public std::enable_shared_from_this<LeaderWait> {
 public:
  LeaderWait(service::LogService& logs, const asio::any_io_executor& executor, std::function<void(bool)> then)
      : logs_(logs), timer_(executor, limits::leader_within), then_(std::move(then)) {}

  void start() {
    timer_.async_wait([self = shared_from_this()](std::error_code) { self->finish(false); });
    watch_ = logs_.watch_leadership([weak = weak_from_this()] {
      if (const auto self = weak.lock()) self->confirm();
    });
    confirm();
  }

 private:
  bool knows_leader() const { return logs_.leadership().leader != nobody; }

  void confirm() {
    if (logs_.leadership().cut_off_since) return finish(false);
    if (!then_ || !knows_leader() || std::exchange(is_confirming_, true)) return;
    logs_.confirm([weak = weak_from_this()](const Packet& answer) {
      const auto self = weak.lock();
      if (!self) return;
      self->is_confirming_ = false;
      if (self->knows_leader()) self->finish(std::holds_alternative<Done>(answer));
    });
  }

  void finish(bool is_confirmed) {
    timer_.cancel();
    if (const auto then = std::exchange(then_, nullptr)) then(is_confirmed);
  }

  service::LogService& logs_;
  asio::steady_timer timer_;
  std::function<void(bool)> then_;
  std::shared_ptr<void> watch_;
  bool is_confirming_ = false;
};

struct ListedBroker {
  Broker broker;
  bool with_rack = false;
  void fields(Wire& io) {
    io.field(broker.id);
    io.field(broker.host);
    io.field(broker.port);
    if (with_rack) io.constant(std::optional<std::string_view>());
  }
};

bool is_broker(const MemberStatus& member, const service::LogService::MemberState& state,
               const service::LogService::Leadership& leadership) {
  if (state.has_stopped) return false;
  if (leadership.leader == nobody) return member.id != leadership.self;
  return member.reachable || member.unreachable_ms < limits::silent_broker_ms;
}

}  // namespace

void write_brokers(Wire& io, const ClusterView& view, bool with_racks) {
  std::vector<ListedBroker> listed;
  for (const Broker& broker : view.brokers) listed.push_back({broker, with_racks});
  io.field(listed);
}

ClusterView view_of(const Call& call) {
  const service::LogService& logs = *call.service().logs();
  const auto leadership = logs.leadership();
  const StatusAnswer status = std::get<StatusAnswer>(call.service().status());
  ClusterView view;
  view.id = status.cluster;
  view.epoch = leadership.epoch;
  for (const MemberStatus& member : status.members) {
    const auto state = logs.state_of(member.id);
    const bool is_outside = !call.client().is_inside && !state.outside_address.empty();
    const auto address = transport::parse_address(is_outside ? state.outside_address : member.address);
    if (!address || logs.is_of_older_release(member.id)) continue;
    const Broker broker{static_cast<std::int32_t>(number(member.id)), address->host, address->port};
    const bool leads = member.id == leadership.leader;
    if (leads) view.leader = broker;
    if (leads || is_broker(member, state, leadership) || status.members.size() == 1)
      view.brokers.push_back(broker);
    if (!member.vote && !leads) continue;
    view.replicas.insert(leads ? view.replicas.begin() : view.replicas.end(), broker.id);
    if (!leads && (!member.reachable || state.has_stopped)) {
      view.offline.push_back(broker.id);
    } else if (leads || state.is_in_sync) {
      view.in_sync.push_back(broker.id);
    }
  }
  return view;
}

void with_leader(const CallPtr& call, const asio::any_io_executor& executor, std::function<void(bool)> then) {
  auto go_on = [call, then = std::move(then)](bool is_confirmed) {
    if (!is_confirmed) call->close_after_answers();
    then(is_confirmed);
  };
  std::make_shared<LeaderWait>(*call->service().logs(), executor, std::move(go_on))->start();
}

Uuid uuid_of(LogId log) {
  Uuid uuid{};
  std::ranges::copy(uuid_front, uuid.begin());
  for (std::size_t at = uuid_front.size(); at < uuid.size(); ++at)
    uuid[at] = static_cast<std::uint8_t>(number(log) >> 8 * (uuid.size() - 1 - at));
  return uuid;
}

LogId log_id_of(const Uuid& uuid) {
  std::uint64_t id = 0;
  for (std::size_t at = uuid_front.size(); at < uuid.size(); ++at) id = id << 8 | uuid[at];
  return uuid_of(LogId{id}) == uuid ? LogId{id} : no_log_id;
}

std::optional<PartId> part_of(const state::NamedLog* log, std::int32_t number) {
  if (log == nullptr || number < 0 || static_cast<std::size_t>(number) >= log->parts.size())
    return std::nullopt;
  return log->parts[static_cast<std::size_t>(number)];
}

}  // namespace bellwether::kafka

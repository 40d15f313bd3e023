#include "node/links/uplink.hpp"

#include <algorithm>
#include <asio/post.hpp>
#include <map>
#include <utility>

#include "transport/address.hpp"

namespace bellwether::node {
namespace {

constexpr std::chrono::milliseconds uplink_looks_every{100};
// Each socket costs system calls, and a thousand of them would hold up the I/O thread (CA1).
constexpr std::size_t sockets_per_step = 128;
// A client that stays below this rate for this time is no longer watched or limited.
constexpr std::uint64_t quiet_client_rate = UplinkShare::client_rate_min / 2;
constexpr std::chrono::seconds quiet_client_after{2};
// The limit is lifted for a moment whenever the uplink is measured anew, which should not end the report.
constexpr std::chrono::seconds limit_reported_for{2};
// The zones of one region are nearer than this.
constexpr std::chrono::milliseconds near_round_trip_max{5};
// Heartbeats are timed in whole milliseconds, so a smaller delay shows no queue.
constexpr std::chrono::milliseconds queue_delay_min{2};
// A member whose heartbeats take this much longer than another one's has a problem of its own.
constexpr std::chrono::milliseconds own_delay_max{20};

std::string link_address(const asio::ip::tcp::socket& socket) {
  std::error_code ignored;
  const auto remote = socket.remote_endpoint(ignored);
  return transport::to_string(transport::HostAndPort{remote.address().to_string(), remote.port()});
}

}  // namespace

Uplink::Uplink(asio::io_context& io, NodeId self, const replication::Replica& replica, const Peers& peers,
               std::function<void(UplinkFacts)> on_facts, std::string spread_consumers)
    : io_(io),
      self_(self),
      replica_(replica),
      peers_(peers),
      on_facts_(std::move(on_facts)),
      spread_consumers_(std::move(spread_consumers)),
      senders_(asio::use_service<transport::BulkSenders>(static_cast<asio::execution_context&>(io))),
      ticker_(io, uplink_looks_every, [this] { begin_reading(); }) {}

void Uplink::begin_reading() {
  if (std::exchange(is_reading_, true)) return;
  newcomers_ = std::exchange(senders_.newly_listed, {});
  read_sockets(0);
}

// Reads the watched sockets from the position `first` on, and then the newcomers. After the last one it calls look().
void Uplink::read_sockets(std::size_t first) {
  const Time now = Time::clock::now();
  for (const std::size_t end = first + sockets_per_step; first < end; ++first) {
    if (first < watched_.size()) {
      Watched& watched = watched_[first];
      const auto sender = watched.sender.lock();
      if (!sender) continue;
      watched.before = std::exchange(watched.latest, {transport::send_state(*sender->socket), now});
      // The kernel forgets the shortest round trip after minutes of a full queue.
      auto& least_round_trip = watched.latest.state.least_round_trip;
      least_round_trip = std::min(least_round_trip, watched.before.state.least_round_trip);
    } else if (!newcomers_.empty()) {
      if (const auto sender = newcomers_.back().lock()) watch(sender, now);
      newcomers_.pop_back();
    } else {
      is_reading_ = false;
      return look();
    }
  }
  asio::post(io_, lifetime_.guard([this, first] { read_sockets(first); }));
}

void Uplink::look() {
  const Time now = Time::clock::now();
  std::erase_if(watched_, [](const Watched& watched) { return watched.sender.expired(); });
  UplinkLoad::Sample load;
  share_.observe(measure(now, load), now);
  judge_load(load, now);
  if (share_.limit()) limited_at_ = now;
  if (now >= limited_at_ + limit_reported_for) {
    limited_for_ = nobody;
  } else if (awaited_ != nobody && replica_.leader() != awaited_) {
    limited_for_ = awaited_;
  }
  for (Watched& watched : watched_) {
    const auto sender = watched.sender.lock();
    if (sender->is_member_link) continue;
    sender->is_listed = now < watched.busy_at + quiet_client_after;
    const auto limit = sender->is_listed ? share_.limit() : std::nullopt;
    if (std::exchange(watched.limit, limit) != limit) transport::limit_send_rate(*sender->socket, limit);
    if (!sender->is_listed) watched.sender.reset();
  }
}

UplinkShare::Sample Uplink::measure(Time now, UplinkLoad::Sample& load) {
  UplinkShare::Sample sample;
  std::set<std::string> waiting_links;
  std::set<asio::ip::address> waiting_hosts;
  for (Watched& watched : watched_) {
    const auto sender = watched.sender.lock();
    const transport::SendState& state = watched.latest.state;
    const transport::SendState& before = watched.before.state;
    const std::chrono::duration<double> elapsed = watched.latest.at - watched.before.at;
    const bool waits_now =
        state.has_backlog && state.waited_for_receiver - before.waited_for_receiver < elapsed / 2;
    const bool is_waiting = before.has_backlog && waits_now;
    if (sender->is_member_link && is_waiting) waiting_links.insert(link_address(*sender->socket));
    // A socket whose other end is gone or does not read gets nothing acknowledged, and needs no share.
    if (state.acknowledged_bytes <= before.acknowledged_bytes) continue;
    const auto rate = static_cast<std::uint64_t>(
        static_cast<double>(state.acknowledged_bytes - before.acknowledged_bytes) / elapsed.count());
    if (sender->is_member_link) {
      sample.members_rate += rate;
    } else {
      sample.client_rates.push_back(rate);
      if (is_waiting) sample.waiting_clients_rate += rate;
      if (state.has_backlog || rate >= quiet_client_rate) watched.busy_at = now;
      if (watched.is_local) continue;
      load.clients_rate += rate;
      if (waits_now) waiting_hosts.insert(watched.host);
    }
  }
  load.members_rate = sample.members_rate;
  load.waiting_hosts = waiting_hosts.size();
  awaited_ = waiting_links.empty() ? nobody : awaited_voter(waiting_links);
  sample.is_member_waiting = awaited_ != nobody;
  return sample;
}

std::chrono::microseconds Uplink::distance_of(NodeId member) const {
  auto least = std::chrono::microseconds::max();
  for (const Watched& watched : watched_) {
    const auto sender = watched.sender.lock();
    if (sender->is_member_link && link_address(*sender->socket) == peers_.reached_at(member))
      least = std::min(least, watched.latest.state.least_round_trip);
  }
  return least;
}

void Uplink::judge_load(UplinkLoad::Sample load, Time now) {
  const bool is_forced = always_spreads();
  std::map<NodeId, std::chrono::milliseconds> round_trips;
  auto quickest = std::chrono::milliseconds::max();
  for (const NodeId voter : replica_.tail_state().members().voters()) {
    const auto round_trip = replica_.peer(voter).round_trip;
    if (voter != self_ && round_trip)
      quickest = std::min(quickest, round_trips.emplace(voter, *round_trip).first->second);
  }
  const auto is_delayed = [this](const auto& to) {
    return std::chrono::microseconds(to.second - queue_delay_min) / 2 >= distance_of(to.first);
  };
  // The queue is empty while clients are limited, but only for that reason.
  load.are_members_delayed = (load.waiting_hosts > 0 || load_.full_rate() > 0) && !round_trips.empty() &&
                             (share_.limit() || std::ranges::all_of(round_trips, is_delayed));
  load_.observe(load, now);
  UplinkFacts facts;
  facts.full_rate = load_.full_rate();
  if (replica_.leader() == self_ && (is_forced || (spread_consumers_ == "auto" && load_.own_weight()))) {
    facts.spreading = {load_.own_weight().value_or(1), is_forced};
    for (const auto& [voter, round_trip] : round_trips) {
      if (distance_of(voter) <= near_round_trip_max && round_trip - quickest <= own_delay_max &&
          !replica_.backlog_of(voter).is_behind && replica_.recent_failures_of(voter) < 2)
        facts.healthy.insert(voter);
    }
  }
  on_facts_(std::move(facts));
}

// Returns a voter whose link holds up the commits, the election or a follower's relayed writes, or `nobody`. If a majority
// is served without a wait, the bottleneck is the other member's own link, and limiting the clients would help nobody.
NodeId Uplink::awaited_voter(const std::set<std::string>& waiting_links) const {
  const auto leader = replica_.leader();
  if (leader && *leader != self_)
    return waiting_links.contains(peers_.reached_at(*leader)) ? *leader : nobody;
  const state::Members& members = replica_.tail_state().members();
  NodeId awaited = nobody;
  std::size_t served = 1;
  for (const NodeId voter : members.voters()) {
    if (voter == self_) continue;
    if (waiting_links.contains(peers_.reached_at(voter))) {
      awaited = voter;
    } else if (replica_.peer(voter).answered && !replica_.backlog_of(voter).is_behind) {
      ++served;
    }
  }
  return !leader || served < members.majority() ? awaited : nobody;
}

// A newcomer's two readings are the same, so it shows no rate and no wait until the next look.
void Uplink::watch(const std::shared_ptr<transport::BulkSender>& sender, Time now) {
  sender->is_listed = sender->is_member_link || watched_.size() < transport::BulkSenders::clients_max;
  if (!sender->is_listed) return;
  const Reading reading{transport::send_state(*sender->socket), now};
  std::error_code unknown;
  watched_.push_back({sender, reading, reading, now, sender->socket->remote_endpoint(unknown).address(),
                      transport::is_local(*sender->socket)});
}

}  // namespace bellwether::node

#include "node/links/uplink.hpp"

#include <utility>

#include "transport/address.hpp"

namespace bellwether::node {
namespace {

constexpr std::chrono::milliseconds uplink_looks_every{100};
// A client that stays below this rate for this time is no longer watched or limited.
constexpr std::uint64_t quiet_client_rate = UplinkShare::client_rate_min / 2;
constexpr std::chrono::seconds quiet_client_after{2};
// The limit is lifted for a moment whenever the uplink is measured anew, which should not end the report.
constexpr std::chrono::seconds limit_reported_for{2};

std::string link_address(const asio::ip::tcp::socket& socket) {
  std::error_code ignored;
  const auto remote = socket.remote_endpoint(ignored);
  return transport::to_string(transport::HostAndPort{remote.address().to_string(), remote.port()});
}

}  // namespace

Uplink::Uplink(asio::io_context& io, NodeId self, const replication::Replica& replica, const Peers& peers)
    : self_(self),
      replica_(replica),
      peers_(peers),
      senders_(asio::use_service<transport::BulkSenders>(static_cast<asio::execution_context&>(io))),
      ticker_(io, uplink_looks_every, [this] { look(); }) {}

void Uplink::look() {
  const Time now = Time::clock::now();
  std::erase_if(watched_, [](const Watched& watched) { return watched.sender.expired(); });
  share_.observe(measure(now), now);
  if (share_.limit()) limited_at_ = now;
  if (now >= limited_at_ + limit_reported_for) {
    limited_for_ = nobody;
  } else if (awaited_ != nobody) {
    limited_for_ = awaited_;
  }
  watch_newly_listed(now);
  for (Watched& watched : watched_) {
    const auto sender = watched.sender.lock();
    if (sender->is_member_link) continue;
    sender->is_listed = now < watched.busy_at + quiet_client_after;
    const auto limit = sender->is_listed ? share_.limit() : std::nullopt;
    if (std::exchange(watched.limit, limit) != limit) transport::limit_send_rate(*sender->socket, limit);
    if (!sender->is_listed) watched.sender.reset();
  }
}

UplinkShare::Sample Uplink::measure(Time now) {
  const std::chrono::duration<double> elapsed = now - std::exchange(looked_at_, now);
  UplinkShare::Sample sample;
  std::set<std::string> waiting_links;
  for (Watched& watched : watched_) {
    const auto sender = watched.sender.lock();
    const transport::SendState state = transport::send_state(*sender->socket);
    const transport::SendState before = std::exchange(watched.state, state);
    const bool is_waiting = before.has_backlog && state.has_backlog &&
                            state.waited_for_receiver - before.waited_for_receiver < elapsed / 2;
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
    }
  }
  awaited_ = waiting_links.empty() ? nobody : awaited_voter(waiting_links);
  sample.is_member_waiting = awaited_ != nobody;
  return sample;
}

// Returns a voter whose link holds up the commits or the election, or `nobody`. If a majority is served without a wait,
// the bottleneck is the other member's own link, and limiting the clients would help nobody.
NodeId Uplink::awaited_voter(const std::set<std::string>& waiting_links) const {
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
  const auto leader = replica_.leader();
  return !leader || (leader == self_ && served < members.majority()) ? awaited : nobody;
}

void Uplink::watch_newly_listed(Time now) {
  for (const auto& listed : std::exchange(senders_.newly_listed, {})) {
    const auto sender = listed.lock();
    if (!sender) continue;
    sender->is_listed = sender->is_member_link || watched_.size() < transport::BulkSenders::clients_max;
    if (sender->is_listed) watched_.push_back({sender, transport::send_state(*sender->socket), now});
  }
}

}  // namespace bellwether::node

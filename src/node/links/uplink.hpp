// node/links/uplink.hpp: measures what this node's sockets send, and limits those of clients as UplinkShare decides.
// The kernel does the pacing, so the rule holds for every protocol, and no response waits in the node for it.
// It also reports when the uplink is full, so that consumers can move to followers.
// Threads: the I/O thread.
#pragma once

#include <asio/io_context.hpp>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/lifetime.hpp"
#include "node/links/peers.hpp"
#include "node/links/uplink_facts.hpp"
#include "node/links/uplink_load.hpp"
#include "node/links/uplink_share.hpp"
#include "node/report/ticker.hpp"
#include "replication/replica.hpp"
#include "transport/bulk_senders.hpp"
#include "transport/socket_options.hpp"

namespace bellwether::node {

class Uplink {
 public:
  // `spread_consumers` is the value of that flag.
  Uplink(asio::io_context& io, NodeId self, const replication::Replica& replica, const Peers& peers,
         std::function<void(UplinkFacts)> on_facts, std::string spread_consumers);

  // Returns the member for whose link clients have been limited recently, or `nobody`. A follower does not name its leader,
  // which is not the cause.
  NodeId limited_for() const { return limited_for_; }
  bool always_spreads() const { return spread_consumers_ == "always"; }
  // Returns true if this node leads, its uplink was recently full, and --spread-consumers auto could have relieved it.
  bool could_spread() const {
    return spread_consumers_ == "never" && load_.full_rate() > 0 && replica_.leader() == self_ &&
           replica_.tail_state().members().voters().size() > 1;
  }

 private:
  using Time = UplinkShare::Time;
  struct Reading {
    transport::SendState state;
    Time at;
  };
  struct Watched {
    std::weak_ptr<transport::BulkSender> sender;
    Reading before;
    Reading latest;
    // The socket last sent much, or had a backlog, at this time.
    Time busy_at;
    asio::ip::address host;
    bool is_local = false;
    std::optional<std::uint64_t> limit = {};
  };

  void begin_reading();
  void read_sockets(std::size_t first);
  void look();
  UplinkShare::Sample measure(Time now, UplinkLoad::Sample& load);
  void judge_load(UplinkLoad::Sample load, Time now);
  std::chrono::microseconds distance_of(NodeId member) const;
  void watch(const std::shared_ptr<transport::BulkSender>& sender, Time now);
  NodeId awaited_voter(const std::set<std::string>& waiting_links) const;

  asio::io_context& io_;
  const NodeId self_;
  const replication::Replica& replica_;
  const Peers& peers_;
  const std::function<void(UplinkFacts)> on_facts_;
  const std::string spread_consumers_;
  UplinkLoad load_;
  NodeId awaited_ = nobody;
  NodeId limited_for_ = nobody;
  Time limited_at_;
  transport::BulkSenders& senders_;
  std::vector<Watched> watched_;
  // These senders were newly listed when the current reading began.
  std::vector<std::weak_ptr<transport::BulkSender>> newcomers_;
  bool is_reading_ = false;
  UplinkShare share_;
  Lifetime lifetime_;
  Ticker ticker_;
};

}  // namespace bellwether::node

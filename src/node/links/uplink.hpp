// node/links/uplink.hpp: measures what this node's sockets send, and limits those of clients as UplinkShare decides.
// The kernel does the pacing, so the rule holds for every protocol, and no response waits in the node for it.
// Threads: the I/O thread.
#pragma once

#include <asio/io_context.hpp>
#include <memory>
#include <optional>
#include <vector>

#include "node/links/uplink_share.hpp"
#include "node/report/ticker.hpp"
#include "transport/bulk_senders.hpp"
#include "transport/socket_options.hpp"

namespace bellwether::node {

class Uplink {
 public:
  explicit Uplink(asio::io_context& io);

 private:
  using Time = UplinkShare::Time;
  struct Watched {
    std::weak_ptr<transport::BulkSender> sender;
    transport::SendState state;
    // The socket last sent much, or had a backlog, at this time.
    Time busy_at;
    std::optional<std::uint64_t> limit = {};
  };

  void look();
  UplinkShare::Sample measure(Time now);
  void watch_newly_listed(Time now);

  transport::BulkSenders& senders_;
  std::vector<Watched> watched_;
  UplinkShare share_;
  Time looked_at_ = Time::clock::now();
  Ticker ticker_;
};

}  // namespace bellwether::node

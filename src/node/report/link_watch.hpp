// node/report/link_watch.hpp: puts the findings of OneWayLinks into words, for the node's log and its status.
// Threads: the I/O thread.
#pragma once

#include <asio/io_context.hpp>
#include <map>
#include <set>
#include <string>

#include "node/report/one_way_links.hpp"
#include "node/report/ticker.hpp"

namespace bellwether::node {

class LinkWatch {
 public:
  using TextsByMember = std::map<NodeId, std::string>;

  // `addresses` are those of the other members, and `refusals` their reasons to refuse this node.
  LinkWatch(asio::io_context& io, std::string own_address, const TextsByMember& addresses,
            const TextsByMember& refusals);

  OneWayLinks& links() { return links_; }
  bool cannot_connect_to(NodeId member) const { return unreachable_.contains(member); }
  bool is_not_dialled_by(NodeId member) const {
    return links_.is_not_dialled_by(member, OneWayLinks::Clock::now());
  }
  // Returns which members cannot connect to this node, or an empty text.
  const std::string& blocked_inbound() const { return blocked_inbound_; }

 private:
  void look();

  const std::string own_address_;
  const TextsByMember& addresses_;
  const TextsByMember& refusals_;
  OneWayLinks links_;
  std::set<NodeId> unreachable_;
  std::string blocked_inbound_;
  Ticker ticker_;
};

}  // namespace bellwether::node

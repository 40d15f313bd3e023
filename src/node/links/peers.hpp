// node/links/peers.hpp: one dialled link to each node that this one has to talk to: those of the configuration,
// and whoever speaks to it as a member, since its configuration may be the outdated one (M4). Addresses
// come from the member records; what a member itself said last in its hello counts more, since it may have
// moved while no leader could record it.
// Threads: the I/O thread.
#pragma once

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>
#include <chrono>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "node/links/hello_check.hpp"
#include "node/links/remembered_addresses.hpp"
#include "protocol/messages.hpp"
#include "transport/peer_link.hpp"

namespace bellwether::node {

class Peers {
 public:
  // A removed member is still told so: its link stays that long.
  static constexpr std::chrono::seconds linger{5};

  struct Events {
    std::function<void(NodeId peer, const Hello& theirs)> on_up;
    std::function<void(NodeId peer)> on_down;
    std::function<void(NodeId peer, const ErrorAnswer& why)> on_refused;
    std::function<void(NodeId peer, bool is_stuck)> on_stuck = [](NodeId, bool) {};
  };

  Peers(asio::io_context& io, OwnName own, const std::filesystem::path& data_directory, Events events);

  void set_wanted(const std::map<NodeId, std::string>& addresses);  // without this node
  void on_hello(const Hello& hello);      // heard on an accepted connection, which lives until
  void on_silent(NodeId peer);            // no accepted connection of that node is left
  void send(NodeId to, Message message);  // drops it while there is no link
  bool is_up(NodeId peer) const;
  // Returns true if the packets to that node's machine get lost.
  bool is_stalled(NodeId peer) const;
  // Returns true if that node's process is known not to run.
  bool is_down(NodeId peer) const;
  // Returns the IP:PORT at the other end of the link to that node, or an empty text.
  std::string reached_at(NodeId peer) const;
  const RememberedAddresses& remembered() const { return remembered_; }

 private:
  using Time = std::chrono::steady_clock::time_point;
  struct Peer {
    std::unique_ptr<transport::PeerLink> link;
    // Heartbeats take this second connection while entries could delay them (M6). It is null while the link is down.
    std::unique_ptr<transport::PeerLink> bypass;
    // Even a very slow link has delivered by this time what was sent on it.
    Time busy_until;
    std::string recorded_address;
    std::string address;  // in use
    bool is_wanted = false;
    bool is_heard = false;
    Time needed_until = Time::max();
    Time tells_stalled_from = Time::min();
  };

  Peer& find_or_add(NodeId id, const std::string& address);
  void on_up(NodeId id, const Hello& theirs);
  void dial_bypass(NodeId id, Peer& peer);
  static transport::PeerLink& link_for_urgent_messages(const Peer& peer);
  void tell_stalled(NodeId id);
  void change_address(Peer& peer, const std::string& address);
  void note_need(Peer& peer);
  void end_unneeded_later();
  void end_unneeded();

  asio::io_context& io_;
  OwnName own_;
  RememberedAddresses remembered_;
  Events events_;
  std::map<NodeId, Peer> peers_;
  asio::steady_timer timer_;
};

}  // namespace bellwether::node

#include "node/links/peers.hpp"

#include <algorithm>
#include <utility>
#include <variant>

#include "node/report/log.hpp"
#include "protocol/codec.hpp"
#include "protocol/urgent_messages.hpp"

namespace bellwether::node {
namespace {

// Proxies and tunnels hide how much is still on its way, so a link counts as busy for as long as 1 Mbit/s would take.
constexpr std::chrono::microseconds slowest_link_byte_time{8};
constexpr std::chrono::seconds link_busy_max{60};
constexpr std::chrono::milliseconds heartbeat_delay_max{10};

}  // namespace

Peers::Peers(asio::io_context& io, OwnName own, const std::filesystem::path& data_directory, Events events)
    : io_(io),
      own_(std::move(own)),
      remembered_(data_directory, own_.cluster),
      events_(std::move(events)),
      timer_(io) {}

void Peers::set_wanted(const std::map<NodeId, std::string>& addresses) {
  for (const auto& [id, address] : addresses) {
    auto& peer = find_or_add(id, address);
    if (peer.recorded_address != address) change_address(peer, address);
    peer.recorded_address = address;
  }
  for (auto& [id, peer] : peers_) {
    peer.is_wanted = addresses.contains(id);
    note_need(peer);
  }
  end_unneeded_later();
}

void Peers::on_hello(const Hello& hello) {
  auto& peer = find_or_add(hello.from, hello.address);
  change_address(peer, hello.address);
  peer.is_heard = true;
  note_need(peer);
  if (!peer.link->is_up()) peer.link->retry_now();
}

void Peers::on_silent(NodeId id) {
  const auto found = peers_.find(id);
  if (found == peers_.end()) return;
  found->second.is_heard = false;
  note_need(found->second);
  end_unneeded_later();
}

void Peers::send(NodeId to, Message message) {
  const auto found = peers_.find(to);
  if (found == peers_.end() || !found->second.link->is_up()) return;
  Peer& peer = found->second;
  const bool overtakes = is_urgent(message);
  auto packet = encode(Packet(std::move(message)));
  if (overtakes) return link_for_urgent_messages(peer).send_first(std::move(packet));
  const Time now = Time::clock::now();
  const auto takes = slowest_link_byte_time * static_cast<std::int64_t>(packet.bytes());
  peer.busy_until = std::min(std::max(peer.busy_until, now) + takes, now + link_busy_max);
  peer.link->send(std::move(packet));
}

// After megabytes of entries a heartbeat would come too late, and a living leader would be taken for dead. But a quiet
// link keeps its heartbeats, because only traffic shows that it has broken (E20).
transport::PeerLink& Peers::link_for_urgent_messages(const Peer& peer) {
  const bool is_busy = peer.busy_until > Time::clock::now() + heartbeat_delay_max;
  return is_busy && peer.bypass && peer.bypass->is_up() && !peer.bypass->is_stalled() ? *peer.bypass
                                                                                      : *peer.link;
}

bool Peers::is_up(NodeId peer) const {
  const auto found = peers_.find(peer);
  return found != peers_.end() && found->second.link->is_up() && !found->second.link->is_stalled();
}

bool Peers::is_down(NodeId peer) const {
  const auto found = peers_.find(peer);
  return found != peers_.end() && !found->second.is_heard && found->second.link->is_down();
}

bool Peers::is_stalled(NodeId id) const {
  const auto found = peers_.find(id);
  return found != peers_.end() && found->second.link->is_stalled();
}

std::string Peers::reached_at(NodeId peer) const {
  const auto found = peers_.find(peer);
  return found == peers_.end() ? std::string() : found->second.link->last_reached();
}

Peers::Peer& Peers::find_or_add(NodeId id, const std::string& address) {
  const auto found = peers_.find(id);
  if (found != peers_.end()) return found->second;
  transport::PeerLink::Events events;
  events.on_up = [this, id](const Hello& theirs) { on_up(id, theirs); };
  events.on_down = [this, id] {
    peers_.at(id).bypass.reset();
    events_.on_down(id);
  };
  events.on_refused = [this, id](const ErrorAnswer& why) { events_.on_refused(id, why); };
  events.on_stalled = [this, id] { tell_stalled(id); };
  events.on_stuck = [this, id](bool is_stuck) { events_.on_stuck(id, is_stuck); };
  events.on_packet = [id](const Packet&) {
    log::debug(name_of(id) + " has sent a packet on a one-way link");
  };
  auto link = std::make_unique<transport::PeerLink>(io_, address, hello_to(own_, id), std::move(events));
  link->set_last_reached(remembered_.of(id));
  auto& peer = peers_[id];
  peer.link = std::move(link);
  peer.recorded_address = peer.address = address;
  return peer;
}

void Peers::on_up(NodeId id, const Hello& theirs) {
  Peer& peer = peers_.at(id);
  // Whatever has broken the link may have broken an idle bypass unnoticed.
  peer.bypass.reset();
  peer.busy_until = {};
  dial_bypass(id, peer);
  if (peer.link->is_without_name()) {
    log::warn("the name in " + peer.address + " does not resolve; " + name_of(id) + " answers at " +
              peer.link->last_reached() + ", where it was before");
  }
  remembered_.note(id, theirs.address, peer.link->last_reached());
  events_.on_up(id, theirs);
}

// The bypass reports nothing, since the link alone says whether the member can be reached.
void Peers::dial_bypass(NodeId id, Peer& peer) {
  Hello hello = hello_to(own_, id);
  hello.is_bypass = true;
  const auto ignore = [](const auto&...) {};
  peer.bypass =
      std::make_unique<transport::PeerLink>(io_, peer.link->last_reached(), std::move(hello),
                                            transport::PeerLink::Events{ignore, ignore, ignore, ignore});
}

// A link that loses a share of its packets stalls again and again, and must not fill the log.
void Peers::tell_stalled(NodeId id) {
  const auto now = std::chrono::steady_clock::now();
  Peer& peer = peers_.at(id);
  if (now < peer.tells_stalled_from) return;
  peer.tells_stalled_from = now + std::chrono::minutes(1);
  log::warn("the packets to " + name_of(id) + " get lost: the network to " + peer.address +
            " is bad, or that machine is off. This node reconnects until it answers");
}

void Peers::change_address(Peer& peer, const std::string& address) {
  if (peer.address == address) return;
  peer.address = address;
  peer.link->set_address(address);
}

void Peers::note_need(Peer& peer) {
  if (peer.is_wanted || peer.is_heard) {
    peer.needed_until = Time::max();
  } else if (peer.needed_until == Time::max()) {
    peer.needed_until = std::chrono::steady_clock::now() + linger;
  }
}

void Peers::end_unneeded_later() {
  auto soonest = Time::max();
  for (const auto& [id, peer] : peers_) soonest = std::min(soonest, peer.needed_until);
  if (soonest == Time::max()) return;
  timer_.expires_at(soonest);
  timer_.async_wait([this](const std::error_code& error) {
    if (!error) end_unneeded();
  });
}

void Peers::end_unneeded() {
  const auto now = std::chrono::steady_clock::now();
  for (const auto& [id, peer] : peers_) {
    if (peer.needed_until <= now) remembered_.forget(id);
  }
  std::erase_if(peers_, [now](const auto& peer) { return peer.second.needed_until <= now; });
  end_unneeded_later();
}

}  // namespace bellwether::node

// node/joining/other_clusters.hpp: looks for other clusters at --clusterip, and carries out what contact.hpp decides about each
// node that it meets. Each cluster takes its own writes, so the users of both are told: this node reports the contact, and
// greets the other node, which reports it, too.
// Threads: the I/O thread.
#pragma once

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>
#include <chrono>
#include <functional>
#include <set>
#include <string>
#include <vector>

#include "node/joining/contact.hpp"
#include "node/joining/inquiry.hpp"
#include "protocol/packets.hpp"
#include "state/state_machine.hpp"

namespace bellwether::node {

class OtherClusters {
 public:
  static constexpr std::chrono::seconds asks_first_after{1};
  static constexpr std::chrono::seconds asks_every{5};

  struct Events {
    std::function<const state::Tables&()> state;
    // This event gets whatever is found at --clusterip, including members of this node's own cluster.
    Inquiry::OnDone on_asked;
    std::function<void(const std::string& cluster)> on_successor;
  };

  // `own` is the hello of this node.
  OtherClusters(asio::io_context& io, std::vector<std::string> seeds, bool seeds_are_given, Hello own,
                Events events);
  void stop() { timer_.cancel(); }

  // Takes the responses at --clusterip and at the addresses of members.
  void meet(const std::vector<Inquiry::Finding>& findings);
  void meet(const Contact& other, Encounter encounter);
  void on_member_at(const std::string& address) { contacts_.on_member_at(address); }
  // Returns the addresses at which this node has lately met another cluster, or an empty text.
  std::string found_at() const { return contacts_.addresses(RecentContacts::Clock::now()); }

 private:
  void look_after(std::chrono::seconds pause);
  void look();

  asio::io_context& io_;
  std::vector<std::string> seeds_;
  const bool seeds_are_given_;
  Hello own_;
  Events events_;
  RecentContacts contacts_;
  // These addresses have been greeted since the last look. Members dial far more often than a greeting is needed.
  std::set<std::string> greeted_;
  // The steps of the core cannot take its place, since a node alone makes none.
  asio::steady_timer timer_;
};

Contact contact_with(const Inquiry::Finding& finding);

// Tells the node at `address` that the sender of `own` belongs to another cluster. A greeting is a hello to nobody, without the
// cluster's key. `done` is called once that node has responded, or after a timeout.
void greet(asio::io_context& io, const std::string& address, Hello own, std::function<void()> done);
inline bool is_greeting(const Hello& hello) { return hello.to == nobody; }

// Returns the members of unrelated clusters. A cluster is related to `cluster` if one of them was recovered from the other;
// `former` has the names of the clusters from which `cluster` was recovered.
std::vector<Inquiry::Finding> unrelated_among(const std::vector<Inquiry::Finding>& findings,
                                              const std::string& cluster,
                                              const std::vector<std::string>& former);

}  // namespace bellwether::node

// node/joining/other_clusters.hpp: finds out whether a member of another cluster answers at --clusterip. Two first nodes that
// did not see each other have made two clusters, and each takes messages. The users of both are told: this node logs what it
// has found, and greets the other node, which refuses the greeting and logs that.
// Threads: the I/O thread.
#pragma once

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>
#include <chrono>
#include <functional>
#include <set>
#include <string>
#include <vector>

#include "node/joining/inquiry.hpp"
#include "protocol/packets.hpp"
#include "state/state_machine.hpp"

namespace bellwether::node {

class OtherClusters {
 public:
  static constexpr std::chrono::seconds asks_first_after{1};
  static constexpr std::chrono::seconds asks_every{5};

  using OwnState = std::function<const state::Tables&()>;

  // `own` is the hello of this node. A stranger gets it without the cluster's key. `on_asked` gets whatever
  // is found, also members of related clusters.
  OtherClusters(asio::io_context& io, std::vector<std::string> seeds, Hello own, OwnState state,
                Inquiry::OnDone on_asked);
  void stop() { timer_.cancel(); }
  // Returns an address at which the last look has found another cluster, or an empty text.
  const std::string& found_at() const { return found_at_; }

 private:
  void look_after(std::chrono::seconds pause);
  void look();
  void on_findings(const std::vector<Inquiry::Finding>& findings);
  void greet(const Inquiry::Finding& other);

  asio::io_context& io_;
  std::vector<std::string> seeds_;
  Hello own_;
  OwnState state_;
  Inquiry::OnDone on_asked_;
  // The other clusters that the log has named.
  std::set<std::string> known_;
  std::string found_at_;
  // The steps of the core cannot take its place, since a node alone makes none.
  asio::steady_timer timer_;
};

// Returns the members of unrelated clusters. A cluster is related to `cluster` if one of them was recovered from the other;
// `former` has the names of the clusters from which `cluster` was recovered.
std::vector<Inquiry::Finding> strangers_among(const std::vector<Inquiry::Finding>& findings,
                                              const std::string& cluster,
                                              const std::vector<std::string>& former);

}  // namespace bellwether::node

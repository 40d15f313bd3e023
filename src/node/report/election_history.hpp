// node/report/election_history.hpp: the leaders and ballots that this node has seen since it was started, the last ones.
// Threads: the I/O thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

#include "replication/replica.hpp"
#include "service/service.hpp"

namespace bellwether::node {

class ElectionHistory {
 public:
  static constexpr std::size_t kept_max =
      64;  // hours of a healthy cluster, a minute of one that finds no leader

  void on_step(const replication::Replica& replica);  // cheap where nothing has changed
  void see(service::Service::Sighting sighting);
  std::vector<service::Service::Sighting> all() const {
    return {kept_.begin(), kept_.end()};
  }  // oldest first

 private:
  std::optional<NodeId> leader_;
  Ballot ballot_;
  std::deque<service::Service::Sighting> kept_;
};

}  // namespace bellwether::node

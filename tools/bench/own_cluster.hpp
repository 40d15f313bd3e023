// bench/own_cluster.hpp: nodes of our own on 127.0.0.1 (process_group.hpp).
// Threads: the one that made it.
#pragma once

#include <sys/types.h>

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/result.hpp"
#include "options.hpp"
#include "process_group.hpp"
#include "protocol/packets.hpp"

namespace bellwether::bench {

// Returns nullopt if the node gives no status within two seconds.
std::optional<StatusAnswer> ask_for_status(const std::string& address);

class Cluster {
 public:
  // All of them are voters, know the leader and reach each other when it returns.
  // Errors: the program cannot be started, a node exits, or they do not come together.
  static Result<std::unique_ptr<Cluster>> start(const OwnCluster& options);
  explicit Cluster(std::unique_ptr<ProcessGroup> nodes) : nodes_(std::move(nodes)) {}

  const std::vector<std::string>& addresses() const { return addresses_; }
  const std::string& directory() const { return nodes_->directory(); }
  std::vector<pid_t> processes() const { return nodes_->processes(); }
  // Errors: a node has exited; `what` is the end of what it said.
  Result<void> check() { return nodes_->check(); }

 private:
  Result<void> add_node(const OwnCluster& options);
  Result<void> wait_for_voters();
  bool are_all_voters(const std::string& address) const;

  std::unique_ptr<ProcessGroup> nodes_;
  std::vector<std::string> addresses_;
};

}  // namespace bellwether::bench

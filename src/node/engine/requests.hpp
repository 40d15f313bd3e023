// node/engine/requests.hpp: what was asked of the core and is not answered yet: whom each answer goes to. Numbers are given in
// order and most answers come in order, so that they mostly stand in a queue. One that waits for long (a join, say) is put
// apart, so that it does not keep the places of the millions behind it.
// Threads: the I/O thread.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <unordered_map>
#include <vector>

#include "base/lifetime.hpp"
#include "protocol/entry.hpp"
#include "protocol/packets.hpp"
#include "replication/append_terms.hpp"
#include "replication/output.hpp"
#include "replication/replica.hpp"
#include "transport/connection.hpp"

namespace bellwether::node {

struct Asker {  // a client's request, or one of the node itself
  std::shared_ptr<transport::Connection> connection;
  std::uint64_t slot = 0;
  std::function<void(const replication::Answer&)> callback;  // instead of a connection
  std::optional<std::chrono::steady_clock::time_point> asked_at =
      {};  // of an append, to measure how long it takes
  // The response to an append warns of these.
  Violations violations = 0;
  // The request counts against its prefix's share until it is answered (SH7).
  Reservation reservation = {};
};

Group group_of(const AppendRequest& request);
replication::AppendTerms terms_of(const AppendRequest& request);
CommandGroup group_of(const RunRequest& request);

// Returns the core's answer as a packet. The Dispatcher answers a join itself, since it knows the cluster.
Packet packet_for(const replication::Answer& answer, const replication::Replica& replica);

class Requests {
 public:
  replication::RequestId add(Asker asker);
  std::optional<Asker> take(replication::RequestId request);  // none: it was forgotten
  std::vector<replication::RequestId> take_all_of(const transport::Connection& connection);

 private:
  void pop_answered();
  void put_oldest_apart();

  std::deque<std::optional<Asker>> queue_;  // none: answered
  std::uint64_t first_ = 1;                 // the number of the queue's front
  std::size_t waiting_ = 0;                 // in the queue
  std::unordered_map<replication::RequestId, Asker> apart_;
};

}  // namespace bellwether::node

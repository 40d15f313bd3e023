// simulate/world/timer_clients.hpp: clients that set, reschedule and cancel timers, with idempotency keys and in transactions.
// They share a few ids, so many of their records race with a firing.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "world/cluster.hpp"

namespace bellwether::simulation {

class TimerClients {
 public:
  TimerClients(Cluster& cluster, std::string topic, std::uint64_t seed);
  TimerClients(const TimerClients&) = delete;
  TimerClients& operator=(const TimerClients&) = delete;

  void stop() { is_stopped_ = true; }

 private:
  struct Records {
    Group group;
    Bytes bytes;
  };

  void tick();
  Records some_records(const BatchNumber& number);
  void ask(Question question);
  void append(const Records& records, int attempts_left);
  void transact(const txn::Request& call, std::function<void(txn::Producer)> on_done);
  void produce_in_transaction(const std::string& id, txn::Producer producer);

  Cluster& cluster_;
  const Destination to_;
  Random random_;
  const std::uint64_t ids_ = random_.one_of<std::uint64_t>({3, 10, 40});
  bool is_stopped_ = false;
};

}  // namespace bellwether::simulation

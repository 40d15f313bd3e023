// simulate/world/transaction_clients.hpp: Kafka's transactional producers, of both versions. They retry, pause, abort,
// and go on as zombies beside their successors, and a request that they have abandoned may still arrive. Meanwhile
// the topics are trimmed, compacted and deleted. This class also plays the front end, which keeps the note of TX6.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>

#include "checks/transaction_checks.hpp"
#include "world/topic_load.hpp"

namespace bellwether::simulation {

class TransactionClients {
 public:
  // After a forced recovery, copies of the `former` clients go on here in the middle of their transactions.
  TransactionClients(Cluster& cluster, std::uint64_t seed, const TransactionClients* former = nullptr);
  TransactionClients(const TransactionClients&) = delete;
  TransactionClients& operator=(const TransactionClients&) = delete;

  // Only clients of version 2 are safe in a cluster that forgets sequence numbers (TX6).
  bool forgets_sequences() const { return cluster_.shape.producer_limits.pairs_max < 100; }
  void stop() { is_stopped_ = true; }
  // Without faults, every transaction that the clients have left open ends.
  void check_ends();

 private:
  // A worker commits its input offsets with its output, and a writer has no input. A sink acts like Flink's: it uses
  // an id for one transaction, and repeats the commit after each restart, in either version.
  enum class Kind { worker, writer, sink };
  enum class Step { init, join, fetch_offset, add, produce, stage_some, stage_all, commit, abort, exit };

  struct Connection {
    NodeId node = nobody;
    Index note = 0;
  };
  struct Client {
    Tag name = 0;
    Kind kind = Kind::worker;
    std::string id = {};
    bool is_version_2 = false;
    txn::Producer producer = {};
    std::uint32_t generation = 0;
    Offset position = 0;
    std::map<PartitionId, std::uint32_t> sequences = {};
    Tag intent = 0;
    std::map<Tag, Group> unacknowledged = {};
    // The client is at the first step, and begins a transaction when none is left.
    std::deque<Step> steps = {};
    // Responses and timers of earlier attempts are ignored.
    std::uint64_t attempt = 0;
    std::shared_ptr<Connection> connection = {};
  };

  void tick();
  void add_client();
  void evict();

  bool may_reuse_sequences() const;
  bool begin_transaction(Client& client);
  void attempt_after(Client& client, double delay_units);
  void attempt(Client& client);
  void advance(Client& client);
  void retry(Client& client);
  void give_up(Client& client);
  void abort_and_reuse_sequence(Client& client, const Group& batch);

  void send(Client& client, Question question, Ticks delay = 0);
  txn::Request request_of(const Client& client);
  void call_coordinator(Client& client);
  void produce(Client& client, Tag tag, Group group, Ticks delay);
  void join(Client& client);
  void fetch_offset(Client& client);

  Cluster& cluster_;
  Random random_;
  TopicLoad topics_{cluster_, random_.next()};
  const double late_share_ = random_.one_of({0.02, 0.1, 0.2});
  const Ticks timeout_;
  // The batches that older releases have stored have no checksums (KA6).
  const bool has_checksums_;
  Intents intents_;
  TransactionChecks checks_{cluster_, intents_, timeout_};
  std::deque<Client> clients_;
  bool is_stopped_ = false;
};

}  // namespace bellwether::simulation

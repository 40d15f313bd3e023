// simulate/world/topic_clients.hpp: the clients of topics. Writers append as our own programs do, or as Kafka's producers do, with
// several numbered batches in flight. Meanwhile an operator creates, changes, trims and deletes the topics.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <string>

#include "protocol/topic_change.hpp"
#include "world/cluster.hpp"

namespace bellwether::simulation {

using Hear = std::function<void(const replication::Answer&)>;

// These requests check that no topic is wrongly reported as missing, and no batch as leaving a gap (KA11).
Question append_to_question(Cluster& cluster, const Destination& to, Group group, Tag tag, Hear hear);
Question change_topic_question(Cluster& cluster, const ChangeTopicRequest& change, Hear hear);

class TopicClients {
 public:
  TopicClients(Cluster& cluster, std::uint64_t seed) : cluster_(cluster), random_(seed) {}
  TopicClients(const TopicClients&) = delete;
  TopicClients& operator=(const TopicClients&) = delete;

  // Adds clients in one life of three.
  void add_some();
  void stop() { is_stopped_ = true; }
  // Checks that a new topic accepts a message when there are no faults, if this life has used topics.
  void check_liveness();

 private:
  struct Sent {
    Group group;
    Tag tag = 0;
  };
  struct Writer {
    Destination to;
    // A Kafka producer has the number of its next batch here.
    BatchNumber next = {};
    ProducerId producer = no_producer;
    Sequence last = 0;
    std::deque<Sent> under_way = {};
  };

  void every(double period, const std::function<void()>& action);
  void ask(Question question);
  void follow(const replication::Answer& answer);
  void write_batches(Writer& writer);
  void write_groups(Writer& writer);
  void hear(Writer& writer, Tag tag, const replication::Answer& answer);
  void operate();
  std::string some_topic();

  Cluster& cluster_;
  Random random_;  // apart from the cluster's
  std::deque<Writer> writers_;
  std::optional<NodeId> target_;
  bool is_stopped_ = false;
  bool is_served_ = false;
};
using LogClients = TopicClients;

}  // namespace bellwether::simulation

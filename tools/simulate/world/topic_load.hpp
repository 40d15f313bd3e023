// simulate/world/topic_load.hpp: gives the cleaner work. It fills topics, and makes their batches dead in every way: by
// trims, by deletions and by compaction passes. A pass keeps random batches, since storage knows no keys.
#pragma once

#include <string>

#include "world/topic_clients.hpp"

namespace bellwether::simulation {

class TopicLoad {
 public:
  TopicLoad(Cluster& cluster, std::uint64_t seed) : cluster_(cluster), random_(seed) {}

  // Each of these functions sends one request to some leader, and ignores the response.
  void append(const std::string& topic, std::uint32_t messages);
  void trim(const std::string& topic, Offset kept);
  void set_cleanup_policy(const std::string& topic, const std::string& policy);
  // Takes the next step of a compaction pass.
  void copy(const std::string& topic);
  void do_something(bool compacts);

 private:
  void change(ChangeTopicRequest request);
  PassEntry next_step(const state::Partition& partition);
  void ask(Question question);

  Cluster& cluster_;
  Random random_;
};

}  // namespace bellwether::simulation

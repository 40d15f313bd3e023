// node/append_check.hpp: validates an append of any protocol but Kafka's, and applies the rules of its topic (LG16).
// Threads: a check is made on the I/O thread, and may be applied on a worker.
#pragma once

#include <cstdint>
#include <expected>

#include "base/cost.hpp"
#include "protocol/packets.hpp"
#include "replication/replica.hpp"

namespace bellwether::node {

class AppendCheck {
 public:
  struct Accepted {
    AppendRequest request;
    Violations violations = 0;
  };
  using Checked = std::expected<Accepted, ErrorAnswer>;

  AppendCheck(const replication::Replica& replica, const AppendRequest& request);

  // Returns false if the append may create its topic.
  bool has_topic() const { return has_topic_; }
  bool has_rules() const { return rules_ != TopicRules(); }
  const Cost& cost() const { return cost_; }
  // Returns the request as it is to be stored. Only a malformed record batch or an invalid timer is refused.
  Checked apply(AppendRequest request) const;

 private:
  TopicRules rules_;
  bool has_topic_ = false;
  bool has_timers_ = false;
  std::int64_t now_ms_ = 0;
  Cost cost_;
};

}  // namespace bellwether::node

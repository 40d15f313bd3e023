// replication/topic_changes.hpp: decides how a leader handles a request to change a topic, and which partition an append goes to
// (docs/internals/logs.md). It reads the topic table as of the leader's last entry, and appends nothing itself.
// Threads: none, no lock.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <variant>

#include "protocol/entry.hpp"
#include "protocol/topic_change.hpp"
#include "replication/output.hpp"
#include "state/topics.hpp"

namespace bellwether::replication {

// Returns the entry that does what is asked. If none is needed or possible, returns the answer, which only a confirmed leader may give.
std::variant<Answer, EntryContent> decide_change(const state::Topics& topics,
                                                 const ChangeTopicRequest& change, bool makes_topics,
                                                 const TopicDefaults& defaults = {});

// Returns the topic's settings after the change. `topic` is null for a new topic.
SetLog settings_after(const state::Topic* topic, const ChangeTopicRequest& change,
                      const TopicDefaults& defaults);

Refused no_such_topic(const Destination& to, const state::Topic* topic);

// An idempotency key belongs to one topic, and not to a later topic of the same name (LG7).
AppendKey key_in_topic(const AppendKey& key, TopicId topic);

class PartChoice {
 public:
  // Returns nullopt if the destination names a partition that the topic lacks (LG3).
  std::optional<PartitionId> choose(const state::Topic& topic, const Destination& to);
  void forget(TopicId topic) { turns_.erase(topic); }

 private:
  std::map<TopicId, std::uint32_t> turns_;
};

}  // namespace bellwether::replication

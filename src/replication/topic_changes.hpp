// replication/topic_changes.hpp: what a leader makes of a request to change a log, and which part an append goes to
// (docs/internals/logs.md). It looks at the table behind the leader's last entry, and appends nothing itself.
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

// Returns the topic's settings after the change. `log` is null for a new topic.
SetLog settings_after(const state::Topic* topic, const ChangeTopicRequest& change,
                      const TopicDefaults& defaults);

// Returns the level that the log needs for this change (KV11).
std::uint32_t level_for(const ChangeTopicRequest& change);

Refused no_such_topic(const Destination& to, const state::Topic* topic);

// An idempotency key belongs to one log, and not to a later one of the same name (LG7).
AppendKey key_in_log(const AppendKey& key, TopicId topic);

class PartChoice {
 public:
  // Returns nullopt if the destination names a part that the log lacks (LG3).
  std::optional<PartitionId> choose(const state::Topic& topic, const Destination& to);
  void forget(TopicId topic) { turns_.erase(topic); }

 private:
  std::map<TopicId, std::uint32_t> turns_;
};

}  // namespace bellwether::replication

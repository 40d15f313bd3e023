#include "replication/topic_changes.hpp"

#include <string>
#include <utility>

#include "protocol/limits.hpp"
#include "protocol/timer_topics.hpp"
#include "protocol/topic_configs.hpp"

namespace bellwether::replication {
namespace {

using TopicDecision = std::variant<Answer, EntryContent>;

Refused refused_change(ErrorCode code, std::string reason) {
  Refused refused;
  refused.code = code;
  refused.reason = std::move(reason);
  return refused;
}

// Clients hash keys differently, so with several partitions a tombstone could miss its timer. Retention would delete
// pending timers (TM2).
bool suits_timers(const SetLog& set) {
  const TopicPolicy policy = policy_of(set.configs);
  return !target_of_timers(set.name).empty() && set.parts == 1 && policy.compacts && !policy.deletes;
}

TopicDecision decide_set(const state::Topics& topics, const state::Topic* topic,
                         const ChangeTopicRequest& change, const TopicDefaults& defaults) {
  const auto had = static_cast<std::uint32_t>(topic == nullptr ? 0 : topic->partitions.size());
  const SetLog set = settings_after(topic, change, defaults);
  if (set.configs.size() > limits::topic_configs_bytes_max)
    return refused_change(ErrorCode::log_limit, "the configs of a topic may have 2 KiB together");
  if (change.log == messages_log_name && (set.parts != 1 || policy_of(set.configs).compacts))
    return refused_change(ErrorCode::bad_packet,
                          "the topic messages has one partition and cannot be compacted; use another topic");
  if (enables_timers(set.configs) && !suits_timers(set))
    return refused_change(ErrorCode::bad_packet,
                          "a topic with timers.enable=true is named NAME.timers, has one partition, and has "
                          "the cleanup policy compact");
  if (topic != nullptr && set.parts == had && set.retain_ms == topic->retain_ms &&
      set.configs == topic->configs)
    return AdminDone{};
  if (set.parts == 0 || set.parts > limits::log_parts_max)
    return refused_change(ErrorCode::log_limit,
                          "a topic has 1 to " + std::to_string(limits::log_parts_max) + " partitions");
  if (set.parts < had) {
    return refused_change(ErrorCode::log_limit, "the topic " + change.log + " has " + std::to_string(had) +
                                                    " partitions, and their number cannot be reduced");
  }
  if (topics.has_room_for(topic == nullptr ? 1 : 0, set.parts - had)) return set;
  return refused_change(ErrorCode::log_limit, "a cluster has at most " + std::to_string(limits::logs_max) +
                                                  " topics with " + std::to_string(limits::parts_max) +
                                                  " partitions together");
}

TopicDecision decide_trim(const state::Topic& topic, const ChangeTopicRequest& change) {
  const auto count = static_cast<std::uint32_t>(topic.partitions.size());
  if (change.firsts.size() <= count) return TrimLog{topic.id, change.firsts};
  return no_such_topic({.log = topic.name, .part = count}, &topic);
}

}  // namespace

SetLog settings_after(const state::Topic* topic, const ChangeTopicRequest& change,
                      const TopicDefaults& defaults) {
  SetLog set{.name = change.log, .parts = defaults.partitions, .retain_ms = 0, .configs = {}};
  if (topic != nullptr) {
    set.parts = static_cast<std::uint32_t>(topic->partitions.size());
    set.retain_ms = topic->retain_ms;
    set.configs = topic->configs;
  } else if (policy_of(change.config_edits).deletes) {
    set.retain_ms = defaults.retain_ms;
    if (defaults.retain_bytes > 0)
      set.configs = config_edit("retention.bytes", std::to_string(defaults.retain_bytes));
  }
  set.parts = change.parts.value_or(set.parts);
  set.retain_ms = change.retain_ms.value_or(set.retain_ms);
  set.configs = edit_configs(set.configs, change.config_edits);
  return set;
}

TopicDecision decide_change(const state::Topics& topics, const ChangeTopicRequest& change, bool makes_topics,
                            const TopicDefaults& defaults) {
  using enum ChangeTopicRequest::Action;
  if (change.action == prepare) return AdminDone{};
  if (!is_log_name(change.log)) return refused_change(ErrorCode::bad_packet, std::string(log_name_rule));
  const state::Topic* topic = topics.find(change.log);
  if (change.action == ensure) {
    if (topic != nullptr) return AdminDone{};
    if (makes_topics) return decide_set(topics, topic, change, defaults);
    return refused_change(ErrorCode::no_log, "there is no topic " + change.log +
                                                 ", and automatic creation is off (--no-new-topics)");
  }
  if (change.action == make) {
    if (topic == nullptr) return decide_set(topics, topic, change, defaults);
    return refused_change(ErrorCode::log_exists, "there is a topic " + change.log + " already");
  }
  if (change.action == set && change.id == no_log_id) return decide_set(topics, topic, change, defaults);
  if (change.id == no_log_id)
    return refused_change(ErrorCode::bad_packet, "removing or trimming a topic requires its id");
  if (topic == nullptr || topic->id != change.id) {
    if (change.action == remove) return AdminDone{};
    return no_such_topic({.log = change.log}, nullptr);
  }
  if (change.action == set) return decide_set(topics, topic, change, defaults);
  if (change.action == trim) return decide_trim(*topic, change);
  if (topic->id != messages_log) return RemoveLog{topic->id};
  return refused_change(ErrorCode::bad_packet,
                        "the topic messages is always there; trim it or give it a retention instead");
}

Refused no_such_topic(const Destination& to, const state::Topic* topic) {
  const std::string name(to.name());
  if (topic == nullptr) return refused_change(ErrorCode::no_log, "there is no topic " + name);
  return refused_change(ErrorCode::no_log, "the topic " + name + " has no partition " +
                                               std::to_string(to.part.value_or(0)) + ": its last one is " +
                                               std::to_string(topic->partitions.size() - 1));
}

AppendKey key_in_topic(const AppendKey& key, TopicId topic) {
  if (key == no_key || topic == messages_log) return key;
  const AppendKey own{key.high ^ number(topic), key.low};
  return own == no_key ? AppendKey{0, 1} : own;
}

std::optional<PartitionId> PartChoice::choose(const state::Topic& topic, const Destination& to) {
  const std::vector<PartitionId>& ids = topic.partitions;
  if (to.part) return *to.part < ids.size() ? std::optional(ids[*to.part]) : std::nullopt;
  if (ids.size() == 1) return ids.front();
  return ids[(to.hash ? *to.hash : turns_[topic.id]++) % ids.size()];
}

}  // namespace bellwether::replication

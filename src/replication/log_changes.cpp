#include "replication/log_changes.hpp"

#include <string>
#include <utility>

#include "protocol/limits.hpp"
#include "protocol/topic_configs.hpp"
#include "state/tables.hpp"

namespace bellwether::replication {
namespace {

using TopicDecision = std::variant<Answer, EntryContent>;

Refused refused_change(ErrorCode code, std::string reason) {
  Refused refused;
  refused.code = code;
  refused.reason = std::move(reason);
  return refused;
}

TopicDecision decide_set(const state::Topics& logs, const state::Topic* log, const ChangeTopicRequest& change,
                       const TopicDefaults& defaults) {
  const auto had = static_cast<std::uint32_t>(log == nullptr ? 0 : log->parts.size());
  const SetLog set = settings_after(log, change, defaults);
  if (set.configs.size() > limits::topic_configs_bytes_max)
    return refused_change(ErrorCode::log_limit, "the configs of a topic may have 2 KiB together");
  if (change.log == messages_log_name && (set.parts != 1 || policy_of(set.configs).compacts))
    return refused_change(ErrorCode::bad_packet,
                          "the topic messages has one partition and cannot be compacted; use another topic");
  if (log != nullptr && set.parts == had && set.retain_ms == log->retain_ms && set.configs == log->configs)
    return AdminDone{};
  if (set.parts == 0 || set.parts > limits::log_parts_max)
    return refused_change(ErrorCode::log_limit,
                          "a topic has 1 to " + std::to_string(limits::log_parts_max) + " partitions");
  if (set.parts < had) {
    return refused_change(ErrorCode::log_limit, "the topic " + change.log + " has " + std::to_string(had) +
                                                    " partitions, and their number cannot be reduced");
  }
  if (logs.has_room_for(log == nullptr ? 1 : 0, set.parts - had)) return set;
  return refused_change(ErrorCode::log_limit, "a cluster has at most " + std::to_string(limits::logs_max) +
                                                  " topics with " + std::to_string(limits::parts_max) +
                                                  " partitions together");
}

TopicDecision decide_trim(const state::Topic& log, const ChangeTopicRequest& change) {
  if (change.firsts.size() <= log.parts.size()) return TrimLog{log.id, change.firsts};
  return no_such_log({.log = log.name, .part = static_cast<std::uint32_t>(log.parts.size())}, &log);
}

}  // namespace

SetLog settings_after(const state::Topic* log, const ChangeTopicRequest& change,
                      const TopicDefaults& defaults) {
  SetLog set{.name = change.log, .parts = defaults.parts, .retain_ms = 0, .configs = {}};
  if (log != nullptr) {
    set.parts = static_cast<std::uint32_t>(log->parts.size());
    set.retain_ms = log->retain_ms;
    set.configs = log->configs;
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

std::variant<Answer, EntryContent> decide_change(const state::Topics& logs, const ChangeTopicRequest& change,
                                                 bool makes_logs, const TopicDefaults& defaults) {
  using enum ChangeTopicRequest::Action;
  if (change.action == prepare) return AdminDone{};
  if (!is_log_name(change.log)) return refused_change(ErrorCode::bad_packet, std::string(log_name_rule));
  const state::Topic* log = logs.find(change.log);
  if (change.action == ensure) {
    if (log != nullptr) return AdminDone{};
    if (makes_logs) return decide_set(logs, log, change, defaults);
    return refused_change(ErrorCode::no_log, "there is no topic " + change.log +
                                                 ", and automatic creation is off (--no-new-topics)");
  }
  if (change.action == make) {
    if (log == nullptr) return decide_set(logs, log, change, defaults);
    return refused_change(ErrorCode::log_exists, "there is a topic " + change.log + " already");
  }
  if (change.action == set && change.id == no_log_id) return decide_set(logs, log, change, defaults);
  if (change.id == no_log_id)
    return refused_change(ErrorCode::bad_packet, "removing or trimming a topic requires its id");
  if (log == nullptr || log->id != change.id) {
    if (change.action == remove) return AdminDone{};
    return no_such_log({.log = change.log}, nullptr);
  }
  if (change.action == set) return decide_set(logs, log, change, defaults);
  if (change.action == trim) return decide_trim(*log, change);
  if (log->id != messages_log) return RemoveLog{log->id};
  return refused_change(ErrorCode::bad_packet,
                        "the topic messages is always there; trim it or give it a retention instead");
}

std::uint32_t level_for(const ChangeTopicRequest& change) {
  const TopicPolicy policy = policy_of(change.config_edits);
  const bool shortens = change.action == ChangeTopicRequest::Action::trim || change.retain_ms.value_or(0) != 0;
  if (policy.compacts || policy.retain_bytes || (shortens && change.log == messages_log_name))
    return state::retention_level;
  return change.config_edits.empty() ? state::logs_level : state::configs_level;
}

Refused no_such_log(const Destination& to, const state::Topic* log) {
  const std::string name(to.name());
  if (log == nullptr) return refused_change(ErrorCode::no_log, "there is no topic " + name);
  return refused_change(ErrorCode::no_log, "the topic " + name + " has no partition " +
                                               std::to_string(to.part.value_or(0)) + ": its last one is " +
                                               std::to_string(log->parts.size() - 1));
}

AppendKey key_in_log(const AppendKey& key, TopicId log) {
  if (key == no_key || log == messages_log) return key;
  const AppendKey own{key.high ^ number(log), key.low};
  return own == no_key ? AppendKey{0, 1} : own;
}

std::optional<PartitionId> PartChoice::choose(const state::Topic& log, const Destination& to) {
  if (to.part) return *to.part < log.parts.size() ? std::optional(log.parts[*to.part]) : std::nullopt;
  if (log.parts.size() == 1) return log.parts.front();
  return log.parts[(to.hash ? *to.hash : turns_[log.id]++) % log.parts.size()];
}

}  // namespace bellwether::replication

#include "protocol/topic_configs.hpp"

#include <algorithm>
#include <charconv>
#include <map>

#include "protocol/config_definitions.hpp"
#include "protocol/limits.hpp"

namespace bellwether {
namespace {

struct ConfigLine {
  std::string_view name;
  std::optional<std::string_view> value;
};

ConfigLine take_config_line(std::string_view& text) {
  const std::string_view line = text.substr(0, text.find('\n'));
  text.remove_prefix(std::min(line.size() + 1, text.size()));
  const std::size_t equals = line.find('=');
  if (equals == std::string_view::npos) return {line, std::nullopt};
  return {line.substr(0, equals), line.substr(equals + 1)};
}

TopicRules rules_of(std::string_view configs) {
  const auto integer = [configs](std::string_view name, std::int64_t otherwise) {
    return parse_config_integer(find_config(configs, name).value_or("")).value_or(otherwise);
  };
  const std::int64_t difference_ms = integer("message.timestamp.difference.max.ms", INT64_MAX);
  return {.max_message_bytes = integer("max.message.bytes", INT64_MAX),
          .timestamp_before_max_ms = integer("message.timestamp.before.max.ms", difference_ms),
          .timestamp_after_max_ms = integer("message.timestamp.after.max.ms", difference_ms),
          .is_log_append_time = find_config(configs, "message.timestamp.type") == "LogAppendTime"};
}

}  // namespace

std::vector<std::pair<std::string_view, std::string_view>> list_configs(std::string_view configs) {
  std::vector<std::pair<std::string_view, std::string_view>> all;
  while (!configs.empty()) {
    if (const ConfigLine line = take_config_line(configs); line.value)
      all.emplace_back(line.name, *line.value);
  }
  return all;
}

std::optional<std::string_view> find_config(std::string_view configs, std::string_view name) {
  while (!configs.empty()) {
    if (const ConfigLine line = take_config_line(configs); line.name == name) return line.value;
  }
  return std::nullopt;
}

std::string config_edit(std::string_view name, std::optional<std::string_view> value) {
  std::string line(name);
  if (value) line.append("=").append(*value);
  return line + '\n';
}

std::string edit_configs(std::string_view configs, std::string_view edits) {
  std::map<std::string_view, std::optional<std::string_view>> values;
  for (std::string_view text : {configs, edits}) {
    while (!text.empty()) {
      const ConfigLine line = take_config_line(text);
      values[line.name] = line.value;
    }
  }
  std::string edited;
  for (const auto& [name, value] : values) {
    if (value) edited += config_edit(name, value);
  }
  return edited;
}

TopicPolicy policy_of(std::string_view configs) {
  TopicPolicy policy;
  policy.rules = rules_of(configs);
  while (!configs.empty()) {
    const ConfigLine line = take_config_line(configs);
    const std::string_view value = line.value.value_or("");
    if (line.name == "cleanup.policy") {
      policy.deletes = value.find("delete") != std::string_view::npos;
      policy.compacts = value.find("compact") != std::string_view::npos;
    }
    if (line.name == "min.cleanable.dirty.ratio")
      std::from_chars(value.data(), value.data() + value.size(), policy.dirty_ratio);
    std::uint64_t number = 0;
    const auto [end, error] = std::from_chars(value.data(), value.data() + value.size(), number);
    if (error != std::errc() || end != value.data() + value.size()) continue;
    if (line.name == "retention.bytes") policy.retain_bytes = number;
    if (line.name == "delete.retention.ms") policy.keep_tombstones_ms = number;
    if (line.name == "min.compaction.lag.ms") policy.compact_after_ms = number;
    if (line.name == "max.compaction.lag.ms") policy.compact_within_ms = number;
    if (line.name == "segment.ms") policy.segment_ms = number;
    if (line.name == replication_factor_config && number <= limits::members_max)
      policy.replication_factor = number;
  }
  policy.rules.needs_keys = policy.compacts;
  return policy;
}

}  // namespace bellwether

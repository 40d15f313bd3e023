#include "protocol/config_definitions.hpp"

#include <algorithm>
#include <charconv>
#include <limits>

#include "base/ascii.hpp"
#include "protocol/topic_configs.hpp"

namespace bellwether {
namespace {

constexpr std::int64_t int64_max = std::numeric_limits<std::int64_t>::max();

template <typename Number>
std::optional<Number> parse_whole(std::string_view text) {
  if (text.starts_with('+')) text.remove_prefix(1);
  Number value{};
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  return error == std::errc() && end == text.data() + text.size() ? std::optional(value) : std::nullopt;
}

bool is_boolean(std::string_view text) {
  return ascii::equals_ignoring_case(text, "true") || ascii::equals_ignoring_case(text, "false");
}

}  // namespace

std::span<const ConfigDefinition> config_definitions() {
  using enum ConfigType;
  constexpr std::string_view unlimited = "9223372036854775807";
  constexpr std::string_view as_sent = "No effect: batches are stored as they were sent.";
  constexpr std::string_view files = "No effect: all topics share the same files.";
  constexpr std::string_view majority = "No effect: a majority syncs every batch.";
  constexpr std::string_view missing = "No effect: this feature does not exist.";
  constexpr std::string_view skew = "Limits how far a batch's timestamps are from the leader's clock.";
  static constexpr ConfigDefinition all[] = {
      {"cleanup.policy", list, "delete", "Whether messages expire, are compacted by key, or both.", 0,
       "compact, delete"},
      {"compression.gzip.level", int32, "-1", as_sent, -1},
      {"compression.lz4.level", int32, "9", as_sent},
      {"compression.type", text, "producer", as_sent, 0, "producer, uncompressed, gzip, snappy, lz4, zstd"},
      {"compression.zstd.level", int32, "3", as_sent, -131072},
      {"delete.retention.ms", int64, "86400000", "How long compaction keeps a tombstone."},
      {"errors.deadletterqueue.group.enable", boolean, "false",
       "Whether share groups may write their dead letters here."},
      {"file.delete.delay.ms", int64, "60000", files},
      {"flush.messages", int64, "1", majority},
      {"flush.ms", int64, unlimited, majority},
      {"follower.replication.throttled.replicas", list, "", missing},
      {"index.interval.bytes", int32, "4096", files},
      {"leader.replication.throttled.replicas", list, "", missing},
      {"local.retention.bytes", int64, "-2", missing, -2},
      {"local.retention.ms", int64, "-2", missing, -2},
      {"max.compaction.lag.ms", int64, "604800000", "A message is due for compaction after this time."},
      {"max.decompressed.message.bytes", int32, "2147483639", "No effect: a batch may expand to 64 MiB."},
      {"max.message.bytes", int32, "8388608", "The largest batch of a Kafka producer, at most 8 MiB."},
      {"message.downconversion.enable", boolean, {}, "No effect: old consumers are always served."},
      {"message.format.version", text, {}, as_sent},
      {"message.timestamp.after.max.ms", int64, unlimited, skew},
      {"message.timestamp.before.max.ms", int64, unlimited, skew},
      {"message.timestamp.difference.max.ms", int64, {}, skew},
      {"message.timestamp.type", text, "CreateTime", "Whether the producer or the leader sets timestamps.", 0,
       "CreateTime, LogAppendTime"},
      {"min.cleanable.dirty.ratio", ratio, "0.5",
       "With segment.ms: the share of a partition that has to be new."},
      {"min.compaction.lag.ms", int64, "0", "Compaction keeps messages that are younger."},
      {"min.insync.replicas", int32, "1", majority, 1},
      {"preallocate", boolean, "false", files},
      {"remote.copy.lag.bytes", int64, "-1", missing, -1},
      {"remote.copy.lag.ms", int64, "0", missing, -1},
      {"remote.log.copy.disable", boolean, "false", missing},
      {"remote.log.delete.on.disable", boolean, "false", missing},
      {"remote.storage.enable", boolean, "false", missing},
      {"retention.bytes", int64, "-1",
       "How much of each partition is kept; -1 for as much as the nodes keep.", -1},
      {"retention.ms", int64, "-1", "How long messages are kept; -1 for as long as the nodes keep them.", -1},
      {"segment.bytes", int32, "1073741824",
       "Compaction spares at most this many of the newest bytes, up to 1 GiB."},
      {"segment.index.bytes", int32, "10485760", files},
      {"segment.jitter.ms", int64, "0", files},
      {"segment.ms", int64, "604800000", "If set, even a small partition is compacted after this time."},
      // Kafka lacks this config. It has no default, so a tool that copies all configs of a topic gets it only if it is set.
      {"share.keep.unfinished",
       boolean,
       {},
       "Whether retention.ms spares unfinished jobs, and dead letters that were not redriven."},
      // Kafka lacks this config, too.
      {"timers.enable",
       boolean,
       {},
       "Whether the records of NAME.timers become jobs of NAME at their times."},
      {"unclean.leader.election.enable", boolean, "false", majority}};
  return all;
}

const ConfigDefinition* find_definition(std::string_view name) {
  const auto all = config_definitions();
  const auto found = std::ranges::find(all, name, &ConfigDefinition::name);
  return found == all.end() ? nullptr : &*found;
}

std::optional<std::string> ConfigDefinition::refuse(std::string_view value) const {
  if (type == ConfigType::int32 || type == ConfigType::int64) {
    const std::int64_t integer_max = std::min(
        integer_limit, type == ConfigType::int32 ? std::numeric_limits<std::int32_t>::max() : int64_max);
    const auto integer = parse_config_integer(value);
    if (integer && *integer >= integer_min && *integer <= integer_max) return std::nullopt;
    return std::string(name.ends_with(".ms") ? "a number of milliseconds" : "a whole number") + " from " +
           std::to_string(integer_min) + " to " + std::to_string(integer_max);
  }
  if (type == ConfigType::boolean && !is_boolean(value)) return "true or false";
  if (type == ConfigType::ratio) {
    const double ratio = parse_whole<double>(value).value_or(-1);
    if (!(ratio >= 0 && ratio <= 1)) return "a number from 0 to 1";
  }
  if (std::ranges::any_of(value, [](char letter) { return letter < ' ' || letter > '~'; }))
    return "one line of ASCII text";
  if (choices.empty()) return std::nullopt;
  const bool is_list = type == ConfigType::list;
  const auto chosen = is_list ? items_of(value) : std::vector{value};
  const auto is_choice = [all = items_of(choices)](std::string_view item) {
    return std::ranges::count(all, item) > 0;
  };
  if (!chosen.empty() && std::ranges::all_of(chosen, is_choice)) return std::nullopt;
  return (is_list ? "one or more of: " : "one of: ") + std::string(choices);
}

std::optional<std::int64_t> parse_config_integer(std::string_view text) {
  return parse_whole<std::int64_t>(text);
}

std::string_view trim_blanks(std::string_view text) { return ascii::trim(text, " \t\r\n"); }

std::vector<std::string_view> items_of(std::string_view list) {
  std::vector<std::string_view> items;
  while (!list.empty()) {
    const std::string_view item = list.substr(0, list.find(','));
    list.remove_prefix(std::min(item.size() + 1, list.size()));
    items.push_back(trim_blanks(item));
  }
  return items;
}

std::optional<std::string> ConfigDefinition::stored_form(std::string_view value) const {
  if (type != ConfigType::int64) return std::string(value);
  const std::int64_t integer = parse_config_integer(value).value_or(0);
  if (name == "retention.ms" && integer > 0) return std::nullopt;
  return std::to_string(integer);
}

// In Kafka 0 retains nothing, whereas a retain_ms of 0 retains everything.
std::uint64_t retain_ms_of(std::optional<std::string_view> retention_ms) {
  const std::int64_t ms = parse_config_integer(retention_ms.value_or("")).value_or(-1);
  return ms < 0 ? 0 : std::max<std::uint64_t>(static_cast<std::uint64_t>(ms), 1);
}

// Other protocols change only retain_ms, so the text counts as long as it agrees with that.
std::string configs_as_set(std::string_view configs, std::uint64_t retain_ms) {
  if (retain_ms_of(find_config(configs, "retention.ms")) == retain_ms) return std::string(configs);
  return edit_configs(configs, retain_ms == 0 ? config_edit("retention.ms", std::nullopt)
                                              : config_edit("retention.ms", std::to_string(retain_ms)));
}

}  // namespace bellwether

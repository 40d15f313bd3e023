#include "protocol/group_configs.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <ranges>

#include "base/ascii.hpp"
#include "base/printable.hpp"
#include "protocol/topic_configs.hpp"
#include "protocol/topic_name.hpp"

namespace bellwether {
namespace {

constexpr std::size_t group_config_bytes_max = 255;

bool skip_prefix(std::string_view& text, std::string_view prefix) {
  if (!ascii::equals_ignoring_case(text.substr(0, prefix.size()), prefix)) return false;
  text.remove_prefix(prefix.size());
  return true;
}

// Parses `by_duration:PnDTnHnMn.nS` (ISO 8601), in which any of the numbers may be left out.
std::optional<std::int64_t> reset_duration_ms(std::string_view text) {
  constexpr double longest_ms = 1e15;
  std::optional<double> total_ms;
  const auto take = [&](std::string_view unit, double unit_ms) {
    double amount = -1;
    const char* end =
        std::from_chars(text.data(), text.data() + text.size(), amount, std::chars_format::fixed).ptr;
    std::string_view rest = text.substr(static_cast<std::size_t>(end - text.data()));
    if (!(amount >= 0 && amount < longest_ms) || !skip_prefix(rest, unit)) return;
    total_ms = total_ms.value_or(0) + amount * unit_ms;
    text = rest;
  };
  if (!skip_prefix(text, "by_duration:P")) return std::nullopt;
  take("D", 86'400'000);
  if (text.size() > 1 && skip_prefix(text, "T")) {
    take("H", 3'600'000);
    take("M", 60'000);
    take("S", 1'000);
  }
  if (!text.empty() || !total_ms) return std::nullopt;
  return static_cast<std::int64_t>(std::min(*total_ms, longest_ms));
}

// Parses a rate such as `10/s`, and returns it per hour.
std::optional<std::uint64_t> rate_per_hour(std::string_view text) {
  constexpr std::uint64_t per_hour_max = std::uint64_t{1'000'000} * 3'600;
  std::uint64_t count = 0;
  const char* end = std::from_chars(text.data(), text.data() + text.size(), count).ptr;
  const std::string_view unit = text.substr(static_cast<std::size_t>(end - text.data()));
  const std::uint64_t periods = unit == "/s" ? 3'600 : unit == "/m" ? 60 : unit == "/h" ? 1 : 0;
  if (count == 0 || periods == 0 || count > per_hour_max / periods) return std::nullopt;
  return count * periods;
}

// Returns what the value has to be, or nullopt if it is valid.
std::optional<std::string> refuse_group_value(const ConfigDefinition& definition, std::string_view value) {
  if (value.size() > group_config_bytes_max) return "at most 255 bytes long";
  if (definition.name == offset_reset_config && value != "latest" && value != "earliest" &&
      !reset_duration_ms(value))
    return "latest, earliest, or a duration such as by_duration:PT12H";
  if (definition.name == dead_letter_topic_config && !value.empty() &&
      (!is_log_name(value) || value.starts_with("__")))
    return "the name of a topic that does not begin with __";
  if (definition.name == dead_letter_source_config &&
      !std::ranges::all_of(copied_topics_in(value), is_log_name))
    return "the name of a topic, or several with commas between them";
  if (definition.name == delivery_rate_config && !value.empty() && !rate_per_hour(value))
    return "a whole number with /s, /m or /h, from 1/h to 1000000/s";
  return definition.refuse(value);
}

}  // namespace

std::span<const ConfigDefinition> group_config_definitions() {
  using enum ConfigType;
  constexpr std::string_view unused = "No effect: the value is only stored.";
  const auto bounded = [](std::string_view name, std::string_view value, std::int64_t least,
                          std::int64_t most, std::string_view meaning) {
    return ConfigDefinition{name, int32, value, meaning, least, {}, most};
  };
  static const auto all = std::to_array<ConfigDefinition>({
      bounded("consumer.assignment.interval.ms", "1000", 0, 15'000, unused),
      bounded("consumer.heartbeat.interval.ms", "5000", 5'000, 15'000, unused),
      bounded("consumer.session.timeout.ms", "45000", 45'000, 60'000, unused),
      {dead_letter_copy_config, boolean, "false", "Whether a dead letter has the record's key and value."},
      {dead_letter_source_config, text, "",
       "Only the dead letters of these topics' records have their key and value."},
      {dead_letter_topic_config, text, "", "The topic that gets a dead letter for each failed record."},
      bounded("share.assignment.interval.ms", "1000", 0, 15'000, unused),
      {offset_reset_config, text, "latest", "Where the group begins when it first subscribes to a topic."},
      bounded("share.delivery.count.limit", "5", 2, share_attempts_max,
              "A record fails after this many attempts."),
      bounded(delivery_delay_config, "0", 0, 604'800'000, "A record waits this long after its append."),
      {delivery_paused_config, boolean, "false", "Whether the group delivers nothing."},
      {delivery_rate_config, text, "", "The group begins at most this many attempts, such as 10/s."},
      {failed_records_config, text, "skip",
       "What happens to a record that has run out of attempts, and gets no dead letter.", 0, "retry, skip"},
      bounded("share.heartbeat.interval.ms", "5000", 5'000, 15'000, "How often a member sends a heartbeat."),
      {"share.isolation.level", text, "read_committed",
       "Whether records of open and aborted transactions are delivered.", 0,
       "read_committed, read_uncommitted"},
      {order_config, text, "none", "Whether records with the same key run one at a time, in their order.", 0,
       "key, none"},
      bounded("share.partition.max.record.locks", "2000", 100, share_window_max,
              "The size of a partition's window, which share.window.mode measures."),
      bounded("share.record.lock.duration.ms", "30000", 1'000, 3'600'000,
              "How long a worker has for a record."),
      {"share.renew.acknowledge.enable", boolean, "true", "Whether a worker may renew its locks."},
      bounded(retry_backoff_max_config, "900000", 0, 3'600'000, "The longest wait before a retry."),
      bounded(retry_backoff_config, "0", 0, 3'600'000,
              "The wait before the first retry, which doubles for each further one."),
      bounded("share.session.timeout.ms", "45000", 45'000, 60'000,
              "A silent member is removed after this time."),
      {window_mode_config, text, "offsets",
       "Whether the window counts the offsets from the oldest unfinished record, or only unfinished records.",
       0, "offsets, unfinished"},
      bounded(worker_limit_config, "0", 0, 10'000, "How many records a worker may hold; 0 sets no limit."),
      bounded("streams.assignment.interval.ms", "1000", 0, 15'000, unused),
      {"streams.assignor.name", text, "sticky", unused, 0, "sticky"},
      bounded("streams.heartbeat.interval.ms", "5000", 5'000, 15'000, unused),
      {"streams.initial.rebalance.delay.ms", int32, "3000", unused},
      bounded("streams.num.standby.replicas", "0", 0, 2, unused),
      {"streams.rack.aware.assignment.tags", list, "", unused},
      bounded("streams.session.timeout.ms", "45000", 45'000, 60'000, unused),
  });
  return all;
}

const ConfigDefinition* find_group_definition(std::string_view name) {
  const auto all = group_config_definitions();
  const auto found = std::ranges::find(all, name, &ConfigDefinition::name);
  return found == all.end() ? nullptr : &*found;
}

std::expected<std::string, std::string> group_config_edit(std::string_view name,
                                                          std::optional<std::string_view> value) {
  constexpr std::size_t shown_name_bytes = 64;
  const ConfigDefinition* definition = find_group_definition(name);
  if (definition == nullptr)
    return std::unexpected("there is no group config " + printable(name.substr(0, shown_name_bytes)) +
                           "; docs/queue-reference.md lists the names");
  if (!value) return config_edit(name, std::nullopt);
  const std::string_view trimmed = trim_blanks(*value);
  if (const auto rule = refuse_group_value(*definition, trimmed))
    return std::unexpected(std::string(name) + " has to be " + *rule);
  return config_edit(name, trimmed);
}

std::string edits_for_http_group(std::string_view configs) {
  std::string edits;
  for (const auto& [name, value] : {std::pair{failed_records_config, "retry"},
                                    {retry_backoff_config, "5000"},
                                    {window_mode_config, "unfinished"}}) {
    if (!find_config(configs, name)) edits += config_edit(name, value);
  }
  return edits;
}

std::vector<std::string> copied_topics_in(std::string_view value) {
  return value | std::views::split(',') | std::ranges::to<std::vector<std::string>>();
}

bool ShareSettings::copies_records_of(std::string_view topic) const {
  return copies_records || std::ranges::contains(copied_topics, topic);
}

ShareSettings::ShareSettings(std::string_view configs) {
  const auto text = [configs](std::string_view name) {
    const ConfigDefinition& definition = *find_group_definition(name);
    const auto value = find_config(configs, name);
    return value && !refuse_group_value(definition, *value) ? *value : definition.default_value.value_or("");
  };
  const auto integer = [&](std::string_view name) {
    return static_cast<std::int32_t>(parse_config_integer(text(name)).value_or(0));
  };
  if (find_config(configs, offset_reset_config))
    start = text(offset_reset_config) == "earliest" ? Start::earliest : Start::latest;
  if (const auto ago_ms = reset_duration_ms(text(offset_reset_config))) {
    start = Start::by_duration;
    start_ago_ms = *ago_ms;
  }
  reads_committed = text("share.isolation.level") == "read_committed";
  lock_ms = integer("share.record.lock.duration.ms");
  attempts = static_cast<std::uint8_t>(integer("share.delivery.count.limit"));
  window = static_cast<std::uint32_t>(integer("share.partition.max.record.locks"));
  counts_unfinished = text(window_mode_config) == "unfinished";
  allows_renewal = ascii::equals_ignoring_case(text("share.renew.acknowledge.enable"), "true");
  session_timeout_ms = integer("share.session.timeout.ms");
  heartbeat_interval_ms = integer("share.heartbeat.interval.ms");
  dead_letter_topic = text(dead_letter_topic_config);
  copies_records = ascii::equals_ignoring_case(text(dead_letter_copy_config), "true");
  copied_topics = copied_topics_in(text(dead_letter_source_config));
  retries_failed = text(failed_records_config) == "retry";
  backoff_ms = static_cast<std::uint32_t>(integer(retry_backoff_config));
  backoff_ms_max = static_cast<std::uint32_t>(integer(retry_backoff_max_config));
  worker_locks_max = static_cast<std::uint32_t>(integer(worker_limit_config));
  delay_ms = static_cast<std::uint32_t>(integer(delivery_delay_config));
  orders_by_key = text(order_config) == "key";
  attempts_per_hour = rate_per_hour(text(delivery_rate_config)).value_or(0);
  is_paused = ascii::equals_ignoring_case(text(delivery_paused_config), "true");
}

std::uint32_t ShareSettings::backoff_after(std::uint8_t ended_attempts) const {
  if (ended_attempts == 0) return 0;
  const unsigned doublings = std::min(ended_attempts, share_attempts_max) - 1U;
  return std::min(backoff_ms << doublings, backoff_ms_max);
}

bool takes_dead_letters(std::string_view topic_configs) {
  return ascii::equals_ignoring_case(find_config(topic_configs, dead_letter_allowance_config).value_or(""),
                                     "true");
}

bool keeps_unfinished(std::string_view topic_configs) {
  return ascii::equals_ignoring_case(find_config(topic_configs, keep_unfinished_config).value_or(""), "true");
}

}  // namespace bellwether

#include "api/native/topics/topic_bodies.hpp"

#include <algorithm>
#include <chrono>
#include <nlohmann/json.hpp>
#include <utility>

#include "api/http/call_input.hpp"
#include "api/http/limits.hpp"
#include "api/http/request.hpp"
#include "base/json_bounds.hpp"
#include "base/percent.hpp"
#include "protocol/config_definitions.hpp"
#include "settings/amount.hpp"

namespace bellwether::http {

using Json = nlohmann::json;

std::unexpected<Refusal> not_understood(std::string message, std::string_view hint) {
  return std::unexpected(refuse(400, ErrorCode::bad_packet, std::move(message), std::string(hint)));
}

std::string_view name_in_path(const Request& request, std::size_t position) {
  std::string_view rest = target_of(request).path;
  for (std::size_t passed = 0; passed <= position; ++passed) rest.remove_prefix(rest.find('/') + 1);
  return rest.substr(0, rest.find('/'));
}

namespace {

// Returns how many names and values excess_of() counts in the text of this value, if no field is repeated there.
std::size_t counted_values(const Json& value) {
  if (!value.is_structured()) return 0;
  std::size_t count = std::max<std::size_t>(value.size(), 1) + (value.is_object() ? value.size() : 0);
  for (const Json& inner : value) count += counted_values(inner);
  return count;
}

}  // namespace

std::expected<Json, Refusal> parse_object(std::string_view body, std::string_view fields,
                                          std::string_view example, std::size_t bytes_max) {
  if (body.size() > bytes_max) {
    const std::string limit = std::to_string(bytes_max / bellwether::limits::kib) + " KiB";
    return std::unexpected(
        refuse(413, ErrorCode::too_large, "the body is over " + limit, std::string(example)));
  }
  if (is_no_body(body)) return std::expected<Json, Refusal>(std::in_place, Json::object());
  if (excess_of(body, {.depth_max = 4, .values_max = limits::json_body_values_max}) != JsonExcess::none)
    return not_understood("the body is not an object with plain fields", example);
  Json object = Json::parse(body, nullptr, false);
  if (!object.is_object()) return not_understood("the body is not a JSON object", example);
  for (const auto& [name, value] : object.get_ref<const Json::object_t&>()) {
    if (auto refusal = refuse_unknown_field(name, fields)) return std::unexpected(*std::move(refusal));
  }
  // The parser keeps only the last value of a repeated field.
  if (excess_of(body, {.values_max = counted_values(object)}) != JsonExcess::none)
    return not_understood("a field is repeated in the body", "send each field once");
  return object;
}

bool is_number_up_to(const Json& value, std::uint64_t max) {
  return value.is_number_unsigned() && value.get<std::uint64_t>() <= max;
}

namespace {

// Returns nullopt if the value is neither null nor a duration. What is shorter than a millisecond counts as one, since 0 is none.
std::optional<std::uint64_t> retention_in(const Json& value, bool is_in_words) {
  if (value.is_null()) return 0;
  if (!is_in_words)
    return is_number_up_to(value, INT64_MAX) ? std::optional(value.get<std::uint64_t>()) : std::nullopt;
  if (!value.is_string()) return std::nullopt;
  const auto duration = settings::read_duration(value.get_ref<const std::string&>());
  if (!duration) return std::nullopt;
  return static_cast<std::uint64_t>(std::chrono::ceil<std::chrono::milliseconds>(*duration).count());
}

std::optional<std::uint64_t> size_in(const Json& value) {
  if (is_number_up_to(value, INT64_MAX)) return value.get<std::uint64_t>();
  if (!value.is_string()) return std::nullopt;
  const auto size = settings::read_size(value.get_ref<const std::string&>());
  return size && *size <= INT64_MAX ? std::optional(*size) : std::nullopt;
}

// Returns the edits of the topic's configs. A null restores the default.
std::expected<std::string, Refusal> policy_edits_in(const Json& object, std::string_view edits_by_name) {
  std::string edits;
  const auto add = [&edits](const char* config, const Json& value, const std::string& text) {
    edits += value.is_null() ? config_edit(config, std::nullopt) : config_edit(config, text);
  };
  if (const auto size = object.find("retention_bytes"); size != object.end()) {
    const auto bytes = size_in(*size);
    // A size of 0 would delete everything, whereas a "retention_ms" of 0 keeps everything. So only the config
    // can set it, and the field may merely agree.
    const auto by_config = policy_of(edit_configs({}, edits_by_name)).retain_bytes;
    if (!size->is_null() && (!bytes || (bytes == 0 && by_config != 0)))
      return not_understood(R"("retention_bytes" is not a size above 0)",
                            R"(send a number, "10G", or null for no limit)");
    add("retention.bytes", *size, std::to_string(bytes.value_or(0)));
  }
  if (const auto cleanup = object.find("cleanup"); cleanup != object.end()) {
    const std::string text = cleanup->is_string() ? cleanup->get<std::string>() : "";
    if (!cleanup->is_null() && text != "delete" && text != "compact" && text != "compact,delete" &&
        text != "delete,compact")
      return not_understood(R"("cleanup" is not a policy)",
                            R"(send "delete", "compact" or "compact,delete")");
    add("cleanup.policy", *cleanup, text);
  }
  for (const PolicyDuration& duration : policy_durations) {
    const std::string name = duration.field;
    const bool is_in_words = object.contains(name);
    if (is_in_words && object.contains(name + "_ms"))
      return not_understood(name + " is given in words and in milliseconds", "send one of them, not both");
    const auto value = object.find(is_in_words ? name : name + "_ms");
    if (value == object.end()) continue;
    const auto ms = retention_in(*value, is_in_words);
    if (!ms)
      return not_understood('"' + value.key() + "\" is not a duration",
                            R"(send "12h", or a number in the field with _ms)");
    add(duration.config, *value, std::to_string(*ms));
  }
  return edits;
}

// Takes configs by Kafka's names, and returns what is wrong with them.
std::optional<std::string> read_configs(const Json& configs, TopicChange& change) {
  if (!configs.is_object()) return R"("configs" is not an object)";
  const ConfigDefinition factor{replication_factor_config, ConfigType::int64, {}, {}, 1};
  for (const auto& [name, value] : configs.get_ref<const Json::object_t&>()) {
    const ConfigDefinition* definition = name == factor.name ? &factor : find_definition(name);
    if (definition == nullptr) return "there is no topic config " + name;
    std::optional<std::string> text;
    if (!value.is_null()) {
      text = trim_blanks(value.is_string() ? value.get<std::string>() : value.dump());
      if (const auto rule = definition->refuse(*text)) return name + " has to be " + *rule;
      if (definition == &factor &&
          std::cmp_greater(parse_config_integer(*text).value_or(0), bellwether::limits::members_max))
        return name + " can be " + std::to_string(bellwether::limits::members_max) + " at most";
    }
    if (name == "retention.ms") change.retain_ms = retain_ms_of(text);
    change.edits_by_name += config_edit(name, text ? definition->stored_form(*text) : text);
  }
  return std::nullopt;
}

// A field such as "messages" cannot be set, so it is accepted only as a part of the topic's own description.
std::optional<Refusal> refuse_descriptive_fields(const Json& object, std::string_view topic) {
  if (const auto name = object.find("name"); name != object.end() && *name != topic) {
    return refuse(400, ErrorCode::bad_packet, R"("name" is not the topic in the path)",
                  R"(a topic cannot be renamed; to copy its settings, change "name" too)");
  }
  if (object.contains("name") && object.contains("id")) return std::nullopt;
  std::optional<Refusal> refusal;
  for_each_item(topic_fields.substr(topic_fields.find(",id,")), [&](std::string_view field) {
    if (object.contains(field))
      refusal =
          refuse(400, ErrorCode::bad_packet, '"' + std::string(field) + "\" cannot be set", "leave it out");
  });
  return refusal;
}

// Returns true if the order of the two lists of edits matters, so that one of them would not be applied.
bool contradict(const std::string& edits, const std::string& other_edits) {
  return policy_of(edit_configs({}, edits + other_edits)) != policy_of(edit_configs({}, other_edits + edits));
}

std::unexpected<Refusal> contradicting_config() {
  return not_understood(R"(a field and a config in "configs" give one setting different values)",
                        "change both, or leave one of them out");
}

}  // namespace

std::expected<std::string, Refusal> log_in_path(const Request& request) {
  std::string name = percent_decoded(name_in_path(request, name_in_path(request, 1) == "topics" ? 2 : 3));
  if (!is_log_name(name)) return not_understood("the path has no valid topic name", log_name_rule);
  return name;
}

std::expected<TopicChange, Refusal> read_topic_settings(std::string_view body, std::string_view topic) {
  constexpr std::string_view example =
      R"(send {"partitions":4,"retention":"7d"}, or one of the two; "retention":null leaves only the nodes' retention)";
  const auto object = parse_object(body, topic_fields, example, limits::topic_body_bytes_max);
  if (!object) return std::unexpected(object.error());
  if (auto refusal = refuse_descriptive_fields(*object, topic)) return std::unexpected(*std::move(refusal));
  TopicChange change;
  change.log = topic;
  if (const auto configs = object->find("configs"); configs != object->end()) {
    if (const auto problem = read_configs(*configs, change))
      return not_understood(*problem,
                            R"(send {"configs":{"max.message.bytes":"65536"}}; null restores a default)");
  }
  if (const auto partitions = object->find("partitions"); partitions != object->end()) {
    if (!is_number_up_to(*partitions, bellwether::limits::log_parts_max) || *partitions == 0)
      return not_understood("\"partitions\" is not a number from 1 to 256", example);
    change.parts = partitions->get<std::uint32_t>();
  }
  const bool is_in_words = object->contains("retention");
  if (is_in_words && object->contains("retention_ms"))
    return not_understood(R"(there is a "retention" and a "retention_ms")", "send one of them, not both");
  if (const auto retain = object->find(is_in_words ? "retention" : "retention_ms"); retain != object->end()) {
    const auto retain_ms = retention_in(*retain, is_in_words);
    if (!retain_ms) return not_understood('"' + retain.key() + "\" is not a duration", example);
    if (change.retain_ms && change.retain_ms != retain_ms) return contradicting_config();
    change.retain_ms = retain_ms;
  }
  auto edits = policy_edits_in(*object, change.edits_by_name);
  if (!edits) return std::unexpected(edits.error());
  if (contradict(change.edits_by_name, *edits)) return contradicting_config();
  change.config_edits = change.edits_by_name + *edits;
  if (change.config_edits.size() > 2 * bellwether::limits::topic_configs_bytes_max)
    return not_understood("the configs of a topic may have 2 KiB together", "shorten them");
  return change;
}

}  // namespace bellwether::http

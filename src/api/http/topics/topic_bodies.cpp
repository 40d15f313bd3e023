#include "api/http/topics/topic_bodies.hpp"

#include <algorithm>
#include <chrono>
#include <nlohmann/json.hpp>
#include <utility>

#include "api/http/calls.hpp"
#include "api/http/limits.hpp"
#include "base/percent.hpp"
#include "protocol/config_definitions.hpp"
#include "settings/amount.hpp"

namespace bellwether::http {

using Json = nlohmann::json;

tl::unexpected<Refusal> not_understood(std::string message, std::string_view hint) {
  return tl::unexpected(refuse(400, ErrorCode::bad_packet, std::move(message), std::string(hint)));
}

std::string_view name_in_path(const Request& request, std::size_t position) {
  std::string_view rest = target_of(request).path;
  for (std::size_t passed = 0; passed <= position; ++passed) rest.remove_prefix(rest.find('/') + 1);
  return rest.substr(0, rest.find('/'));
}

tl::expected<Json, Refusal> parse_object(std::string_view body, std::initializer_list<BodyField> fields,
                                         std::string_view example) {
  if (body.size() > limits::json_body_bytes_max)
    return tl::unexpected(refuse(413, ErrorCode::too_large, "the body is over 16 KiB", std::string(example)));
  constexpr std::ptrdiff_t brackets_max = 64;
  if (std::ranges::count(body, '[') + std::ranges::count(body, '{') > brackets_max)
    return not_understood("the body is not an object with plain fields", example);
  Json object = body.empty() ? Json::object() : Json::parse(body, nullptr, false);
  if (!object.is_object()) return not_understood("the body is not a JSON object", example);
  for (const BodyField& field : fields) {
    if (field.older_name.empty() || !object.contains(field.older_name)) continue;
    if (!object.emplace(field.name, object.at(field.older_name)).second)
      return not_understood(field.name + " and " + field.older_name + " mean the same",
                            "send one of them, not both");
    object.erase(field.older_name);
  }
  for (const auto& [name, value] : object.get_ref<const Json::object_t&>()) {
    if (std::ranges::find(fields, name, &BodyField::name) == fields.end())
      return not_understood("this call knows no field \"" + name + '"', example);
  }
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
tl::expected<std::string, Refusal> policy_edits_in(const Json& object) {
  std::string edits;
  const auto add = [&edits](const char* config, const Json& value, const std::string& text) {
    edits += value.is_null() ? config_edit(config, std::nullopt) : config_edit(config, text);
  };
  if (const auto size = object.find("retention_bytes"); size != object.end()) {
    const auto bytes = size_in(*size);
    // A size of 0 would delete everything, whereas a "retention_ms" of 0 keeps everything.
    if (!size->is_null() && bytes.value_or(0) == 0)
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
  change.names_configs = true;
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
    change.config_edits += config_edit(name, text ? definition->stored_form(*text) : text);
  }
  return std::nullopt;
}

}  // namespace

const FieldNames& vocabulary_of(const Request& request) {
  const std::string_view collection = name_in_path(request, 1);
  return collection == older_words.topics || collection == older_words.groups ? older_words : standard_words;
}

tl::expected<std::string, Refusal> log_in_path(const Request& request) {
  std::string name = percent_decoded(
      name_in_path(request, name_in_path(request, 1) == vocabulary_of(request).groups ? 3 : 2));
  if (!is_log_name(name)) return not_understood("the path has no valid topic name", log_name_rule);
  return name;
}

tl::expected<TopicChange, Refusal> read_topic_settings(std::string_view body) {
  constexpr std::string_view example =
      R"(send {"partitions":4,"retention":"7d"}, or one of the two; "retention":null leaves only the nodes' retention)";
  const auto object = parse_object(body,
                                   {{"partitions", "parts"},
                                    {"retention", "retain"},
                                    {"retention_ms", "retain_ms"},
                                    {"retention_bytes"},
                                    {"cleanup"},
                                    {"configs"},
                                    {"keep_tombstones"},
                                    {"keep_tombstones_ms"},
                                    {"compact_after"},
                                    {"compact_after_ms"},
                                    {"compact_within"},
                                    {"compact_within_ms"}},
                                   example);
  if (!object) return tl::unexpected(object.error());
  TopicChange change;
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
    change.retain_ms = retention_in(*retain, is_in_words);
    if (!change.retain_ms) return not_understood('"' + retain.key() + "\" is not a duration", example);
  }
  auto edits = policy_edits_in(*object);
  if (!edits) return tl::unexpected(edits.error());
  change.config_edits += *edits;
  if (change.config_edits.size() > 2 * bellwether::limits::topic_configs_bytes_max)
    return not_understood("the configs of a topic may have 2 KiB together", "shorten them");
  return change;
}

}  // namespace bellwether::http

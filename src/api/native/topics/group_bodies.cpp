#include "api/native/topics/group_bodies.hpp"

#include <nlohmann/json.hpp>

#include "api/native/message_query.hpp"
#include "base/base64.hpp"
#include "base/percent.hpp"
#include "protocol/command.hpp"
#include "protocol/group_configs.hpp"
#include "state/share_window.hpp"

namespace bellwether::http {

using Json = nlohmann::json;

namespace {

// Returns false if the value is none of those that `offset` takes.
bool read_next(const Json& next, OffsetReset& reset) {
  if (next.is_string()) {
    reset.to = next == "earliest" ? OffsetReset::To::start : OffsetReset::To::end;
    return next == "earliest" || next == "latest";
  }
  if (next.is_object() || next.empty()) return false;
  // A single number is iterated as a list of one.
  for (const Json& offset : next) {
    if (!offset.is_number_unsigned()) return false;
    reset.offsets.push_back(offset.get<Offset>());
  }
  return true;
}

// Decoding drops whatever a leader could not load or store again, so a valid window encodes to the same bytes.
bool read_window(const Json& value, OffsetReset& reset) {
  if (!value.is_string()) return false;
  reset.window = from_base64(value.get_ref<const std::string&>()).value_or("");
  return !reset.window.empty() && state::ShareWindow::decode(reset.window).encode() == reset.window;
}

// Returns false for any other field, and for a value that the field does not take.
bool read_reset_field(std::string_view name, const Json& value, OffsetReset& reset) {
  if (name == "shift") {
    if (value.is_number_unsigned() ? !is_number_up_to(value, INT64_MAX) : !value.is_number_integer())
      return false;
    reset.to = OffsetReset::To::shift;
    reset.shift = value.get<std::int64_t>();
    return true;
  }
  if (name == "window") return read_window(value, reset);
  if (name == "type") {
    reset.is_share = value == "share";
    return reset.is_share;
  }
  if (!value.is_boolean() || (name != "back" && name != "dry_run" && name != "create")) return false;
  (name == "back"      ? reset.may_rewind
   : name == "dry_run" ? reset.is_dry_run
                       : reset.may_create) = value.get<bool>();
  return true;
}

}  // namespace

std::expected<std::string, Refusal> group_in_path(const Request& request) {
  return reader_name_in(name_in_path(request, 2));
}

std::expected<std::string, Refusal> reader_name_in(std::string_view encoded) {
  std::string name = percent_decoded(encoded);
  if (!command::is_group_name(name))
    return not_understood("that is not a valid group name",
                          "the name of a group has 1 to 255 bytes, percent-encoded");
  return name;
}

std::expected<OffsetReset, Refusal> read_offset_reset(std::string_view body, std::uint64_t now_ms) {
  constexpr std::string_view example =
      R"(send {"offset":18}, {"partition":2,"offset":18}, {"offset":[18,5,0]}, {"offset":"earliest"}, {"offset":"latest"} or {"since":"2h"})";
  const auto object = parse_object(body, offset_fields, example);
  if (!object) return std::unexpected(object.error());
  if (object->count("offset") + object->count("since") + object->count("shift") != 1)
    return not_understood(R"(the body needs exactly one of "offset", "since" and "shift")", example);
  OffsetReset reset;
  reset.is_reset = object->contains("shift") || object->contains("dry_run") || object->contains("create") ||
                   object->contains("type");
  for (const auto& [name, value] : object->get_ref<const Json::object_t&>()) {
    if (name == "offset" && read_next(value, reset)) continue;
    if (name == "since" && value.is_string()) {
      const auto from = read_since(value.get_ref<const std::string&>(), now_ms);
      if (!from)
        return not_understood("\"since\" is not a time",
                              "write 2026-12-18T10:00Z, or how long ago it was, 2h");
      reset.to = OffsetReset::To::time;
      reset.time_ms = from->value;
    } else if (name == "partition" && is_number_up_to(value, UINT32_MAX)) {
      reset.partition = value.get<std::uint32_t>();
    } else if (name == "topic_id" && value.is_number_unsigned()) {
      reset.topic_id = TopicId{value.get<std::uint64_t>()};
    } else if (!read_reset_field(name, value, reset)) {
      return not_understood('"' + name + "\" has an invalid value", example);
    }
  }
  if (!reset.window.empty() && !(reset.is_share && reset.partition && reset.offsets.size() == 1))
    return not_understood(R"("window" belongs to one start of a share group)",
                          R"(send it with "type":"share", a "partition", and a number as "offset")");
  reset.may_rewind = reset.may_rewind || reset.shift < 0;
  return reset;
}

std::expected<std::string, Refusal> read_group_configs(std::string_view body) {
  constexpr std::string_view example =
      R"(send {"configs":{"share.delivery.count.limit":"3"}}; null restores a default)";
  const auto object = parse_object(body, group_fields, example);
  if (!object) return std::unexpected(object.error());
  const auto configs = object->find("configs");
  if (configs == object->end() || !configs->is_object())
    return not_understood(R"("configs" is not an object)", example);
  std::string edits;
  for (const auto& [name, value] : configs->get_ref<const Json::object_t&>()) {
    const std::string text = value.is_string() ? value.get<std::string>() : value.dump();
    const auto edit = value.is_null() ? group_config_edit(name, std::nullopt) : group_config_edit(name, text);
    if (!edit) return not_understood(edit.error(), "no config was changed");
    edits += *edit;
  }
  return edits;
}

}  // namespace bellwether::http

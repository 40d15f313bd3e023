#include "ctl/topics/topic_file.hpp"

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>

#include "base/printable.hpp"
#include "ctl/schemas/decoded_fields.hpp"
#include "json_input/message_line.hpp"
#include "protocol/config_definitions.hpp"
#include "protocol/text_lines.hpp"
#include "protocol/topic_configs.hpp"
#include "records/unpacked.hpp"

namespace bellwether::ctl {
namespace {

using json_input::InputJson, json_input::wrong;

// The system's clock ends soon after this year, so later timestamps are written as numbers.
constexpr std::uint64_t year_2200_ms = 7'258'118'400'000;
// The largest message that `export` writes is shorter than this, even if each of its bytes needs an escape.
constexpr std::size_t line_bytes_max = 96 * limits::mib;

// Works like std::getline(), but stops soon after line_bytes_max.
bool read_bounded_line(std::istream& in, std::string& text) {
  std::array<char, 4 * limits::kib> chunk{};
  for (text.clear(); text.size() <= line_bytes_max; in.clear()) {
    in.getline(chunk.data(), chunk.size());
    text.append(chunk.data(), static_cast<std::size_t>(in.gcount()) - (in.good() ? 1 : 0));
    if (in.good()) break;
    if (in.eof() || in.bad()) return !text.empty();
  }
  return true;
}

Result<void> read_message_line(InputJson line, std::int64_t now_ms, const VisitLine& visit, TopicFile& file) {
  // Files that were saved from `tail --json` before 0.4.0 may call the partition "part".
  if (const auto part = line.find("part"); part != line.end()) {
    InputJson partition = *part;
    line.erase(part);
    line.emplace("partition", std::move(partition));
  }
  json_input::MessageLine parsed;
  if (auto read = parsed.read(line, now_ms); !read) return read;
  if (const auto partition = parsed.partition())
    file.partitions_used = std::max(file.partitions_used, *partition + 1);
  ++file.messages;
  return visit(parsed.partition(), parsed.message());
}

Result<void> read_configs_of(const InputJson& line, TopicFile& file) {
  const InputJson configs = line.value("configs", InputJson::object());
  if (!configs.is_object()) return wrong(R"("configs" is not an object like {"max.message.bytes":"65536"})");
  for (const auto& [name, value] : configs.items()) {
    const std::string text = value.is_string() ? value.get<std::string>() : value.dump();
    const ConfigDefinition* definition = find_definition(name);
    if (definition == nullptr && name != replication_factor_config)
      return wrong("there is no topic config " + printable(name));
    if (const auto rule = definition != nullptr ? definition->refuse(text) : std::nullopt)
      return wrong(name + " has to be " + *rule);
    file.configs += config_edit(name, text);
  }
  return {};
}

Result<void> read_settings_line(const InputJson& line, InputJson& settings, TopicFile& file) {
  return json_input::check_fields(
             line, {"topic", "partitions", "retention_ms", "retention_bytes", "cleanup", "keep_tombstones_ms",
                    "compact_after_ms", "compact_within_ms", "configs"})
      .and_then([&] { return read_configs_of(line, file); })
      .and_then([&] { return json_input::number_in(line, "partitions", limits::log_parts_max); })
      .transform([&](std::optional<std::uint32_t> partitions) {
        file.partitions = std::max(file.partitions, partitions.value_or(0));
        for (const auto& [name, value] : line.items()) {
          // The field refuses a size of 0, which only the config can have.
          if (name == "retention_bytes" && value == 0) {
            file.configs += config_edit("retention.bytes", "0");
          } else if (name != "topic" && name != "partitions" && name != "configs") {
            settings[name] = value;
          }
        }
      });
}

void note_marks(std::string_view line, bool has_settings, TopicFile& file) {
  if (line.ends_with('\r')) line.remove_suffix(1);
  if (has_settings && line.ends_with(export_start_mark)) file.is_incomplete = true;
  if (line.ends_with(export_end_mark)) file.is_incomplete = false;
}

}  // namespace

std::string settings_line(const std::string& topic) {
  InputJson found = InputJson::parse(topic);
  InputJson line = {{"topic", found.at("name")}, {"partitions", found.at("partitions")}};
  // A config stands in the line only once, so that a person can edit it.
  InputJson configs = found.at("configs");
  const auto add = [&](const char* field, const char* config) {
    if (configs.erase(config) > 0) line[field] = found[field];
  };
  if (!found["retention_ms"].is_null() && configs.value("retention.ms", "") != "0")
    add("retention_ms", "retention.ms");
  if (!found["retention_bytes"].is_null()) add("retention_bytes", "retention.bytes");
  if (found.at("cleanup") != "delete") {
    add("cleanup", "cleanup.policy");
    add("keep_tombstones_ms", "delete.retention.ms");
    add("compact_after_ms", "min.compaction.lag.ms");
    add("compact_within_ms", "max.compaction.lag.ms");
  }
  if (!configs.empty()) line["configs"] = configs;
  return line.dump().append(export_start_mark) + "\n";
}

void add_exported_line(std::string& text, MessageLines& lines, const Stamp& stamp,
                       const TopicMessage& message, bool in_batch) {
  if (!in_batch || message.own_time_ms.value_or(year_2200_ms) < year_2200_ms)
    return lines.add_of_part(text, stamp, message);
  lines.add_of_part(text, stamp, {message.value, message.key, message.headers});
  text.insert(text.rfind('}'),
              ",\"own_time\":" + (message.own_time_ms ? std::to_string(*message.own_time_ms) : "null"));
}

Result<TopicFile> read_topic_file(std::istream& in, std::int64_t now_ms, const VisitLine& visit) {
  TopicFile file;
  InputJson settings = InputJson::object();
  std::string text;
  for (std::uint64_t number = 1; read_bounded_line(in, text); ++number) {
    if (const auto other = other_encoding_of(text)) return wrong(other->what + "; " + other->hint);
    if (text.size() > line_bytes_max)
      return wrong("line " + std::to_string(number) +
                   " has more than 96 MiB; each message takes one line, as with jq -c");
    if (message_in_line(text, LinePlace::first).find_first_not_of(" \t\r") == std::string_view::npos)
      continue;
    remove_decoded_fields(text);
    const Result<void> read =
        json_input::parse_line(text, records::headers_max).and_then([&](InputJson line) {
          note_marks(text, line.contains("partitions"), file);
          return line.contains("partitions") ? read_settings_line(line, settings, file)
                                             : read_message_line(std::move(line), now_ms, visit, file);
        });
    if (read) continue;
    const bool is_of_line = read.error().code == std::errc::invalid_argument;
    return wrong((is_of_line ? "line " + std::to_string(number) + ": " : "") + read.error().what);
  }
  if (in.bad()) return failure(std::errc::io_error, "it cannot be read");
  if (const auto partitions = std::max(file.partitions, file.partitions_used); partitions > 0)
    settings["partitions"] = partitions;
  file.settings = settings.dump();
  return file;
}

}  // namespace bellwether::ctl

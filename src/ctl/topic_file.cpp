#include "ctl/topic_file.hpp"

#include <algorithm>
#include <chrono>
#include <forward_list>
#include <nlohmann/json.hpp>
#include <utility>

#include "ctl/json_fields.hpp"
#include "protocol/text_lines.hpp"
#include "records/unpacked.hpp"
#include "settings/point_in_time.hpp"

namespace bellwether::ctl {
namespace {

// The system's clock ends soon after this year, so later timestamps are written as numbers.
constexpr std::uint64_t year_2200_ms = 7'258'118'400'000;

Result<std::int64_t> timestamp_in(const InputJson& line, std::int64_t now_ms) {
  const auto field = line.find(line.contains("own_time") ? "own_time" : "time");
  if (field == line.end()) return now_ms;
  if (field->is_null()) return records::no_time;
  if (field->is_number_unsigned() && field->get<std::uint64_t>() <= INT64_MAX)
    return field->get<std::int64_t>();
  const std::string text = field->is_string() ? field->get<std::string>() : "";
  if (text.find('-') == 4 && text >= "1970" && text < "2200") {
    if (const auto time = settings::read_time(text, {}))
      return time->time_since_epoch() / std::chrono::milliseconds(1);
  }
  return wrong("\"" + field.key() +
               "\" is neither a time such as 2026-12-18T10:00:00.000Z nor milliseconds since 1970");
}

// A message together with the bytes that it views.
class ParsedMessage {
 public:
  Result<void> read(const InputJson& line, std::int64_t now_ms) {
    return check_fields(line, {"partition", "part", "offset", "time", "own_time", "key", "key_base64",
                               "headers", "message", "base64"})
        .and_then([&]() -> Result<void> {
          if (!line.contains("message") && !line.contains("base64")) return wrong("it lacks \"message\"");
          return keep(bytes_in(line, "message", "base64"), message.value);
        })
        .and_then([&] { return keep(bytes_in(line, "key", "key_base64"), message.key); })
        .and_then(
            [&] { return line.contains("headers") ? read_headers(line.at("headers")) : Result<void>(); })
        .and_then([&] { return timestamp_in(line, now_ms); })
        .map([&](std::int64_t time_ms) { message.time_ms = time_ms; });
  }

  records::Message message;

 private:
  Result<void> keep(Result<std::optional<std::string>> bytes, records::OptionalBytes& view) {
    if (!bytes) return tl::unexpected(std::move(bytes.error()));
    if (*bytes) view = bytes_.emplace_front(**std::move(bytes));
    return {};
  }

  Result<void> read_headers(const InputJson& headers) {
    if (!(headers.is_array() || headers.is_null()) || headers.size() > records::headers_max)
      return wrong(R"("headers" is no list of up to 65,536 objects like {"name":"id","value":"7"})");
    for (const InputJson& header : headers) {
      const auto done = check_fields(header, {"name", "name_base64", "value", "base64"})
                            .and_then([&] { return required_bytes_in(header, "name", "name_base64"); })
                            .and_then([&](std::string name) {
                              message.headers.push_back({bytes_.emplace_front(std::move(name)), {}});
                              return keep(bytes_in(header, "value", "base64"), message.headers.back().value);
                            });
      if (!done) return wrong("in a header, " + done.error().what);
    }
    return {};
  }

  std::forward_list<std::string> bytes_;
};

Result<std::optional<std::uint32_t>> number_in(const InputJson& line, const char* name, std::size_t max) {
  const auto field = line.find(name);
  if (field == line.end() || field->is_null()) return std::nullopt;
  if (field->is_number_unsigned() && field->get<std::uint64_t>() <= max) return field->get<std::uint32_t>();
  return wrong("\"" + field.key() + "\" has to be a whole number up to " + std::to_string(max));
}

Result<void> read_message_line(const InputJson& line, std::int64_t now_ms, const VisitLine& visit,
                               TopicFile& file) {
  ParsedMessage parsed;
  if (auto read = parsed.read(line, now_ms); !read) return read;
  const auto partition =
      number_in(line, line.contains("partition") ? "partition" : "part", limits::log_parts_max - 1);
  if (!partition) return tl::unexpected(partition.error());
  if (*partition) file.partitions_used = std::max(file.partitions_used, **partition + 1);
  ++file.messages;
  return visit(*partition, parsed.message);
}

// Members of an older release know only the older names of these settings.
Result<void> read_settings_line(const InputJson& line, InputJson& settings, TopicFile& file) {
  return check_fields(line, {"topic", "partitions", "retention_ms", "retention_bytes", "cleanup",
                             "keep_tombstones_ms", "compact_after_ms", "compact_within_ms"})
      .and_then([&] { return number_in(line, "partitions", limits::log_parts_max); })
      .map([&](std::optional<std::uint32_t> partitions) {
        file.partitions = std::max(file.partitions, partitions.value_or(0));
        for (const auto& [name, value] : line.items()) {
          if (name != "topic" && name != "partitions")
            settings[name == "retention_ms" ? "retain_ms" : name] = value;
        }
      });
}

}  // namespace

std::string settings_line(const std::string& topic) {
  InputJson found = InputJson::parse(topic);
  InputJson line = {{"topic", found.at("name")}, {"partitions", found.at("parts")}};
  if (!found["retain_ms"].is_null()) line["retention_ms"] = found["retain_ms"];
  if (!found["retention_bytes"].is_null()) line["retention_bytes"] = found["retention_bytes"];
  if (found.value("cleanup", "delete") != "delete") {
    for (const char* name : {"cleanup", "keep_tombstones_ms", "compact_after_ms", "compact_within_ms"})
      line[name] = found[name];
  }
  return line.dump() + "\n";
}

void add_exported_line(std::string& text, MessageLines& lines, const Stamp& stamp, const LogMessage& message,
                       bool in_batch) {
  if (!in_batch || message.own_time_ms.value_or(year_2200_ms) < year_2200_ms)
    return lines.add_of_part(text, stamp, message, standard_words);
  lines.add_of_part(text, stamp, {message.value, message.key, message.headers}, standard_words);
  text.insert(text.rfind('}'),
              ",\"own_time\":" + (message.own_time_ms ? std::to_string(*message.own_time_ms) : "null"));
}

Result<TopicFile> read_topic_file(std::istream& in, std::int64_t now_ms, const VisitLine& visit) {
  TopicFile file;
  InputJson settings = InputJson::object();
  std::string text;
  for (std::uint64_t number = 1; std::getline(in, text); ++number) {
    if (const auto other = other_encoding_of(text)) return wrong(other->what + "; " + other->hint);
    if (message_in_line(text, LinePlace::first).find_first_not_of(" \t\r") == std::string_view::npos)
      continue;
    const InputJson line = InputJson::parse(text, nullptr, false);
    Result<void> read;
    if (!line.is_object()) {
      read = wrong(
          R"(it is no JSON like {"key":"a","message":"5"}; each message takes one line, as with jq -c)");
    } else {
      read = line.contains("partitions") ? read_settings_line(line, settings, file)
                                         : read_message_line(line, now_ms, visit, file);
    }
    if (read) continue;
    const bool is_of_line = read.error().code == std::errc::invalid_argument;
    return wrong((is_of_line ? "line " + std::to_string(number) + ": " : "") + read.error().what);
  }
  if (in.bad()) return failure(std::errc::io_error, "it cannot be read");
  if (const auto partitions = std::max(file.partitions, file.partitions_used); partitions > 0)
    settings["parts"] = partitions;
  file.settings = settings.dump();
  return file;
}

}  // namespace bellwether::ctl

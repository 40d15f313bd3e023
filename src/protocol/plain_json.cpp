#include "protocol/plain_json.hpp"

#include <nlohmann/json.hpp>

#include "base/base64.hpp"
#include "base/json_text.hpp"
#include "base/utc_text.hpp"
#include "protocol/codec.hpp"

namespace bellwether {
namespace {

// A producer may give a message any time, but RFC 3339 has four digits for the year.
constexpr std::uint64_t year_10000_ms = 253'402'300'800'000;

// Bytes that are no UTF-8 are shown in base64, under the other name.
void add_bytes(std::string& text, std::string_view name, std::string_view base64_name,
               std::optional<std::string_view> bytes) {
  const std::size_t end = text.size();
  text += name;
  if (!bytes) {
    text += "null";
  } else if (!append_json_text(text, *bytes)) {
    text.resize(end);
    text.append(base64_name).append("\"").append(to_base64(*bytes)).append("\"");
  }
}

void add_content(std::string& text, const LogMessage& message) {
  if (message.key) {
    add_bytes(text, "\"key\":", "\"key_base64\":", message.key);
    text += ',';
  }
  for (const LogMessage::Header& header : message.headers) {
    text += &header == &message.headers.front() ? "\"headers\":[{" : "{";
    add_bytes(text, "\"name\":", "\"name_base64\":", header.name);
    add_bytes(text, ",\"value\":", ",\"base64\":", header.value);
    text += &header == &message.headers.back() ? "}]," : "},";
  }
  add_bytes(text, "\"message\":", "\"base64\":", message.value);
  text += "}\n";
}

}  // namespace

std::string rfc3339(std::uint64_t time_ms) {
  const std::string thousandths = std::to_string(1000 + time_ms % 1000).substr(1);
  return utc_text(time_ms, "%Y-%m-%dT%H:%M:%S") + "." + thousandths + "Z";
}

std::string json_of(const Packet& answer) {
  auto packet = nlohmann::ordered_json::parse(encode(answer).header);
  if (packet.contains("status")) packet = nlohmann::ordered_json(packet["status"]);
  packet.erase("type");
  return packet.dump() + "\n";
}

void MessageLines::add(std::string& text, Offset offset, std::uint64_t time_ms, std::string_view message) {
  add(text, Stamp{0, offset, time_ms}, LogMessage{.value = message});
}

void MessageLines::add(std::string& text, const Stamp& stamp, const LogMessage& message) {
  text += '{';
  add_stamp(text, stamp.offset, stamp.time_ms);
  add_content(text, message);
}

void MessageLines::add_of_part(std::string& text, const Stamp& stamp, const LogMessage& message) {
  text.append("{\"partition\":").append(std::to_string(stamp.part)).append(",");
  add_stamp(text, stamp.offset, stamp.time_ms);
  if (message.own_time_ms && *message.own_time_ms < year_10000_ms)
    text.append("\"own_time\":\"").append(rfc3339(*message.own_time_ms)).append("\",");
  add_content(text, message);
}

void MessageLines::add_stamp(std::string& text, Offset offset, std::uint64_t time_ms) {
  if (time_.empty() || time_ms != time_ms_) {
    time_ms_ = time_ms;
    time_ = rfc3339(time_ms);
  }
  text.append("\"offset\":")
      .append(std::to_string(offset))
      .append(",\"time\":\"")
      .append(time_)
      .append("\",");
}

}  // namespace bellwether

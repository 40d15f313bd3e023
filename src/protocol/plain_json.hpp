// protocol/plain_json.hpp: answers and messages as JSON for other programs, in the shapes of the HTTP calls.
// Threads: pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "protocol/ids.hpp"
#include "protocol/packets.hpp"
#include "protocol/topic_message.hpp"

namespace bellwether {

std::string json_of(const Packet& answer);  // one line

// {"offset":..,"time":"..","message":".."}, or "base64" where the message is not UTF-8. With its line break.
class MessageLines {
 public:
  void add(std::string& text, Offset offset, std::uint64_t time_ms, std::string_view message);
  // Shows "key" and "headers", too, if the message has some, and null for no value (LG4).
  void add(std::string& text, const Stamp& stamp, const LogMessage& message);
  // Does the same for a consumer of a topic, which also gets the partition, and "own_time" if the message has one.
  void add_of_part(std::string& text, const Stamp& stamp, const LogMessage& message);

 private:
  void add_stamp(std::string& text, Offset offset, std::uint64_t time_ms);

  std::uint64_t time_ms_ = 0;
  std::string time_;  // time_ms_ in words: those of one entry have the same
};

std::string rfc3339(std::uint64_t time_ms);  // 2026-01-31T08:00:00.000Z

}  // namespace bellwether

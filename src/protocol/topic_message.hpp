// protocol/topic_message.hpp: a message as consumers get it, with all that it may have beside its bytes (LG4), and the detailed form
// in which packets carry such a message (docs/internals/protocol.md, "Detailed messages").
// Threads: no state; any thread.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/packets.hpp"

namespace bellwether {

// It only views bytes that somebody else keeps. An absent key or value is not the same as an empty one.
struct TopicMessage {
  struct Header {
    std::string_view name;
    std::optional<std::string_view> value;
    friend bool operator==(const Header&, const Header&) = default;
  };

  std::optional<std::string_view> value = {};
  std::optional<std::string_view> key = {};
  std::vector<Header> headers = {};
  // The time that its producer gave it, in milliseconds since 1970.
  std::optional<std::uint64_t> own_time_ms = {};

  friend bool operator==(const TopicMessage&, const TopicMessage&) = default;
};
using LogMessage = TopicMessage;

// Where a message stands, and when the leader took it.
struct Stamp {
  std::uint32_t part = 0;
  Offset offset = 0;
  std::uint64_t time_ms = 0;
};

// Appends the message in the detailed form to the body of a packet, after its length.
void append_detailed(std::string& body, const TopicMessage& message);
// `bytes` follow such a length. Returns nullopt if they do not have the detailed form.
std::optional<TopicMessage> read_detailed(std::string_view bytes);

// These functions call `visit` with each message of the packet, in order. Bytes that should have the detailed form and do not are
// shown as the value. The views live as long as the packet's body.
using VisitMessage = std::function<void(const Stamp&, const TopicMessage&)>;
void for_each_log_message(const LogMessages& messages, const VisitMessage& visit);
void for_each_log_message(const Messages& messages, const VisitMessage& visit);

}  // namespace bellwether

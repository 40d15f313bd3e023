// records/message.hpp: a message with all that it may have beside its bytes (LG4). It only views bytes that somebody else keeps.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "records/batch.hpp"

namespace bellwether::records {

// Kafka tells a key or a value that is absent from one that is empty.
using OptionalBytes = std::optional<std::string_view>;

struct Header {
  std::string_view name;
  OptionalBytes value;

  friend bool operator==(const Header&, const Header&) = default;
};

struct Message {
  OptionalBytes key = {};
  OptionalBytes value = {};
  std::vector<Header> headers = {};
  // The time that the producer gave the message, in milliseconds since 1970.
  std::int64_t time_ms = no_time;

  friend bool operator==(const Message&, const Message&) = default;
};

}  // namespace bellwether::records

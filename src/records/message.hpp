// records/message.hpp: a message with its key, headers and timestamp (LG4), which Kafka calls a record. A
// `Message` holds only views, so the underlying bytes must outlive it.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "records/batch.hpp"

namespace bellwether::records {

// Kafka distinguishes a null key or value from an empty one.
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
  // The producer's timestamp, in milliseconds since the Unix epoch.
  std::int64_t time_ms = no_time;

  friend bool operator==(const Message&, const Message&) = default;
};

}  // namespace bellwether::records

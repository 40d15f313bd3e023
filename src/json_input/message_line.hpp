// json_input/message_line.hpp: reads one message from a line of JSON, as `export` and HTTP reads print it (docs/http.md).
// Bounds:  a line is measured before it is parsed, so its memory and time depend only on its strings.
// Errors:  `invalid_argument`, with a text that names the field.
// Threads: no state.
#pragma once

#include <cstdint>
#include <forward_list>
#include <optional>
#include <string>
#include <string_view>

#include "json_input/json_fields.hpp"
#include "records/message.hpp"

namespace bellwether::json_input {

// Returns the line's object, unless the line has more values than a message with so many headers.
Result<InputJson> parse_line(std::string_view text, std::size_t headers_max);

// Returns nullopt if the field is missing or null.
Result<std::optional<std::uint32_t>> number_in(const InputJson& line, const char* name, std::size_t max);

// A message together with the bytes that it views.
class MessageLine {
 public:
  // A line without a time gets `now_ms`.
  Result<void> read(const InputJson& line, std::int64_t now_ms);

  const records::Message& message() const { return message_; }
  std::optional<std::uint32_t> partition() const { return partition_; }

 private:
  Result<void> keep(Result<std::optional<std::string>> bytes, records::OptionalBytes& view);
  Result<void> read_headers(const InputJson& headers);

  records::Message message_;
  std::optional<std::uint32_t> partition_;
  std::forward_list<std::string> bytes_;
};

}  // namespace bellwether::json_input

// schema/protobuf/wire.hpp: reads and writes the records of Protobuf's binary format, without a schema.
// Source:  https://protobuf.dev/programming-guides/encoding/
// Threads: one for each reader.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "schema/walk_budget.hpp"

namespace bellwether::schema::protobuf {

enum class WireType : std::uint8_t { varint, fixed64, delimited, start_group, end_group, fixed32 };

struct WireRecord {
  int number = 0;
  WireType type = WireType::varint;
  // A number has its `bits`. A delimited record and a group have their `bytes`.
  std::uint64_t bits = 0;
  std::string_view bytes = {};
};

class WireReader {
 public:
  WireReader(std::string_view bytes, WalkBudget& budget) : rest_(bytes), budget_(budget) {}

  // These two cost a step. They return nullopt at the end, after an error, and when the budget is exhausted.
  std::optional<WireRecord> next_record();
  // Reads a number without a tag, as in a packed field.
  std::optional<std::uint64_t> next_number(WireType type);

  std::string_view rest() const { return rest_; }
  const std::optional<std::string>& error() const { return error_; }

 private:
  bool may_go_on();
  std::optional<WireRecord> read_flat_record();
  std::optional<std::string_view> read_group(int number);
  std::optional<std::uint64_t> read_number(WireType type);
  std::optional<std::string_view> read_bytes(std::uint64_t count);
  std::nullopt_t fail(std::string cause);

  std::string_view rest_;
  WalkBudget& budget_;
  std::optional<std::string> error_;
};

// A record of the type start_group gets its end too.
void append_record(std::string& wire, const WireRecord& record);

constexpr std::int64_t from_zigzag(std::uint64_t bits) {
  return static_cast<std::int64_t>((bits >> 1) ^ (0 - (bits & 1)));
}
constexpr std::uint64_t to_zigzag(std::int64_t number) {
  return (static_cast<std::uint64_t>(number) << 1) ^ static_cast<std::uint64_t>(number >> 63);
}

}  // namespace bellwether::schema::protobuf

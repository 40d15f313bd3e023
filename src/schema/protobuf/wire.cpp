#include "schema/protobuf/wire.hpp"

#include <utility>
#include <vector>

namespace bellwether::schema::protobuf {
namespace {

constexpr std::uint64_t field_number_max = (1 << 29) - 1;

constexpr std::size_t fixed_bytes_of(WireType type) { return type == WireType::fixed32 ? 4 : 8; }

void append_varint(std::string& wire, std::uint64_t bits) {
  for (; bits >= 0x80; bits >>= 7) wire += static_cast<char>(bits | 0x80);
  wire += static_cast<char>(bits);
}

void append_tag(std::string& wire, int number, WireType type) {
  append_varint(wire, static_cast<std::uint64_t>(number) << 3 | static_cast<std::uint64_t>(type));
}

}  // namespace

std::optional<WireRecord> WireReader::next_record() {
  if (!may_go_on()) return std::nullopt;
  std::optional<WireRecord> record = read_flat_record();
  if (!record) return std::nullopt;
  if (record->type == WireType::end_group) return fail("a group ends that has not begun");
  if (record->type == WireType::start_group) {
    const auto bytes = read_group(record->number);
    if (!bytes) return std::nullopt;
    record->bytes = *bytes;
  }
  return record;
}

std::optional<std::uint64_t> WireReader::next_number(WireType type) {
  return may_go_on() ? read_number(type) : std::nullopt;
}

bool WireReader::may_go_on() { return !rest_.empty() && !error_ && budget_.spend(); }

// The start and the end of a group are records of their own here.
std::optional<WireRecord> WireReader::read_flat_record() {
  const auto tag = read_number(WireType::varint);
  if (!tag) return std::nullopt;
  if (*tag >> 3 == 0 || *tag >> 3 > field_number_max || (*tag & 7) > 5) {
    return fail(std::to_string(*tag) + " is not the tag of a field");
  }
  WireRecord record{.number = static_cast<int>(*tag >> 3), .type = static_cast<WireType>(*tag & 7)};
  if (record.type == WireType::start_group || record.type == WireType::end_group) return record;
  const bool is_delimited = record.type == WireType::delimited;
  const auto bits = read_number(is_delimited ? WireType::varint : record.type);
  if (!bits) return std::nullopt;
  if (!is_delimited) {
    record.bits = *bits;
    return record;
  }
  const auto bytes = read_bytes(*bits);
  if (!bytes) return std::nullopt;
  record.bytes = *bytes;
  return record;
}

std::optional<std::string_view> WireReader::read_group(int number) {
  const std::string_view start = rest_;
  std::vector<int> open_groups = {number};
  while (budget_.spend()) {
    const std::size_t length = start.size() - rest_.size();
    const auto record = read_flat_record();
    if (!record) return std::nullopt;
    if (record->type == WireType::start_group) {
      if (open_groups.size() == limits::walk_depth_max) {
        return fail("groups are nested deeper than " + std::to_string(limits::walk_depth_max) + " levels");
      }
      open_groups.push_back(record->number);
    } else if (record->type == WireType::end_group) {
      if (record->number != open_groups.back()) return fail("a group ends that has not begun");
      open_groups.pop_back();
      if (open_groups.empty()) return start.substr(0, length);
    }
  }
  return std::nullopt;
}

std::optional<std::uint64_t> WireReader::read_number(WireType type) {
  std::uint64_t bits = 0;
  if (type != WireType::varint) {
    const auto bytes = read_bytes(fixed_bytes_of(type));
    if (!bytes) return std::nullopt;
    for (std::size_t at = bytes->size(); at-- > 0;)
      bits = bits << 8 | static_cast<std::uint8_t>((*bytes)[at]);
    return bits;
  }
  for (int shift = 0; shift < 64; shift += 7) {
    if (rest_.empty()) return fail("the data ends in the middle of a field");
    const auto byte = static_cast<std::uint8_t>(rest_.front());
    rest_.remove_prefix(1);
    bits |= static_cast<std::uint64_t>(byte & 0x7F) << shift;
    if (byte < 0x80) return bits;
  }
  return fail("a varint has more than 10 bytes");
}

std::optional<std::string_view> WireReader::read_bytes(std::uint64_t count) {
  if (count > rest_.size()) return fail("the data ends in the middle of a field");
  const std::string_view bytes = rest_.substr(0, count);
  rest_.remove_prefix(count);
  return bytes;
}

std::nullopt_t WireReader::fail(std::string cause) {
  error_ = std::move(cause);
  return std::nullopt;
}

void append_record(std::string& wire, const WireRecord& record) {
  append_tag(wire, record.number, record.type);
  if (record.type == WireType::varint) {
    append_varint(wire, record.bits);
  } else if (record.type == WireType::delimited) {
    append_varint(wire, record.bytes.size());
    wire += record.bytes;
  } else if (record.type == WireType::start_group) {
    wire += record.bytes;
    append_tag(wire, record.number, WireType::end_group);
  } else {
    for (std::size_t at = 0; at < fixed_bytes_of(record.type); ++at) {
      wire += static_cast<char>(record.bits >> (8 * at));
    }
  }
}

}  // namespace bellwether::schema::protobuf

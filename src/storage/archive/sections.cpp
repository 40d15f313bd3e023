#include "storage/archive/sections.hpp"

#include <algorithm>
#include <array>

#include "base/checksum.hpp"
#include "storage/files/log_error.hpp"

namespace bellwether::storage {

std::string seal_section(std::string_view body, std::uint64_t seed) {
  std::string buffer;
  buffer.reserve(body.size() + section_overhead_bytes);
  FieldWriter out(std::move(buffer));
  out.put_long(body);
  out.put(Checksum::of(piece_of(body), seed));
  return out.take();
}

Result<Bytes> open_section(const Bytes& section, std::uint64_t seed) {
  FieldReader in(section.span());
  const std::string_view body = in.take_long_view();
  const auto sum = in.take<std::uint64_t>();
  if (!in.complete() || sum != Checksum::of(piece_of(body), seed))
    return std::unexpected(Error{LogError::damaged, "the checksum is wrong"});
  return section.slice(sizeof(std::uint32_t), body.size());
}

Result<Bytes> open_first_section(const Bytes& sections, std::uint64_t seed) {
  const std::size_t bytes = FieldReader(sections.span()).take<std::uint32_t>() + section_overhead_bytes;
  return open_section(sections.slice(0, std::min(bytes, sections.size())), seed);
}

Result<Bytes> read_section(Disk& disk, std::uint64_t position, std::uint64_t seed) {
  const auto damaged = [&] {
    return std::unexpected(
        Error{LogError::damaged, disk.name() + " is damaged at byte " + std::to_string(position)});
  };
  std::array<std::byte, sizeof(std::uint32_t)> length{};
  if (auto read = disk.read(position, length); !read) return std::unexpected(std::move(read.error()));
  const std::size_t bytes = load_little_endian<std::uint32_t>(length.data()) + section_overhead_bytes;
  if (position + bytes > disk.size()) return damaged();
  std::shared_ptr<std::byte[]> buffer(new std::byte[bytes]);
  const std::span<std::byte> space(buffer.get(), bytes);
  const auto filled = disk.read(position, space);
  if (!filled) return std::unexpected(filled.error());
  auto body = open_section(Bytes(std::move(buffer), space.first(*filled)), seed);
  if (!body) return damaged();
  return body;
}

// One item more than fits makes the reader run over, so a false count is noticed.
std::size_t take_count(FieldReader& in, std::size_t item_bytes_min) {
  const std::size_t count = in.take<std::uint32_t>();
  return std::min(count, in.left() / item_bytes_min + 1);
}

void put_offsets(FieldWriter& out, const state::NextOffsets& offsets) {
  out.put(static_cast<std::uint32_t>(offsets.size()));
  for (const auto& [partition, offset] : offsets) out.put_all(number(partition), offset);
}

state::NextOffsets take_offsets(FieldReader& in) {
  state::NextOffsets offsets(take_count(in, 12));
  for (auto& item : offsets) item = {PartitionId{in.take<std::uint32_t>()}, in.take<Offset>()};
  return offsets;
}

void put_ballots(FieldWriter& out, const Ballots& ballots) {
  out.put(static_cast<std::uint32_t>(ballots.size()));
  for (const auto& [first, ballot] : ballots)
    out.put_all(first, ballot.round, ballot.priority, number(ballot.id));
}

Ballots take_ballots(FieldReader& in) {
  Ballots ballots(take_count(in, 28));
  for (auto& run : ballots) {
    run = {in.take<Index>(),
           {in.take<std::uint64_t>(), in.take<std::uint32_t>(), NodeId{in.take<std::uint64_t>()}}};
  }
  return ballots;
}

}  // namespace bellwether::storage

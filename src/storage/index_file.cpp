#include "storage/index_file.hpp"

#include <algorithm>
#include <string_view>
#include <utility>

#include "base/checksum.hpp"
#include "base/little_endian.hpp"
#include "storage/files/file_names.hpp"
#include "storage/files/side_file.hpp"

namespace bellwether::storage {
namespace {

constexpr std::string_view index_magic = "BELLWIDX";
constexpr std::string_view index_suffix = ".index";
constexpr std::uint32_t index_version = 4;
constexpr std::uint32_t version_without_timestamps = 3;
constexpr std::uint32_t version_without_parts = 1;
constexpr std::size_t point_bytes = 32;
constexpr std::size_t unread_run_bytes = 16;
constexpr std::size_t part_line_bytes = 48;
constexpr std::size_t part_point_bytes = 49;
constexpr std::size_t part_point_bytes_of_version_2 = 32;
constexpr std::uint64_t index_bytes_max = 256 * 1024 * 1024;

std::unexpected<Error> broken(const SegmentHeader& segment, const char* why) {
  return failure(std::errc::bad_message, index_name(segment.number) + " cannot be used: " + why);
}

bool follows(const IndexPoint& point, const IndexPoint* before, const SegmentHeader& segment) {
  if (point.position < segment.records_start() || point.position >= segment.limit()) return false;
  if (before == nullptr) return true;
  return point.index > before->index && point.position > before->position && point.offset >= before->offset;
}

// These two go on behind the field.
template <typename Field>
void put_field(std::byte*& at, Field field) {
  store_little_endian(std::exchange(at, at + sizeof(Field)), field);
}

template <typename Field>
Field take_field(const std::byte*& at) {
  return load_little_endian<Field>(std::exchange(at, at + sizeof(Field)));
}

struct FrontCounts {
  std::uint64_t points = 0;
  std::uint64_t parts = 0;
  std::uint64_t unread = 0;

  std::uint64_t bytes() const {
    return side_header_bytes + point_bytes * points + unread_run_bytes * unread + part_line_bytes * parts;
  }
};

std::uint32_t version_in(std::span<const std::byte> header) {
  return load_little_endian<std::uint32_t>(header.data() + 8);
}

FrontCounts counts_in(std::span<const std::byte> header) {
  return {.points = load_little_endian<std::uint32_t>(header.data() + 12),
          .parts = load_little_endian<std::uint32_t>(header.data() + 32),
          .unread = load_little_endian<std::uint32_t>(header.data() + 36)};
}

std::uint64_t sum_of_list(const SegmentHeader& segment, std::span<const std::byte> list) {
  return Checksum::of(list, static_cast<std::uint64_t>(segment.file));
}

// Writes each list at `lists`, and its line at `at`.
void put_parts(const SegmentHeader& segment, const PartIndex& parts, std::byte* at, std::byte* lists) {
  for (const PartLine& line : lines_of(parts)) {
    const std::byte* const list = lists;
    for (const PartPoint& point : parts.lists().at(line.part)) {
      put_field(lists, point.index);
      put_field(lists, point.position);
      put_field(lists, point.offset);
      put_field(lists, point.count);
      put_field(lists, point.bytes);
      put_field(lists, static_cast<std::uint8_t>(point.kind));
      put_field(lists, point.time_ms);
      put_field(lists, point.sum);
    }
    put_field(at, number(line.part));
    put_field(at, line.points);
    put_field(at, line.entries.first);
    put_field(at, line.entries.end);
    put_field(at, line.offset);
    put_field(at, line.next);
    put_field(at, sum_of_list(segment, {list, part_point_bytes * line.points}));
  }
}

Result<void> check_index_front(const SegmentHeader& segment, std::span<const std::byte> bytes) {
  if (!has_side_header(bytes, index_magic)) return broken(segment, "it has no index header");
  const std::uint64_t front_bytes = counts_in(bytes).bytes();
  if (front_bytes > bytes.size() || !has_its_sum(bytes.first(front_bytes)))
    return broken(segment, "it fails its checksum");
  if (version_in(bytes) < version_without_parts || version_in(bytes) > index_version)
    return broken(segment, "its version is unknown");
  if (load_little_endian<std::uint64_t>(bytes.data() + 16) != static_cast<std::uint64_t>(segment.file) ||
      load_little_endian<std::uint64_t>(bytes.data() + 24) != segment.number) {
    return broken(segment, "it belongs to another segment");
  }
  return {};
}

// `bytes` begin with the front.
Result<IndexFront> decode_index_front(const SegmentHeader& segment, std::span<const std::byte> bytes,
                                      std::uint64_t file_bytes) {
  if (auto checked = check_index_front(segment, bytes); !checked)
    return std::unexpected(std::move(checked.error()));
  const FrontCounts counts = counts_in(bytes);
  const std::byte* at = bytes.data() + side_header_bytes;
  std::vector<IndexPoint> points;
  points.reserve(counts.points);
  while (points.size() < counts.points) {
    const IndexPoint point{.index = take_field<Index>(at),
                           .position = take_field<std::uint64_t>(at),
                           .offset = take_field<Offset>(at),
                           .time_ms = take_field<std::uint64_t>(at)};
    if (!follows(point, points.empty() ? nullptr : &points.back(), segment)) {
      return broken(segment, "its points contradict each other");
    }
    points.push_back(point);
  }
  IndexFront front{SegmentIndex(std::move(points)), {}};
  for (std::uint64_t i = 0; i < counts.unread; ++i)
    front.index.parts().append_unread({take_field<Index>(at), take_field<Index>(at)});
  std::uint64_t list_at = counts.bytes();
  while (front.lines.size() < counts.parts && list_at <= file_bytes) {
    const PartLine line{
        .part = PartId{take_field<std::uint32_t>(at)},
        .points = take_field<std::uint32_t>(at),
        .entries = {take_field<Index>(at), take_field<Index>(at)},
        .offset = take_field<Offset>(at),
        .next = take_field<Offset>(at),
        .sum = take_field<std::uint64_t>(at),
        .list_at = list_at,
        .point_bytes = version_in(bytes) == 2 ? part_point_bytes_of_version_2 : part_point_bytes};
    const PartId before = front.lines.empty() ? messages_part : front.lines.back().part;
    if (line.part <= before || line.points == 0)
      return broken(segment, "its partitions contradict each other");
    front.lines.push_back(line);
    list_at += line.list_bytes();
  }
  front.index.parts().put_timestamps(std::nullopt);
  front.timestamps_at = list_at;
  front.timestamps_bytes = load_little_endian<std::uint64_t>(bytes.data() + 40);
  front.timestamps_sum = load_little_endian<std::uint64_t>(bytes.data() + 48);
  if (list_at > file_bytes || front.timestamps_bytes != file_bytes - list_at)
    return broken(segment, "its size differs from its header");
  return front;
}

Result<TimestampIndex> decode_timestamps(const SegmentHeader& segment, const IndexFront& front,
                                         std::span<const std::byte> bytes) {
  auto timestamps =
      sum_of_list(segment, bytes) == front.timestamps_sum ? TimestampIndex::decode(bytes) : std::nullopt;
  if (!timestamps) return broken(segment, "its timestamps fail their checksum");
  return *std::move(timestamps);
}

Result<std::vector<PartPoint>> decode_part_list(const SegmentHeader& segment, const PartLine& line,
                                                std::span<const std::byte> bytes) {
  if (sum_of_list(segment, bytes) != line.sum)
    return broken(segment, "the list of a partition fails its checksum");
  std::vector<PartPoint> list;
  list.reserve(line.points);
  for (const std::byte* at = bytes.data(); list.size() < line.points;) {
    PartPoint point{.index = take_field<Index>(at),
                    .position = take_field<std::uint64_t>(at),
                    .offset = take_field<Offset>(at),
                    .count = take_field<std::uint32_t>(at),
                    .bytes = take_field<std::uint32_t>(at)};
    if (line.point_bytes == part_point_bytes) {
      point.kind = PartPoint::Kind{take_field<std::uint8_t>(at)};
      point.time_ms = take_field<std::uint64_t>(at);
      point.sum = take_field<std::uint64_t>(at);
    }
    const bool is_inside = point.position >= segment.records_start() && point.position < segment.limit() &&
                           point.bytes <= segment.limit() - point.position;
    const bool ascends =
        list.empty() || (point.index >= list.back().index && point.position > list.back().position);
    if (!is_inside || !ascends || point.kind > PartPoint::Kind::record_batch)
      return broken(segment, "the points of a partition contradict each other");
    list.push_back(point);
  }
  return list;
}

}  // namespace

std::string index_name(std::uint64_t segment_number) { return numbered_name(segment_number, index_suffix); }

std::optional<std::uint64_t> segment_number_of_index(std::string_view file) {
  return number_in_name(file, index_suffix);
}

std::vector<PartLine> lines_of(const PartIndex& parts) {
  std::vector<PartLine> lines;
  lines.reserve(parts.lists().size());
  for (const auto& [part, list] : parts.lists()) {
    lines.push_back({.part = part,
                     .points = static_cast<std::uint32_t>(list.size()),
                     .entries = {list.front().index, list.back().index + 1},
                     .offset = list.front().offset,
                     .next = list.back().next()});
  }
  std::ranges::sort(lines, {}, &PartLine::part);
  return lines;
}

std::vector<std::byte> encode_index(const SegmentHeader& segment, const SegmentIndex& index) {
  const PartIndex& parts = index.parts();
  const FrontCounts counts{
      .points = index.points().size(), .parts = parts.lists().size(), .unread = parts.unread().size()};
  std::size_t lists_bytes = 0;
  for (const auto& [part, list] : parts.lists()) lists_bytes += part_point_bytes * list.size();
  const std::string encoded_timestamps = parts.timestamps() ? parts.timestamps()->encode() : "";
  const auto timestamps = std::as_bytes(std::span(encoded_timestamps));
  std::vector<std::byte> bytes(counts.bytes() + lists_bytes + timestamps.size());
  std::byte* at = bytes.data() + index_magic.size();
  const std::uint32_t older_version = parts.is_empty() ? version_without_parts : version_without_timestamps;
  put_field(at, timestamps.empty() ? older_version : index_version);
  put_field(at, static_cast<std::uint32_t>(counts.points));
  put_field(at, static_cast<std::uint64_t>(segment.file));
  put_field(at, segment.number);
  put_field(at, static_cast<std::uint32_t>(counts.parts));
  put_field(at, static_cast<std::uint32_t>(counts.unread));
  put_field(at, std::uint64_t{timestamps.size()});
  put_field(at, timestamps.empty() ? std::uint64_t{0} : sum_of_list(segment, timestamps));
  std::ranges::copy(timestamps, bytes.data() + counts.bytes() + lists_bytes);
  at = bytes.data() + side_header_bytes;
  for (const IndexPoint& point : index.points()) {
    put_field(at, point.index);
    put_field(at, point.position);
    put_field(at, point.offset);
    put_field(at, point.time_ms);
  }
  for (const EntryRun& run : parts.unread()) {
    put_field(at, run.first);
    put_field(at, run.end);
  }
  put_parts(segment, parts, at, bytes.data() + counts.bytes());
  seal_side_file(std::span(bytes).first(counts.bytes()), index_magic);
  return bytes;
}

Result<SegmentIndex> decode_index(const SegmentHeader& segment, std::span<const std::byte> bytes) {
  auto front = decode_index_front(segment, bytes, bytes.size());
  if (!front) return std::unexpected(std::move(front.error()));
  for (const PartLine& line : front->lines) {
    auto list = decode_part_list(segment, line, bytes.subspan(line.list_at, line.list_bytes()));
    if (!list) return std::unexpected(std::move(list.error()));
    front->index.parts().put_list(line.part, *std::move(list));
  }
  if (front->timestamps_bytes > 0) {
    auto timestamps = decode_timestamps(segment, *front, bytes.subspan(front->timestamps_at));
    if (!timestamps) return std::unexpected(std::move(timestamps.error()));
    front->index.parts().put_timestamps(*std::move(timestamps));
  }
  return std::move(front->index);
}

Result<void> write_index(Folder& folder, const SegmentHeader& segment, const SegmentIndex& index) {
  const auto bytes = encode_index(segment, index);
  const Piece piece(bytes);
  return replace_file(folder, index_name(segment.number), {&piece, 1});
}

Result<SegmentIndex> read_index(Folder& folder, const SegmentHeader& segment) {
  const auto bytes = read_file(folder, index_name(segment.number), index_bytes_max);
  if (!bytes) return std::unexpected(bytes.error());
  return decode_index(segment, *bytes);
}

Result<IndexFront> read_index_front(Folder& folder, const SegmentHeader& segment) {
  const auto disk = folder.open(index_name(segment.number));
  if (!disk) return std::unexpected(disk.error());
  const std::uint64_t file_bytes = (*disk)->size();
  if (file_bytes > index_bytes_max) return broken(segment, "it is larger than any index");
  std::vector<std::byte> bytes(side_header_bytes);
  if (const auto read = (*disk)->read(0, bytes); !read) return std::unexpected(read.error());
  bytes.resize(std::min(counts_in(bytes).bytes(), file_bytes));
  if (const auto read = (*disk)->read(0, bytes); !read) return std::unexpected(read.error());
  return decode_index_front(segment, bytes, file_bytes);
}

Result<std::vector<PartPoint>> read_part_list(Folder& folder, const SegmentHeader& segment,
                                              const PartLine& line) {
  const auto disk = folder.open(index_name(segment.number));
  if (!disk) return std::unexpected(disk.error());
  std::vector<std::byte> bytes(line.list_bytes());
  if (const auto read = (*disk)->read(line.list_at, bytes); !read) return std::unexpected(read.error());
  return decode_part_list(segment, line, bytes);
}

Result<TimestampIndex> read_timestamps(Folder& folder, const SegmentHeader& segment,
                                       const IndexFront& front) {
  const auto disk = folder.open(index_name(segment.number));
  if (!disk) return std::unexpected(disk.error());
  std::vector<std::byte> bytes(front.timestamps_bytes);
  if (const auto read = (*disk)->read(front.timestamps_at, bytes); !read)
    return std::unexpected(read.error());
  return decode_timestamps(segment, front, bytes);
}

}  // namespace bellwether::storage

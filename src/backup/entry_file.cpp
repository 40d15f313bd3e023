#include "backup/entry_file.hpp"

#include <algorithm>
#include <array>
#include <cstring>
#include <string_view>
#include <utility>

#include "base/checksum.hpp"
#include "base/little_endian.hpp"
#include "protocol/limits.hpp"
#include "storage/files/file_names.hpp"

namespace bellwether::backup {
namespace {

constexpr std::string_view magic = "BELLWENT";
constexpr std::string_view suffix = ".entries";
constexpr std::uint32_t entries_version = 1;
constexpr std::size_t version_at = 8;
constexpr std::size_t first_at = 16;
constexpr std::size_t sum_at = 24;
// Room for the largest entry, so that each is there as a whole after one more read.
constexpr std::size_t read_bytes = 2 * limits::entry_bytes_max;

}  // namespace

std::string entry_file_name(Index first) { return storage::numbered_name(first, suffix); }

std::vector<std::byte> entry_file_header(Index first) {
  std::vector<std::byte> header(entry_file_header_bytes);
  std::memcpy(header.data(), magic.data(), magic.size());
  store_little_endian(header.data() + version_at, entries_version);
  store_little_endian(header.data() + first_at, first);
  store_little_endian(header.data() + sum_at, Checksum::of(std::span(header).first(sum_at), 0));
  return header;
}

Result<std::vector<Index>> list_entry_files(storage::Folder& folder) {
  const auto names = folder.list();
  if (!names) return std::unexpected(names.error());
  std::vector<Index> found;
  for (const std::string& name : *names) {
    if (const auto first = storage::number_in_name(name, suffix)) found.push_back(*first);
  }
  std::ranges::sort(found);
  return found;
}

Result<EntryFileReader> EntryFileReader::open(storage::Folder& folder, Index first) {
  return open(folder, first, 0);
}

Result<EntryFileReader> EntryFileReader::open(storage::Folder& folder, Index first, std::uint64_t end) {
  auto file = folder.open(entry_file_name(first));
  if (!file) return std::unexpected(std::move(file.error()));
  const std::uint64_t size = (*file)->size();
  EntryFileReader reader(*std::move(file), first, end == 0 ? size : end);
  std::array<std::byte, entry_file_header_bytes> header{};
  const auto read = reader.file_->read(0, header);
  if (!read) return std::unexpected(read.error());
  if (size < header.size() || size < reader.end_) return reader.damaged("it is too short");
  const auto version = load_little_endian<std::uint32_t>(header.data() + version_at);
  const bool is_one = std::memcmp(header.data(), magic.data(), magic.size()) == 0;
  if (is_one && version > entries_version) {
    return failure(std::errc::not_supported,
                   reader.file_->name() + " was written by a later release: use that one's bellwetherctl");
  }
  if (!std::ranges::equal(header, entry_file_header(first))) return reader.damaged("its header is wrong");
  return reader;
}

std::unexpected<Error> EntryFileReader::damaged(const std::string& why) const {
  return failure(std::errc::bad_message, file_->name() + " is damaged at byte " + std::to_string(position_) +
                                             ", where entry " + std::to_string(index_) +
                                             " is expected: " + why);
}

Result<void> EntryFileReader::read_more() {
  const std::size_t count = std::min<std::uint64_t>(read_bytes, end_ - position_);
  const std::shared_ptr<std::byte[]> buffer(new std::byte[count]);
  const auto read = file_->read(position_, std::span(buffer.get(), count));
  if (!read) return std::unexpected(read.error());
  if (*read < count) return damaged("it ends too early");
  ahead_ = Bytes(buffer, std::span(buffer.get(), count));
  return {};
}

Result<EntryPtr> EntryFileReader::next() {
  auto entry = parse_entry(index_, ahead_);
  const bool is_cut = !entry && entry.error().code == std::errc::message_size;
  if (is_cut) {
    if (auto more = read_more(); !more) return std::unexpected(std::move(more.error()));
    entry = parse_entry(index_, ahead_);
  }
  if (!entry) return damaged(entry.error().what);
  const std::size_t size = (*entry)->encoded_bytes;
  ahead_ = ahead_.slice(size, ahead_.size() - size);
  position_ += size;
  index_ += 1;
  return *std::move(entry);
}

}  // namespace bellwether::backup

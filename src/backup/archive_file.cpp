#include "backup/archive_file.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "base/little_endian.hpp"
#include "protocol/limits.hpp"
#include "storage/files/file_names.hpp"

namespace bellwether::backup {
namespace {

// A damaged length yields bytes that decode_chunk() rejects.
Result<Bytes> read_encoded_chunk(storage::Disk& disk, std::uint64_t position) {
  std::array<std::byte, sizeof(std::uint32_t)> length{};
  if (auto read = disk.read(position, length); !read) return std::unexpected(std::move(read.error()));
  const std::size_t size = load_little_endian<std::uint32_t>(length.data()) + storage::section_overhead_bytes;
  std::string bytes(std::min(size, limits::peer_body_bytes_max), '\0');
  const auto filled = disk.read(position, std::as_writable_bytes(std::span(bytes)));
  if (!filled) return std::unexpected(filled.error());
  bytes.resize(*filled);
  return Bytes::of(std::move(bytes));
}

}  // namespace

std::string archive_file_name(const ArchiveFile& file) {
  return storage::numbered_name(file.from + 1, archive_suffix);
}

void count_chunk(ArchiveFile& file, const storage::ArchiveChunk& chunk) {
  file.to = chunk.to;
  file.ballot = storage::ballot_in(chunk.ballots, chunk.to).value_or(Ballot());
  file.usable_at = std::max({file.usable_at, chunk.cleaned_at, chunk.cut.index});
  for (const StoredBatch& batch : chunk.batches) {
    if (batch.part == messages_part) file.messages += batch.count;
  }
}

void count_chunk(ArchiveFile& file, const storage::ArchiveChunk& chunk, const Bytes& encoded) {
  count_chunk(file, chunk);
  file.bytes += encoded.size();
  const auto sum = encoded.span().last(sizeof(std::uint64_t));
  file.chain = add_to_chain(file.chain, load_little_endian<std::uint64_t>(sum.data()));
}

Result<void> read_archive_file(storage::Folder& folder, const ArchiveFile& file, const VisitChunk& visit) {
  const auto disk = folder.open(archive_file_name(file));
  if (!disk) return std::unexpected(disk.error());
  ArchiveFile found{.from = file.from, .to = file.from};
  while (found.bytes < file.bytes) {
    const auto encoded = read_encoded_chunk(**disk, found.bytes);
    if (!encoded) return std::unexpected(encoded.error());
    const auto chunk = storage::decode_chunk(*encoded);
    if (!chunk) {
      return failure(std::errc::bad_message, (*disk)->name() + " is damaged at byte " +
                                                 std::to_string(found.bytes) + ": " + chunk.error().what);
    }
    if (chunk->from != found.to) break;
    count_chunk(found, *chunk, *encoded);
    if (auto visited = visit(*chunk); !visited) return visited;
  }
  if (found.chain == file.chain) return {};
  return failure(std::errc::bad_message,
                 (*disk)->name() + " is not the file that " + contents_name + " lists");
}

}  // namespace bellwether::backup

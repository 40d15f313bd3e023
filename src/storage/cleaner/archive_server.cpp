#include "storage/cleaner/archive_server.hpp"

#include <utility>

namespace bellwether::storage {

Archived ArchiveServer::respond(const Manifest& manifest, const state::LiveTable& newest_table,
                                const FetchArchive& fetch) {
  ArchiveChunk chunk{.from = fetch.from, .to = fetch.from};
  if (fetch.from == fetch.to) {
    chunk.table = newest_table;
    chunk.cut = manifest.cut;
  } else if (auto found = read(manifest, fetch.from, fetch.to)) {
    chunk = *std::move(found);
  }
  return {encode_chunk(chunk)};
}

Result<ArchiveChunk> ArchiveServer::read(const Manifest& manifest, Index from, Index to) {
  // After its last chunk, a member has so long to install the snapshot and to get ahead of the base.
  constexpr std::uint64_t catch_up_ms = 20'000;
  auto chunk = source_.read(manifest, view_.table, view_.settled, from, to, source_.chunk_bytes());
  // A member that retries the same range for ever must not keep the base from moving.
  if (chunk && chunk->to > sent_upto_) {
    sent_upto_ = chunk->to;
    has_reader_until_ms_ = view_.now_ms + catch_up_ms;
  }
  return chunk;
}

}  // namespace bellwether::storage

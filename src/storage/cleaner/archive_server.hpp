// storage/cleaner/archive_server.hpp: serves this member's live batches to other members and to backups
// (docs/internals/retention.md, RT8).
// Threads: the cleaner's.
#pragma once

#include "storage/cleaner/batch_source.hpp"
#include "storage/cleaner/cleaner_view.hpp"

namespace bellwether::storage {

class ArchiveServer {
 public:
  ArchiveServer(BatchSource& source, const CleanerView& view) : source_(source), view_(view) {}

  // A request for an empty range gets `newest_table` and the cut. An unreadable range gets an empty chunk.
  Archived respond(const Manifest& manifest, const state::LiveTable& newest_table, const FetchArchive& fetch);
  // Returns the live batches of at least one entry of (from, to].
  Result<ArchiveChunk> read(const Manifest& manifest, Index from, Index to);
  // Returns true while a member or backup may still need the entries after its snapshot (RT3).
  bool has_recent_reader() const { return view_.now_ms < has_reader_until_ms_; }

 private:
  BatchSource& source_;
  const CleanerView& view_;
  Index sent_upto_ = 0;
  std::uint64_t has_reader_until_ms_ = 0;
};

}  // namespace bellwether::storage

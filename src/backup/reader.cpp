#include "backup/reader.hpp"

#include <algorithm>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "backup/entry_file.hpp"
#include "storage/archive/manifest.hpp"
#include "storage/checkpoint/checkpoint_file.hpp"
#include "storage/files/file_handle.hpp"

namespace bellwether::backup {
Result<Reader> Reader::open(const std::filesystem::path& path) {
  Reader reader(path);
  const auto text = storage::read_whole_file(path / contents_name);
  if (!text && text.error().code == std::errc::no_such_file_or_directory) {
    return failure(text.error().code, path.string() +
                                          " is not a backup, or its first run was interrupted early: " +
                                          "it has no " + contents_name);
  }
  if (!text) return tl::unexpected(text.error());
  auto contents = decode_contents(*text);
  if (!contents)
    return failure(contents.error().code, (path / contents_name).string() + ": " + contents.error().what);
  reader.contents_ = *std::move(contents);
  return reader;
}

Result<replication::SnapshotPtr> Reader::snapshot(Index base) {
  if (base == 0) return replication::SnapshotPtr();
  return storage::read_snapshot(*folder_, no_log, base);
}

Result<void> Reader::for_each_entry(const Stretch& stretch, const VisitEntry& visit) {
  const auto files = list_entry_files(*folder_);
  if (!files) return tl::unexpected(files.error());
  for (Index index = stretch.base; index < stretch.last;) {
    const Index first = index + 1;
    if (!std::ranges::binary_search(*files, first)) {
      return failure(std::errc::bad_message,
                     folder_->name() + " is incomplete: " + entry_file_name(first) + " is missing");
    }
    const bool is_newest = first == contents_.newest_file;
    auto file = is_newest ? EntryFileReader::open(*folder_, first, contents_.newest_end)
                          : EntryFileReader::open(*folder_, first);
    if (!file) return tl::unexpected(std::move(file.error()));
    do {
      const auto entry = file->next();
      if (!entry) return tl::unexpected(entry.error());
      if (auto visited = visit(++index, *entry); !visited) return visited;
    } while (!file->is_at_end() && index < stretch.last);
  }
  return {};
}

Result<void> Reader::read(Index last, const Visitor& visitor, const Progress& progress) {
  std::uint64_t total_bytes = contents_.bytes;
  for (const ArchiveFile& file : contents_.archives) total_bytes += file.bytes;
  std::uint64_t done_bytes = 0;
  const auto count = [&](std::uint64_t bytes) {
    done_bytes += bytes;
    if (progress) progress(static_cast<double>(done_bytes) / static_cast<double>(total_bytes));
  };
  auto file = contents_.archives.begin();
  const auto read_archives_to = [&](Index end) {
    Result<void> done;
    for (; done && file != contents_.archives.end() && file->to <= end; ++file) {
      done = read_archive_file(*folder_, *file, visitor.on_chunk);
      count(file->bytes);
    }
    return done;
  };
  std::uint64_t chain = 0;
  const auto on_entry = [&](Index index, const EntryPtr& entry) {
    chain = add_to_chain(chain, entry->sum);
    count(entry->encoded_bytes);
    return visitor.on_entry(index, entry);
  };

  for (const Stretch& stretch : stretches_of(contents_)) {
    if (stretch.base > last) break;
    auto done = read_archives_to(stretch.base);
    if (done && stretch.base > 0) done = snapshot(stretch.base).and_then(visitor.on_snapshot);
    if (done) done = for_each_entry({stretch.base, std::min(stretch.last, last)}, on_entry);
    if (!done) return done;
  }
  if (last < contents_.last || chain == contents_.chain) return read_archives_to(last);
  return failure(std::errc::bad_message, folder_->name() +
                                             " is damaged: its files are intact, but they are not " +
                                             "the ones that " + contents_name + " lists");
}

bool Reader::lacks_end() {
  const auto lacks = [this](const std::string& name, std::uint64_t bytes) {
    const auto file = folder_->open(name);
    return file ? (*file)->size() < bytes : file.error().code == std::errc::no_such_file_or_directory;
  };
  if (contents_.newest_file > 0 && lacks(entry_file_name(contents_.newest_file), contents_.newest_end))
    return true;
  if (contents_.archives.empty()) return false;
  const ArchiveFile& file = contents_.archives.back();
  return lacks(archive_file_name(file), file.bytes) ||
         (file.snapshot_bytes > 0 && lacks(storage::checkpoint_name(file.to), 0));
}

bool Reader::keep_complete_part(const Progress& progress) {
  if (!lacks_end()) return false;
  const Contents listed = contents_;
  const std::vector<Stretch> stretches = stretches_of(listed);
  // Each file is read to its real end from now on.
  contents_.newest_file = 0;
  Contents kept = contents_;
  kept.last = 0;
  std::uint64_t chain = 0;
  auto stretch = stretches.begin();
  Visitor visitor;
  visitor.on_snapshot = [](const replication::SnapshotPtr&) { return Result<void>(); };
  visitor.on_entry = [&](Index index, const EntryPtr& entry) -> Result<void> {
    chain = add_to_chain(chain, entry->sum);
    while (index > stretch->last) ++stretch;
    if (index < stretch->usable_at) return {};
    kept.last = index;
    kept.chain = chain;
    kept.complete_to_ms = entry->time_ms + 1;
    return {};
  };
  // The read fails where the copy ends.
  static_cast<void>(read(listed.last, visitor, progress));
  std::erase_if(kept.archives, [&](const ArchiveFile& file) { return file.to > kept.last; });
  contents_ = kept.last > 0 ? kept : listed;
  return kept.last > 0;
}

std::uint64_t stored_bytes(const std::filesystem::path& path, const Contents& contents) {
  std::uint64_t bytes = contents.bytes;
  for (const ArchiveFile& file : contents.archives) bytes += file.bytes + file.snapshot_bytes;
  if (contents.base == 0) return bytes;
  std::error_code error;
  const std::uint64_t base_bytes =
      std::filesystem::file_size(path / storage::checkpoint_name(contents.base), error);
  return bytes + (error ? 0 : base_bytes);
}

Result<state::State> state_of(const replication::SnapshotPtr& base) {
  if (!base) return state::State();
  return replication::decoded_state_of(*base);
}

Offset first_kept(const state::Partition& partition, const storage::Cut& cut) {
  return partition.first_kept([&cut](PartitionId id) { return storage::offset_in(cut.dropped, id); });
}

std::uint64_t count_kept(const state::Topics& topics, const state::Topic& topic, const storage::Cut& cut) {
  std::uint64_t count = 0;
  for (const PartitionId id : topic.partitions) {
    const state::Partition& partition = *topics.find(id);
    count += partition.gaps.count(first_kept(partition, cut), partition.next);
  }
  return count;
}

Result<state::State> check(Reader& reader, const Progress& progress, storage::Cut* cut) {
  const Contents& contents = reader.contents();
  if (const auto usable = usable_stretches(contents); !usable) return tl::unexpected(usable.error());
  const Index base = stretches_of(contents).back().base;
  auto state = reader.snapshot(base).and_then(state_of);
  if (!state) return state;
  Reader::Visitor visitor;
  visitor.on_chunk = [cut](const storage::ArchiveChunk& chunk) {
    if (cut != nullptr) cut->raise_to(chunk.cut);
    return Result<void>();
  };
  visitor.on_snapshot = [&](const replication::SnapshotPtr& snapshot) {
    if (cut != nullptr && snapshot->index == contents.base)
      cut->raise_to(storage::manifest_after(snapshot).cut);
    return Result<void>();
  };
  visitor.on_entry = [&](Index index, const EntryPtr& entry) {
    if (index > base) state->apply(index, *entry);
    return Result<void>();
  };
  auto read = reader.read(contents.position(), visitor, progress);
  if (!read) return tl::unexpected(std::move(read.error()));
  if (state->next_offset() == contents.next_offset && state->cluster() == contents.cluster) return state;
  return failure(std::errc::bad_message, std::string(contents_name) + " does not fit the entries beside it");
}

}  // namespace bellwether::backup

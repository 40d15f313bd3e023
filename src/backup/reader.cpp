#include "backup/reader.hpp"

#include <algorithm>
#include <limits>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "backup/entry_file.hpp"
#include "storage/checkpoint/checkpoint_file.hpp"
#include "storage/files/file_handle.hpp"

namespace bellwether::backup {
namespace {

// A stream has no files, so each of its gaps counts as one.
void count_streamed_chunk(Contents& contents, const storage::ArchiveChunk& chunk) {
  if (!contents.has_open_gap()) contents.archives.push_back({.from = chunk.from});
  contents.version = std::max(contents.version, version_for_level(state::retention_level));
  count_chunk(contents.archives.back(), chunk);
  for (const StoredBatch& batch : chunk.batches) contents.archives.back().bytes += packed_bytes_of(batch);
}

}  // namespace

Result<Reader> Reader::open(std::shared_ptr<Stream> stream, const Progress& progress) {
  Reader reader;
  Contents& contents = reader.contents_;
  Surveyor surveyor;
  Visitor visitor;
  visitor.on_chunk = [&](const storage::ArchiveChunk& chunk) {
    count_streamed_chunk(contents, chunk);
    return surveyor.add(chunk);
  };
  visitor.on_snapshot = [&](const replication::SnapshotPtr& found) {
    if (!contents.has_open_gap()) contents.bytes += found->state_bytes();
    count_snapshot(contents, *found);
    return surveyor.add(found);
  };
  visitor.on_entry = [&](Index index, const EntryPtr& entry) {
    count_entry(contents, *entry);
    return surveyor.add(index, *entry);
  };
  if (auto done = stream->read(0, std::numeric_limits<Index>::max(), visitor, progress); !done)
    return std::unexpected(std::move(done.error()));
  stream->describe(contents);
  reader.stream_ = std::move(stream);
  reader.first_survey_ = std::move(surveyor).finish(contents.complete_to_ms);
  return reader;
}

Result<Reader> Reader::open(const std::filesystem::path& path) {
  Reader reader(path);
  const auto text = storage::read_whole_file(path / contents_name);
  if (!text && text.error().code == std::errc::no_such_file_or_directory) {
    return failure(text.error().code, path.string() +
                                          " is not a backup, or its first run was interrupted early: " +
                                          "it has no " + contents_name);
  }
  if (!text) return std::unexpected(text.error());
  auto contents = decode_contents(*text);
  if (!contents)
    return failure(contents.error().code, (path / contents_name).string() + ": " + contents.error().what);
  reader.contents_ = *std::move(contents);
  return reader;
}

Result<replication::SnapshotPtr> Reader::snapshot(Index base) {
  if (base == 0) return replication::SnapshotPtr();
  if (!stream_) return storage::read_snapshot(*folder_, no_log, base);
  replication::SnapshotPtr found;
  Visitor visitor;
  visitor.on_snapshot = [&found](const replication::SnapshotPtr& visited) {
    found = visited;
    return Result<void>();
  };
  return stream_->read(base == contents_.base ? 0 : base, base, visitor, {}).transform([&] { return found; });
}

Result<void> Reader::for_each_entry(const Stretch& stretch, const VisitEntry& visit) {
  if (stream_) return stream_->read(stretch.base + 1, stretch.last, {.on_entry = visit}, {});
  const auto files = list_entry_files(*folder_);
  if (!files) return std::unexpected(files.error());
  for (Index index = stretch.base; index < stretch.last;) {
    const Index first = index + 1;
    if (!std::ranges::binary_search(*files, first)) {
      return failure(std::errc::bad_message,
                     folder_->name() + " is incomplete: " + entry_file_name(first) + " is missing");
    }
    const bool is_newest = first == contents_.newest_file;
    auto file = is_newest ? EntryFileReader::open(*folder_, first, contents_.newest_end)
                          : EntryFileReader::open(*folder_, first);
    if (!file) return std::unexpected(std::move(file.error()));
    do {
      const auto entry = file->next();
      if (!entry) return std::unexpected(entry.error());
      if (auto visited = visit(++index, *entry); !visited) return visited;
    } while (!file->is_at_end() && index < stretch.last);
  }
  return {};
}

Result<void> Reader::read(Index last, const Visitor& visitor, const Progress& progress) {
  if (stream_) return stream_->read(0, last, visitor, progress);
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
  if (stream_ || !lacks_end()) return false;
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

Result<Survey> Reader::survey(const Progress& progress) {
  if (const auto usable = usable_stretches(contents_); !usable) return std::unexpected(usable.error());
  if (first_survey_) return *std::exchange(first_survey_, std::nullopt);
  Surveyor surveyor(stretches_of(contents_).back().base);
  const Visitor visitor{[&](const storage::ArchiveChunk& chunk) { return surveyor.add(chunk); },
                        [&](const replication::SnapshotPtr& found) { return surveyor.add(found); },
                        [&](Index index, const EntryPtr& entry) { return surveyor.add(index, *entry); }};
  return read(contents_.position(), visitor, progress).transform([&] {
    return std::move(surveyor).finish(contents_.complete_to_ms);
  });
}

Result<Survey> check(Reader& reader, const Progress& progress) {
  auto survey = reader.survey(progress);
  if (!survey) return survey;
  const Contents& contents = reader.contents();
  if (survey->state.next_offset() == contents.next_offset && survey->state.cluster() == contents.cluster)
    return survey;
  return failure(std::errc::bad_message, std::string(contents_name) + " does not fit the entries beside it");
}

}  // namespace bellwether::backup

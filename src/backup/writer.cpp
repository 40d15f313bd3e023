#include "backup/writer.hpp"

#include <fcntl.h>
#include <sys/file.h>

#include <algorithm>
#include <cerrno>
#include <variant>
#include <vector>

#include "backup/archive_file.hpp"
#include "backup/entry_file.hpp"
#include "state/state_encoding.hpp"
#include "storage/checkpoint/checkpoint_file.hpp"
#include "storage/files/file_names.hpp"
#include "storage/files/private_directory.hpp"

namespace bellwether::backup {
namespace {

namespace fs = std::filesystem;

constexpr const char* lock_name = "backup.lock";

// The lock comes with the first run, so a folder that has other files and no lock is somebody else's.
Result<void> check_use(const fs::path& path) {
  std::error_code error;
  if (fs::exists(path / lock_name, error)) return {};
  for (const auto& file : fs::directory_iterator(path, error)) {
    if (file.path().filename() == storage::lost_and_found_name) continue;
    return failure(std::errc::file_exists,
                   path.string() + " has other files in it: name a folder of its own for the backup");
  }
  if (error) return failure(error, "cannot look into " + path.string() + ": " + error.message());
  return {};
}

Result<storage::FileHandle> lock_folder(const fs::path& path) {
  auto lock = storage::open_file(path / lock_name, O_RDWR | O_CREAT, 0600);
  if (!lock) return lock;
  if (::flock(lock->get(), LOCK_EX | LOCK_NB) == 0) return lock;
  if (errno != EWOULDBLOCK) return storage::system_failure("lock", path / lock_name);
  return failure(std::errc::device_or_resource_busy,
                 "another backup into " + path.string() + " is running: wait until it is done");
}

}  // namespace

Result<Writer> Writer::open(const fs::path& path) {
  if (std::error_code unknown; !fs::exists(path, unknown)) {
    if (auto made = storage::make_private_directory(path); !made)
      return std::unexpected(std::move(made.error()));
  }
  if (auto ours = check_use(path); !ours) return std::unexpected(std::move(ours.error()));
  auto lock = lock_folder(path);
  if (!lock) return std::unexpected(std::move(lock.error()));
  Writer writer(path, *std::move(lock));
  if (auto read = writer.read_contents(); !read) return std::unexpected(std::move(read.error()));
  if (auto removed = writer.remove_rest(); !removed) return std::unexpected(std::move(removed.error()));
  return writer;
}

Result<void> Writer::read_contents() {
  // A killed run may have left the file's name in the page cache alone.
  if (auto synced = folder_->sync(); !synced) return synced;
  const auto text = storage::read_whole_file(path_ / contents_name);
  if (!text && text.error().code == std::errc::no_such_file_or_directory) return {};
  if (!text) return std::unexpected(text.error());
  auto contents = decode_contents(*text);
  if (!contents)
    return failure(contents.error().code, (path_ / contents_name).string() + ": " + contents.error().what);
  contents_ = *std::move(contents);
  return {};
}

Result<void> Writer::remove_rest_of_gaps() {
  const auto names = folder_->list();
  if (!names) return std::unexpected(names.error());
  for (const std::string& name : *names) {
    const bool is_rest = storage::number_in_name(name, archive_suffix) > contents_.position() ||
                         storage::number_in_name(name, ".checkpoint") > contents_.last ||
                         name.ends_with(".checkpoint.new");
    if (!is_rest) continue;
    if (auto removed = folder_->remove(name); !removed) return removed;
  }
  return {};
}

Result<void> Writer::remove_rest() {
  if (auto removed = remove_rest_of_gaps(); !removed) return removed;
  const auto files = list_entry_files(*folder_);
  if (!files) return std::unexpected(files.error());
  for (const Index first : *files) {
    if (first <= contents_.newest_file) continue;
    if (auto removed = folder_->remove(entry_file_name(first)); !removed) return removed;
  }
  if (contents_.newest_file == 0) return {};
  const fs::path newest = path_ / entry_file_name(contents_.newest_file);
  std::error_code error;
  const std::uint64_t size = fs::file_size(newest, error);
  if (!error && size < contents_.newest_end) {
    return failure(std::errc::bad_message, newest.string() +
                                               " is shorter than it was: the backup is damaged. Begin "
                                               "another one in a new folder");
  }
  if (!error) fs::resize_file(newest, contents_.newest_end, error);
  if (error) return failure(error, "cannot use " + newest.string() + ": " + error.message());
  return {};
}

Result<void> Writer::add_archived(const Bytes& encoded) {
  const auto chunk = storage::decode_chunk(encoded);
  if (!chunk || chunk->from != contents_.position() || chunk->to == chunk->from)
    return failure(std::errc::protocol_error, "a member has sent a damaged or misplaced part of its archive");
  if (chunk->cut.index > chunk->from && contents_.complete_to_ms != 0)
    return failure(std::errc::result_out_of_range, "a member has deleted messages that the backup lacks");
  if (!archive_file_) {
    const ArchiveFile next{.from = chunk->from};
    auto created = folder_->create(archive_file_name(next));
    if (!created) return std::unexpected(std::move(created.error()));
    archive_file_ = *std::move(created);
    contents_.archives.push_back(next);
    contents_.version = std::max(contents_.version, version_for_level(state::retention_level));
  }
  ArchiveFile& file = contents_.archives.back();
  const storage::Piece piece = encoded.span();
  if (auto written = archive_file_->write(file.bytes, {&piece, 1}); !written) return written;
  count_chunk(file, *chunk, encoded);
  return file.bytes < archive_file_bytes ? Result<void>() : commit(contents_.complete_to_ms);
}

Result<void> Writer::shorten_gap() {
  archive_file_.reset();
  contents_.archives.pop_back();
  return commit(contents_.complete_to_ms).and_then([this] { return remove_rest_of_gaps(); });
}

Result<void> Writer::add_base(const SnapshotName& name, const Bytes& state) {
  const auto base = std::make_shared<const replication::Snapshot>(
      replication::Snapshot{.index = name.index, .ballot = name.last_ballot, .state = state});
  auto written = storage::write_checkpoint(*folder_, no_log, storage::BaseCheckpoint{base});
  if (!written) return written;
  count_snapshot(contents_, *base);
  return commit(contents_.complete_to_ms);
}

Result<void> Writer::begin_file() {
  const Index first = contents_.last + 1;
  auto file = folder_->create(entry_file_name(first));
  if (!file) return std::unexpected(std::move(file.error()));
  file_ = *std::move(file);
  const auto header = entry_file_header(first);
  const storage::Piece piece(header);
  contents_.newest_file = first;
  contents_.newest_end = header.size();
  return file_->write(0, {&piece, 1});
}

Result<void> Writer::add(std::span<const EntryPtr> entries) {
  if (entries.empty()) return {};
  const bool follows_gap = !contents_.archives.empty() && contents_.archives.back().to == contents_.last;
  if (contents_.newest_file == 0 || follows_gap || contents_.newest_end >= file_bytes) {
    // The file that is full is never written again, so it is made durable before another one begins.
    if (file_) {
      if (auto kept = commit(contents_.complete_to_ms); !kept) return kept;
    }
    if (auto begun = begin_file(); !begun) return begun;
  }
  if (!file_) {
    auto file = folder_->open(entry_file_name(contents_.newest_file));
    if (!file) return std::unexpected(std::move(file.error()));
    file_ = *std::move(file);
  }
  std::vector<storage::Piece> pieces;
  std::uint64_t bytes = 0;
  for (const EntryPtr& entry : entries) {
    for (const Bytes& piece : entry->encoded) pieces.push_back(piece.span());
    bytes += entry->encoded_bytes;
  }
  if (auto written = file_->write(contents_.newest_end, pieces); !written) return written;
  contents_.newest_end += bytes;
  for (const EntryPtr& entry : entries) count_entry(contents_, *entry);
  return {};
}

Result<void> Writer::commit(std::uint64_t complete_to_ms) {
  if (archive_file_) {
    if (auto synced = std::exchange(archive_file_, nullptr)->sync(); !synced) return synced;
  }
  if (file_) {
    if (auto synced = file_->sync(); !synced) return synced;
  }
  if (auto synced = folder_->sync(); !synced) return synced;
  contents_.complete_to_ms = complete_to_ms;
  return storage::replace_text(*folder_, contents_name, encode_contents(contents_));
}

}  // namespace bellwether::backup

#include "node/file_watch.hpp"

#include <fcntl.h>
#include <sys/stat.h>

#include <chrono>

#include "node/report/exit_status.hpp"
#include "node/report/forced_exit.hpp"
#include "storage/format/segment_format.hpp"

namespace bellwether::node {
namespace {

constexpr std::chrono::seconds files_checked_every{1};

// Any other error, such as a network file system's timeout, is no proof that the file is gone.
bool is_missing_file(const std::filesystem::path& path) {
  std::error_code error;
  return std::filesystem::status(path, error).type() == std::filesystem::file_type::not_found;
}

// Some file systems keep an inode's number only while the file is open, so the number is not remembered.
bool names_other_file(const std::filesystem::path& path, const storage::FileHandle& file) {
  struct stat named {};
  struct stat opened {};
  return ::stat(path.c_str(), &named) == 0 && ::fstat(file.get(), &opened) == 0 &&
         (named.st_ino != opened.st_ino || named.st_dev != opened.st_dev);
}

}  // namespace

FileWatch::FileWatch(const storage::DataDirectory& directory, const storage::LogStore& store)
    : directory_(directory.path()),
      identity_(directory.identity_path()),
      log_(directory.log_path()),
      store_(store) {
  thread_.add([this] { check_repeatedly(); });
}

FileWatch::~FileWatch() {
  thread_.add([this] { check(); });
  thread_.stop();
}

void FileWatch::check_repeatedly() {
  check();
  thread_.add_after(files_checked_every, [this] { check_repeatedly(); });
}

// After this exit status systemd does not restart the node, which could create an empty cluster.
void FileWatch::check() {
  const auto loss = find_loss();
  if (!loss) return;
  force_exit(exit_status::disk_failed, *loss +
                                           " while this node was running, so it stops at once. If the "
                                           "original files still exist, move them back. "
                                           "Otherwise start the node with --rejoin to copy the data from the "
                                           "other members, or restore a backup (docs/troubleshooting.md)");
}

std::optional<std::string> FileWatch::find_loss() {
  for (const auto& path : {directory_, log_, identity_}) {
    if (is_missing_file(path)) return path.string() + " was deleted or moved";
  }
  if (auto loss = find_missing_segment()) return loss;
  return find_replaced_segment();
}

// The segment after the newest one is made ahead of time, and the log will write to it without opening it again.
std::optional<std::string> FileWatch::find_missing_segment() {
  const storage::SegmentNumbers used = store_.segments_in_use();
  seen_segments_.erase(seen_segments_.begin(), seen_segments_.lower_bound(used.oldest));
  seen_segments_.insert(used.newest);
  for (std::uint64_t segment = used.oldest; segment <= used.newest + 1; ++segment) {
    const std::filesystem::path path = path_of(segment);
    if (std::error_code error; std::filesystem::exists(path, error)) {
      seen_segments_.insert(segment);
    } else if (!error && seen_segments_.contains(segment) && is_needed(segment)) {
      return path.string() + " was deleted or moved";
    }
  }
  return std::nullopt;
}

// A copy of a full segment is as good as the original, but a copy of the newest one gets no further writes.
std::optional<std::string> FileWatch::find_replaced_segment() {
  if (names_other_file(path_of(open_segment_), open_file_))
    return path_of(open_segment_).string() + " was replaced by another file";
  const std::uint64_t newest = store_.segments_in_use().newest;
  if (newest == open_segment_) return std::nullopt;
  if (auto file = storage::open_file(path_of(newest), O_PATH)) {
    open_segment_ = newest;
    open_file_ = *std::move(file);
  }
  return std::nullopt;
}

std::filesystem::path FileWatch::path_of(std::uint64_t segment) const {
  return log_ / storage::segment_name(segment);
}

// The log itself may have removed the segment since the check began.
bool FileWatch::is_needed(std::uint64_t segment) const { return segment >= store_.segments_in_use().oldest; }

}  // namespace bellwether::node

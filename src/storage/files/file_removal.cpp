#include "storage/files/file_removal.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <thread>
#include <utility>

#include "protocol/limits.hpp"

namespace bellwether::storage {

namespace {

constexpr std::uint64_t freed_at_once_bytes_max = 512 * limits::kib;
constexpr std::uint64_t removal_step_bytes_min = 64 * limits::kib;
constexpr std::uint64_t steps_per_backlog = 2048;
constexpr std::chrono::milliseconds removal_pause{2};
constexpr std::uint64_t nearly_full_below_bytes = 512 * limits::mib;
// Each pending file takes a descriptor.
constexpr std::size_t pending_files_max = 32;
// The calling thread has other work, such as making the next segment.
constexpr std::chrono::milliseconds queue_wait_max{250};
constexpr int closing_ms_max = 20;

// Linux grants a write lease only if the file has no other descriptor (fcntl(2)). A lease that is broken sends a
// signal, and SIGURG is ignored by default.
bool is_only_descriptor(int file) {
  return ::fcntl(file, F_SETSIG, SIGURG) == 0 && ::fcntl(file, F_SETLEASE, F_WRLCK) == 0 &&
         ::fcntl(file, F_SETLEASE, F_UNLCK) == 0;
}

// The log's reader threads are told to close a segment just before it is removed, and need a moment to do so.
bool wait_until_only_descriptor(int file) {
  for (int waited_ms = 0; !is_only_descriptor(file); ++waited_ms) {
    if (errno != EAGAIN || waited_ms == closing_ms_max) return false;
    std::this_thread::sleep_for(std::chrono::milliseconds(1));  // no event reports a close
  }
  return true;
}

bool is_disk_nearly_full(int file) {
  struct statvfs status {};
  return ::fstatvfs(file, &status) != 0 || status.f_bavail * status.f_frsize < nearly_full_below_bytes;
}

}  // namespace

bool is_unshared_file(const std::filesystem::path& path) {
  const auto file = open_file(path, O_WRONLY | O_NOFOLLOW | O_NONBLOCK, 0);
  struct stat status {};
  return file && ::fstat(file->get(), &status) == 0 && status.st_nlink == 1 &&
         wait_until_only_descriptor(file->get());
}

// A running step uses every member, also `thread_` itself.
FileRemover::~FileRemover() {
  if (thread_) thread_->stop_now();
}

Result<void> FileRemover::remove(const std::filesystem::path& path) {
  auto file = open_file(path, O_WRONLY | O_NOFOLLOW | O_NONBLOCK, 0);
  if (::unlink(path.c_str()) != 0) return system_failure("remove", path);
  struct stat status {};
  if (!file || ::fstat(file->get(), &status) != 0 || status.st_nlink > 0) return {};
  const auto bytes = static_cast<std::uint64_t>(status.st_size);
  if (bytes <= freed_at_once_bytes_max || !wait_until_only_descriptor(file->get())) return {};
  if (is_disk_nearly_full(file->get())) return {};
  // A power cut must not bring the name back with a part of the bytes.
  return sync_directory(path.parent_path()).transform([&] { add({*std::move(file), bytes}); });
}

// A file that finds no place in the queue is closed, which frees it at once.
void FileRemover::add(Pending removed) {
  std::unique_lock lock(mutex_);
  if (!file_freed_.wait_for(lock, queue_wait_max, [this] { return pending_.size() < pending_files_max; }))
    return;
  pending_bytes_ += removed.bytes;
  pending_.push_back(std::move(removed));
  if (!thread_) thread_.emplace();
  if (pending_.size() == 1) thread_->add([this] { shorten_oldest(); });
}

// The steps grow with the pending bytes, to keep up with the log. If the queue is half full all the same, a pause is
// only as long as its step.
void FileRemover::shorten_oldest() {
  using Clock = std::chrono::steady_clock;
  std::unique_lock lock(mutex_);
  Pending& oldest = pending_.front();
  const bool is_behind = pending_.size() >= pending_files_max / 2;
  lock.unlock();
  const Clock::time_point began = Clock::now();
  const bool is_urgent = is_disk_nearly_full(oldest.file.get());
  const std::uint64_t step_bytes = std::max(removal_step_bytes_min, pending_bytes_ / steps_per_backlog);
  std::uint64_t left = is_urgent ? 0 : oldest.bytes - std::min(oldest.bytes, step_bytes);
  // Cutting a block in two would write it again.
  left -= left % removal_step_bytes_min;
  if (::ftruncate(oldest.file.get(), static_cast<off_t>(left)) != 0) left = 0;
  pending_bytes_ -= std::exchange(oldest.bytes, left) - left;
  const Clock::duration pause = is_behind ? Clock::now() - began : removal_pause;
  std::this_thread::sleep_for(pause);  // The pause leaves the disk to the log.

  lock.lock();
  if (left == 0) {
    pending_.pop_front();
    file_freed_.notify_one();
  }
  if (!pending_.empty()) thread_->add([this] { shorten_oldest(); });
}

}  // namespace bellwether::storage

#include "storage/file_removal.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <thread>

#include "storage/file_handle.hpp"

namespace bellwether::storage {

namespace {

constexpr off_t removal_step_bytes = off_t{256} * 1024;
// The calling thread has other work, such as making the next segment.
constexpr std::chrono::milliseconds removal_time_max{250};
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

// Each step is followed by a pause of its own length. The steps grow while they are behind schedule, because closing
// the file frees all the rest at once.
void shorten_in_steps(int file, off_t bytes) {
  const auto deadline = std::chrono::steady_clock::now() + removal_time_max;
  for (off_t left = bytes;;) {
    const auto began = std::chrono::steady_clock::now();
    const auto time_left = std::chrono::duration_cast<std::chrono::milliseconds>(deadline - began);
    left = std::min<off_t>(left - removal_step_bytes, bytes * time_left / removal_time_max);
    // Cutting a block in two would write it again.
    left -= left % removal_step_bytes;
    if (left <= 0 || ::ftruncate(file, left) != 0) return;
    const auto ended = std::chrono::steady_clock::now();
    std::this_thread::sleep_until(std::min(deadline, ended + (ended - began)));
  }
}

}  // namespace

Result<void> remove_file_in_steps(const std::filesystem::path& path) {
  const auto file = open_file(path, O_WRONLY | O_NOFOLLOW | O_NONBLOCK, 0);
  if (::unlink(path.c_str()) != 0) return system_failure("remove", path);
  struct stat status {};
  if (!file || ::fstat(file->get(), &status) != 0 || status.st_size <= 2 * removal_step_bytes) return {};
  if (status.st_nlink > 0 || !wait_until_only_descriptor(file->get())) return {};
  // A power cut must not bring the name back with a part of the bytes.
  return sync_directory(path.parent_path()).map([&] { shorten_in_steps(file->get(), status.st_size); });
}

}  // namespace bellwether::storage

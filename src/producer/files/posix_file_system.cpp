#include "producer/files/posix_file_system.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <ctime>
#include <filesystem>

#include "producer/files/patterns.hpp"
#include "producer/files/rotated_names.hpp"

namespace bellwether::producer::files {
namespace {

std::unexpected<Error> last_error() {
  const std::error_code code(errno, std::generic_category());
  return failure(code, code.message());
}

std::string kind_of(mode_t mode) {
  if (S_ISREG(mode)) return {};
  if (S_ISDIR(mode)) return "a directory";
  if (S_ISFIFO(mode)) return "a FIFO";
  if (S_ISSOCK(mode)) return "a socket";
  return "a device";
}

std::int64_t nanoseconds_of(const statx_timestamp& time) {
  constexpr std::int64_t ns_per_s = 1'000'000'000;
  return time.tv_sec * ns_per_s + time.tv_nsec;
}

Result<FileInfo> info_of(int descriptor, const char* path, int flags) {
  struct statx status {};
  if (::statx(descriptor, path, flags | AT_NO_AUTOMOUNT, STATX_BASIC_STATS | STATX_BTIME, &status) != 0)
    return last_error();
  const bool has_birth = (status.stx_mask & STATX_BTIME) != 0;
  return FileInfo{{makedev(status.stx_dev_major, status.stx_dev_minor), status.stx_ino},
                  kind_of(status.stx_mode),
                  status.stx_size,
                  nanoseconds_of(status.stx_mtime),
                  has_birth ? static_cast<std::uint64_t>(nanoseconds_of(status.stx_btime)) : 0};
}

class PosixFile : public OpenFile {
 public:
  explicit PosixFile(int descriptor) : descriptor_(descriptor) {}
  ~PosixFile() override { ::close(descriptor_); }
  PosixFile(const PosixFile&) = delete;
  PosixFile& operator=(const PosixFile&) = delete;

  Result<FileInfo> info() const override { return info_of(descriptor_, "", AT_EMPTY_PATH); }

  bool is_deleted() const override {
    struct stat status {};
    return ::fstat(descriptor_, &status) == 0 && status.st_nlink == 0;
  }

  Result<std::size_t> read(std::uint64_t offset, std::span<std::byte> into) const override {
    std::size_t done = 0;
    while (done < into.size()) {
      const ssize_t bytes =
          ::pread(descriptor_, into.data() + done, into.size() - done, static_cast<off_t>(offset + done));
      if (bytes < 0 && errno == EINTR) continue;
      if (bytes < 0) return last_error();
      if (bytes == 0) break;
      done += static_cast<std::size_t>(bytes);
    }
    return done;
  }

  bool is_hole(std::uint64_t from, std::uint64_t to) const override {
    const off_t data = ::lseek(descriptor_, static_cast<off_t>(from), SEEK_DATA);
    return data < 0 ? errno == ENXIO : static_cast<std::uint64_t>(data) >= to;
  }

  void start_sync() const override { ::sync_file_range(descriptor_, 0, 0, SYNC_FILE_RANGE_WRITE); }

  Result<void> sync() const override {
    if (::fsync(descriptor_) == 0) return {};
    // Some file systems report EBADF for a descriptor that is only open for reading.
    if (errno == EINVAL || errno == EROFS || errno == ENOTSUP || errno == ENOSYS || errno == EBADF) return {};
    return last_error();
  }

 private:
  int descriptor_;
};

}  // namespace

std::vector<std::string> PosixFileSystem::matches(const std::string& pattern) {
  if (!has_wildcard(pattern)) return {pattern};
  return expand_pattern(pattern);
}

std::string PosixFileSystem::resolved(const std::string& path) {
  std::error_code error;
  const std::filesystem::path real = std::filesystem::canonical(path, error);
  return error ? path : real.string();
}

std::vector<std::string> PosixFileSystem::names_in(const std::string& folder) {
  std::error_code error;
  std::vector<std::string> names;
  for (std::filesystem::directory_iterator at(folder, error), end; !error && at != end; at.increment(error))
    names.push_back(at->path().filename().string());
  return names;
}

std::vector<std::string> PosixFileSystem::folders_in(const std::string& folder) {
  std::error_code error;
  std::vector<std::string> names;
  for (std::filesystem::directory_iterator at(folder, error), end; !error && at != end; at.increment(error)) {
    std::error_code ignored;
    if (at->is_directory(ignored)) names.push_back(at->path().filename().string());
  }
  return names;
}

// The kernel stamps files with the coarse clock.
std::int64_t PosixFileSystem::now_ns() {
  timespec now{};
  ::clock_gettime(CLOCK_REALTIME_COARSE, &now);
  return std::chrono::nanoseconds(std::chrono::seconds(now.tv_sec)).count() + now.tv_nsec;
}

Result<FileInfo> PosixFileSystem::info(const std::string& path) { return info_of(AT_FDCWD, path.c_str(), 0); }

// A FIFO that has taken the name meanwhile must not hold up anything.
Result<std::unique_ptr<OpenFile>> PosixFileSystem::open(const std::string& path) {
  const int descriptor = ::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
  if (descriptor < 0) return last_error();
  auto file = std::make_unique<PosixFile>(descriptor);
  const Result<FileInfo> info = file->info();
  if (!info) return std::unexpected(info.error());
  if (!info->not_a_file.empty()) return failure(std::errc::invalid_argument, "it is " + info->not_a_file);
  return file;
}

Result<void> PosixFileSystem::sync_folder(const std::string& folder) {
  const int descriptor = ::open(folder.c_str(), O_RDONLY | O_CLOEXEC | O_DIRECTORY);
  if (descriptor >= 0) return PosixFile(descriptor).sync();
  if (errno == ENOENT || errno == EACCES) return {};
  return last_error();
}

}  // namespace bellwether::producer::files

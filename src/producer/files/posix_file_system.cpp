#include "producer/files/posix_file_system.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>

#include "producer/files/patterns.hpp"
#include "producer/files/rotated_names.hpp"

namespace bellwether::producer::files {
namespace {

tl::unexpected<Error> last_error() {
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

FileInfo info_of(const struct stat& status) {
  constexpr std::int64_t ns_per_s = 1'000'000'000;
  return {{status.st_dev, status.st_ino},
          kind_of(status.st_mode),
          static_cast<std::uint64_t>(status.st_size),
          status.st_mtim.tv_sec * ns_per_s + status.st_mtim.tv_nsec};
}

class PosixFile : public OpenFile {
 public:
  explicit PosixFile(int descriptor) : descriptor_(descriptor) {}
  ~PosixFile() override { ::close(descriptor_); }
  PosixFile(const PosixFile&) = delete;
  PosixFile& operator=(const PosixFile&) = delete;

  Result<FileInfo> info() const override {
    struct stat status {};
    if (::fstat(descriptor_, &status) != 0) return last_error();
    return info_of(status);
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

Result<FileInfo> PosixFileSystem::info(const std::string& path) {
  struct stat status {};
  if (::stat(path.c_str(), &status) != 0) return last_error();
  return info_of(status);
}

// A FIFO that has taken the name meanwhile must not hold up anything.
Result<std::unique_ptr<OpenFile>> PosixFileSystem::open(const std::string& path) {
  const int descriptor = ::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
  if (descriptor < 0) return last_error();
  auto file = std::make_unique<PosixFile>(descriptor);
  const Result<FileInfo> info = file->info();
  if (!info) return tl::unexpected(info.error());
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

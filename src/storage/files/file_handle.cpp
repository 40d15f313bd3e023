#include "storage/files/file_handle.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <array>
#include <cerrno>

namespace bellwether::storage {
FileHandle& FileHandle::operator=(FileHandle&& other) noexcept {
  std::swap(descriptor_, other.descriptor_);
  return *this;
}

FileHandle::~FileHandle() {
  if (descriptor_ >= 0) ::close(descriptor_);
}

std::unexpected<Error> system_failure(std::string_view action, const std::filesystem::path& path) {
  const std::error_code code(errno, std::generic_category());
  return failure(code, "cannot " + std::string(action) + " " + path.string() + ": " + code.message());
}

Result<FileHandle> open_file(const std::filesystem::path& path, int flags, mode_t mode) {
  const int descriptor = ::open(path.c_str(), flags | O_CLOEXEC, mode);
  if (descriptor < 0) return system_failure("open", path);
  return FileHandle(descriptor);
}

Result<void> sync_directory(const std::filesystem::path& directory) {
  const auto handle = open_file(directory.empty() ? "." : directory, O_RDONLY | O_DIRECTORY);
  if (!handle) return std::unexpected(handle.error());
  if (::fsync(handle->get()) != 0) return system_failure("sync", directory);
  return {};
}

Result<std::string> read_whole_file(const std::filesystem::path& path) {
  const auto file = open_file(path, O_RDONLY);
  if (!file) return std::unexpected(file.error());
  std::string text;
  std::array<char, 4096> part;
  for (;;) {
    const ssize_t count = ::read(file->get(), part.data(), part.size());
    if (count < 0 && errno == EINTR) continue;
    if (count < 0) return system_failure("read", path);
    if (count == 0) return text;
    text.append(part.data(), static_cast<std::size_t>(count));
  }
}

}  // namespace bellwether::storage

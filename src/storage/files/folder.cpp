#include "storage/files/folder.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <utility>

#include "storage/files/log_error.hpp"
#include "storage/files/staged_file.hpp"

namespace bellwether::storage {

bool is_no_room(const std::error_code& error) {
  return error == std::errc::no_space_on_device || error == std::error_code(EDQUOT, std::generic_category());
}

// ext4 and XFS answer EROFS or EUCLEAN once they have given up their own metadata; a device that was pulled out ENXIO or
// ENODEV.
bool is_disk_failure(const std::error_code& error) {
  constexpr std::array codes{EIO, EROFS, EUCLEAN, ENXIO, ENODEV};
  return error == LogError::disk_failed || std::ranges::any_of(codes, [&](int code) {
           return error == std::error_code(code, std::generic_category());
         });
}

Error as_disk_failure(Error error) {
  error.code = LogError::disk_failed;
  return error;
}

Result<void> replace_file(Folder& folder, const std::string& file, std::span<const Piece> pieces) {
  auto staged = StagedFile::create(folder, file);
  if (!staged) return std::unexpected(std::move(staged.error()));
  if (auto written = staged->append(pieces); !written) return written;
  return staged->commit();
}

Result<std::vector<std::byte>> read_file(Folder& folder, const std::string& file, std::uint64_t bytes_max) {
  const auto disk = folder.open(file);
  if (!disk) return std::unexpected(disk.error());
  if ((*disk)->size() > bytes_max)
    return failure(std::errc::file_too_large, (*disk)->name() + " is too large");
  std::vector<std::byte> bytes((*disk)->size());
  const auto filled = (*disk)->read(0, bytes);
  if (!filled) return std::unexpected(filled.error());
  bytes.resize(*filled);
  return bytes;
}

Result<std::optional<std::string>> read_text(Folder& folder, const std::string& file) {
  constexpr std::uint64_t bytes_max = 1024 * 1024;
  if (auto synced = folder.sync(); !synced) return std::unexpected(std::move(synced.error()));
  const auto bytes = read_file(folder, file, bytes_max);
  if (bytes) return std::string(reinterpret_cast<const char*>(bytes->data()), bytes->size());
  if (bytes.error().code == std::errc::no_such_file_or_directory) return std::nullopt;
  return std::unexpected(bytes.error());
}

Result<void> replace_text(Folder& folder, const std::string& file, std::string_view text) {
  const Piece piece = std::as_bytes(std::span(text));
  return replace_file(folder, file, {&piece, 1});
}

}  // namespace bellwether::storage

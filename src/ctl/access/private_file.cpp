#include "ctl/access/private_file.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <string>

#include "storage/files/file_handle.hpp"

namespace bellwether::ctl {
namespace {

std::filesystem::path without_links(const std::filesystem::path& named) {
  std::error_code error;
  std::filesystem::path path =
      std::filesystem::weakly_canonical(std::filesystem::absolute(named, error), error);
  return error ? named : path;
}

// Some file systems refuse every chown() and chmod(), so this function makes no call that would change nothing.
bool copy_owner_and_mode(const struct stat& model, int file) {
  struct stat own {};
  if (::fstat(file, &own) != 0) return false;
  const bool has_owner = own.st_uid == model.st_uid && own.st_gid == model.st_gid;
  return (has_owner || ::fchown(file, model.st_uid, model.st_gid) == 0) &&
         (own.st_mode == model.st_mode || ::fchmod(file, model.st_mode & ALLPERMS) == 0);
}

tl::unexpected<Error> file_failure(const std::filesystem::path& path, std::string_view action) {
  const std::error_code why(errno, std::generic_category());
  return failure(why, path.string() + " cannot be " + std::string(action) + ": " + why.message());
}

Result<void> write_new_file(const std::filesystem::path& path, std::string_view text,
                            const struct stat* model) {
  const storage::FileHandle file(
      ::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, S_IRUSR | S_IWUSR));
  if (file.get() < 0) return file_failure(path, "written");
  // A short write sets no error code.
  errno = ENOSPC;
  if ((model == nullptr || copy_owner_and_mode(*model, file.get())) &&
      ::write(file.get(), text.data(), text.size()) == std::ssize(text) && ::fsync(file.get()) == 0)
    return {};
  auto failed = file_failure(path, "written");
  ::unlink(path.c_str());
  return failed;
}

// Some network file systems cannot sync a folder, and a drop folder cannot be opened. The file is in place anyway.
Result<void> sync_folder_of(const std::filesystem::path& path) {
  auto synced = storage::sync_directory(path.parent_path());
  if (synced || synced.error().code == std::errc::invalid_argument ||
      synced.error().code == std::errc::not_supported || synced.error().code == std::errc::permission_denied)
    return {};
  return failure(synced.error().code,
                 path.string() + " was written, but may not survive a power cut: " + synced.error().what);
}

}  // namespace

Result<void> create_private_file(const std::filesystem::path& path, std::string_view text) {
  return write_new_file(path, text, nullptr).and_then([&] { return sync_folder_of(without_links(path)); });
}

std::filesystem::path staging_path(const std::filesystem::path& named) {
  return without_links(named) += ".new";
}

Result<void> replace_private_file(const std::filesystem::path& named, std::string_view text) {
  const std::filesystem::path path = without_links(named);
  const std::filesystem::path staged = staging_path(path);
  struct stat before {};
  const bool is_readable = ::access(path.c_str(), R_OK) == 0 && ::stat(path.c_str(), &before) == 0;
  auto written = write_new_file(staged, text, is_readable ? &before : nullptr);
  if (!written && written.error().code == std::errc::file_exists)
    written.error().what =
        staged.string() + " is left over from an interrupted command: remove it, and run this again";
  if (!written) return written;
  if (::rename(staged.c_str(), path.c_str()) == 0) return sync_folder_of(path);
  auto failed = file_failure(path, "replaced");
  ::unlink(staged.c_str());
  return failed;
}

}  // namespace bellwether::ctl

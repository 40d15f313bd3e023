#include "ctl/access/private_file.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <string>

#include "storage/files/file_handle.hpp"

namespace bellwether::ctl {
namespace {

// Some file systems refuse every chown() and chmod(), so this function makes no call that would change nothing.
bool copy_owner_and_mode(const struct stat& model, int file) {
  struct stat own {};
  if (::fstat(file, &own) != 0) return false;
  const bool has_owner = own.st_uid == model.st_uid && own.st_gid == model.st_gid;
  return (has_owner || ::fchown(file, model.st_uid, model.st_gid) == 0) &&
         (own.st_mode == model.st_mode || ::fchmod(file, model.st_mode & ALLPERMS) == 0);
}

std::unexpected<Error> file_failure(const std::filesystem::path& path, std::string_view action) {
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
  auto synced = storage::sync_directory(path.has_parent_path() ? path.parent_path() : ".");
  if (synced || synced.error().code == std::errc::invalid_argument ||
      synced.error().code == std::errc::not_supported || synced.error().code == std::errc::permission_denied)
    return {};
  return failure(synced.error().code,
                 path.string() + " was written, but may not survive a power cut: " + synced.error().what);
}

Result<void> replace_by_staged_file(const std::filesystem::path& path, std::string_view text,
                                    const struct stat* model) {
  const std::filesystem::path staged = staging_path(path);
  auto written = write_new_file(staged, text, model);
  if (!written && written.error().code == std::errc::file_exists)
    written.error().what =
        staged.string() + " is left over from an interrupted command: remove it, and run this again";
  if (!written) return written;
  if (::rename(staged.c_str(), path.c_str()) == 0) return sync_folder_of(path);
  auto failed = file_failure(path, "replaced");
  ::unlink(staged.c_str());
  return failed;
}

}  // namespace

Result<void> create_private_file(const std::filesystem::path& path, std::string_view text) {
  return write_new_file(path, text, nullptr).and_then([&] { return sync_folder_of(path); });
}

std::filesystem::path staging_path(std::filesystem::path path) { return path += ".new"; }

Result<void> replace_private_file(const std::filesystem::path& path, std::string_view text) {
  return replace_by_staged_file(path, text, nullptr);
}

Result<void> rewrite_private_file(const std::filesystem::path& named, std::string_view text) {
  struct stat before {};
  if (::stat(named.c_str(), &before) != 0) return file_failure(named, "replaced");
  // Renaming over a name such as /dev/stdin would destroy that name, and store the text where nobody looks for it.
  if (!S_ISREG(before.st_mode))
    return failure(std::errc::invalid_argument,
                   named.string() + " cannot be replaced, because it is not a regular file");
  std::error_code error;
  const std::filesystem::path path = std::filesystem::canonical(named, error);
  if (error) return failure(error, named.string() + " cannot be replaced: " + error.message());
  return replace_by_staged_file(path, text, &before);
}

}  // namespace bellwether::ctl

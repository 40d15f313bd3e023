#include "storage/files/private_directory.hpp"

#include <sys/stat.h>

#include <cerrno>

#include "storage/files/file_handle.hpp"

namespace bellwether::storage {
namespace {

Result<void> make_parents(const std::filesystem::path& path) {
  std::error_code error;
  if (path.empty() || std::filesystem::exists(path, error)) return {};
  if (auto made = make_parents(path.parent_path()); !made) return made;
  std::filesystem::create_directory(path, error);
  if (error) return failure(error, "cannot create " + path.string() + ": " + error.message());
  return sync_directory(path.parent_path());
}

}  // namespace

Result<void> make_private_directory(const std::filesystem::path& path) {
  // The parent_path() of "a/" and of "a/." is the directory itself.
  const bool names_its_parent = !path.has_filename() || path.filename() == ".";
  if (names_its_parent && path.has_relative_path() && path.has_parent_path())
    return make_private_directory(path.parent_path());
  if (auto made = make_parents(path.parent_path()); !made) return made;
  if (::mkdir(path.c_str(), 0700) != 0 && errno != EEXIST) return system_failure("create", path);
  // A directory that exists is synced, too, because its creator may have been killed before that. If this user may not read the
  // parent, another user has created the directory.
  auto synced = sync_directory(path.parent_path());
  if (!synced && synced.error().code == std::errc::permission_denied) return {};
  return synced;
}

}  // namespace bellwether::storage

#include "settings/data_owner.hpp"

#include <fcntl.h>
#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdlib>
#include <vector>

#include "settings/shell_word.hpp"

namespace bellwether::settings {
namespace {

namespace fs = std::filesystem;

constexpr uid_t root_user = 0;

// Other names, such as lost+found, say nothing about the node's user.
std::vector<fs::path> files_of_node(const fs::path& directory) {
  std::vector<fs::path> paths;
  for (const char* name : {"identity.json", "rejoin.json", "log", "lock"}) paths.push_back(directory / name);
  std::error_code error;
  for (fs::directory_iterator at(directory / "log", error), end; !error && at != end; at.increment(error))
    paths.push_back(at->path());
  return paths;
}

bool belongs_to(const fs::path& path, uid_t user) {
  const auto owner = owner_of(path);
  return owner && owner->user == user;
}

// An unused directory is reserved for its owner if that is a service account, and nobody else may write to it.
// A person's directory is not, because people mount theirs into containers that run as root.
bool is_reserved(const struct stat& directory) {
  // These are the usual UID_MIN and UID_MAX of login.defs(5).
  const bool is_person = directory.st_uid >= 1000 && directory.st_uid <= 60'000;
  return !is_person && (directory.st_mode & (S_IWGRP | S_IWOTH)) == 0;
}

// Some file systems give every new file the same owner, as NFS does with root_squash. The probe has no name
// where the file system allows that.
bool new_files_belong_to(const fs::path& directory, uid_t user) {
  int probe = ::open(directory.c_str(), O_TMPFILE | O_WRONLY | O_CLOEXEC, 0600);
  std::string name;
  if (probe < 0) {
    name = directory / "owner-XXXXXX";
    probe = ::mkostemp(name.data(), O_CLOEXEC);
  }
  if (probe < 0) return false;
  struct stat status {};
  const bool belongs = ::fstat(probe, &status) == 0 && status.st_uid == user;
  ::close(probe);
  if (!name.empty()) ::unlink(name.c_str());
  return belongs;
}

bool is_denied(const fs::path& path) {
  std::error_code unknown;
  const int needed = R_OK | W_OK | (fs::is_directory(path, unknown) ? X_OK : 0);
  return ::faccessat(AT_FDCWD, path.c_str(), needed, AT_EACCESS) != 0 && errno == EACCES;
}

// `chown -R` does not follow a symbolic link, so advice names the link's target.
fs::path without_links(const fs::path& path) {
  std::error_code error;
  const fs::path absolute = fs::absolute(path, error);
  const fs::path resolved = fs::weakly_canonical(absolute, error);
  return error ? absolute : resolved;
}

std::string other_owner_in_words(uid_t owner) {
  return " belongs to the user " + user_name(owner) + ", but this program runs as " + user_name(::geteuid());
}

std::string chown_command(const fs::path& directory) {
  return "chown -R " + user_name(::geteuid()) + " " + shell_word(without_links(directory));
}

std::string advice_on_parent(const fs::path& directory) {
  fs::path parent = without_links(directory);
  while (!owner_of(parent) && parent.has_relative_path()) parent = parent.parent_path();
  if (!is_denied(parent)) return {};
  const std::string user = user_name(::geteuid());
  const std::string cause = ". This program runs as " + user + ", who may not ";
  if (!owner_of(parent / "."))
    return cause + "enter " + parent.string() + ". Run it as the node's user, or choose another --data-dir";
  return cause + "write to " + parent.string() +
         ". Choose another --data-dir, or create this one as root: install -d -m 700 -o " + user + " " +
         shell_word(directory);
}

}  // namespace

// A node also reads files on the thread that calls its identity providers, and getpwuid() is not thread-safe.
std::string user_name(uid_t user) {
  std::array<char, 4096> strings{};
  passwd entry{};
  passwd* found = nullptr;
  ::getpwuid_r(user, &entry, strings.data(), strings.size(), &found);
  return found == nullptr ? std::to_string(user) : std::string(found->pw_name);
}

std::optional<FileOwner> owner_of(const fs::path& path) {
  struct stat status {};
  if (::stat(path.c_str(), &status) != 0) return std::nullopt;
  return FileOwner{status.st_uid, status.st_gid};
}

std::optional<FileOwner> owner_of_data(const fs::path& directory) {
  for (const fs::path& path : files_of_node(directory)) {
    // Root gives files to this owner, so a symbolic link must not be able to name somebody else.
    struct stat status {};
    if (::lstat(path.c_str(), &status) == 0 && status.st_uid != root_user)
      return FileOwner{status.st_uid, status.st_gid};
  }
  return std::nullopt;
}

Result<void> check_data_owner(const fs::path& directory) {
  const uid_t self = ::geteuid();
  struct stat status {};
  if (::stat(directory.c_str(), &status) != 0 || !S_ISDIR(status.st_mode)) return {};
  // A volume of root is shared by its permissions. Kubernetes' fsGroup renews those when a pod's user changes.
  if (self != root_user && status.st_uid == root_user) return {};
  // A user whose node has run here before may continue.
  const auto is_own = [self](const fs::path& path) { return belongs_to(path, self); };
  if (std::ranges::any_of(files_of_node(directory), is_own)) return {};
  const auto of_data = owner_of_data(directory);
  if (!of_data && !is_reserved(status)) return {};
  const uid_t owner = of_data ? of_data->user : status.st_uid;
  if (owner == self || new_files_belong_to(directory, owner)) return {};
  return failure(std::errc::permission_denied,
                 "the data directory " + directory.string() + other_owner_in_words(owner) +
                     ", whose files the owner could not open. Nothing was changed. Run it as " +
                     user_name(owner) +
                     ", by its service or with sudo -u; or change the node's user for good: " +
                     chown_command(directory));
}

std::string with_permission_advice(const std::string& message, const fs::path& directory) {
  if (message.find(std::generic_category().message(EACCES)) == std::string::npos) return message;
  if (!owner_of(directory)) return message + advice_on_parent(directory);
  std::vector<fs::path> paths = files_of_node(directory);
  paths.insert(paths.begin(), directory);
  for (const fs::path& path : paths) {
    const auto owner = owner_of(path);
    if (!owner || !is_denied(path)) continue;
    if (owner->user == ::geteuid())
      return message + ". The mode of " + path.string() + " locks out its owner: chmod -R u+rwX " +
             shell_word(directory);
    return message + ". " + path.string() + other_owner_in_words(owner->user) +
           ". If that is the node's usual user, run as root: " + chown_command(directory);
  }
  return message + ". This program runs as " + user_name(::geteuid()) +
         ": check the file's owner and mode, and the rules of SELinux or AppArmor";
}

}  // namespace bellwether::settings

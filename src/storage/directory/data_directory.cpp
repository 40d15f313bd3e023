#include "storage/directory/data_directory.hpp"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <utility>

#include "storage/directory/identity_file.hpp"
#include "storage/files/folder.hpp"
#include "storage/files/posix_folder.hpp"
#include "storage/files/private_directory.hpp"

namespace bellwether::storage {
namespace {

namespace fs = std::filesystem;

constexpr const char* identity_name = "identity.json";
constexpr const char* rejoin_name = "rejoin.json";

// Without a trailing slash, so that its name and its parent are what they look like.
Result<fs::path> clean_path(const fs::path& path) {
  std::error_code error;
  fs::path clean = fs::absolute(path, error).lexically_normal();
  if (error) return failure(error, "cannot use " + path.string() + " as data directory: " + error.message());
  return clean.has_filename() ? clean : clean.parent_path();
}

std::unexpected<Error> in_use(const fs::path& directory) {
  const auto holder = read_whole_file(directory / "lock");
  const std::string who =
      holder && !holder->empty() ? " by process " + *holder : std::string(" by another process");
  return failure(std::errc::device_or_resource_busy,
                 "the data directory " + directory.string() + " is in use" + who +
                     "; stop that one first. A second node on this machine needs its own --myport, and its "
                     "own --data-dir if you set one");
}

// For a message to a person: a full disk must not keep a node from its log for it. The block that is there stays.
Result<void> write_process_id(const FileHandle& lock, const fs::path& path) {
  const std::string text = std::to_string(::getpid());
  const bool written = ::pwrite(lock.get(), text.data(), text.size(), 0) >= 0 &&
                       ::ftruncate(lock.get(), static_cast<off_t>(text.size())) == 0;
  if (written || is_no_room(std::error_code(errno, std::generic_category()))) return {};
  return system_failure("write", path);
}

// Whether `path` still is the file that was opened: set_aside of another process may have renamed its
// directory between our open and our lock.
bool is_same_file(const FileHandle& file, const fs::path& path) {
  struct stat opened {};
  struct stat named {};
  if (::fstat(file.get(), &opened) != 0 || ::stat(path.c_str(), &named) != 0) return false;
  return opened.st_dev == named.st_dev && opened.st_ino == named.st_ino;
}

Result<FileHandle> lock_directory(const fs::path& directory) {
  const fs::path path = directory / "lock";
  auto lock = open_file(path, O_RDWR | O_CREAT, 0600);
  if (!lock) return lock;
  if (::flock(lock->get(), LOCK_EX | LOCK_NB) != 0) {
    if (errno == EWOULDBLOCK) return in_use(directory);
    return system_failure("lock", path);
  }
  if (!is_same_file(*lock, path)) return in_use(directory);
  if (auto written = write_process_id(*lock, path); !written)
    return std::unexpected(std::move(written.error()));
  return lock;
}

Result<fs::path> free_name(const fs::path& wanted) {
  std::error_code error;
  fs::path name = wanted;
  for (int attempt = 2; fs::exists(name, error); ++attempt)
    name = wanted.string() + "." + std::to_string(attempt);
  if (error) return failure(error, "cannot look for " + name.string() + ": " + error.message());
  return name;
}

std::unexpected<Error> cannot_tell(const fs::path& file, const Error& why) {
  return failure(why.code, "cannot read this node's identity from " + file.string() + ": " + why.what);
}

template <typename Decoded>
Result<std::optional<Decoded>> read_sealed(const fs::path& directory, const std::string& file,
                                           Result<Decoded> (*decode)(std::string_view)) {
  PosixFolder folder(directory);
  const auto text = read_text(folder, file);
  if (!text) return std::unexpected(text.error());
  if (!*text) return std::nullopt;
  auto decoded = decode(**text);
  if (decoded) return *std::move(decoded);
  return cannot_tell(directory / file, decoded.error());
}

Result<bool> is_there(const fs::path& path) {
  std::error_code error;
  const bool there = fs::exists(path, error);
  if (error) return failure(error, "cannot look for " + path.string() + ": " + error.message());
  return there;
}

// Never over something that was moved before.
Result<void> move_if_there(const fs::path& from, const fs::path& to) {
  const auto is_to_move = is_there(from);
  if (!is_to_move) return std::unexpected(is_to_move.error());
  const auto was_moved = is_there(to);
  if (!was_moved) return std::unexpected(was_moved.error());
  if (!*is_to_move || *was_moved) return {};
  if (::rename(from.c_str(), to.c_str()) != 0) return system_failure("rename to " + to.string(), from);
  return {};
}

}  // namespace

Result<FileHandle> lock_to_inspect(const fs::path& directory) {
  std::error_code error;
  if (!fs::is_directory(directory / "log", error)) {
    return failure(std::errc::no_such_file_or_directory,
                   directory.string() + " is not a data directory: it has no directory named log");
  }
  auto lock = open_file(directory / "lock", O_RDONLY);
  if (!lock)
    return lock.error().code == std::errc::no_such_file_or_directory ? FileHandle() : std::move(lock);
  if (::flock(lock->get(), LOCK_SH | LOCK_NB) == 0) return lock;
  if (errno != EWOULDBLOCK) return system_failure("lock", directory / "lock");
  const auto holder = read_whole_file(directory / "lock");
  return failure(std::errc::device_or_resource_busy, directory.string() + " is in use by process " +
                                                         holder.value_or("?") + "; stop that node first");
}

std::vector<std::string> verify_names(const fs::path& directory) {
  std::vector<std::string> problems;
  const auto check = [&](const char* name, bool is_needed, auto decode) {
    const auto text = read_whole_file(directory / name);
    if (!text) {
      const bool is_missing = text.error().code == std::errc::no_such_file_or_directory;
      if (is_needed || !is_missing) problems.push_back(text.error().what);
    } else if (const auto decoded = decode(*text); !decoded) {
      problems.push_back(cannot_tell(directory / name, decoded.error()).error().what);
    }
  };
  check(identity_name, true, decode_identity);
  check(rejoin_name, false, decode_rejoin);
  return problems;
}

Result<DataDirectory> DataDirectory::open(const fs::path& path) {
  const auto clean = clean_path(path);
  if (!clean) return std::unexpected(clean.error());
  if (auto created = make_private_directory(*clean); !created)
    return std::unexpected(std::move(created.error()));
  auto lock = lock_directory(*clean);
  if (!lock) return std::unexpected(std::move(lock.error()));
  return DataDirectory(*clean, *std::move(lock));
}

fs::path DataDirectory::identity_path() const { return path_ / identity_name; }

Result<std::optional<Identity>> DataDirectory::read_identity() const {
  return read_sealed(path_, identity_name, decode_identity);
}

Result<void> DataDirectory::write_identity(const Identity& identity) {
  PosixFolder folder(path_);
  return replace_text(folder, identity_name, encode_identity(identity));
}

Result<std::optional<Rejoin>> DataDirectory::read_rejoin() const {
  return read_sealed(path_, rejoin_name, decode_rejoin);
}

Result<void> DataDirectory::begin_rejoin(const Rejoin& rejoin) {
  PosixFolder folder(path_);
  return replace_text(folder, rejoin_name, encode_rejoin(rejoin));
}

Result<void> DataDirectory::end_rejoin() const {
  if (const auto has_begun = is_there(path_ / rejoin_name); has_begun && !*has_begun) return {};
  PosixFolder folder(path_);
  if (auto removed = folder.remove(rejoin_name); !removed) return removed;
  return folder.sync();
}

std::optional<fs::path> DataDirectory::log_moved_by_rejoin() const {
  const auto rejoin = read_rejoin().value_or(std::nullopt);
  if (!rejoin || !is_there(path_ / rejoin->aside / "log").value_or(true)) return std::nullopt;
  return path_ / rejoin->aside;
}

std::string DataDirectory::free_aside_name(NodeId old) const {
  const std::string name = "aside-" + (old == nobody ? "unknown" : std::to_string(number(old))) + "-";
  std::error_code error;
  for (int count = 1;; ++count) {
    if (!fs::exists(path_ / (name + std::to_string(count)), error)) return name + std::to_string(count);
  }
}

Result<void> DataDirectory::move_log_to(const fs::path& folder) const {
  if (::mkdir(folder.c_str(), 0700) != 0 && errno != EEXIST) return system_failure("create", folder);
  return move_if_there(log_path(), folder / "log");
}

Result<fs::path> DataDirectory::set_contents_aside(const Rejoin& rejoin) {
  const fs::path aside = path_ / rejoin.aside;
  if (auto moved = move_log_to(aside); !moved) return std::unexpected(std::move(moved.error()));
  std::error_code error;
  fs::remove_all(log_path(), error);  // only if one had been moved before
  if (error) return failure(error, "cannot remove " + log_path().string() + ": " + error.message());
  if (auto moved = move_if_there(path_ / identity_name, aside / identity_name); !moved)
    return std::unexpected(std::move(moved.error()));
  for (const fs::path& changed : {aside, path_}) {
    if (auto synced = sync_directory(changed); !synced) return std::unexpected(std::move(synced.error()));
  }
  return aside;
}

// Each step leaves a directory that says whose it is: `former` is written before its log goes, and the log is moved within the
// directory first, which no mount point forbids.
Result<fs::path> DataDirectory::set_aside(const std::string& suffix, const std::optional<Identity>& former) {
  const fs::path inside = path_ / free_aside_name(former ? former->id : nobody);
  if (former) {
    if (auto written = write_identity(*former); !written) return std::unexpected(std::move(written.error()));
  }
  if (auto moved = move_log_to(inside); !moved) return std::unexpected(std::move(moved.error()));
  PosixFolder folder(inside);
  auto kept = former ? replace_text(folder, identity_name, encode_identity(*former))
                     : move_if_there(path_ / identity_name, inside / identity_name);
  if (!kept) return std::unexpected(std::move(kept.error()));
  for (const fs::path& changed : {inside, path_}) {
    if (auto synced = sync_directory(changed); !synced) return std::unexpected(std::move(synced.error()));
  }
  const auto outside = free_name(path_.string() + "." + suffix);
  const bool is_outside = outside && ::rename(inside.c_str(), outside->c_str()) == 0;
  return is_outside ? *outside : inside;  // after a power cut it may be at either place
}

}  // namespace bellwether::storage

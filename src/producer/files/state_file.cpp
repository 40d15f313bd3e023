#include "producer/files/state_file.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <string_view>

#include "producer/files/lister.hpp"
#include "producer/files/posix_file_system.hpp"
#include "settings/state_folder.hpp"

namespace bellwether::producer::files {
namespace {

constexpr std::size_t name_bytes_max = 200;
constexpr mode_t for_the_owner_alone = 0600;

std::unexpected<Error> failed(const std::string& action, const std::string& path) {
  const std::error_code code(errno, std::generic_category());
  return failure(code, "cannot " + action + " " + path + ": " + code.message());
}

const char* environment(const char* name) { return std::getenv(name); }

// "/var/log/*.log" is "var-log-_.log.state".
std::string file_name_of(const std::string& pattern) {
  std::string name = pattern.substr(std::min(pattern.size(), pattern.find_first_not_of('/')));
  std::ranges::replace(name, '/', '-');
  std::ranges::replace_if(
      name, [](char each) { return std::string_view("*?[]\n\\").find(each) != std::string_view::npos; }, '_');
  if (name.size() > name_bytes_max) name.erase(0, name.size() - name_bytes_max);
  return name + ".state";
}

// A power cut must not take a new folder away with the state in it. The caller notices a failure when it opens the folder.
void create_durable_folders(const std::filesystem::path& path) {
  std::filesystem::path parent = ".";
  for (const std::filesystem::path& name : path) {
    std::error_code error;
    if (std::filesystem::create_directory(parent / name, error)) (void)PosixFileSystem().sync_folder(parent);
    parent /= name;
  }
}

// Returns the process that holds the lock.
pid_t holder_of(int lock) {
  struct flock wanted {};
  wanted.l_type = F_WRLCK;
  return ::fcntl(lock, F_GETLK, &wanted) == 0 && wanted.l_type != F_UNLCK ? wanted.l_pid : 0;
}

bool write_all(int file, std::string_view text) {
  while (!text.empty()) {
    const ssize_t bytes = ::write(file, text.data(), text.size());
    if (bytes < 0 && errno == EINTR) continue;
    if (bytes < 0) return false;
    text.remove_prefix(static_cast<std::size_t>(bytes));
  }
  return true;
}

Result<void> write_durably(const std::string& path, int flags, std::string_view text) {
  const int file = ::open(path.c_str(), O_WRONLY | O_CLOEXEC | flags, for_the_owner_alone);
  if (file < 0) return failed("write", path);
  const bool is_written = write_all(file, text) && ::fdatasync(file) == 0;
  auto failure = failed("write", path);
  const bool is_closed = ::close(file) == 0;
  if (!is_written || !is_closed) return failure;
  return {};
}

// Returns an empty text if the file is not there.
Result<std::string> read_text(const std::string& path) {
  const int file = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (file < 0 && errno == ENOENT) return std::string();
  if (file < 0) return failed("read", path);
  std::string text;
  std::string piece(std::size_t{64} * 1024, '\0');
  ssize_t bytes = 0;
  while ((bytes = ::read(file, piece.data(), piece.size())) > 0)
    text.append(piece, 0, static_cast<std::size_t>(bytes));
  auto failure = failed("read", path);
  ::close(file);
  if (bytes < 0) return failure;
  return text;
}

}  // namespace

Result<std::string> default_state_path(const std::string& first_pattern, const std::string& destination) {
  const std::string name =
      (destination.empty() ? "" : "logs/" + destination + "/") + file_name_of(first_pattern);
  // systemd separates several folders by colons.
  const char* const folders = environment("STATE_DIRECTORY");
  const std::string_view systemd = folders == nullptr ? "" : folders;
  if (!systemd.empty()) return std::string(systemd.substr(0, systemd.find(':'))) + "/" + name;
  const std::filesystem::path folder = settings::state_folder(&environment);
  if (!folder.empty()) return (folder / name).string();
  return failure(
      std::errc::invalid_argument,
      "none of STATE_DIRECTORY, XDG_STATE_HOME and HOME says where the state can be kept; --state FILE does");
}

std::string state_of_same_files(const std::string& path, const std::vector<std::string>& patterns,
                                const std::string& destination) {
  std::error_code error;
  for (std::filesystem::directory_iterator at(std::filesystem::path(path).parent_path(), error), end;
       !error && at != end; at.increment(error)) {
    if (at->path().extension() != ".state" || at->path() == path) continue;
    const Result<std::string> text = read_text(at->path().string());
    const Result<State> state = text ? parse_state(*text) : std::unexpected(text.error());
    if (!state || state->destination != destination) continue;
    const bool has_pattern = std::ranges::find_first_of(state->patterns, patterns) != state->patterns.end();
    const auto is_followed = [&](const FileRecord& file) { return is_named_by(patterns, file.log); };
    if (has_pattern || std::ranges::any_of(state->files, is_followed)) return at->path().string();
  }
  return {};
}

Result<std::unique_ptr<StateFile>> StateFile::open(const std::string& path) {
  std::string folder_path = std::filesystem::path(path).parent_path().string();
  if (folder_path.empty()) folder_path = ".";
  create_durable_folders(folder_path);
  const int folder = ::open(folder_path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (folder < 0) return failed("open the folder of the state", folder_path);
  const std::string lock_path = path + ".lock";
  const int lock = ::open(lock_path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, for_the_owner_alone);
  if (lock < 0) {
    auto failure = failed("write", lock_path);
    ::close(folder);
    return failure;
  }
  std::unique_ptr<StateFile> file(new StateFile(path, lock, folder));
  struct flock wanted {};
  wanted.l_type = F_WRLCK;
  if (::fcntl(lock, F_SETLK, &wanted) == 0) return file;
  if (errno != EAGAIN && errno != EACCES) return failed("lock", lock_path);
  return failure(std::errc::device_or_resource_busy,
                 "process " + std::to_string(holder_of(lock)) + " ships with the state file " + path +
                     " already; stop it first, or name another file by --state if this one ships other logs");
}

StateFile::~StateFile() {
  ::close(lock_);
  ::close(folder_);
}

Result<std::string> StateFile::load() { return read_text(path_); }

Result<void> StateFile::append(const std::string& text) { return write_durably(path_, O_APPEND, text); }

Result<void> StateFile::save(const std::string& text) {
  const std::string new_path = path_ + ".new";
  if (auto written = write_durably(new_path, O_CREAT | O_TRUNC, text); !written) return written;
  if (::rename(new_path.c_str(), path_.c_str()) != 0) return failed("replace", path_);
  if (::fsync(folder_) != 0) return failed("sync the folder of", path_);
  return {};
}

}  // namespace bellwether::producer::files

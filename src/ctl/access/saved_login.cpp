#include "ctl/access/saved_login.hpp"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <nlohmann/json.hpp>
#include <thread>

#include "base/printable.hpp"
#include "ctl/access/private_file.hpp"
#include "ctl/defaults.hpp"
#include "settings/credentials.hpp"
#include "settings/login_files.hpp"

namespace bellwether::ctl {
namespace {

constexpr int login_file_version = 1;
constexpr std::size_t login_file_bytes_max = 256UL * 1024;
constexpr std::chrono::seconds logins_locked_for_max{30};

std::filesystem::path logins_folder() {
  const std::filesystem::path folder = folder_of_user();
  return folder.empty() ? folder : folder / "logins";
}

std::unexpected<Error> unwritable(const std::filesystem::path& path,
                                  std::error_code why = {errno, std::generic_category()}) {
  return failure(std::errc::io_error, path.string() + " cannot be written: " + why.message());
}

}  // namespace

NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(SavedLogin, members, authorities, name, id_token, refresh_token,
                                   received_ms, lifetime_ms)

std::shared_ptr<const transport::Credentials> SavedLogin::credentials(
    const transport::Credentials* former) const {
  return transport::Credentials::of_jwt(
      id_token, settings::authorities_in_file(authorities).value_or(std::vector<access::Mark>()), former);
}

std::optional<SavedLogin> read_login(const std::filesystem::path& file) {
  try {
    const auto object =
        nlohmann::json::parse(settings::read_small_file(file, login_file_bytes_max).value_or(""));
    if (object.at("version") != login_file_version) return std::nullopt;
    auto login = object.get<SavedLogin>();
    login.file = file;
    return login;
  } catch (const nlohmann::json::exception&) {
    return std::nullopt;
  }
}

namespace {

std::vector<SavedLogin> all_logins() {
  std::vector<SavedLogin> found;
  std::error_code absent;
  for (const auto& entry : std::filesystem::directory_iterator(logins_folder(), absent)) {
    auto login = entry.path().extension() == ".json" ? read_login(entry.path()) : std::nullopt;
    if (login && !login->members.empty()) found.push_back(*std::move(login));
  }
  return found;
}

}  // namespace

std::vector<SavedLogin> logins_for(const std::vector<std::string>& members) {
  std::vector<SavedLogin> found = all_logins();
  std::erase_if(found, [&members](const SavedLogin& login) {
    return std::ranges::find_first_of(members, login.members) == members.end();
  });
  return found;
}

std::string hint_at_login() {
  std::string hint = "if the cluster has single sign-on, run bellwetherctl login";
  for (const SavedLogin& login : all_logins())
    hint += "; the saved login of " + printable(login.name) + " applies only to --clusterip " +
            login.members.front();
  return hint;
}

Result<std::filesystem::path> make_logins_folder() {
  std::filesystem::path folder = logins_folder();
  if (folder.empty())
    return failure(std::errc::io_error, "a login cannot be saved: set HOME or XDG_CONFIG_HOME");
  std::error_code error;
  std::filesystem::create_directories(folder, error);
  if (!error) std::filesystem::permissions(folder, std::filesystem::perms::owner_all, error);
  if (error) return unwritable(folder, error);
  return folder;
}

// NFS locks only a file that is open for writing. A child may share the descriptor, so closing it would not unlock.
Result<std::shared_ptr<void>> lock_logins() {
  const std::filesystem::path path = logins_folder() / "lock";
  const int file = ::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, S_IRUSR | S_IWUSR);
  if (file < 0) return unwritable(path);
  std::shared_ptr<void> held(nullptr, [file](void*) {
    ::flock(file, LOCK_UN);
    ::close(file);
  });
  const auto deadline = std::chrono::steady_clock::now() + logins_locked_for_max;
  while (::flock(file, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK) {
    if (std::chrono::steady_clock::now() >= deadline)
      return failure(std::errc::timed_out,
                     "another bellwetherctl holds " + path.string() + "; resume or stop it");
    std::this_thread::sleep_for(std::chrono::milliseconds(20));  // flock has no timeout
  }
  return held;
}

Result<void> save_login(const SavedLogin& login) {
  nlohmann::json object = login;
  object["version"] = login_file_version;
  const std::string text = object.dump(2, ' ', false, nlohmann::json::error_handler_t::replace) + "\n";
  // The caller holds the lock of the logins, so only an interrupted command can have left this file.
  ::unlink(staging_path(login.file).c_str());
  return replace_private_file(login.file, text).transform_error([](Error error) {
    // To the callers, permission_denied would mean that the provider has refused the login.
    error.code = std::make_error_code(std::errc::io_error);
    return error;
  });
}

}  // namespace bellwether::ctl

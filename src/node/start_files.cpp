#include "node/start_files.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>

#include "node/access_files.hpp"
#include "settings/credentials.hpp"
#include "settings/data_owner.hpp"

namespace bellwether::node {
namespace {

// A pipe can be read only once, and opening it again might block.
bool can_be_checked(const std::string& path) {
  std::error_code unknown;
  return !path.empty() && !std::filesystem::is_other(path, unknown);
}

Result<void> check_readable(const std::string& path) {
  return settings::with_file(path, [](std::string_view) { return Result<void>(); });
}

// A missing log file is created, if its folder allows that.
Result<void> check_log_file(const std::string& path) {
  const std::filesystem::path folder = std::filesystem::path(path).parent_path() / ".";
  if (::faccessat(AT_FDCWD, path.c_str(), W_OK, AT_EACCESS) == 0) return {};
  if (errno == ENOENT && ::faccessat(AT_FDCWD, folder.c_str(), W_OK, AT_EACCESS) == 0) return {};
  const std::error_code why(errno, std::generic_category());
  return failure(why, path + " cannot be written: " + why.message());
}

}  // namespace

Result<void> check_user(const Options& options) { return settings::check_data_owner(options.data_directory); }

StartFiles::StartFiles(const Options& options) {
  const auto add = [this](const char* flag, const std::vector<std::string>& paths, auto read) {
    checks_.push_back({flag, paths, [read]() -> Result<void> {
                         const auto result = read();
                         if (!result) return std::unexpected(result.error());
                         return {};
                       }});
  };
  const auto add_file = [&add](const char* flag, const std::string& path, auto read) {
    add(flag, {path}, std::bind_front(read, path));
  };
  add_file("--config", options.config_file, check_readable);
  add_file("--secret", options.secret_file,
           [keyring = options.keyring](const std::string& path) { return reread_secrets(path, *keyring); });
  add_file("--traces-headers", options.traces_headers_file, [](const std::string& path) {
    return check_readable(path).and_then([&] { return tracing::read_headers_file(path); });
  });
  add_file("--log-file", options.log_file, check_log_file);
  if (const auto& paths = options.certificate_files; !paths.empty())
    add("--certificate", paths, std::bind_front(settings::read_certificate, paths));
  if (const auto in_use = options.bucket) {
    add("--bucket-key", {in_use->files.key}, [in_use] { return bucket::check_key_file(*in_use); });
    add("--bucket-credentials", {in_use->files.credentials},
        [in_use] { return bucket::check_credentials_file(*in_use); });
  }
}

const std::vector<std::string>& StartFiles::problems(std::chrono::steady_clock::time_point now) {
  if (now < next_check_) return problems_;
  next_check_ = now + checked_every;
  problems_.clear();
  for (const Check& check : checks_) {
    if (!std::ranges::all_of(check.paths, can_be_checked)) continue;
    if (const Result<void> usable = check.run(); !usable)
      problems_.push_back(check.flag + ": " + usable.error().what);
  }
  return problems_;
}

}  // namespace bellwether::node

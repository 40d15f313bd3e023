#include "ctl/defaults.hpp"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <filesystem>
#include <map>
#include <string>
#include <string_view>
#include <system_error>

#include "base/join.hpp"
#include "settings/config_file.hpp"
#include "settings/environment.hpp"
#include "settings/plain_text.hpp"

namespace bellwether::ctl {
namespace {

namespace fs = std::filesystem;

constexpr const char* file_of_machine = "/etc/bellwetherctl.conf";
constexpr std::array<std::string_view, 4> names_of_defaults = {"clusterip", "token", "secret", "ca"};

bool is_set(std::string_view name) { return std::getenv(settings::variable_of(name).c_str()) != nullptr; }

Result<std::map<std::string, std::string>> values_in(const fs::path& path) {
  std::map<std::string, std::string> values;
  std::error_code unknown;
  if (path.empty() || !fs::exists(path, unknown)) return values;
  const auto lines = settings::read_config_file(path.string());
  if (!lines) return std::unexpected(lines.error());
  for (const settings::FileLine& line : *lines) {
    const std::string name = settings::name_key(line.name);
    if (std::ranges::find(names_of_defaults, name) == names_of_defaults.end() || !line.value ||
        line.value->empty()) {
      return failure(
          std::errc::invalid_argument,
          line.place + ": this file takes clusterip = HOST:PORT, token = FILE, secret = FILE and ca = FILE");
    }
    add_to_list(values[name], *line.value, ",");
  }
  return values;
}

}  // namespace

// By the XDG Base Directory Specification, which has programs ignore a relative path.
fs::path folder_of_user() {
  const fs::path in_folder = "bellwether";
  const char* const config = std::getenv("XDG_CONFIG_HOME");
  if (config != nullptr && *config == '/') return config / in_folder;
  const char* const home = std::getenv("HOME");
  return home != nullptr && *home == '/' ? home / (".config" / in_folder) : fs::path();
}

Result<void> take_defaults() {
  const fs::path folder = folder_of_user();
  for (const fs::path& path : {folder.empty() ? folder : folder / "ctl.conf", fs::path(file_of_machine)}) {
    const auto values = values_in(path);
    if (!values) return std::unexpected(values.error());
    const bool has_login = is_set("token") || is_set("secret");
    for (const auto& [name, value] : *values) {
      const bool is_login = name == "token" || name == "secret";
      if (!is_login || !has_login) ::setenv(settings::variable_of(name).c_str(), value.c_str(), 0);
    }
  }
  return {};
}

}  // namespace bellwether::ctl

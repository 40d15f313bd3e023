#include "agent/config_changes.hpp"

#include <filesystem>
#include <map>
#include <set>

#include "settings/flag.hpp"
#include "settings/plain_text.hpp"
#include "settings/readers.hpp"

namespace bellwether::agent {

Result<ConfigLines> read_config_lines(const std::string& path) {
  std::error_code unknown;
  if (std::filesystem::is_other(path, unknown))
    return failure(std::errc::invalid_argument, path + ": this is not a regular file");
  return settings::read_config_file(path);
}

std::vector<std::string> changed_names(const ConfigLines& before, const ConfigLines& after) {
  struct Setting {
    std::string name;
    std::set<std::string> before;
    std::set<std::string> after;
  };
  std::map<std::string, Setting> by_key;
  for (const ConfigLines* lines : {&before, &after}) {
    for (const settings::FileLine& line : *lines) {
      Setting& setting = by_key[settings::name_key(line.name)];
      setting.name = line.name;
      (lines == &before ? setting.before : setting.after).insert(line.value.value_or("true"));
    }
  }
  std::vector<std::string> names;
  for (const auto& [key, setting] : by_key) {
    if (setting.before != setting.after) names.push_back(setting.name);
  }
  return names;
}

Result<std::string> config_directory_in(const ConfigLines& lines) {
  std::string directory;
  for (const settings::FileLine& line : lines) {
    const std::string value = line.value.value_or("");
    if (!settings::is_same_name("config-dir", line.name) || value.empty()) continue;
    const std::string former = directory;
    if (const Result<void> taken = settings::into_path(directory).take(value); !taken)
      return failure(taken.error().code, line.place + ": " + taken.error().what);
    if (!former.empty() && former != directory)
      return failure(std::errc::invalid_argument, line.place + ": config-dir is given twice");
  }
  return directory;
}

}  // namespace bellwether::agent

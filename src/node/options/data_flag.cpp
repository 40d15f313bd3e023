#include "node/options/data_flag.hpp"

#include <system_error>

#include "settings/readers.hpp"

namespace bellwether::node {
namespace {

bool is_same_directory(const std::filesystem::path& one, const std::filesystem::path& other) {
  std::error_code unreadable;
  return (one / "").lexically_normal() == (other / "").lexically_normal() ||
         std::filesystem::equivalent(one, other, unreadable);
}

bool holds_a_node(const std::filesystem::path& directory) {
  std::error_code unreadable;
  return std::filesystem::exists(directory / "identity.json", unreadable);
}

}  // namespace

std::filesystem::path usual_data_directory(std::uint16_t port) {
  return std::filesystem::path("bellwether-data") / std::to_string(port);
}

settings::Flag DataFlag::flag() {
  return {.names = "--data-dir",
          .value = "DIR",
          .help = "the data directory (default: ./bellwether-data/PORT)",
          .reader = settings::into_path(given_),
          .on_overridden = [this](const std::string& value, const std::string& place) {
            std::string path;
            if (settings::into_path(path).take(value) && !path.empty()) overridden_.push_back({path, place});
          }};
}

// systemd lists a unit's StateDirectory= in this variable, separated by colons (systemd.exec(5)).
bool DataFlag::is_state_directory(const settings::Environment& environment) const {
  const auto listed = environment.find("STATE_DIRECTORY");
  return listed != environment.end() &&
         (":" + listed->second + ":").find(":" + given_ + ":") != std::string::npos;
}

Result<void> DataFlag::apply(const settings::Environment& environment, Options& options) const {
  options.data_directory_is_given = !given_.empty() || options.is_dev;
  options.data_directory =
      given_.empty() ? usual_data_directory(options.port) : std::filesystem::path(given_);
  if (!is_state_directory(environment)) return {};
  // The operator does not see the unit's command line, and would get an empty node without a word.
  for (const auto& [wanted, place] : overridden_) {
    if (is_same_directory(wanted, given_)) continue;
    const std::string setting = place + ": data-dir = " + wanted;
    if (!holds_a_node(given_)) {
      return failure(std::errc::invalid_argument,
                     setting + " cannot be used, because this service keeps its data in " + given_ +
                         ". Remove the setting. To use the data in " + wanted + ", move or mount it at " +
                         given_);
    }
    // Earlier releases ignored the setting, so an upgrade must neither stop nor empty such a node.
    options.warnings.push_back(setting + " is ignored, because this service has its data in " + given_ +
                               ". Remove the setting");
  }
  return {};
}

}  // namespace bellwether::node

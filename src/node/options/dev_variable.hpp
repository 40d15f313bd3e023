// node/options/dev_variable.hpp: reports BELLWETHER_DEV, since --dev is the only flag without a variable.
#pragma once

#include <filesystem>
#include <string>

#include "base/result.hpp"
#include "node/options/options.hpp"
#include "settings/readers.hpp"

namespace bellwether::node {

// A stray variable must neither make real data temporary nor keep a real member from starting. So only a node that has
// no other sign of being a member is refused: it would join whatever runs at the default address.
inline Result<void> check_dev_variable(const settings::Environment& environment, Options& options) {
  const auto variable = environment.find("BELLWETHER_DEV");
  if (options.is_dev || variable == environment.end() || variable->second.empty()) return {};
  bool is_on = false;
  if (settings::into_switch(is_on).take(variable->second) && !is_on) return {};
  const std::string text =
      "BELLWETHER_DEV has no effect: put --dev on the command line, or unset the variable";
  std::error_code unknown;
  if (!options.data_directory_is_given && !options.seeds_are_given && !options.make_master_on_error &&
      !std::filesystem::exists(options.data_directory, unknown))
    return failure(std::errc::invalid_argument, text);
  options.warnings.push_back(text);
  return {};
}

}  // namespace bellwether::node

// node/options/dev_variable.hpp: reads BELLWETHER_DEV, which counts only at a node that cannot be a real member.
#pragma once

#include <filesystem>
#include <set>
#include <string>
#include <system_error>

#include "base/result.hpp"
#include "node/options/options.hpp"
#include "settings/plain_text.hpp"
#include "settings/readers.hpp"

namespace bellwether::node {

// Returns an empty string if nothing suggests that the node has, or is to have, lasting data or a cluster.
inline std::string sign_of_real_node(const std::set<std::string>& given,
                                     const std::filesystem::path& usual_data) {
  for (const char* flag : {"--data-dir", "--clusterip", "--makeMasterOnError", "--learner", "--rejoin",
                           "--bucket", "--config"}) {
    if (given.contains(flag)) return flag;
  }
  // A directory that cannot be examined, or a link to a disk that is not mounted, may hold data.
  std::error_code unknown;
  if (std::filesystem::symlink_status(usual_data, unknown).type() == std::filesystem::file_type::not_found)
    return {};
  return "the data directory " + usual_data.string();
}

// A stray variable must neither make real data temporary nor keep a real member from starting. `given` has the flags from
// all sources.
inline Result<void> apply_dev_variable(const settings::Environment& environment,
                                       const std::set<std::string>& given,
                                       const std::filesystem::path& usual_data, Options& options) {
  const auto variable = environment.find("BELLWETHER_DEV");
  if (given.contains("--dev") || variable == environment.end() || settings::trimmed(variable->second).empty())
    return {};
  bool is_on = false;
  const Result<void> taken = settings::into_switch(is_on).take(variable->second);
  if (taken && !is_on) return {};
  if (const std::string sign = sign_of_real_node(given, usual_data); !sign.empty()) {
    options.warnings.push_back("BELLWETHER_DEV has no effect, because this node has " + sign +
                               "; its data is kept. Unset the variable");
    return {};
  }
  if (!taken) return failure(std::errc::invalid_argument, "BELLWETHER_DEV: " + taken.error().what);
  options.warnings.emplace_back(
      "BELLWETHER_DEV is set: this node joins no cluster, and deletes its data when it stops");
  options.is_dev = true;
  return {};
}

}  // namespace bellwether::node

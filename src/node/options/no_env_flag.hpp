// node/options/no_env_flag.hpp: --no-env, which keeps an example's node away from the settings of a real cluster.
// Threads: values.
#pragma once

#include <string>
#include <vector>

#include "settings/arguments.hpp"
#include "settings/environment.hpp"
#include "settings/readers.hpp"

namespace bellwether::node {

class NoEnvFlag {
 public:
  settings::Flag flag() {
    return {.names = name,
            .help = "ignore the BELLWETHER_ variables, such as those of a real cluster in this shell",
            .reader = settings::into_switch(is_on_),
            .is_for_command_line_only = true};
  }

  // Returns the variables that the node may use. The flag is read ahead of the others, because it decides where their
  // values come from. read_settings() reports an invalid value later.
  settings::Environment apply(const settings::Command& node, const std::vector<std::string>& arguments,
                              settings::Environment environment) const {
    const auto typed = settings::parse_arguments(node, arguments);
    for (std::size_t at = 0; typed && at < node.flags.size(); ++at) {
      if (node.flags[at].names != name) continue;
      for (const std::string& value : typed->values[at]) static_cast<void>(node.flags[at].reader.take(value));
    }
    if (is_on_)
      std::erase_if(environment,
                    [](const auto& variable) { return variable.first.starts_with("BELLWETHER_"); });
    return environment;
  }

 private:
  static constexpr const char* name = "--no-env";

  bool is_on_ = false;
};

}  // namespace bellwether::node

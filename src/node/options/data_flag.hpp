// node/options/data_flag.hpp: --data-dir, and its conflict with the directory that a systemd unit prescribes.
// Threads: one.
#pragma once

#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

#include "base/result.hpp"
#include "node/options/options.hpp"
#include "settings/environment.hpp"
#include "settings/flag.hpp"
#include "settings/sources.hpp"

namespace bellwether::node {

std::filesystem::path usual_data_directory(std::uint16_t port);

class DataFlag {
 public:
  // The flag writes into this object.
  settings::Flag flag();
  // Sets the data directory, once the port is known.
  Result<void> apply(const settings::Environment& environment, Options& options) const;

 private:
  bool is_state_directory(const settings::Environment& environment) const;

  std::string given_;
  std::vector<settings::GivenValue> overridden_;
};

}  // namespace bellwether::node

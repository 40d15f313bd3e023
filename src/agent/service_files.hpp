// agent/service_files.hpp: reads the services in Consul's configuration files (docs/internals/agent.md, AG14).
// Source:  https://developer.hashicorp.com/consul/docs/reference/service
// Errors:  `what` names the file, the service and the field.
// Threads: any.
#pragma once

#include <cstddef>
#include <filesystem>
#include <string>
#include <vector>

#include "api/catalog/registry.hpp"
#include "base/result.hpp"

namespace bellwether::agent {

constexpr std::size_t service_file_bytes_max = 4UL * 1024 * 1024;

struct ServiceFiles {
  std::vector<catalog::Registry::Definition> services;
  std::vector<std::string> warnings;
  std::size_t bytes = 0;

  catalog::Registry::CheckIds check_ids() const;
};

// Reads the files in the order of their names. As in Consul, a later service replaces one with the same id.
Result<ServiceFiles> read_service_files(const std::filesystem::path& directory);

}  // namespace bellwether::agent

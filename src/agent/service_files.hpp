// agent/service_files.hpp: reads the services and checks in Consul's configuration files
// (docs/internals/agent.md, AG14).
// Source:  https://developer.hashicorp.com/consul/docs/reference/service
// Errors:  `what` names the file, the service and the field.
// Threads: any.
#pragma once

#include <cstddef>
#include <filesystem>
#include <string>
#include <utility>
#include <vector>

#include "api/catalog/registry.hpp"
#include "base/result.hpp"

namespace bellwether::agent {

constexpr std::size_t service_file_bytes_max = 4UL * 1024 * 1024;

struct ServiceFiles {
  // A definition without a name has the checks of the host, or those of a service that no file defines.
  std::vector<catalog::Registry::Definition> services;
  // Each of these checks is added by itself afterwards, and its service is not announced without it.
  std::vector<catalog::Registry::Definition> deferred_checks;
  std::vector<std::string> warnings;
  // These mistakes concern top-level checks. They fail --validate, but not a start, because earlier releases
  // ignored those checks.
  std::vector<std::string> flaws;
  std::size_t bytes = 0;
  bool has_top_level_checks = false;

  // Returns the ids of the services that the files define, each with the ids of its checks.
  catalog::Registry::CheckIds check_ids() const;
  // Returns what a host without programs would have.
  std::vector<catalog::Instance> instances() const;
};

// With `deferred`, the host's checks are left out, and those of services go to `deferred_checks`.
enum class TopLevelChecks : bool { deferred, read };

// Reads the files in the order of their names. As in Consul, a later service replaces one with the same id.
Result<ServiceFiles> read_service_files(const std::filesystem::path& directory,
                                        TopLevelChecks top_level = TopLevelChecks::read);
// Does the same with files in memory, of which each has its name and its contents.
Result<ServiceFiles> read_service_texts(const std::vector<std::pair<std::string, std::string>>& files);

}  // namespace bellwether::agent

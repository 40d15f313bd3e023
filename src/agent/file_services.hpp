// agent/file_services.hpp: keeps the services and checks of --config-dir in the agent's store
// (docs/internals/agent.md, AG14).
// Errors:  the code is invalid_argument if the files are at fault. Nothing has changed after an error.
// Threads: the I/O thread. A worker reads the files.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "agent/announcer.hpp"
#include "agent/local_store.hpp"
#include "agent/service_files.hpp"
#include "api/catalog/registry.hpp"
#include "base/result.hpp"

namespace bellwether::agent {

class FileServices {
 public:
  using Done = std::function<void(const Result<void>&)>;

  // The arguments outlive the executor's work.
  FileServices(service::Service& service, LocalStore& store, Announcer& announcer);

  // Makes the store equal to the files of the directory, which may be empty for none. One call is in flight
  // at a time.
  void load(const std::string& directory, Done done);
  // Does the same, but defers the top-level checks if only they keep the services from being registered.
  void load_at_start(const std::string& directory, Done done);
  // Returns the first mistake that the last successful load has tolerated, or an empty string.
  const std::string& flaw() const { return flaw_; }

 private:
  void read(const std::string& directory, TopLevelChecks top_level, Done done);
  void define(ServiceFiles files, Done done);
  void note_services(catalog::Registry::CheckIds ids);
  void set_standing_checks(std::vector<catalog::Registry::Definition> checks);
  void add_standing_checks();

  LocalStore& store_;
  Announcer& announcer_;
  catalog::Registry registry_;
  // These checks are deferred, or belong to services that programs register.
  std::vector<catalog::Registry::Definition> standing_checks_;
  Subscription watch_;
  std::string flaw_;
  bool has_top_level_checks_ = false;
  bool is_defining_ = false;
  bool is_adding_ = false;
};

}  // namespace bellwether::agent

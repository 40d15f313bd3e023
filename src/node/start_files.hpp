// node/start_files.hpp: checks that the files which the flags name would still work at the next start. A running
// node does not depend on them, so a bad file would otherwise show only when all members restart. The login
// service reports the file of --logins itself.
// Threads: the I/O thread.
#pragma once

#include <chrono>
#include <functional>
#include <string>
#include <vector>

#include "base/result.hpp"
#include "node/options/options.hpp"

namespace bellwether::node {

// Fails if the data directory is that of another user.
Result<void> check_user(const Options& options);

class StartFiles {
 public:
  static constexpr std::chrono::seconds checked_every{5};

  explicit StartFiles(const Options& options);

  // Returns the flag and the cause for each unusable file. The result may be as old as `checked_every`.
  const std::vector<std::string>& problems(std::chrono::steady_clock::time_point now);

 private:
  struct Check {
    std::string flag;
    std::vector<std::string> paths;
    std::function<Result<void>()> run;
  };

  std::vector<Check> checks_;
  std::vector<std::string> problems_;
  std::chrono::steady_clock::time_point next_check_;
};

}  // namespace bellwether::node

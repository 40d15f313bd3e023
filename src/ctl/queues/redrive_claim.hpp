// ctl/queues/redrive_claim.hpp: keeps a second `bellwetherctl redrive` from appending the same dead letters (QU22).
// Threads: one.
#pragma once

#include <chrono>
#include <optional>
#include <string>

#include "base/result.hpp"
#include "ctl/options.hpp"

namespace bellwether::ctl {

class RedriveClaim {
 public:
  // `path` names the group under which the redrive commits, and the dead-letter topic.
  RedriveClaim(const Options& options, const std::string& path);
  ~RedriveClaim();
  RedriveClaim(const RedriveClaim&) = delete;
  RedriveClaim& operator=(const RedriveClaim&) = delete;

  // Waits for as long as the claim of a crashed run can last.
  Result<void> take();
  // Renews the claim if that is due. Fails if another run has taken it meanwhile.
  Result<void> keep();

 private:
  Result<void> ask_for(std::chrono::seconds duration);

  const Options& options_;
  const std::string target_;
  std::optional<std::chrono::steady_clock::time_point> renewed_at_;
};

}  // namespace bellwether::ctl

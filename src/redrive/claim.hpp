// redrive/claim.hpp: keeps a second redrive from appending the same dead letters (QU22).
// Threads: one.
#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <string>

#include "base/result.hpp"
#include "redrive/cluster.hpp"

namespace bellwether::redrive {

class Claim {
 public:
  // `path` names the group under which the redrive commits, and the dead-letter topic.
  Claim(Cluster& cluster, const std::string& path);
  ~Claim();
  Claim(const Claim&) = delete;
  Claim& operator=(const Claim&) = delete;

  // Fails with `conflict` while another run has the claim. With `on_waiting`, it first calls that function, and waits for
  // as long as the claim of a crashed run can last.
  Result<void> take(const std::function<void()>& on_waiting);
  // Renews the claim if that is due. Fails if another run has taken it meanwhile.
  Result<void> keep();

 private:
  Result<void> ask_for(std::chrono::seconds duration);

  Cluster& cluster_;
  const std::string target_;
  std::optional<std::chrono::steady_clock::time_point> renewed_at_;
};

}  // namespace bellwether::redrive

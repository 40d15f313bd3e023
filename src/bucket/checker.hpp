// bucket/checker.hpp: checks the newest restore point at every member, and runs the auditor at the leader
// (docs/internals/bucket.md, OS8).
// Threads: one, which its calls block.
#pragma once

#include "bucket/auditor.hpp"

namespace bellwether::bucket {

class Checker {
 public:
  explicit Checker(Surroundings around) : around_(std::move(around)) {}
  Checker(const Checker&) = delete;
  Checker& operator=(const Checker&) = delete;

  // Makes one check, or one step of the auditor. Returns false if there is nothing to do at the moment.
  bool step();

 private:
  // Returns the time until the next check.
  Result<std::uint64_t> check();
  Result<void> read_back(const ObjectName& point);
  bool step_auditor(const LogState& state);

  const Surroundings around_;
  std::optional<Auditor> auditor_;
  // These times are by the steady clock.
  std::optional<std::uint64_t> started_ms_;
  std::uint64_t due_ms_ = 0;
  std::uint64_t pause_ms_ = 0;
};

}  // namespace bellwether::bucket

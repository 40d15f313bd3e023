// ctl/cluster/diagnosis.hpp: makes one list of problems from what all addresses have answered (docs/doctor.md).
// Threads: no state.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/result.hpp"
#include "protocol/packets.hpp"

namespace bellwether::ctl {

struct Examination {
  std::string address;
  // The user has named the address. The others come from a list of members.
  bool is_named = false;
  std::optional<StatusAnswer> status = {};
  // This is the JSON of GET /v1/problems.
  Result<std::string> list = failure(std::errc::timed_out, address + " does not answer in time");
};

struct Diagnosis {
  std::string json;
  // The status is that of the best informed member.
  StatusAnswer status;
};

// The first address that has answered decides which cluster is meant. `scope` is empty for all problems.
// Errors: no address has listed its problems.
Result<Diagnosis> diagnose(const std::vector<Examination>& all, const std::string& scope);

}  // namespace bellwether::ctl

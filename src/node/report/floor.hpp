// node/report/floor.hpp: recognizes programs below the floor, and says how to upgrade them (docs/internals/store.md, KV17).
// Threads: any; the caller gives the time.
#pragma once

#include <chrono>
#include <cstddef>
#include <map>
#include <string>

#include "protocol/packets.hpp"

namespace bellwether::node {

// Returns the reason for refusing the program that `subject` names, and the two ways forward.
std::string below_floor_text(const std::string& subject);

// Returns true if the node that has sent this status runs a release below the floor.
bool is_below_floor(const StatusAnswer& status);

// Returns true if a program below the floor has given this response to a hello.
bool is_from_below_floor(const ErrorAnswer& refusal);

// A refused program dials again every few seconds, so the log names each one only now and then.
class RefusedPrograms {
 public:
  using Clock = std::chrono::steady_clock;
  static constexpr std::chrono::minutes quiet_for{10};
  static constexpr std::size_t addresses_max = 64;

  // Returns true if this refusal of the program at `address` should be logged.
  bool note(const std::string& address, Clock::time_point now);

 private:
  std::map<std::string, Clock::time_point> quiet_until_;
};

}  // namespace bellwether::node

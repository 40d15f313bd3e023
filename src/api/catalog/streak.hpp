// api/catalog/streak.hpp: counts a check's successes or failures in a row, and applies the check's thresholds.
// Threads: values.
#pragma once

#include <cstdint>
#include <optional>

#include "api/catalog/service.hpp"

namespace bellwether::catalog {

class Streak {
 public:
  // Returns the health that the check has after this result, or nullopt if it keeps its `last` one.
  std::optional<Health> add(const Check& check, const Finding& last, Health result) {
    const bool fails = result == Health::critical;
    length_ = fails == fails_ ? length_ + 1 : 1;
    fails_ = fails;
    // As in Consul, the first result counts at once. Only a check that has never run has no output.
    if (last.output.empty() ||
        length_ >= (fails ? check.failures_before_critical : check.successes_before_passing))
      return result;
    // The count begins again when a member restarts, and a failure must not put a critical service back into use.
    const bool may_warn = fails && check.failures_before_warning > 0 && last.health != Health::critical;
    if (may_warn && length_ >= check.failures_before_warning) return Health::warning;
    return std::nullopt;
  }

 private:
  bool fails_ = false;
  std::uint64_t length_ = 0;
};

}  // namespace bellwether::catalog

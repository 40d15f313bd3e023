// api/registry/usage_meter.hpp: measures how much of each limit the registry uses (SR12), for `doctor` and the metrics.
// Cost:    logarithmic. The versions are counted again only after a change, and on a worker if they are many (CA1).
// Threads: the I/O thread.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "service/work_service.hpp"
#include "state/store.hpp"

namespace bellwether::registry {

// This is the subject with the most versions, including the soft-deleted ones.
struct LongestSubject {
  std::string name;
  std::uint64_t versions = 0;
};

struct Usage {
  std::uint64_t bytes = 0;
  std::uint64_t ids = 0;
  // While a worker counts, this is the result of the previous count.
  LongestSubject longest_subject;
};

class UsageMeter {
 public:
  Usage measure(const state::Store& store, service::WorkService& workers);

 private:
  struct Count {
    Revision guard = 0;
    LongestSubject longest_subject;
  };

  const std::shared_ptr<Count> last_count_ = std::make_shared<Count>();
  // The job owns the token, so that a job that is dropped does not prevent the next count.
  std::weak_ptr<void> count_in_flight_;
};

}  // namespace bellwether::registry

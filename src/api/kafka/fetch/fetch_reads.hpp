// api/kafka/fetch/fetch_reads.hpp: runs the reads for one Fetch response, either on request or ahead of it (KA12, KA16).
// Threads: the I/O thread.
#pragma once

#include <asio/any_io_executor.hpp>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "api/kafka/fetch/fetch_fairness.hpp"
#include "service/topic_service.hpp"
#include "transport/coroutine.hpp"
#include "transport/semaphore.hpp"

namespace bellwether::kafka {

// Validating, reading and watching thousands of partitions take 1 ms each, so each gets its own step (CA1).
constexpr std::size_t partitions_per_step = 1024;

struct FetchRead {
  service::TopicService& topics;
  asio::any_io_executor executor;
  service::GrantPtr grant;
  std::vector<PlannedPartition> partitions;
  // These partitions have priority, and are read first.
  std::optional<PlannedRead> first;
  service::ReadLimits limits;
};

// Calls `done` with nullopt if the node is stopping.
void run_read(FetchRead read, std::function<void(std::optional<service::ReadResult>)> done);

// Reads a connection's next response from the disk while the client processes the current one.
class ReadAhead {
 public:
  // Call this for each response that leaves a backlog. It returns false for the first one, and for a while
  // after a wrong guess.
  bool is_worthwhile();
  // `share` is released together with the result.
  void start(FetchRead read, transport::Semaphore::Permit share);
  template <typename Then>
  void when_idle(Then then) {
    if (then_.expired()) return then();
    *then_.lock() = std::move(then);
  }
  // Returns the batches of those partitions that are requested exactly as they were guessed, as the result of
  // reading `partitions`, but without their spans. Returns nullopt if there are none.
  std::optional<service::ReadResult> take(std::span<const PlannedPartition> partitions);

 private:
  struct Pending {
    std::vector<PlannedPartition> partitions;
    transport::Semaphore::Permit share;
    std::optional<service::ReadResult> result;
    std::optional<transport::Deadline> expiry;
  };

  std::shared_ptr<Pending> pending_;
  // The running read owns this callback, and with it the request that waits.
  std::weak_ptr<std::function<void()>> then_;
  int responses_to_skip_ = 1;
};

}  // namespace bellwether::kafka

#include "api/kafka/fetch/fetch_reads.hpp"

#include <algorithm>
#include <asio/post.hpp>
#include <chrono>
#include <unordered_map>
#include <utility>

#include "base/step_name.hpp"

namespace bellwether::kafka {
namespace {

// A consumer that takes longer for a response gains little, and would keep memory from the others.
constexpr std::chrono::milliseconds read_ahead_kept{250};
constexpr int responses_after_wrong_guess = 8;

class RunningRead : public std::enable_shared_from_this<RunningRead> {
 public:
  using Done = std::function<void(std::optional<service::ReadResult>)>;

  RunningRead(FetchRead read, Done done) : read_(std::move(read)), done_(std::move(done)) {}

  void start() {
    if (read_.first) return read(*std::move(read_.first), &RunningRead::on_first);
    read({{read_.partitions.begin(), read_.partitions.end()}, read_.limits.bytes_max}, &RunningRead::finish);
  }

 private:
  void read(PlannedRead planned, void (RunningRead::*then)(service::ReadResult)) {
    service::ReadLimits limits = read_.limits;
    limits.bytes_max = planned.bytes_max;
    limits.is_follow_up = !first_.batches.empty();
    auto on_read = [self = shared_from_this(), then](auto read) {
      if (!read) return self->done_(std::nullopt);
      const bool is_large = read->partitions.size() > partitions_per_step;
      auto go_on = [self, then, result = *std::move(read)]() mutable {
        self->step_.begin();
        (*self.*then)(std::move(result));
      };
      is_large ? asio::post(self->read_.executor, std::move(go_on)) : go_on();
    };
    read_.topics.read(std::move(planned.partitions), limits, read_.grant, std::move(on_read));
  }

  void on_first(service::ReadResult first) {
    first_ = std::move(first);
    PlannedRead others = second_read(read_.partitions, first_, read_.limits.bytes_max);
    if (others.bytes_max > 0) return read(std::move(others), &RunningRead::on_second);
    finish(join_reads(read_.partitions, std::move(first_), std::nullopt, read_.limits.bytes_max));
  }

  void on_second(service::ReadResult second) {
    finish(join_reads(read_.partitions, std::move(first_), std::move(second), read_.limits.bytes_max));
  }

  void finish(service::ReadResult all) { done_(std::move(all)); }

  FetchRead read_;
  const Done done_;
  const StepName step_ = StepName::current();
  service::ReadResult first_;
};

}  // namespace

void run_read(FetchRead read, std::function<void(std::optional<service::ReadResult>)> done) {
  std::make_shared<RunningRead>(std::move(read), std::move(done))->start();
}

bool ReadAhead::is_worthwhile() {
  if (responses_to_skip_ == 0) return true;
  --responses_to_skip_;
  return false;
}

void ReadAhead::start(FetchRead read, transport::Semaphore::Permit share) {
  pending_ = std::make_shared<Pending>();
  pending_->partitions = read.partitions;
  pending_->share = std::move(share);
  // A guess must not take memory that a request waits for.
  read.limits.wait_until = {};
  auto then = std::make_shared<std::function<void()>>();
  then_ = then;
  auto done = [weak = std::weak_ptr(pending_), executor = read.executor,
               then = std::move(then)](auto result) mutable {
    const auto waiting = std::move(*then);
    then.reset();
    const auto pending = weak.lock();
    if (!pending) return;
    pending->result = std::move(result);
    pending->expiry.emplace(executor, read_ahead_kept, [expired = pending.get()] {
      expired->result.reset();
      expired->share.reset();
      expired->partitions = std::vector<PlannedPartition>();
    });
    if (waiting) waiting();
  };
  run_read(std::move(read), std::move(done));
}

std::optional<service::ReadResult> ReadAhead::take(std::span<const PlannedPartition> partitions) {
  const auto pending = std::exchange(pending_, nullptr);
  if (!pending) return std::nullopt;
  responses_to_skip_ = responses_after_wrong_guess;
  const auto has_error = [](const auto& partition) { return partition.error != service::ReadError::none; };
  if (!pending->result || std::ranges::any_of(pending->result->partitions, has_error)) return std::nullopt;

  service::ReadResult read = *std::move(pending->result);
  const std::vector<service::PartitionResult> guessed = std::exchange(read.partitions, {});
  std::unordered_map<PartitionId, std::size_t> unused;
  for (std::size_t at = 0; at < guessed.size(); ++at) unused[pending->partitions[at].partition] = at;
  for (const service::ReadPosition& from : partitions) {
    read.partitions.emplace_back().next = from.offset;
    const auto found = unused.find(from.partition);
    if (found == unused.end()) continue;
    const service::ReadPosition& guess = pending->partitions[found->second];
    if (guess.offset != from.offset || guess.bytes_max != from.bytes_max || guess.isolation != from.isolation)
      continue;
    read.partitions.back().next = guessed[found->second].next;
    unused.erase(found);
  }
  const std::size_t guessed_bytes = bytes_read(read);
  std::erase_if(read.batches, [&](const StoredBatch& batch) { return unused.contains(batch.part); });
  if (read.batches.empty()) return std::nullopt;
  if (2 * bytes_read(read) > guessed_bytes) responses_to_skip_ = 0;
  return read;
}

}  // namespace bellwether::kafka

// node/reading/partition_reads.hpp: a member's reads of partitions, from the entry cache and the disk.
// service/topic_service.hpp has the contract of each function.
// Threads: the I/O thread.
#pragma once

#include <asio/io_context.hpp>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <unordered_map>
#include <vector>

#include "node/engine/engine.hpp"
#include "node/reading/abort_search.hpp"
#include "node/reading/last_read.hpp"
#include "node/reading/partition_search.hpp"
#include "node/reading/partition_waiters.hpp"
#include "node/reading/read_budget.hpp"
#include "service/topic_service.hpp"
#include "transport/limits.hpp"

namespace bellwether::node {

class PartitionReads {
 public:
  using OnRead = service::TopicService::OnRead;
  using OnTimes = service::TopicService::OnTimes;

  PartitionReads(asio::io_context& io, Engine& engine, const transport::ConnectionLimits& limits = {});

  std::optional<service::PartitionBounds> span(PartitionId partition) const;
  void read(std::vector<service::ReadPosition> partitions, const service::ReadLimits& limits, OnRead done);
  void find_times(std::vector<service::TimeLookup> partitions, OnTimes done);
  Subscription wait(const std::vector<service::ReadPosition>& partitions, std::function<void()> woken);

  void on_decided(const Entry& entry);
  void on_installed();
  // Wakes all waiters and makes later reads fail, because the member stops.
  void end();

 private:
  using OnPicked = std::function<void(storage::BatchPicker&)>;

  // This is the oldest message of a partition, as long as the partition begins at `first`.
  struct Oldest {
    Offset first = 0;
    Offset offset = 0;
    std::uint64_t time_ms = 0;
  };

  // This is a call of read() that has not begun yet.
  struct Request {
    std::vector<service::ReadPosition> partitions;
    service::ReadLimits limits;
    OnRead done;
    bool has_waited = false;
  };
  // A plan says which of a request's partitions have batches to read, and whether that needs the disk.
  struct Plan {
    std::vector<service::PartitionResult> partitions;
    std::vector<storage::WantedPartition> wants;
    // Each partition is read from one range (RT13).
    std::vector<state::StoredRange> ranges;
    // These partitions are read committed, and have an abort after their offset.
    AbortSearch::Filters filters;
    bool needs_disk = false;
  };

  const state::Topics& topics() const { return engine_.replica().decided_state().logs(); }
  service::PartitionBounds span_of(const state::Partition& partition) const;
  void after_step(std::function<void()> again);
  void search(std::vector<storage::WantedPartition> wants, const storage::BatchPicker::Limits& limits,
              OnPicked done);
  void search_and_filter(std::vector<storage::WantedPartition> wants, AbortSearch::Filters filters,
                         const storage::BatchPicker::Limits& limits, OnPicked done);
  void search_aborts(const std::shared_ptr<AbortSearch>& aborts, OnPicked done);
  void admit(Request request);
  Plan plan_of(const std::vector<service::ReadPosition>& partitions) const;
  void read_within(ReadBudget& budget, Request request, Plan plan);
  void read_little_or_wait(Request request, Plan plan);
  void wait_for(ReadBudget& budget, Request request);
  // These two return nullopt if compaction has overtaken the search, which then has to be repeated (RT10).
  std::optional<service::ReadResult> finish_read(const Request& request, Plan plan,
                                                 storage::BatchPicker& picker) const;
  std::optional<std::vector<service::OffsetAndTime>> finish_times(
      const std::vector<service::TimeLookup>& partitions, std::vector<service::OffsetAndTime> times,
      storage::BatchPicker& picker);

  asio::io_context& io_;
  Engine& engine_;
  const std::shared_ptr<PartitionWaiters> waiters_;
  // Reads from the entry cache have their own budget, so that consumers that keep up do not wait for those
  // that catch up.
  const std::shared_ptr<ReadBudget> disk_budget_;
  const std::shared_ptr<ReadBudget> cache_budget_;
  // A read of at most this many bytes from the cache never waits.
  const std::size_t little_bytes_;
  std::list<std::shared_ptr<PartitionSearch>> searches_;
  std::unordered_map<PartitionId, Oldest> oldest_;
  LastRead last_read_;
  bool is_ending_ = false;
};

}  // namespace bellwether::node

// api/kafka/fetch/time_search.hpp: finds records by timestamp (KA13). Producers choose the timestamps, so they are
// unordered. The search scans each partition, except what the stored indexes or earlier searches rule out.
// Threads: the I/O thread. A worker scans the batches.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "api/kafka/fetch/scanned_times.hpp"
#include "api/kafka/request_context.hpp"
#include "service/topic_reads.hpp"

namespace bellwether::kafka {

struct TimeQuery {
  PartitionId partition{};
  service::PartitionBounds span;
  // Selects the first record with at least this timestamp. Nullopt selects the first with the maximum.
  std::optional<std::int64_t> time_ms;
};

struct TimeResult {
  service::ReadError fault = service::ReadError::none;
  // These are -1 if there is no such record.
  std::int64_t offset = -1;
  std::int64_t time_ms = -1;
};

// Partitions must be distinct. `done` gets the results in query order, unless the client is gone.
void search_times(ContextPtr context, std::shared_ptr<ScannedTimes> scanned,
                  std::span<const TimeQuery> queries, std::function<void(std::vector<TimeResult>)> done);

}  // namespace bellwether::kafka

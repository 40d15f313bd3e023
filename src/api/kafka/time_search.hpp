// api/kafka/time_search.hpp: finds records by their own timestamps (KA13). Producers choose these, so they have no order, and the search
// reads each partition from its beginning, except for the ranges that the TimeIndex or the entries' times rule out.
// Threads: the I/O thread. A worker goes through the batches.
#pragma once

#include <asio/any_io_executor.hpp>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "api/kafka/call.hpp"
#include "api/kafka/time_index.hpp"
#include "service/part_service.hpp"

namespace bellwether::kafka {

struct TimeQuery {
  PartId part{};
  service::PartSpan span;
  // The query is for the first record with at least this timestamp, or without it for the first one with the greatest timestamp.
  std::optional<std::int64_t> time_ms;
};

struct TimeResult {
  service::PartFault fault = service::PartFault::none;
  // These are -1 if there is no such record.
  std::int64_t offset = -1;
  std::int64_t time_ms = -1;
};

// Each partition may be named once. `done` gets the results in the order of the queries, unless the client is gone.
void search_times(CallPtr call, asio::any_io_executor executor, std::shared_ptr<TimeIndex> index,
                  std::span<const TimeQuery> queries, std::function<void(std::vector<TimeResult>)> done);

}  // namespace bellwether::kafka

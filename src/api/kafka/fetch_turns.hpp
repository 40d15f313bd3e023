// api/kafka/fetch_turns.hpp: shares the responses to one connection's fetches among its partitions (KA12).
//
// A read returns batches in the order of the replicated log, which is cheap because partitions share its entries. But a backlog would
// fill every response, and partitions with newer messages would get nothing. So the partitions that a response has left out form a
// round. Each later fetch first reads the partitions of the round, and then the others, until all of the round have had a batch.
// Threads: the I/O thread.
#pragma once

#include <chrono>
#include <cstddef>
#include <optional>
#include <span>
#include <vector>

#include "service/part_service.hpp"

namespace bellwether::kafka {

// Every read of a fetch names all of its partitions in the same order. Those that it is not meant for begin beyond any end.
struct PlannedRead {
  std::vector<service::PartFrom> parts;
  std::size_t bytes_max = 0;
};

class FetchTurns {
 public:
  // Returns nullopt if one read of all partitions will do. `behind` has the positions in `all` of the partitions with unread messages.
  std::optional<PlannedRead> first_read(std::span<const service::PartFrom> all,
                                        std::span<const std::size_t> behind, std::size_t bytes_max) const;
  // Notes which partitions the response leaves out.
  void on_response(std::span<const service::PartFrom> all, const service::PartsRead& read);

  // If the last fetch got no memory in time, this is when the connection began to wait. Its next fetch keeps that place in the queue.
  std::optional<std::chrono::steady_clock::time_point> waits_since;

 private:
  // The partitions that still wait for their turn, in ascending order.
  std::vector<PartId> round_;
  bool has_responded_ = false;
};

// Returns the read that fills the response with the partitions which got nothing from the first read.
PlannedRead second_read(std::span<const service::PartFrom> all, const service::PartsRead& first,
                        std::size_t bytes_max);

// Returns both results as that of one read of `all`. The second one is left out if it is missing or does not fit.
service::PartsRead join_reads(std::span<const service::PartFrom> all, service::PartsRead first,
                              std::optional<service::PartsRead> second, std::size_t bytes_max);

std::size_t bytes_read(const service::PartsRead& read);

}  // namespace bellwether::kafka

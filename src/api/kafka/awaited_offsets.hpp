// api/kafka/awaited_offsets.hpp: wakes a producer of librdkafka that hangs in send_offsets_to_transaction().
//
// After AddOffsetsToTxn, the client looks the group's coordinator up in a cache. If it has discarded that broker, as
// after a rolling restart, it waits until any of its connections opens or closes (librdkafka's issue 5511). So the
// node closes the connection if no offsets follow. They come on another connection, so a slow producer loses no request.
// Bounds:  two timers for each transactional id.
// Threads: the I/O thread.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "api/kafka/request_context.hpp"
#include "transport/coroutine.hpp"

namespace bellwether::kafka {

class AwaitedOffsets {
 public:
  static constexpr std::chrono::seconds offsets_within{2};
  // Closes in quick succession would raise a slow producer's reconnect backoff to its maximum of 10 s.
  static constexpr std::chrono::seconds closes_apart{15};

  // The request is a successful AddOffsetsToTxn.
  void expect(const RequestContext& context, const std::string& transactional_id) {
    if (!context.client().software.waits_for_discarded_coordinator) return;
    forget(transactional_id);
    const auto close = [this, transactional_id, executor = context.executor(), weak = context.connection()] {
      forget(transactional_id);
      const auto connection = weak.lock();
      if (!connection) return;
      connection->close_after_responses();
      recently_closed_.try_emplace(transactional_id, executor, closes_apart,
                                   [this, transactional_id] { recently_closed_.erase(transactional_id); });
    };
    deadlines_.try_emplace(transactional_id, context.executor(),
                           recently_closed_.contains(transactional_id) ? closes_apart : offsets_within,
                           close);
  }

  // The producer has sent its offsets, or has ended its transaction.
  void forget(std::string_view transactional_id) {
    if (const auto found = deadlines_.find(transactional_id); found != deadlines_.end())
      deadlines_.erase(found);
  }

 private:
  std::map<std::string, transport::Deadline, std::less<>> deadlines_;
  std::map<std::string, transport::Deadline> recently_closed_;
};

}  // namespace bellwether::kafka

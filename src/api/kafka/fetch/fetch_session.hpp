// api/kafka/fetch/fetch_session.hpp: a connection's fetch session (KIP-227). The node remembers the consumer's partitions,
// so that requests and responses list only those that have changed. A client whose session is unknown
// starts another one, so a session ends with its connection and needs neither eviction nor an owner (KA15).
//
// A request checks only the session's *active* partitions, so its cost does not grow with the quiet ones. A partition
// is active from when a request names it or it changes, until a response finds it quiet.
// Threads: the I/O thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "api/kafka/fetch/fetch_messages.hpp"
#include "transport/semaphore.hpp"

namespace bellwether::kafka {

class FetchSession {
 public:
  // Creates, updates or closes the session.
  Code on_request(FetchRequest& request, bool is_by_id, transport::Semaphore& memory);
  // The partition need not be in the session.
  void activate(std::string_view topic, const Uuid& topic_id, std::int32_t index);
  void activate_all() { are_all_active_ = true; }
  // Returns the partitions that an incremental request has to check. The names stay valid until the next request.
  std::vector<FetchTopic> active_topics();
  // Takes the checked partitions with their results, and marks those whose state the client knows already.
  void on_response(std::vector<FetchTopic>& topics);

  // Returns 0 if there is no session.
  std::int32_t id() const { return id_; }
  std::size_t partition_count() const { return partition_count_; }

 private:
  struct Partition {
    std::int32_t index = 0;
    std::int32_t max_bytes = 0;
    std::int64_t fetch_offset = 0;
    // The client was last told these three offsets.
    std::int64_t log_start_offset = -1;
    std::int64_t high_watermark = -1;
    std::int64_t last_stable_offset = -1;
  };
  using TopicKey = std::pair<std::string, Uuid>;

  // These two return false if the session has become too large.
  bool update(const FetchRequest& request, transport::Semaphore& memory);
  bool reserve(transport::Semaphore& memory);
  // Requests name a topic either by its name or by its id.
  TopicKey key_of(std::string_view topic, const Uuid& topic_id) const {
    return is_by_id_ ? TopicKey("", topic_id) : TopicKey(topic, Uuid());
  }
  void close() { *this = {}; }

  std::int32_t id_ = 0;
  // This is the epoch of the current request, which is 0 for the one that has created the session.
  std::int32_t epoch_ = 0;
  bool is_by_id_ = false;
  // Each topic's partitions are in ascending order.
  std::map<TopicKey, std::vector<Partition>> topics_;
  std::size_t partition_count_ = 0;
  // These indexes are in no order, and may be duplicates or belong to forgotten partitions.
  std::map<TopicKey, std::vector<std::int32_t>> active_;
  bool are_all_active_ = false;
  transport::Semaphore::Permit memory_;
};

// Removes the marked partitions that have got no records. Any thread may call this.
void remove_unchanged(std::vector<FetchTopic>& topics);

}  // namespace bellwether::kafka

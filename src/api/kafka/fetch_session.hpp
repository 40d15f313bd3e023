// api/kafka/fetch_session.hpp: a connection's fetch session (KIP-227). The node remembers the consumer's partitions,
// so that requests and responses list only those that have changed. A client whose session is unknown
// starts another one, so a session ends with its connection and needs neither eviction nor an owner (KA15).
// Threads: the I/O thread.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "api/kafka/fetch_messages.hpp"
#include "api/kafka/quota.hpp"

namespace bellwether::kafka {

class FetchSession {
 public:
  // Creates, updates or closes the session. Unless an error is returned, `request.topics` then has all
  // partitions to fetch. Their names stay valid until the next call.
  Code on_request(FetchRequest& request, bool is_by_id, Quota& memory);
  // Takes those topics with their results, and marks the partitions whose state the client knows already.
  void mark_unchanged(std::vector<FetchTopic>& topics);
  // Returns 0 if there is no session.
  std::int32_t id() const { return id_; }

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
  bool update(const FetchRequest& request);
  bool reserve(Quota& memory);
  std::vector<FetchTopic> all_topics() const;
  void close() { *this = {}; }

  std::int32_t id_ = 0;
  // This is the epoch of the current request, which is 0 for the one that has created the session.
  std::int32_t epoch_ = 0;
  bool is_by_id_ = false;
  // Each topic's partitions are in ascending order.
  std::map<TopicKey, std::vector<Partition>> topics_;
  std::shared_ptr<void> memory_;
};

// Removes the marked partitions that have got no records. Any thread may call this.
void remove_unchanged(std::vector<FetchTopic>& topics);

}  // namespace bellwether::kafka

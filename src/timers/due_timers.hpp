// timers/due_timers.hpp: the timers of one firing, from their selection to their entry. The index has only their offsets, so
// their records are read again (TM5).
// Threads: one at a time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "protocol/stored_batch.hpp"
#include "protocol/timer_topics.hpp"
#include "records/message.hpp"
#include "state/topics.hpp"
#include "timers/timer_index.hpp"

namespace bellwether::timers {

// The caller makes a committed read of the timers' partition. It returns at least one batch, whatever its size.
struct Read {
  Offset offset = 0;
  std::size_t bytes_max = 0;
};

// The batches have all committed records that are left of the offsets [from, next).
struct ReadResult {
  Offset from = 0;
  Offset next = 0;
  std::vector<StoredBatch> batches;
};

class DueTimers {
 public:
  // The timers are in the order in which they fire.
  explicit DueTimers(const std::vector<Timer>& timers);

  // Returns at most `count_max` reads for the records that are missing, or none if all are there. The reads begin
  // at least `spacing` offsets apart, so that they rarely return the same batch.
  std::vector<Read> wants(std::size_t count_max, Offset spacing) const;
  // Returns the timers whose records are gone. They do not fire.
  std::vector<Timer> take(const ReadResult& read);
  // A later record has this id, so its timer does not fire (TM6).
  void strike(const IdHash& id);

  // Returns the timers that have their records, and are not struck.
  std::vector<Timer> ready() const;
  // Returns the jobs and tombstones of ready(), which must not be empty.
  Firing firing(PartitionId timers, const state::Topic& target, std::uint64_t time_ms) const;

 private:
  struct Item {
    enum class State : std::uint8_t { unread, ready, struck };

    Timer timer;
    State state = State::unread;
    // The id and the job are views of these bytes, since the record's batch may be a thousand times as large.
    std::vector<char> bytes = {};
    std::string_view id = {};
    records::Message job = {};

    void copy(const records::Message& record);
  };

  std::vector<Item> items_;
  // These two have positions in `items_`.
  std::vector<std::size_t> by_offset_;
  std::unordered_multimap<std::uint64_t, std::size_t> by_id_;
};

}  // namespace bellwether::timers

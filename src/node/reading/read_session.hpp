// node/reading/read_session.hpp: streams the committed messages of a topic to one client, as fast as the
// client reads. It serves `read`, `tail` and their HTTP forms (docs/internals/protocol.md, "Reading"). It reads one
// partition, or all of them in the order of the log. It first has the leader confirm the commit index (Q2),
// unless the request is local or only resumes following a topic whose id it knows.
//
//   asking ──┬────────────────────────────┬──▶ sending ──▶ done
//            ├──▶ finding_time ───────────┤
//            └──▶ counting ──▶ skipping ──┘
//
// The last N messages of several partitions are among the last N offsets of each. The session counts the
// messages there, because a gap (LG13) has none, and then skips all but N. If markers, aborted records and
// compaction have taken too many of these offsets, it counts again from twice as far back.
// Threads: the I/O thread. A worker decompresses record batches.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "node/reading/batch_queue.hpp"
#include "node/reading/decompressed_batches.hpp"
#include "node/reading/log_session.hpp"
#include "node/reading/read_laps.hpp"
#include "service/service.hpp"
#include "service/topic_service.hpp"

namespace bellwether::state {
class ConsumerGroup;
}

namespace bellwether::node {

class ReadSession : public LogSession, public std::enable_shared_from_this<ReadSession> {
 public:
  // The service belongs to a member, and the caller has checked that the grant may read the topic.
  ReadSession(service::Service& service, std::shared_ptr<TailReader> reader, ReadRequest request,
              service::GrantPtr grant, std::shared_ptr<DecompressedBatches> decompressed);

  void start() override;
  void on_readable() override;
  void keep_alive() override;
  void end(const std::string& reason) override;
  void abandon() override;
  bool is_done() const override { return phase_ == Phase::done; }

 private:
  using Clock = std::chrono::steady_clock;
  enum class Phase { asking, finding_time, counting, skipping, sending, done };
  enum class Pause { none, for_callback, for_messages, for_repair };
  struct Cursor {
    PartitionId partition{};
    std::uint32_t number = 0;
    Offset next = 0;
    // The partition ended here when the session began. A following session updates it with each read.
    Offset end = 0;
    // The request or its consumer group has named the first offset, so it is an error if that offset was
    // dropped. Otherwise the cursor begins with the oldest message that the first read finds.
    bool is_named = false;
    // The last messages are looked for in `reach` offsets before `last_end`, in which `counted` were found.
    Offset last_end = 0;
    std::uint64_t reach = 0;
    std::uint64_t counted = 0;
    bool has_older = false;
    ReadLaps laps = {};
  };

  // Returns a callback that does nothing once the session is over.
  template <typename Function>
  auto while_running(Function function);

  service::Isolation isolation() const {
    return request_.uncommitted ? service::Isolation::uncommitted : service::Isolation::committed;
  }
  bool needs_leader() const;
  void fetch_committed_offsets();
  // `committed` is null unless the request names a consumer group that exists.
  void begin(const state::ConsumerGroup* committed);
  std::optional<ErrorAnswer> refuse_topic(const state::Topic* topic) const;
  bool has_missed_nothing(const Cursor& cursor, Offset first_kept) const;
  void add_cursors(const state::Topic& topic);
  void begin_with_last(std::uint64_t count);
  void go_to_last();
  void on_counted();
  std::uint64_t removals() const;
  void on_skipped();
  void pass(Cursor& cursor, Offset first, std::uint64_t count);
  void pass(Cursor& cursor, StoredBatch batch);
  void begin_sending();
  void find_time();
  void on_times(const std::vector<service::OffsetAndTime>& times);

  bool send_piece() override;
  bool can_step() const { return !is_done() && pause_ == Pause::none && !reader_->is_full(); }
  void step();
  void release_memory();
  bool is_following() const { return request_.follow && phase_ == Phase::sending; }
  bool has_unread() const;
  void on_all_read();
  void wait_for_messages();
  void on_cluster_lost(const ErrorAnswer& why);
  bool notice_changes();
  void list_partitions_to_read();
  Cursor& cursor_of(PartitionId partition);
  void read();
  void on_read(service::ReadResult read);
  bool reads_to_end() const;
  bool keep_up_with_compaction(Cursor& cursor) const;
  void take(StoredBatch batch);
  void wait_for_repair(const std::string& damage);
  void go_on();
  BatchQueue::Room room() const;
  void make_piece();
  bool reserve_memory(const Cost& cost);
  void share_batch();
  void release_batch();
  void send(LogMessages messages);
  ReadPlace place() const;
  void send_place();

  void fail_dropped(const Cursor& cursor, Offset first);
  void fail_removed();
  void fail_outrun();

  service::Service& service_;
  const ReadRequest request_;
  const service::GrantPtr grant_;
  const std::shared_ptr<DecompressedBatches> decompressed_;
  Phase phase_ = Phase::asking;
  Pause pause_ = Pause::for_callback;
  TopicId topic_ = no_log_id;
  // The cursors are ordered by partition number.
  std::vector<Cursor> cursors_;
  // The last read or wait has named these partitions.
  std::vector<service::ReadPosition> to_read_;
  BatchQueue batches_;
  // The session has reserved memory to decompress the queue's batches, or holds the first of them since that time.
  transport::Semaphore::Permit reserved_;
  DecompressedBatches::BatchPtr batch_;
  Clock::time_point batch_since_;
  // The last read counts in the read budget while its messages are being sent (LG14).
  Reservation lease_;
  Subscription waiting_;
  Subscription contact_;
  std::uint64_t sent_at_last_loss_ = 0;
  // A partition has woken the session, which has not read since.
  bool was_woken_ = false;
  // A cursor has passed markers or aborted records since the client was last told its position.
  bool has_passed_ = false;
  bool is_in_turn_ = false;
  std::uint64_t to_skip_ = 0;
  std::uint64_t removals_at_count_ = 0;
  int recounts_ = 0;
  std::uint64_t sent_count_ = 0;
  Clock::time_point last_sent_;
  std::optional<Clock::time_point> repaired_by_;
};

}  // namespace bellwether::node

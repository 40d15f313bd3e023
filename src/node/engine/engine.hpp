// node/engine/engine.hpp: makes a running member of the pure core: gives it time, takes its output after each step,
// hands its records to the disk and its messages to the peers, and puts what waits together into one entry.
// Threads: the I/O thread.
#pragma once

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>
#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/lifetime.hpp"
#include "node/engine/append_queue.hpp"
#include "node/engine/entry_attacher.hpp"
#include "node/engine/entry_cache.hpp"
#include "node/engine/leader_spans.hpp"
#include "node/engine/requests.hpp"
#include "node/engine/snapshot_decoder.hpp"
#include "node/engine/state_attacher.hpp"
#include "node/engine/workers.hpp"
#include "replication/append_window.hpp"
#include "replication/replica.hpp"
#include "storage/cleaner/disk_report.hpp"
#include "storage/log_store.hpp"

namespace bellwether::node {

class Engine {
 public:
  struct Events {
    EntryAttacher::Send send;
    std::function<void(const replication::Snapshot&)> on_installed;  // in the place of all decided before
    std::function<void(const replication::DecidedEntry&)> on_decided;
    std::function<void(const Asker&, const replication::Answer&)> on_answer;
    std::function<void(const replication::RoleChange&)> on_role_change;
    std::function<void(std::vector<replication::RepairedEntry>)> on_repaired;
    std::function<void(const std::string&)> on_notice;
    std::function<void()> on_step;  // after each step whose output was handed on
    // The entry has entered the log, and is not decided yet.
    std::function<void(const Entry&)> on_appended = [](const Entry&) {};
    // Returns the IP:PORT of the working link to that member, or an empty text.
    std::function<std::string(NodeId)> linked_at = [](NodeId) { return std::string(); };
  };

  Engine(asio::io_context& io, const replication::Options& options, const replication::StableState& stable,
         storage::LogStore& store, Events events);

  // The way to give the core something: `engine.step()->on_message(...)`. When the Step ends, what the core makes of it is
  // handed on. A Step within another one, or within the events above, leaves that to the outer one: so packets that came
  // together cost one write and one look at everything.
  class Step {
   public:
    explicit Step(Engine& engine) : engine_(engine) { engine.begin(); }
    ~Step() { engine_.end(); }
    Step(const Step&) = delete;
    Step& operator=(const Step&) = delete;

    replication::Replica* operator->() const { return &engine_.replica_; }
    replication::Replica& operator*() const { return engine_.replica_; }

   private:
    Engine& engine_;
  };
  Step step() { return Step(*this); }

  // Whom the core answers: `engine.step()->join(engine.requests().add(asker), join)`.
  Requests& requests() { return requests_; }
  void forget(replication::RequestId request);                  // nobody waits for its answer any more
  void forget_all_of(const transport::Connection& connection);  // the same for all that it asked

  // Whether entries of so many bytes in the next input are sure to find room, or the core refuses them by itself. False
  // for moments only, while the log makes itself room: they have to wait then.
  bool can_take(std::uint64_t bytes) const;

  // These functions submit a client's batch, or its commands, to the core. If the disks are too far behind,
  // they tell the asker `busy` at once instead, and return nullopt.
  std::optional<replication::RequestId> append(Asker asker, const Group& group, Bytes messages,
                                               const replication::AppendTerms& terms,
                                               const AppendRequest* traced = nullptr);
  std::optional<replication::RequestId> append(Asker asker, const AppendRequest& request);
  std::optional<replication::RequestId> run(Asker asker, const RunRequest& request);
  std::optional<replication::RequestId> transact(Asker asker, const txn::Request& request);
  std::optional<replication::RequestId> transact(Asker asker, const AbortTransactionRequest& request);
  // Submits the append in its turn, and then calls `on_submitted`. Call it if the queue's may_append() is false.
  void append_later(Asker asker, AppendRequest request,
                    std::function<void(std::optional<replication::RequestId>)> on_submitted);
  // Returns false if the commands are large, and have to wait for a voter that is behind.
  bool may_run(const RunRequest& request) const;
  // Submits such commands in their turn, and then calls `on_submitted`.
  void run_later(Asker asker, RunRequest request,
                 std::function<void(std::optional<replication::RequestId>)> on_submitted);
  void copy(Asker asker, std::vector<PassEntry> entries, std::uint64_t bytes);
  void fire(Asker asker, Firing firing);
  // The append queue gives no turns while the handle exists.
  [[nodiscard]] PauseHandle pause_appends();
  // While this is set, topics of timers take only cancellations.
  void refuse_new_timers(bool refuses) { refuses_new_timers_ = refuses; }
  bool refuses_new_timers() const { return refuses_new_timers_; }
  // Producers and compaction wait in this queue, and commands pass it.
  AppendQueue& append_queue() { return append_queue_; }
  // Returns the member for which this leader slows producers down, or `nobody`.
  NodeId paced_by() const { return replica_.is_established() ? window_.pacing().held_by() : nobody; }

  void on_durable(RecordNumber upto);  // from the disk, on this thread
  void stop();                         // no step after it: the disk failed, or the node ends
  void advance_clock(std::chrono::milliseconds time);
  void write_checkpoint();  // of what is decided, for a shorter next start
  // The same after this step, and tells when it is on the disk. False: nothing is decided yet.
  bool ask_for_checkpoint(storage::LogStore::CheckpointDone done);

  // When the step that goes on, or the last one, began: the clock is read once for all that comes together.
  std::chrono::steady_clock::time_point step_began() const { return step_began_; }
  const replication::Replica& replica() const { return replica_; }
  // Returns where to dial a member. A working link is preferred to the host name, since DNS may be down.
  std::string address_of(NodeId member) const;
  bool is_stopped() const { return stopped_; }
  const EntryCache& cache() const { return cache_; }
  Offset first_offset() const { return first_offset(messages_part); }  // messages before it are dropped
  // The same for any part. The log may have given up more (state::Part::first).
  Offset first_offset(PartId part) const;
  const state::NextOffsets& first_offsets() const;
  // Takes the first offsets from the archive, which the cleaner changes on its own thread.
  void follow_archive();
  // Returns false while the archive may lack batches that the decided state still points to (RT9).
  bool may_read_disk() const;
  const storage::DiskReport& disk_report() const { return *disk_report_; }
  std::shared_ptr<const storage::DiskReport> shared_disk_report() const { return disk_report_; }
  void on_disk_report(std::shared_ptr<const storage::DiskReport> report);
  // Tells the core how much of the disk messages may take (SH2).
  void follow_capacity();
  // Within a step the core may have decided entries that the cache and first_offset() do not know of yet.
  bool is_cache_current() const { return handed_on_ == replica_.decided(); }
  storage::LogStore& store() { return store_; }
  service::WorkService& workers() { return workers_; }

 private:
  // A checkpoint whose store has not come as far as its tables yet (docs/internals/calm.md, CA10).
  struct HalfCheckpoint {
    storage::EncodedCheckpoint checkpoint;
    bool has_store = false;
    storage::LogStore::CheckpointDone done;
  };

  void begin();
  // An exception here would leave the core half served, so it ends the process.
  void end() noexcept;
  void finish();
  void tick();
  std::uint64_t in_flight_bytes() const;
  bool admit(const Asker& asker, std::uint64_t bytes);
  bool is_turn_of_large_commands() const;
  bool has_capacity_for(std::uint64_t bytes) const;
  void write_checkpoint(storage::LogStore::CheckpointDone done);
  void write_checkpoint_that_was_asked_for();
  void follow_half_checkpoint(const replication::Output& output);
  void finish_checkpoint(const state::Store& store);
  void run_aside(std::shared_ptr<replication::OffloadedCommands> run);
  void seal_if_worth_it();
  void hand_on(replication::Output& output);
  void send(replication::Outgoing outgoing);
  void persist(std::vector<replication::NumberedRecord> records);
  bool has_far_voters() const;
  void arm_timer();

  std::chrono::steady_clock::time_point started_;
  std::chrono::steady_clock::time_point step_began_;
  storage::LogStore& store_;
  Events events_;
  replication::Replica replica_;
  LeaderSpans spans_{events_.on_answer};
  Requests requests_;
  EntryCache cache_;
  EntryAttacher attacher_;
  StateAttacher state_attacher_;
  SnapshotDecoder decoder_;
  Workers workers_;
  Workers command_thread_;
  const StepName commands_name_{"commands"};
  const StepName checkpoint_name_{"checkpoint"};
  asio::steady_timer timer_;
  replication::AppendWindow window_;
  AppendQueue append_queue_;
  std::weak_ptr<void> append_pause_;
  transport::WaitQueue large_commands_;
  // Without an archive on the disk, this one is empty and has the base as its cut.
  std::shared_ptr<const storage::Manifest> archive_;
  std::shared_ptr<const storage::DiskReport> disk_report_ = std::make_shared<storage::DiskReport>();
  // The cache was told of the decided entries up to this one.
  Index handed_on_;
  std::vector<storage::LogStore::CheckpointDone> checkpoint_asked_;
  std::optional<HalfCheckpoint> half_checkpoint_;
  replication::Ticks armed_for_ = 0;  // 0: not armed
  replication::Ticks now_ = 0;
  // While voters are far away, the open batch is closed at this time at the latest.
  std::optional<replication::Ticks> seals_at_;
  std::size_t open_steps_ = 0;
  bool ticked_ = false;  // since the last finish()
  bool is_timers_step_ = false;
  bool refuses_new_timers_ = false;
  bool finishing_ = false;
  bool stopped_ = false;
};

}  // namespace bellwether::node

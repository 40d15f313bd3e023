// agent/local_store.hpp: the agent's private store, which has only the catalog of its host (docs/internals/agent.md,
// AG1 and AG2). Commands run in order. One that changes a service or the definition of a check takes effect only when
// the state file has it. Any other takes effect at once, and is saved afterwards.
// Errors:  `refused` if the members would not accept the host any more, and `disk_full` if the file cannot be written.
//          The command has changed nothing then.
// Threads: the I/O thread. The file is encoded and written by `disk`.
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "agent/event.hpp"
#include "agent/state_file.hpp"
#include "service/store_service.hpp"
#include "storage/files/folder.hpp"

namespace bellwether::agent {

// Returns all instances of an agent's store.
std::vector<catalog::Instance> instances_in(const state::Store& store);

// One registration that the members refuse would keep all later changes of the host from them. So this
// function lets the members' own reader judge the host. It returns nullopt if they would accept it.
std::optional<ErrorAnswer> refuse_as_member(std::vector<catalog::Instance> instances);

class LocalStore : public service::StoreService {
 public:
  struct Surroundings {
    storage::Folder& folder;
    // This service runs one job at a time.
    service::WorkService& disk;
    service::WorkService& workers;
    // Returns the time since the boot, including suspensions.
    std::function<std::uint64_t()> now_ms;
    std::function<void(const std::string&)> warn;
  };

  // `saved` has the id of the present boot. The surroundings outlive the store.
  LocalStore(Surroundings surroundings, SavedState saved);

  const Notes& notes() const { return notes_; }
  // Returns the notes that the file had when it was last written.
  const Notes& saved_notes() const { return saved_notes_; }
  // Returns an event that is set when the file has been written again.
  const Event& next_save() const { return next_save_; }
  void set_notes(Notes notes);
  // Returns a number that grows with each change of a service or a status.
  Revision version() const;
  // Ends the sessions whose time is over, drops the history, and retries a failed save.
  void tick();
  // Returns false while the file lacks a change that the disk may still take.
  bool is_settled() const { return !is_writing_ && queue_.empty() && (!is_dirty_ || has_failed_); }

  service::WorkService& workers() override { return surroundings_.workers; }

 protected:
  void run(const command::Command& command, OnOutcome done, const TraceParent& trace) override;
  void read(Freshness /*freshness*/, OnStore done) override { done(store_); }
  void renew(const SessionId& session, OnRenewed done) override;
  void ask_time_left(const SessionId& session, OnTimeLeft done) override;
  Subscription watch(KeyRange range, std::function<void()> changed) override;

 private:
  struct Queued {
    std::string bytes;
    OnOutcome done;
  };
  using Written = std::expected<void, ErrorAnswer>;

  void restore(catalog::Instance instance, const std::map<std::string, std::uint64_t>& deadlines_ms);
  void pump();
  void commit(const state::Store& next, const Outcome& outcome);
  void finish(const state::Store& next, const Outcome& outcome);
  void refuse(const state::Store& next, const ErrorAnswer& why);
  void save();
  // Writes the file on the disk thread. With `checks`, it first asks whether a member would accept the host.
  void write(const state::Store& store, bool checks, std::function<void(const Written&)> done);

  Surroundings surroundings_;
  Notes notes_;
  Notes saved_notes_;
  Event next_save_;
  const std::string boot_id_;
  state::Store store_;
  // A session is missing here once its end is queued.
  std::map<SessionId, std::uint64_t> deadlines_ms_;
  std::deque<Queued> queue_;
  std::vector<std::weak_ptr<std::function<void()>>> watches_;
  bool is_pumping_ = false;
  bool is_writing_ = false;
  // The first queued command waits for the file that is being written.
  bool is_committing_ = false;
  bool is_dirty_ = true;
  bool has_failed_ = false;
  std::uint64_t next_save_ms_ = 0;
};

}  // namespace bellwether::agent

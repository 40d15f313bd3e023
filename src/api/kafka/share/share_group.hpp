// api/kafka/share/share_group.hpp: one share group (KIP-932), as a state machine without I/O. It puts the writes of its
// members and its queue in one order (QU10). docs/internals/share-groups.md has the rules, QU1 to QU16.
// Threads: none, no lock.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "api/kafka/share/share_members.hpp"
#include "api/kafka/share/share_queue.hpp"
#include "api/kafka/share/share_sessions.hpp"

namespace bellwether::kafka {

class ShareGroup final : public CoordinatedGroup {
 public:
  // `stored` is null for a new group.
  ShareGroup(GroupEnvironment& environment, std::string group_id, const state::GroupAssignment* stored,
             std::string_view configs);

  // A group is open once it has raised its generation. The functions up to close_session() need that.
  bool is_open() const { return queue_ != nullptr; }
  std::size_t prepare(const ShareHeartbeatRequest& request, std::size_t first) {
    return members_.prepare(request, *queue_, first);
  }
  void heartbeat(const ShareHeartbeatRequest& request, ShareMembers::Respond respond) {
    // After such a refusal, franz-go discards the records of a fetch that it has already sent (QU9).
    if (members_.refuses(request)) sessions_.abandon_fetches(request.member_id);
    members_.heartbeat(request, *queue_, std::move(respond));
  }
  void add_topic(const std::string& name, const std::map<PartitionId, Offset>& starts_by_time,
                 ShareMembers::Respond respond) {
    members_.add_topic(name, starts_by_time, *queue_, std::move(respond));
  }
  ShareSessions& sessions() { return sessions_; }
  ShareQueue& queue() { return *queue_; }
  const ShareQueue& queue() const { return *queue_; }
  // Returns a lock that begins now.
  RecordLock lock_for(LockOwner owner) const {
    return {owner, environment_.deadline_in(settings_.lock_ms), environment_.now};
  }
  void close_session(std::string_view member_id) { queue_->release_all({sessions_.close(member_id)}); }
  void on_disconnect(const void* connection);

  // Calls `done` with false if the group is dropped instead.
  void when_open(std::function<void(bool)> done) { after_open_.push_back(std::move(done)); }
  // HTTP workers are no members, and loading the group again for each of their calls would cost a write (QU15).
  void keep_for_http_workers() { kept_until_ = environment_.deadline_in(kept_after_call_ms); }
  void follow_configs(std::string_view configs);
  const ShareSettings& settings() const { return settings_; }
  // A request that continues in a later step makes sure by this value that its group was not loaded again.
  std::shared_ptr<void> identity() const { return lifetime_.watch().lock(); }

  void leave(const LeaveGroupRequest& request, std::function<void(LeaveGroupResponse)> respond) override;
  void remove_predecessor(std::string_view /*instance_id*/) override {}
  void on_time() override;
  void rewrite() override {}
  std::optional<Write> take_write() override;
  bool can_continue_after_write() const override;
  void on_stored() override;
  bool on_no_space() override;
  void fail_pending(Code code) override;

  std::string_view state_name() const override { return has_members() ? "Stable" : "Empty"; }
  std::string protocol_type() const override { return "share"; }
  bool has_members() const override { return !members_.is_empty(); }
  bool is_writing() const override {
    return in_flight_ != Writing::nothing || members_.wants_write() || (queue_ && queue_->wants_write());
  }
  std::uint32_t stored_generation() const override { return generation_; }
  bool is_idle() const override;
  std::uint64_t due() const override;
  std::size_t bytes() const override { return members_.bytes(); }
  std::map<std::string, std::uint64_t> sessions_left_ms() const override {
    return members_.sessions_left_ms();
  }
  std::uint64_t expiring_locks() const override { return queue_ ? queue_->expiring_locks() : 0; }
  state::JobOutcomes outcomes() const override { return queue_ ? queue_->outcomes() : state::JobOutcomes(); }

 private:
  static constexpr std::int32_t kept_after_call_ms = 60'000;
  enum class Writing : std::uint8_t { nothing, members, starts, windows };

  // Resets store odd generations (state::ConsumerGroup::void_locks).
  std::uint32_t next_generation() const { return (generation_ | 1U) + 1; }
  state::ConsumerGroup stored_group() const;

  GroupEnvironment& environment_;
  const std::string group_id_;
  std::string configs_;
  ShareSettings settings_;
  std::uint32_t generation_;
  ShareMembers members_;
  ShareSessions sessions_;
  std::unique_ptr<ShareQueue> queue_;
  std::vector<std::function<void(bool)>> after_open_;
  // The group stays loaded until this time, so that the requests that have waited for it find it.
  std::uint64_t kept_until_ = 0;
  Writing in_flight_ = Writing::nothing;
  std::vector<StoredStart> starts_in_flight_;
  bool has_written_windows_last_ = false;
  Lifetime lifetime_;
};

}  // namespace bellwether::kafka

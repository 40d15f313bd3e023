// api/kafka/groups/consumer_protocol_group.hpp: one group of the consumer protocol (KIP-848), as a state machine without I/O.
// docs/internals/consumer-groups.md has its rules, GC1 to GC8. Heartbeats move each partition through these states:
//
//          it is in the target of a member            it has left that target, and the
//          that is revoking nothing                   last revocation has ended
//   free ─────────────────────────────────▶ assigned ─────────────────▶ revoking
//     ▲                                                                    │
//     └────────── the member reports none of its revoking partitions ──────┘
//
// Cost:    a heartbeat is linear in its member's partitions, and a write in the whole group.
// Threads: none, no lock.
#pragma once

#include <unordered_set>

#include "api/kafka/groups/assignors.hpp"
#include "api/kafka/groups/consumer_messages.hpp"
#include "api/kafka/groups/coordinated_group.hpp"
#include "api/kafka/groups/member_liveness.hpp"
#include "base/lifetime.hpp"

namespace bellwether::kafka {

class ConsumerProtocolGroup final : public CoordinatedGroup {
 public:
  using Respond = std::function<void(ConsumerHeartbeatResponse)>;
  using InputPtr = std::shared_ptr<const AssignorInput>;
  struct Admission {
    Code code = Code::none;
    // The store's command must name this generation.
    std::uint32_t generation = 0;
    // The group writes nothing until this is released, so the caller keeps it until the commit has its result (GC5).
    PauseHandle pause = {};
    // An offset for a newer partition is meant for a deleted topic of the same name (GC4).
    PartitionId known_up_to = any_partition;
  };
  struct Commit {
    std::string member_id;
    std::int32_t member_epoch = 0;
    std::vector<PartitionId> partitions;
    std::function<void(Admission)> then;
  };

  // Resumes from the stored metadata, which may be null, or that of an empty classic group.
  ConsumerProtocolGroup(GroupEnvironment& environment, std::string group_id,
                        const state::GroupAssignment* stored);

  // Returns the member's regex if it has to be matched again before the next heartbeat, or else an empty text.
  std::string outdated_regex(std::string_view member_id, std::size_t permissions_hash) const;
  void heartbeat(const ConsumerHeartbeatRequest& request, Respond respond);
  void admit(Commit commit);
  // Returns null if the targets are up to date, or if the last input has not come back with its result yet.
  InputPtr take_assignor_input();
  void on_assigned(const InputPtr& input, Targets targets);
  bool needs_assignment() const { return needs_assignment_; }

  void leave(const LeaveGroupRequest& request, std::function<void(LeaveGroupResponse)> respond) override;
  void remove_predecessor(std::string_view instance_id) override;
  void on_time() override;
  void rewrite() override { has_changed_ = true; }
  std::optional<Write> take_write() override;
  void on_stored() override;
  void fail_pending(Code code) override;

  std::string_view state_name() const override;
  std::string protocol_type() const override { return "consumer"; }
  bool has_members() const override { return !members_.empty(); }
  bool is_writing() const override { return has_changed_ || in_flight_.has_value(); }
  std::uint32_t stored_generation() const override { return stored_.generation; }
  bool is_idle() const override { return !has_members() && !is_writing(); }
  std::uint64_t due() const override;
  std::size_t bytes() const override;
  std::map<std::string, std::uint64_t> sessions_left_ms() const override;

 private:
  struct Heartbeat {
    std::int32_t epoch = 0;
    // The report is sorted, and has only partitions that exist.
    std::optional<std::vector<PartitionId>> report;
    Respond respond;
  };
  struct Member {
    MemberRecordPtr record;
    RegexMatchPtr match = {};
    std::uint64_t session_deadline = 0;
    std::uint64_t revocation_deadline = MemberLiveness::never;
    // A member that has sent no report since its revocation began is asked for one from this time on (GC1).
    std::uint64_t report_deadline = MemberLiveness::never;
    // New topics wait until this time for the match of the member's regex (GC7).
    std::uint64_t match_deadline = 0;
    // As long as the client reads a deleted topic, this is the newest partition that it had at the deletion (GC4).
    PartitionId known_up_to = any_partition;
    // The member's last change is part of the write with this number, for which its heartbeat waits (GC2).
    std::uint64_t awaited_write = 0;
    std::optional<Heartbeat> pending = {};
  };
  using Members = std::map<std::string, Member, std::less<>>;
  struct Snapshot {
    std::uint32_t generation = 0;
    GroupRecord group = {};
  };

  Members::iterator find(const MemberIdentity& identity);
  ConsumerHeartbeatResponse check_sender(const ConsumerHeartbeatRequest& request, const MemberRecord* known,
                                         const Heartbeat& heartbeat) const;
  MemberRecord updated(const MemberRecord* known, const ConsumerHeartbeatRequest& request) const;
  bool make_space_for(const MemberRecord& next, const MemberRecord* replaced);
  Member& enter(Members::iterator known, const MemberRecord& next);
  void follow_subscription(Member& member, const MemberRecord& next, const RegexMatchPtr& match);
  void reconcile(Member& member, MemberRecord next);
  bool try_end_revocation(Member& member, MemberRecord& next);
  void begin_revocation(Member& member, MemberRecord& next);
  void release(const std::vector<OwnedPartition>& partitions);
  void respond_if_stored(Member& member);
  void fail_heartbeat(Member& member, Code code);
  Members::iterator remove(Members::iterator member);
  void follow_topics();
  PartitionId matched_up_to() const;
  PartitionId known_up_to(std::string_view member_id) const;
  Code check_commit(const Commit& commit) const;
  void start_commit(Commit commit);
  std::vector<MemberRecordPtr> records() const;
  bool wants_write() const { return has_changed_ && next_write_at_ <= environment_.now; }

  GroupEnvironment& environment_;
  const std::string group_id_;
  Members members_;
  // These partitions are assigned to a member, or being revoked from one.
  std::unordered_set<PartitionId> owned_;
  std::int32_t epoch_ = 0;
  std::size_t subscription_bytes_ = 0;
  MemberLiveness liveness_{environment_.now};

  std::uint64_t topics_version_ = 0;
  bool needs_assignment_ = false;
  // The last input of the assignor had this value of matched_up_to().
  PartitionId assigned_up_to_ = any_partition;
  InputPtr assigning_;

  Snapshot stored_;
  std::optional<Snapshot> in_flight_;
  bool has_changed_ = false;
  std::uint64_t writes_begun_ = 0;
  std::uint64_t next_write_at_ = 0;
  // Each callback waits for the write with its number.
  std::deque<std::pair<std::uint64_t, std::function<void(Code)>>> after_stored_;
  std::weak_ptr<void> commits_in_flight_;
  std::vector<Commit> waiting_commits_;
};

}  // namespace bellwether::kafka

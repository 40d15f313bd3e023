// api/kafka/groups/classic_group.hpp: one group's members and rebalances, as a state machine without I/O (KA7).
//
//       a member               all have joined              the group leader           the metadata
//       joins                  or are removed               has assigned               is stored
//   Empty ───▶ PreparingRebalance ───▶ CompletingRebalance ───▶ storing_assignment ───▶ Stable
//     ▲           │       ▲                    │                        │                 │
//     └───────────┘       └────────────────────┴────────────────────────┴─────────────────┘
//   no member is left                a member joins, leaves or changes its subscription
//
// Clients see `storing_assignment` as CompletingRebalance. No member receives its assignment before the
// metadata is stored, so the next coordinator resumes in Stable.
// Source:  Apache Kafka's classic group protocol, with KIP-345, KIP-394, KIP-559 and KIP-814.
// Units:   times are milliseconds of the coordinator's clock.
// Cost:    logarithmic for a heartbeat and a commit, and linear in the members otherwise.
// Threads: none, no lock.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "api/kafka/groups/coordinated_group.hpp"
#include "api/kafka/groups/group_messages.hpp"
#include "api/kafka/groups/group_metadata.hpp"
#include "api/kafka/groups/member_liveness.hpp"
#include "api/kafka/groups/partition_coverage.hpp"
#include "base/bytes.hpp"
#include "state/consumer_groups.hpp"

namespace bellwether::kafka {

template <typename Response>
struct PendingResponse {
  std::function<void(Response)> respond;
  // Returns true if the client has closed its connection.
  std::function<bool()> is_gone = {};
};
using PendingJoin = PendingResponse<JoinGroupResponse>;
using PendingSync = PendingResponse<SyncGroupResponse>;

class ClassicGroup final : public CoordinatedGroup {
 public:
  enum class State { empty, preparing_rebalance, completing_rebalance, storing_assignment, stable };

  // Resumes from the stored metadata, which may be null. Each member gets its session minus recorded silence.
  ClassicGroup(GroupEnvironment& environment, const state::GroupAssignment* stored);

  void join(const JoinGroupRequest& request, PendingJoin pending);
  void sync(const SyncGroupRequest& request, PendingSync pending);
  Code heartbeat(std::int32_t generation_id, const MemberIdentity& identity);
  void leave(const LeaveGroupRequest& request, std::function<void(LeaveGroupResponse)> respond) override;
  // Returns Code::none if the sender may commit offsets. The store command must name stored_generation().
  Code admit_commit(std::int32_t generation_id, const MemberIdentity& identity);
  void remove_predecessor(std::string_view instance_id) override;
  void on_time() override;

  void rewrite() override;
  std::optional<Write> take_write() override;
  void on_stored() override;
  void fail_pending(Code code) override;

  State state() const { return state_; }
  std::string_view state_name() const override;
  std::string protocol_type() const override { return protocol_type_; }
  std::size_t size() const { return members_.size() + pending_ids_.size(); }
  bool has_members() const override { return !members_.empty(); }
  bool is_writing() const override { return generation_in_flight_ || next_write_; }
  std::uint32_t stored_generation() const override { return stored_generation_; }
  bool is_idle() const override { return size() == 0 && !is_writing(); }
  std::uint64_t due() const override;
  // Returns, in constant time, the only component of due() that a heartbeat or a commit can bring forward.
  std::uint64_t liveness_due() const { return is_writing() ? MemberLiveness::never : liveness_.due(); }
  std::size_t bytes() const override;
  GroupMetadata metadata() const;
  // Returns no bytes for an unknown member.
  Bytes subscription_of(std::string_view member_id) const;
  std::map<std::string, std::uint64_t> sessions_left_ms() const override;

 private:
  struct Protocol {
    std::string name;
    Bytes metadata;
  };
  struct Member {
    // Returns null if the member does not support the protocol.
    const Bytes* subscription_for(std::string_view protocol) const;
    bool has_same_protocols(const JoinGroupRequest& request) const;

    std::optional<std::string> group_instance_id;
    std::string client_id;
    std::string client_host;
    std::int32_t session_timeout_ms = 0;
    std::int32_t rebalance_timeout_ms = 0;
    std::vector<Protocol> protocols;
    Bytes assignment;
    std::uint64_t deadline = 0;
    // The session has lasted for its timeout at this time of GroupEnvironment::real_time_ms.
    std::uint64_t lapses_at = 0;
    // A new member has not received any generation id yet.
    bool is_new = false;
    std::optional<PendingJoin> join;
    // A static group leader that has restarted must not assign again. A client without skip_assignment
    // (KIP-814) is told instead that its former id is the leader.
    std::string former_id;
    std::optional<PendingSync> sync;
    // The member's memory use, without its assignment.
    std::size_t bytes = 0;
    // The member's size for the group's limit. Only one subscription is stored, so only the longest counts.
    std::size_t stored_bytes = 0;
  };
  using Members = std::map<std::string, Member, std::less<>>;

  template <typename Response>
  void respond(PendingResponse<Response> pending, Response response) {
    environment_.defer(std::move(pending.respond), std::move(response));
  }
  void fail_pending(Member& member, Code code);
  Members::iterator find(const MemberIdentity& identity);
  static Code mismatched_id_error(std::string_view id, std::string_view current_id);
  Code check(const MemberIdentity& identity);
  Code check(std::int32_t generation_id, const MemberIdentity& identity);
  Code check_join(const JoinGroupRequest& request, const Member* existing) const;
  void renew_session(Member& member);

  void rejoin(Members::iterator member, const JoinGroupRequest& request, PendingJoin pending);
  void replace(Members::iterator old, const JoinGroupRequest& request, PendingJoin pending);
  void accept_join(Member& member, const JoinGroupRequest& request, PendingJoin pending);
  void respond_to_join(const std::string& id, Member& member);
  void respond_to_sync(Member& member);
  void assign(const SyncGroupRequest& request);
  Code remove(const MemberIdentity& identity);
  Members::iterator remove(Members::iterator member);
  bool drop_disconnected_joiners();

  bool awaits_members() const {
    return state_ == State::preparing_rebalance || state_ == State::completing_rebalance;
  }
  bool may_have_unowned_partitions() const;
  void rebalance();
  void try_complete_join();
  void complete_join();
  void start_rebalance_timeout();
  std::string choose_protocol() const;
  void expire_members();
  void write();

  GroupEnvironment& environment_;
  State state_ = State::empty;
  std::int32_t generation_id_ = 0;
  std::string protocol_type_;
  std::string protocol_name_;
  std::string leader_;
  Members members_;
  // Maps the group_instance_id of each static member to its member_id.
  std::map<std::string, std::string, std::less<>> static_members_;
  // Maps each id that was issued with MEMBER_ID_REQUIRED to the deadline for joining with it (KIP-394).
  std::map<std::string, std::uint64_t, std::less<>> pending_ids_;
  // These members have a successor of the other protocol. If one still runs, it is fenced, since it would otherwise
  // rejoin and be removed again and again.
  std::set<std::string, std::less<>> replaced_ids_;
  // In PreparingRebalance and CompletingRebalance the group waits for live members until this time.
  std::uint64_t rebalance_deadline_ = 0;
  // The first rebalance of an empty group waits for more members until this time.
  std::optional<std::uint64_t> initial_delay_end_;

  MemberLiveness liveness_{environment_.now};
  // These three describe the metadata written last. During a rebalance members_ already differs from it.
  GroupMetadata last_metadata_;
  std::uint32_t last_generation_ = 0;
  std::size_t last_metadata_bytes_ = 0;

  std::uint32_t stored_generation_ = 0;
  std::optional<std::uint32_t> generation_in_flight_;
  std::optional<state::GroupAssignment> next_write_;
  std::vector<std::function<void(Code)>> after_stored_;
};

}  // namespace bellwether::kafka

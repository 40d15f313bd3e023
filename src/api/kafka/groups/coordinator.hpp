// api/kafka/groups/coordinator.hpp: all groups of one leadership, as a state machine without I/O (KA7). It
// keeps the groups with members in memory, and loads any other group on demand. After any failure a group is
// dropped and resumes from the store, just as after a leader change.
// Bounds:  api/kafka/limits.hpp.
// Cost:    a request costs the same as in its group. work() does a bounded amount of what is due.
// Threads: none, no lock.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <expected>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "api/kafka/groups/classic_group.hpp"
#include "api/kafka/groups/consumer_protocol_group.hpp"
#include "protocol/command.hpp"
#include "state/consumer_groups.hpp"

namespace bellwether::kafka {

class ShareGroup;

enum class GroupProtocol { classic, consumer, share };
enum class GroupKind : std::uint8_t { none, consumer, share };

// Each `group_store` must include all commits before this leadership, and each Write passed to on_written().
class Coordinator {
 public:
  // The commands have views into their Write.
  struct Write {
    std::string group_id;
    command::GroupFence terms;
    state::GroupAssignment assignment;
    std::vector<StoredStart> starts = {};

    // The first command applies if there are no starts, and otherwise the second.
    command::StoreAssignment command() const;
    command::CommitOffsets starts_command() const;
  };

  struct AssignorJob {
    std::string group_id;
    ConsumerProtocolGroup::InputPtr input;
  };

  Coordinator(std::uint32_t epoch, GroupEnvironment environment)
      : epoch_(epoch), environment_(std::move(environment)) {}
  Coordinator(const Coordinator&) = delete;
  Coordinator& operator=(const Coordinator&) = delete;

  // Returns true, and lists the client as waiting, if the group's members use the other protocol (GC8). The
  // predecessor of a static member is removed first.
  bool must_wait(const state::ConsumerGroups& group_store, std::string_view group_id, GroupProtocol protocol,
                 const MemberIdentity& member, const std::string& client);
  void join(const state::ConsumerGroups& group_store, const JoinGroupRequest& request, PendingJoin pending);
  void sync(const state::ConsumerGroups& group_store, const SyncGroupRequest& request, PendingSync pending);
  Code heartbeat(const state::ConsumerGroups& group_store, const HeartbeatRequest& request);
  void heartbeat(const state::ConsumerGroups& group_store, const ConsumerHeartbeatRequest& request,
                 ConsumerProtocolGroup::Respond respond);
  void leave(const state::ConsumerGroups& group_store, const LeaveGroupRequest& request,
             std::function<void(LeaveGroupResponse)> respond);
  // Returns the conditions under which the sender may commit offsets. Admin tools send a negative generation.
  std::expected<command::GroupFence, Code> admit_commit(const state::ConsumerGroups& group_store,
                                                        std::string_view group_id, std::int32_t generation_id,
                                                        const MemberIdentity& member);
  // Returns null unless the group has members of the consumer protocol. Their commits go to ConsumerProtocolGroup::admit().
  ConsumerProtocolGroup* find_consumer_group(const state::ConsumerGroups& group_store,
                                             std::string_view group_id);
  // A request for a group of the other kind has to be refused before it gets to any other function (QU1).
  GroupKind kind_of(const state::ConsumerGroups& group_store, std::string_view group_id);
  // This says what happens to a group that is neither in memory nor has members.
  enum class IfAbsent : std::uint8_t { fail, load, create };
  // Calls `use` with the share group, or returns false. `use` must not call the coordinator.
  bool with_share_group(const state::ConsumerGroups& group_store, std::string_view group_id,
                        IfAbsent if_absent, const std::function<void(ShareGroup&)>& use);
  bool has_space_for_members(bool are_new) const {
    return bytes_ < limits::active_group_bytes_max * (are_new ? 1 : 2);
  }
  // Returns null if the group has no members. The pointer is valid until the next call.
  const CoordinatedGroup* find_with_members(const state::ConsumerGroups& group_store,
                                            std::string_view group_id);
  // Returns null unless the group is in memory.
  const CoordinatedGroup* find_loaded(std::string_view group_id) const {
    const auto loaded = groups_.find(group_id);
    return loaded == groups_.end() ? nullptr : loaded->second.group.get();
  }
  // Calls `visit` with the id of each loaded group, the group, and its state_name().
  template <typename Visit>
  void visit(const Visit& visit) const {
    for (const auto& [group_id, loaded] : groups_) visit(group_id, *loaded.group, loaded.state);
  }

  std::uint32_t epoch() const { return epoch_; }
  bool is_of_restored_cluster() const { return !environment_.restored_as.empty(); }
  bool has_groups() const { return !groups_.empty(); }

  // The caller passes only time for which a majority has confirmed this leader. A long pause counts as a
  // single step (SE2).
  void advance(std::uint64_t elapsed_ms);
  // Loads some stored groups with members, so that members expire even if none sends a request. The scan
  // repeats forever, because a deposed coordinator's write may arrive at any time. Returns true after a pass.
  bool load_groups(const state::ConsumerGroups& group_store);
  // Makes work() fail all pending requests with NOT_COORDINATOR. Only the functions below stay usable.
  void resign() { has_resigned_ = true; }

  // Delivers one response or checks the timeouts of one group. Returns false if nothing was due.
  bool work();
  std::optional<Write> take_write();
  void on_written(std::string_view group_id, bool is_stored);
  // This call takes the place of on_written() if the write is known to have been refused for lack of space.
  void on_no_space(std::string_view group_id);
  void resume_writing(const std::string& group_id) { writers_.push_back(group_id); }
  std::optional<AssignorJob> take_assignor_job();
  void on_assigned(const AssignorJob& job, Targets targets);

 private:
  struct LoadedGroup {
    std::unique_ptr<CoordinatedGroup> group;
    std::uint64_t due = 0;
    std::size_t bytes = 0;
    std::string_view state = {};
    // Each client of the other protocol is listed until this time, unless it tries again.
    std::map<std::string, std::uint64_t> waiting = {};
  };
  using Groups = std::map<std::string, LoadedGroup, std::less<>>;

  Groups::iterator find(const state::ConsumerGroups& group_store, std::string_view group_id);
  Groups::iterator load(const state::ConsumerGroups& group_store, std::string_view group_id,
                        GroupProtocol protocol);
  Groups::iterator find_or_create(const state::ConsumerGroups& group_store, std::string_view group_id,
                                  GroupProtocol protocol);
  // Returns null for end(), and for a group of the other protocol.
  template <typename Kind>
  Kind* as(Groups::iterator loaded) {
    return loaded == groups_.end() ? nullptr : dynamic_cast<Kind*>(loaded->second.group.get());
  }
  bool is_of_other_protocol(Groups::iterator loaded, GroupProtocol protocol);
  void refresh(Groups::iterator loaded);
  void refresh_if_heard_again(Groups::iterator loaded);
  void drop(Groups::iterator loaded);

  const std::uint32_t epoch_;
  GroupEnvironment environment_;
  Groups groups_;
  // The views point to the keys of groups_.
  std::set<std::pair<std::uint64_t, std::string_view>> timers_;
  std::size_t bytes_ = 0;
  // These groups may have metadata to store.
  std::deque<std::string> writers_;
  // These groups may need new targets.
  std::deque<std::string> unassigned_;
  std::string next_to_load_;
  bool has_resigned_ = false;
};

}  // namespace bellwether::kafka

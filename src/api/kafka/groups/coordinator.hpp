// api/kafka/groups/coordinator.hpp: all consumer groups of one leadership, as a state machine without I/O (KA7). It
// keeps the groups with members in memory, and loads any other group on demand. After any failure a group is
// dropped and resumes from the store, just as after a leader change.
// Bounds:  api/kafka/limits.hpp.
// Cost:    a request costs the same as in ClassicGroup. work() does a bounded amount of what is due.
// Threads: none, no lock.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <tl/expected.hpp>
#include <utility>

#include "api/kafka/groups/classic_group.hpp"
#include "protocol/command.hpp"
#include "state/readers.hpp"

namespace bellwether::kafka {

// Each `group_store` must include all commits before this leadership, and each Write passed to on_written().
class Coordinator {
 public:
  // The result of command() has views into its Write.
  struct Write {
    std::string group_id;
    command::ReaderTerms terms;
    state::Agreement agreement;

    command::SetAgreement command() const;
  };

  // GroupEnvironment documents the last three arguments.
  Coordinator(std::uint32_t epoch, std::function<std::string()> make_id,
              std::uint64_t initial_rebalance_delay_ms = 0, CountPartitions count_partitions = {});
  Coordinator(const Coordinator&) = delete;
  Coordinator& operator=(const Coordinator&) = delete;

  void join(const state::Readers& group_store, const JoinGroupRequest& request, PendingJoin pending);
  void sync(const state::Readers& group_store, const SyncGroupRequest& request, PendingSync pending);
  Code heartbeat(const state::Readers& group_store, const HeartbeatRequest& request);
  void leave(const state::Readers& group_store, const LeaveGroupRequest& request,
             std::function<void(LeaveGroupResponse)> respond);
  // Returns the conditions under which the sender may commit offsets. Admin tools send a negative generation.
  tl::expected<command::ReaderTerms, Code> admit_commit(const state::Readers& group_store,
                                                        std::string_view group_id, std::int32_t generation_id,
                                                        const MemberIdentity& member);
  // Returns null if the group has no members. The pointer is valid until the next call.
  const ClassicGroup* find_with_members(const state::Readers& group_store, std::string_view group_id);
  // Returns null unless the group is in memory.
  const ClassicGroup* find_loaded(std::string_view group_id) const {
    const auto loaded = groups_.find(group_id);
    return loaded == groups_.end() ? nullptr : &loaded->second.group;
  }
  // Calls `visit` with the id and the ClassicGroup of each loaded group.
  template <typename Visit>
  void visit(const Visit& visit) const {
    for (const auto& [group_id, loaded] : groups_) visit(group_id, loaded.group);
  }

  std::uint32_t epoch() const { return epoch_; }
  bool has_groups() const { return !groups_.empty(); }

  // The caller passes only time for which a majority has confirmed this leader. A long pause counts as a
  // single step (SE2).
  void advance(std::uint64_t elapsed_ms);
  // Loads some stored groups with members, so that members expire even if none sends a request. The scan
  // repeats forever, because a deposed coordinator's write may arrive at any time. Returns true after a pass.
  bool load_groups(const state::Readers& group_store);
  // Makes work() fail all pending requests with NOT_COORDINATOR. Only the next three functions stay usable.
  void resign() { has_resigned_ = true; }

  // Delivers one response or checks the timeouts of one group. Returns false if nothing was due.
  bool work();
  std::optional<Write> take_write();
  void on_written(std::string_view group_id, bool is_stored);

 private:
  struct LoadedGroup {
    LoadedGroup(GroupEnvironment& environment, const state::Agreement* stored) : group(environment, stored) {}
    ClassicGroup group;
    std::uint64_t due = 0;
    std::size_t bytes = 0;
  };
  using Groups = std::map<std::string, LoadedGroup, std::less<>>;

  Groups::iterator find(const state::Readers& group_store, std::string_view group_id);
  Groups::iterator load(const state::Readers& group_store, std::string_view group_id);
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
  std::string next_to_load_;
  bool has_resigned_ = false;
};

}  // namespace bellwether::kafka

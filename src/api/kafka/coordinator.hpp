// api/kafka/coordinator.hpp: all groups during one leadership, as a state machine without a clock or a socket (KA7). It holds the groups
// that have members, and takes any other one from the store when somebody names it. Whatever goes wrong with a group, the cure is the
// same as after a change of the leader: the group is dropped here, and goes on from what is stored.
// Bounds:  api/kafka/group_limits.hpp.
// Cost:    a call costs as much as in ConsumerGroup. work() does a bounded share of what is due.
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

#include "api/kafka/consumer_group.hpp"
#include "protocol/command.hpp"
#include "state/readers.hpp"

namespace bellwether::kafka {

// Each `readers` has to show all that was decided before this leadership, and every Write that on_written() was told of.
class Coordinator {
 public:
  // The command shows the texts of its Write.
  struct Write {
    std::string group;
    command::ReaderTerms terms;
    state::Agreement agreement;

    command::SetAgreement command() const;
  };

  // GroupSurroundings explains the last three arguments.
  Coordinator(std::uint32_t epoch, std::function<std::string()> make_id,
              std::uint64_t initial_rebalance_delay_ms = 0, CountPartitions count_partitions = {});
  Coordinator(const Coordinator&) = delete;
  Coordinator& operator=(const Coordinator&) = delete;

  void join(const state::Readers& readers, const JoinGroupRequest& request, Waiting<JoinGroupAnswer> waiting);
  void sync(const state::Readers& readers, const SyncGroupRequest& request, Waiting<SyncGroupAnswer> waiting);
  Code heartbeat(const state::Readers& readers, const HeartbeatRequest& request);
  void leave(const state::Readers& readers, const LeaveGroupRequest& request,
             std::function<void(LeaveGroupAnswer)> tell);
  // Returns the terms under which the sender may change places, or why it may not. A negative generation is that of a tool.
  tl::expected<command::ReaderTerms, Code> admit_commit(const state::Readers& readers, std::string_view group,
                                                        std::int32_t generation, const MemberName& member);
  // Returns null if the group has no members. The pointer is good until the next call.
  const ConsumerGroup* find_with_members(const state::Readers& readers, std::string_view group);
  // Calls `visit` with the name and the ConsumerGroup of each group that is held here.
  template <typename Visit>
  void visit(const Visit& visit) const {
    for (const auto& [name, held] : groups_) visit(name, held.group);
  }

  std::uint32_t epoch() const { return epoch_; }
  bool has_groups() const { return !groups_.empty(); }

  // The caller tells only time for which a majority has confirmed this leader. A long pause counts as one step (SE2).
  void advance(std::uint64_t elapsed_ms);
  // Takes up some of the stored groups with members, so that their members are thrown out even if none of them ever calls. It goes
  // round and round, because the command of a deposed coordinator may give a group members at any time. Returns true at the end of a round.
  bool look_for_groups(const state::Readers& readers);
  // Answers everybody with NOT_COORDINATOR, by and by. Only the following three functions may be called afterwards.
  void resign() { has_resigned_ = true; }

  // Does one piece of what is due: it gives one answer, or looks at the timeouts of one group. Returns false if there was none.
  bool work();
  std::optional<Write> take_write();
  void on_written(std::string_view group, bool is_stored);

 private:
  struct Held {
    Held(GroupSurroundings& around, const state::Agreement* stored) : group(around, stored) {}
    ConsumerGroup group;
    std::uint64_t due = 0;
    std::size_t bytes = 0;
  };
  using Groups = std::map<std::string, Held, std::less<>>;

  Groups::iterator find(const state::Readers& readers, std::string_view name);
  Groups::iterator take_up(const state::Readers& readers, std::string_view name);
  void settle(Groups::iterator held);
  void settle_if_heard_again(Groups::iterator held);
  void drop(Groups::iterator held);
  template <typename Tell, typename Answer>
  void answer(Tell tell, Answer fields);

  const std::uint32_t epoch_;
  GroupSurroundings around_;
  Groups groups_;
  // The names are the keys of groups_.
  std::set<std::pair<std::uint64_t, std::string_view>> timers_;
  std::size_t bytes_ = 0;
  // These groups may have an agreement to store.
  std::deque<std::string> writers_;
  std::string next_to_look_at_;
  bool has_resigned_ = false;
};

}  // namespace bellwether::kafka

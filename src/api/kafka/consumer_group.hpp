// api/kafka/consumer_group.hpp: the members of one group and its rebalances, as a state machine without a clock or a socket (KA7).
//
//              a member joins           all have joined        the group's leader          the agreement
//                                       or are thrown out      has assigned                is stored
//     empty ────────────────▶ joining ───────────────▶ assigning ───────────▶ storing ───────────▶ stable
//       ▲                      │   ▲                      │                     │                    │
//       └── nobody is left ────┘   └──────────────────────┴─────────────────────┴────────────────────┘
//                                     a member comes, goes, or subscribes to something else
//
// No member hears what it is to read before the agreement is stored, so the next coordinator goes on in `stable`.
// Source:  Apache Kafka's classic group protocol, with KIP-345, KIP-394, KIP-559 and KIP-814.
// Units:   times are milliseconds of the coordinator's clock.
// Cost:    logarithmic for a heartbeat and a commit, and linear in the members otherwise.
// Threads: none, no lock.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/kafka/agreed_terms.hpp"
#include "api/kafka/attendance.hpp"
#include "api/kafka/group_messages.hpp"
#include "api/kafka/partition_coverage.hpp"
#include "base/bytes.hpp"
#include "state/readers.hpp"

namespace bellwether::kafka {

// A request that may have to wait for its answer.
template <typename Answer>
struct Waiting {
  std::function<void(Answer)> tell;
  // Returns true if the client has closed its connection.
  std::function<bool()> is_gone = {};
};

// What groups share with their coordinator.
struct GroupSurroundings {
  // The clock moves in steps of at most this, and stands behind the true time by up to one step. So every timeout is longer by it.
  static constexpr std::uint64_t step_ms_max = 500;

  std::uint64_t now = 0;
  // Returns a text that no member of any coordinator has had, and that nobody can guess: a member_id_ending().
  std::function<std::string()> make_id;
  // The first rebalance of an empty group waits so long after each new member, so that consumers that start together share it.
  std::uint64_t initial_rebalance_delay_ms = 0;
  CountPartitions count_partitions = {};
  // An answer may begin the next request of its connection, so answers are given after the step that has made them.
  std::deque<std::function<void()>> answers = {};
};

class ConsumerGroup {
 public:
  enum class State { empty, joining, assigning, storing, stable };
  // An agreement that is to take the place of the one with the generation `replaces`.
  struct Write {
    std::uint32_t replaces = 0;
    state::Agreement agreement;
  };

  // Goes on from the stored agreement, which may be null. Each member gets its session again, less its recorded silence.
  ConsumerGroup(GroupSurroundings& around, const state::Agreement* stored);

  void join(const JoinGroupRequest& request, Waiting<JoinGroupAnswer> waiting);
  void sync(const SyncGroupRequest& request, Waiting<SyncGroupAnswer> waiting);
  Code heartbeat(std::int32_t generation, const MemberName& name);
  void leave(const LeaveGroupRequest& request, std::function<void(LeaveGroupAnswer)> tell);
  // Returns why the sender may not commit offsets, or Code::none. The command has to name stored_generation().
  Code admit_commit(std::int32_t generation, const MemberName& name);
  void on_time();

  // Returns the next agreement to be stored. There is none until on_stored() was called for the one before.
  std::optional<Write> take_write();
  void on_stored();
  // Answers all who wait with this code. The group must not be used afterwards.
  void give_up(Code code);

  State state() const { return state_; }
  const std::string& kind() const { return kind_; }
  std::size_t size() const { return members_.size() + expected_.size(); }
  bool has_members() const { return !members_.empty(); }
  bool is_writing() const { return written_generation_ || next_agreement_; }
  std::uint32_t stored_generation() const { return stored_generation_; }
  // Returns true if the store tells all that there is to know about the group.
  bool is_idle() const { return size() == 0 && !is_writing(); }
  // Returns a time before which on_time() has nothing to do.
  std::uint64_t due() const;
  // Returns the only part of due() that a heartbeat or a commit can bring forward, in constant time.
  std::uint64_t attendance_due() const { return is_writing() ? Attendance::never : attendance_.due(); }
  std::size_t bytes() const;
  AgreedTerms terms() const;

 private:
  struct Protocol {
    std::string name;
    Bytes subscription;
  };
  struct Member {
    // Returns null if the member does not speak the protocol.
    const Bytes* subscription_for(std::string_view protocol) const;
    bool offers_the_same_as(const JoinGroupRequest& request) const;

    std::optional<std::string> instance;
    std::string client_id;
    std::string client_host;
    std::int32_t session_timeout_ms = 0;
    std::int32_t rebalance_timeout_ms = 0;
    std::vector<Protocol> protocols;
    Bytes assignment;
    std::uint64_t deadline = 0;
    // A new member has not been told of any generation yet.
    bool is_new = false;
    std::optional<Waiting<JoinGroupAnswer>> join;
    // A static leader that has started again must not assign anew. A client that cannot be told so (KIP-814) hears this id as
    // the leader's, which was its own.
    std::string former_id;
    std::optional<Waiting<SyncGroupAnswer>> sync;
    // What the member takes in memory, without its assignment.
    std::size_t bytes = 0;
    // What the member counts for the group's limit. An agreement has only one of its subscriptions, so only the longest counts.
    std::size_t agreed_bytes = 0;
  };
  using Members = std::map<std::string, Member, std::less<>>;

  template <typename Answer>
  void answer(Waiting<Answer> waiting, Answer fields);
  void refuse_waiting(Member& member, Code code);
  Members::iterator find_instance(std::string_view instance);
  static Code refusal_of_other_id(std::string_view id, std::string_view present_id);
  Code check(const MemberName& name);
  Code check(std::int32_t generation, const MemberName& name);
  Code check_join(const JoinGroupRequest& request, const Member* own) const;
  void hear(Member& member);

  void rejoin(Members::iterator member, const JoinGroupRequest& request, Waiting<JoinGroupAnswer> waiting);
  void replace(Members::iterator old, const JoinGroupRequest& request, Waiting<JoinGroupAnswer> waiting);
  void take_join(Member& member, const JoinGroupRequest& request, Waiting<JoinGroupAnswer> waiting);
  void answer_join(const std::string& id, Member& member);
  void answer_sync(Member& member);
  void assign(const SyncGroupRequest& request);
  Code remove(const MemberName& name);
  Members::iterator remove(Members::iterator member);
  bool drop_gone_joiners();

  bool may_have_unowned_partitions() const;
  void rebalance();
  void end_joining_if_all_are_there();
  void end_joining();
  void start_rebalance_timeout();
  std::string choose_protocol() const;
  void expire_members();
  void write();
  void write_attendance();

  GroupSurroundings& around_;
  State state_ = State::empty;
  std::int32_t generation_ = 0;
  std::string kind_;
  std::string protocol_;
  std::string leader_;
  Members members_;
  // The ids of the static members, by their instances.
  std::map<std::string, std::string, std::less<>> instances_;
  // These ids were given to clients that have to join with them by their deadlines (KIP-394).
  std::map<std::string, std::uint64_t, std::less<>> expected_;
  // In `joining` and `assigning` the group waits until then for members that are alive.
  std::uint64_t rebalance_deadline_ = 0;
  // The first rebalance of an empty group waits until then for more members.
  std::optional<std::uint64_t> initial_delay_end_;

  // These describe the agreement that was written last. A rebalance changes the members before it leads to the next one.
  Attendance attendance_;
  std::uint32_t agreed_generation_ = 0;
  std::size_t agreed_terms_bytes_ = 0;

  std::uint32_t stored_generation_ = 0;
  // The generation of the agreement that is under way to the store.
  std::optional<std::uint32_t> written_generation_;
  std::optional<state::Agreement> next_agreement_;
  std::vector<std::function<void(Code)>> after_stored_;
};

}  // namespace bellwether::kafka

// api/kafka/groups/coordinated_group.hpp: what the coordinator needs of a group, whichever protocol its members use.
// Units:   times are milliseconds of the coordinator's clock.
// Threads: none, no lock.
#pragma once

#include <algorithm>
#include <deque>
#include <functional>
#include <map>

#include "api/kafka/groups/group_messages.hpp"
#include "api/kafka/groups/partition_coverage.hpp"
#include "api/kafka/groups/topic_table.hpp"
#include "state/consumer_groups.hpp"
#include "state/group_progress.hpp"

namespace bellwether::kafka {

class ShareHost;

// The state that the groups share with their coordinator.
struct GroupEnvironment {
  // The clock advances in steps of at most this size, and lags by up to one. So timeouts are one step longer.
  static constexpr std::uint64_t step_ms_max = 500;

  std::uint64_t now = 0;
  // Returns a member_id_ending(), which is unique across all coordinators and cannot be guessed.
  std::function<std::string()> make_id;
  // An empty group's first rebalance waits this long after each join, so that consumers which start
  // together share one rebalance.
  std::uint64_t initial_rebalance_delay_ms = 0;
  CountPartitions count_partitions = {};
  // This is the id of a cluster that was restored or recovered, and empty in any other.
  std::string restored_as = {};
  // Returns the time of a clock that, unlike `now`, also runs while the coordinator is paused.
  std::function<std::uint64_t()> real_time_ms = [] { return std::uint64_t{0}; };
  // Classic groups do not use the next five.
  std::string cluster_id = {};
  // Clients still have the epochs that a restore has lost, so a group's epochs begin here (GC4).
  std::int32_t first_group_epoch = 0;
  std::int32_t consumer_session_ms = 0;
  std::function<TopicTablePtr()> topics = {};
  // A group's last commit in flight has ended, so the runtime has to call Coordinator::resume_writing() soon.
  std::function<void(const std::string& group_id)> on_commits_done = {};
  // Only share groups use the host, and they count here what they hold together (api/kafka/limits.hpp).
  std::shared_ptr<ShareHost> share_host = {};
  std::size_t share_sessions = 0;
  std::size_t share_session_partitions = 0;
  std::size_t share_window_records = 0;
  // A group stays loaded until its back-offs have ended. So each back-off of a partition that is not loaded has ended, or
  // began before this real time: when the coordinator started, or last had to drop a group with back-offs (QU12).
  // The same holds for the locks of ordered groups (OR4).
  std::uint64_t backoffs_began_by_ms = real_time_ms();
  // These groups were dropped with less than one job of credit, and have it again at these times (PA1).
  std::map<std::string, std::uint64_t> credit_whole_at = {};
  // A response may start the connection's next request, so responses are deferred to the end of the step.
  std::deque<std::function<void()>> responses = {};

  std::uint64_t deadline_in(std::int32_t timeout_ms) const {
    return now + static_cast<std::uint64_t>(std::max(timeout_ms, 0)) + step_ms_max;
  }

  // A pause of the coordinator does not count against sessions (SE2), but it does at the clients. librdkafka then
  // joins under a new id, and the rebalance would wait a whole session for the former one. A member whose session has
  // lapsed in real time can no longer rely on its partitions, so it only gets the time for one more heartbeat.
  std::uint64_t limit_if_lapsed(std::uint64_t deadline, std::uint64_t lapses_at) const {
    constexpr std::int32_t grace_ms = 5'000;
    return real_time_ms() > lapses_at ? std::min(deadline, deadline_in(grace_ms)) : deadline;
  }

  // Returns when a group may next store its members, after a write of this size that was allowed from `allowed_at` on.
  // The clock advances in steps, so a group may use up what it has not written during the last one.
  std::uint64_t next_write_after(std::uint64_t allowed_at, std::size_t bytes) const {
    return std::max(allowed_at, now - std::min(now, step_ms_max)) +
           bytes * 1'000 / limits::group_written_bytes_per_s_max;
  }
  template <typename Respond, typename Response>
  void defer(Respond respond, Response response) {
    responses.emplace_back([respond = std::move(respond), response = std::move(response)]() mutable {
      respond(std::move(response));
    });
  }
};

// This is the state of a partition in a share group, as a committed offset (QU3).
struct StoredStart {
  // A command needs this much for a start besides its metadata.
  static constexpr std::size_t head_bytes = 16;
  // A write that has failed for lack of space is retried after this time.
  static constexpr std::uint64_t retry_ms = 1'000;

  PartitionId partition{};
  Offset offset = 0;
  std::string metadata = {};
};

class CoordinatedGroup {
 public:
  // Replaces the stored metadata of the generation `replaces`.
  struct Write {
    std::uint32_t replaces = 0;
    state::GroupAssignment assignment;
    // If a share group lists any starts here, they are stored instead of the assignment.
    std::vector<StoredStart> starts = {};
  };

  virtual ~CoordinatedGroup() = default;

  virtual void leave(const LeaveGroupRequest& request, std::function<void(LeaveGroupResponse)> respond) = 0;
  // Removes the static member that a join with this instance id would replace, if it used the group's protocol (GC8).
  virtual void remove_predecessor(std::string_view instance_id) = 0;
  virtual void on_time() = 0;
  // Has the metadata stored again, although no member has changed.
  virtual void rewrite() = 0;
  // Returns the next metadata to store. Returns nullopt until on_stored() has confirmed the previous write.
  virtual std::optional<Write> take_write() = 0;
  // If this function returns false after a successful write, the group is dropped instead of getting on_stored().
  virtual bool can_continue_after_write() const { return true; }
  virtual void on_stored() = 0;
  // The write was refused for lack of space. Returns false if the group has to be dropped.
  virtual bool on_no_space() { return false; }
  // Fails all pending requests with this code. The group must not be used afterwards.
  virtual void fail_pending(Code code) = 0;

  // Returns Kafka's name of the state, such as "Stable".
  virtual std::string_view state_name() const = 0;
  virtual std::string protocol_type() const = 0;
  virtual bool has_members() const = 0;
  virtual bool is_writing() const = 0;
  virtual std::uint32_t stored_generation() const = 0;
  // Returns true if the store has all of the group's state.
  virtual bool is_idle() const = 0;
  // Returns a time before which on_time() has nothing to do.
  virtual std::uint64_t due() const = 0;
  virtual std::size_t bytes() const = 0;
  // Returns the rest of each session, by member id.
  virtual std::map<std::string, std::uint64_t> sessions_left_ms() const = 0;
  // See ShareQueue::expiring_locks().
  virtual std::uint64_t expiring_locks() const { return 0; }
  virtual state::JobOutcomes outcomes() const { return {}; }
};

}  // namespace bellwether::kafka

// api/kafka/share/share_members.hpp: the members of a share group, their subscriptions, and the starts of their
// partitions (QU4, QU5). A heartbeat waits until its response is stored.
// Cost:    a heartbeat is linear in its member's partitions, and a join or a write in the whole group.
// Threads: none, no lock.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "api/kafka/groups/member_liveness.hpp"
#include "api/kafka/share/share_queue.hpp"
#include "api/kafka/share/share_record.hpp"

namespace bellwether::kafka {

class ShareMembers {
 public:
  using Respond = std::function<void(ConsumerHeartbeatResponse)>;

  // `stored` is null for a new group.
  ShareMembers(GroupEnvironment& environment, const ShareSettings& settings,
               const state::GroupAssignment* stored);

  // Returns whether the sender is unknown or fenced, or cannot join a full group.
  bool refuses(const ShareHeartbeatRequest& request) const;
  // Does a bounded part of what heartbeat() would do for the request's names from `first` on (CA1). Returns the position
  // of the first name that is left.
  std::size_t prepare(const ShareHeartbeatRequest& request, const ShareQueue& queue, std::size_t first);
  void heartbeat(const ShareHeartbeatRequest& request, const ShareQueue& queue, Respond respond);
  // Gives each partition of the topic a start, for a worker that is no member. It responds once the starts are stored.
  void add_topic(const std::string& name, const std::map<PartitionId, Offset>& starts_by_time,
                 const ShareQueue& queue, Respond respond);
  std::uint64_t due() const;
  void on_time();

  bool has_changed() const { return has_changed_; }
  bool wants_write() const { return has_changed_ && next_write_at_ <= environment_.now; }
  // Returns new starts as long as there are any, and then the members. The caller fills in the generation.
  CoordinatedGroup::Write begin_write();
  // This call follows only a write of the members.
  void on_stored();
  void on_no_space();
  void fail_pending(Code code);

  bool is_empty() const { return members_.empty(); }
  std::size_t bytes() const { return bytes_; }
  std::map<std::string, std::uint64_t> sessions_left_ms() const;

 private:
  struct Member {
    MemberRecordPtr record;
    std::uint64_t session_deadline = 0;
    // The member's last change is part of the write with this number.
    std::uint64_t awaited_write = 0;
  };
  using Members = std::map<std::string, Member, std::less<>>;
  struct Pending {
    Respond respond;
    ConsumerHeartbeatResponse response;
  };

  ConsumerHeartbeatResponse check_sender(const ShareHeartbeatRequest& request,
                                         const MemberRecord* known) const;
  MemberRecord updated(const MemberRecord* known, const ShareHeartbeatRequest& request) const;
  bool make_space_for(const MemberRecord& next);
  bool start_topic(const std::string& name, ShareSettings::Start usual_start,
                   const std::map<PartitionId, Offset>& starts_by_time, const ShareQueue& queue);
  void respond_after(std::uint64_t write, Pending pending);
  Members::iterator remove(Members::iterator member);

  GroupEnvironment& environment_;
  const ShareSettings& settings_;
  Members members_;
  std::int32_t epoch_ = 0;
  MemberLiveness liveness_{environment_.now};
  // No session ends before this time.
  std::uint64_t next_expiry_ = 0;
  std::size_t bytes_ = 0;

  SubscribedTopics topics_;
  SubscribedTopics topics_in_flight_;
  SubscribedTopics stored_topics_;
  // Each item has the new starts of one topic.
  std::deque<std::vector<StoredStart>> new_starts_;

  // The first write raises the generation (QU10).
  bool has_changed_ = true;
  std::uint64_t writes_begun_ = 0;
  std::uint64_t last_stored_write_ = 0;
  std::uint64_t next_write_at_ = 0;
  std::multimap<std::uint64_t, Pending> pending_;
};

}  // namespace bellwether::kafka

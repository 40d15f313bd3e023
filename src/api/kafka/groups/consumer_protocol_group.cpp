#include "api/kafka/groups/consumer_protocol_group.hpp"

#include <algorithm>
#include <set>
#include <utility>

#include "api/kafka/groups/subscription_size.hpp"
#include "api/kafka/limits.hpp"

namespace bellwether::kafka {
namespace {

constexpr std::int32_t report_awaited_ms = 10'000;
constexpr std::int32_t match_awaited_ms = 5 * ConsumerHeartbeatResponse::heartbeat_interval_ms;

std::optional<std::vector<PartitionId>> report_of(const ConsumerHeartbeatRequest& request,
                                                  const TopicTable& topics) {
  std::vector<PartitionId> report;
  // A member that joins or leaves reads nothing.
  if (request.member_epoch <= 0) return report;
  if (!request.topic_partitions) return std::nullopt;
  for (const auto& [topic_id, indexes] : *request.topic_partitions) {
    const TopicTable::Topic* topic = topics.find(topic_id);
    for (const std::int32_t index : indexes) {
      const auto position = static_cast<std::size_t>(index);
      if (topic != nullptr && position < topic->partitions.size())
        report.push_back(topic->partitions[position]);
    }
  }
  std::ranges::sort(report);
  return report;
}

bool reports_no_deleted_topic(const ConsumerHeartbeatRequest& request, const TopicTable& topics) {
  const auto is_deleted = [&topics](const PartitionsByTopicId& reported) {
    return !reported.partitions.empty() && topics.find(reported.topic_id) == nullptr;
  };
  return request.is_join() ||
         (request.topic_partitions && std::ranges::none_of(*request.topic_partitions, is_deleted));
}

// Returns the member's newest partition if one of its partitions was deleted, and otherwise any_partition.
PartitionId newest_before_deletion(const MemberRecord& member, const TopicTable& topics) {
  PartitionId newest{};
  bool has_deleted = false;
  for (const auto* owned : {&member.assigned, &member.revoking}) {
    for (const OwnedPartition& partition : *owned) {
      newest = std::max(newest, partition.id);
      has_deleted = has_deleted || topics.find(partition.id) == nullptr;
    }
  }
  return has_deleted ? newest : any_partition;
}

bool has_same_subscription(const MemberRecord& one, const MemberRecord& other) {
  return one.names == other.names && one.regex == other.regex && one.assignor == other.assignor;
}

}  // namespace

ConsumerProtocolGroup::ConsumerProtocolGroup(GroupEnvironment& environment, std::string group_id,
                                             const state::GroupAssignment* stored)
    : environment_(environment), group_id_(std::move(group_id)), epoch_(environment.first_group_epoch) {
  if (stored == nullptr) return;
  stored_ = {stored->generation, decode_group_record(stored->encoded_members)};
  // After a restore the stored members are outdated, and a static consumer would take itself for replaced.
  if (stored_.group.cluster_id != environment_.cluster_id) stored_.group.members.clear();
  has_changed_ = stored_.group.members.size() != stored->members;
  epoch_ = stored_.group.members.empty() ? std::max(epoch_, static_cast<std::int32_t>(stored->generation))
                                         : stored_.group.epoch;
  SubscriptionSize size;
  for (const MemberRecordPtr& record : stored_.group.members) {
    const std::int32_t silent_ms = stored_.group.silences_ms[members_.size()];
    Member& member = members_.emplace_hint(members_.end(), record->member_id, Member{record})->second;
    member.session_deadline = environment_.deadline_in(
        liveness_.load(record->member_id, silent_ms, environment_.consumer_session_ms));
    member.report_deadline = environment_.deadline_in(report_awaited_ms);
    member.match_deadline = environment_.deadline_in(match_awaited_ms);
    if (!record->revoking.empty())
      member.revocation_deadline = environment_.deadline_in(record->rebalance_timeout_ms);
    for (const OwnedPartition& partition : record->assigned) owned_.insert(partition.id);
    for (const OwnedPartition& partition : record->revoking) owned_.insert(partition.id);
    size.add(*record);
  }
  subscription_bytes_ = size.bytes();
}

// ---- heartbeats

// A static member is found by its instance id, so the result may have another member id.
ConsumerProtocolGroup::Members::iterator ConsumerProtocolGroup::find(const MemberIdentity& identity) {
  const auto found = members_.find(identity.member_id);
  if (found != members_.end() || !identity.group_instance_id) return found;
  return std::ranges::find_if(members_, [&](const auto& member) {
    return member.second.record->instance_id == identity.group_instance_id;
  });
}

std::string ConsumerProtocolGroup::outdated_regex(std::string_view member_id,
                                                  std::size_t permissions_hash) const {
  const auto found = members_.find(member_id);
  if (found == members_.end()) return {};
  const Member& member = found->second;
  const bool is_current = member.match && member.match->table_version == environment_.topics()->version() &&
                          member.match->permissions_hash == permissions_hash;
  return is_current ? "" : member.record->regex;
}

ConsumerHeartbeatResponse ConsumerProtocolGroup::check_sender(const ConsumerHeartbeatRequest& request,
                                                              const MemberRecord* known,
                                                              const Heartbeat& heartbeat) const {
  if (known == nullptr) {
    if (!request.is_join()) return {Code::unknown_member_id};
    if (members_.size() < limits::group_members_max) return {};
    return {Code::group_max_size_reached, "a group may have 1,000 members"};
  }
  if (known->member_id != request.member.member_id) {
    if (!request.is_join())
      return {Code::fenced_instance_id, "another consumer has taken over this group.instance.id"};
    if (known->has_left) return {};
    return {Code::unreleased_instance_id,
            "a member with this group.instance.id has neither left nor timed out; stop it, or wait for its "
            "session to expire"};
  }
  if (heartbeat.epoch <= 0) return {};
  const auto is_owned = [known](PartitionId id) { return known->find_owned(id) != nullptr; };
  const bool has_lost_response = heartbeat.epoch == known->previous_epoch && heartbeat.report &&
                                 std::ranges::all_of(*heartbeat.report, is_owned);
  if (!known->has_left && (heartbeat.epoch == known->epoch || has_lost_response)) return {};
  return {Code::fenced_member_epoch, "the member has to give up its partitions and rejoin"};
}

void ConsumerProtocolGroup::heartbeat(const ConsumerHeartbeatRequest& request, Respond respond) {
  follow_topics();
  Heartbeat heartbeat{request.member_epoch, report_of(request, *environment_.topics()), std::move(respond)};
  const auto found = find(request.member);
  const MemberRecord* known = found == members_.end() ? nullptr : found->second.record.get();
  if (auto refusal = check_sender(request, known, heartbeat); refusal.error_code != Code::none)
    return environment_.defer(std::move(heartbeat.respond), std::move(refusal));
  const bool is_static = known != nullptr && known->instance_id;
  if (heartbeat.epoch == ConsumerHeartbeatRequest::leave_epoch || (heartbeat.epoch < 0 && !is_static)) {
    after_stored_.emplace_back(writes_begun_ + 1,
                               [left = std::move(heartbeat), id = found->first](Code code) {
                                 left.respond({.error_code = code, .member_epoch = left.epoch});
                               });
    remove(found);
    return;
  }
  MemberRecord next = updated(known, request);
  const bool may_grow = known == nullptr || request.is_join() || !has_same_subscription(*known, next);
  if (may_grow && !make_space_for(next, known)) {
    return environment_.defer(std::move(heartbeat.respond),
                              ConsumerHeartbeatResponse{Code::group_max_size_reached,
                                                        "the subscriptions of a group may have 1 MiB"});
  }
  Member& member = enter(found, next);
  follow_subscription(member, next, request.match);
  member.session_deadline = environment_.deadline_in(environment_.consumer_session_ms);
  if (reports_no_deleted_topic(request, *environment_.topics())) member.known_up_to = any_partition;
  liveness_.on_heard(next.member_id, environment_.now);
  fail_heartbeat(member, Code::not_coordinator);
  member.pending = std::move(heartbeat);
  reconcile(member, std::move(next));
  if (matched_up_to() != assigned_up_to_) needs_assignment_ = true;
  // A client that never took up a partition does not report its loss, but it reports after this error (GC1).
  if (!member.record->revoking.empty() && member.report_deadline <= environment_.now) {
    member.report_deadline = environment_.deadline_in(report_awaited_ms);
    fail_heartbeat(member, Code::not_coordinator);
  }
  respond_if_stored(member);
}

MemberRecord ConsumerProtocolGroup::updated(const MemberRecord* known,
                                            const ConsumerHeartbeatRequest& request) const {
  MemberRecord next = known == nullptr ? MemberRecord() : *known;
  if (known == nullptr) next.instance_id = request.member.group_instance_id;
  if (request.is_join()) {
    next.member_id = request.member.member_id;
    next.rack_id = request.rack_id.value_or("");
    next.client_id = request.client_id.substr(0, limits::identifier_bytes_max);
    next.client_host = request.client_host;
    next.regex.clear();
    next.assignor.clear();
    if (!request.subscribed_topic_names) next.names = share_equal_names(members_, {});
  }
  next.has_left = request.member_epoch == ConsumerHeartbeatRequest::static_leave_epoch;
  // A consumer unsubscribes while it closes, which must not cost a static member its partitions.
  if (next.has_left) return next;
  if (request.rebalance_timeout_ms >= 0) next.rebalance_timeout_ms = request.rebalance_timeout_ms;
  if (request.server_assignor) next.assignor = *request.server_assignor;
  if (request.subscribed_topic_regex) next.regex = *request.subscribed_topic_regex;
  if (request.subscribed_topic_names)
    next.names = share_equal_names(members_, *request.subscribed_topic_names);
  return next;
}

// Returns false if the group would become too large.
bool ConsumerProtocolGroup::make_space_for(const MemberRecord& next, const MemberRecord* replaced) {
  SubscriptionSize size;
  size.add(next);
  for (const auto& [id, member] : members_) {
    if (member.record.get() != replaced) size.add(*member.record);
  }
  if (size.is_allowed()) subscription_bytes_ = size.bytes();
  return size.is_allowed();
}

// Returns the sender, which may be new, or the successor of a static member that has left.
ConsumerProtocolGroup::Member& ConsumerProtocolGroup::enter(Members::iterator known,
                                                            const MemberRecord& next) {
  if (known == members_.end()) {
    // A member that was removed may rejoin with the same id, and its delayed commits must have an old epoch (GC4).
    ++epoch_;
    needs_assignment_ = true;
    return members_.emplace(next.member_id, Member{std::make_shared<const MemberRecord>(next)}).first->second;
  }
  if (known->first == next.member_id) return known->second;
  // A running assignor knows the member only by its former id.
  needs_assignment_ = true;
  liveness_.forget(known->first);
  auto node = members_.extract(known);
  node.key() = next.member_id;
  return members_.insert(std::move(node)).position->second;
}

void ConsumerProtocolGroup::follow_subscription(Member& member, const MemberRecord& next,
                                                const RegexMatchPtr& match) {
  member.match_deadline = environment_.deadline_in(match_awaited_ms);
  if (!has_same_subscription(*member.record, next)) needs_assignment_ = true;
  if (member.record->regex != next.regex) member.match = nullptr;
  if (!match || match->regex != next.regex) return;
  if (!member.match || member.match->topics != match->topics) needs_assignment_ = true;
  member.match = match;
}

// Returns true if the pending heartbeat has freed the member's revoking partitions.
bool ConsumerProtocolGroup::try_end_revocation(Member& member, MemberRecord& next) {
  const auto& report = member.pending->report;
  if (!report) return false;
  member.report_deadline = MemberLiveness::never;
  const auto is_reported = [&](const OwnedPartition& partition) {
    return std::ranges::binary_search(*report, partition.id);
  };
  if (next.revoking.empty() || std::ranges::any_of(next.revoking, is_reported)) return false;
  release(std::exchange(next.revoking, {}));
  member.revocation_deadline = MemberLiveness::never;
  return true;
}

void ConsumerProtocolGroup::begin_revocation(Member& member, MemberRecord& next) {
  const auto is_unwanted = [&](const OwnedPartition& partition) {
    return !std::ranges::binary_search(next.target, partition.id);
  };
  std::ranges::copy_if(next.assigned, std::back_inserter(next.revoking), is_unwanted);
  if (next.revoking.empty()) return;
  std::erase_if(next.assigned, is_unwanted);
  member.report_deadline = environment_.deadline_in(report_awaited_ms);
  member.revocation_deadline = environment_.deadline_in(next.rebalance_timeout_ms);
  // A client that never took up these partitions would send no further report.
  try_end_revocation(member, next);
}

// Takes the three steps of GC1 for the pending heartbeat, and makes the result the member's record.
void ConsumerProtocolGroup::reconcile(Member& member, MemberRecord next) {
  const Heartbeat& heartbeat = *member.pending;
  const auto take_epoch = [&](std::int32_t epoch) {
    if (std::exchange(next.epoch, epoch) != epoch) next.previous_epoch = std::max(heartbeat.epoch, 0);
  };
  const bool has_freed = try_end_revocation(member, next);
  if (next.revoking.empty()) begin_revocation(member, next);
  // The epoch must rise now and after the next revocation (GC4). Each of the two has raised the group epoch.
  if (has_freed && !next.revoking.empty()) take_epoch(epoch_ - 1);
  if (next.revoking.empty() && !next.is_reconciled(epoch_)) {
    take_epoch(epoch_);
    // Until the assignor has run again, a target may have deleted partitions.
    const TopicTablePtr topics = environment_.topics();
    for (const PartitionId id : next.target) {
      if (topics->find(id) != nullptr && owned_.insert(id).second) next.assigned.push_back({id, epoch_});
    }
    std::ranges::sort(next.assigned);
  }

  if (next != *member.record) {
    has_changed_ = true;
    member.awaited_write = writes_begun_ + 1;
  } else if (next.previous_epoch == 0) {
    return;
  }
  // From now on a heartbeat with the previous epoch is a delayed one, whose report is outdated (GC3).
  if (heartbeat.epoch == next.epoch) next.previous_epoch = 0;
  member.record = std::make_shared<const MemberRecord>(std::move(next));
}

void ConsumerProtocolGroup::release(const std::vector<OwnedPartition>& partitions) {
  for (const OwnedPartition& partition : partitions) owned_.erase(partition.id);
}

// The response is built in a step of its own, because one write may complete a thousand heartbeats (CA1).
void ConsumerProtocolGroup::respond_if_stored(Member& member) {
  if (!member.pending || member.awaited_write > writes_begun_ - (in_flight_ ? 1 : 0)) return;
  environment_.responses.emplace_back(
      [respond = std::move(member.pending->respond), record = member.record, topics = environment_.topics()] {
        if (record->has_left) return respond({.member_epoch = ConsumerHeartbeatRequest::static_leave_epoch});
        std::vector<PartitionsByTopicId> assignment;
        for (auto& [topic, indexes] : topics->by_topic(record->assigned_ids()))
          assignment.push_back({topic->id, std::move(indexes)});
        respond({.member_epoch = record->epoch, .assignment = std::move(assignment)});
      });
  member.pending.reset();
}

void ConsumerProtocolGroup::fail_heartbeat(Member& member, Code code) {
  if (member.pending) environment_.defer(std::move(member.pending->respond), ConsumerHeartbeatResponse{code});
  member.pending.reset();
}

// ---- leaving

ConsumerProtocolGroup::Members::iterator ConsumerProtocolGroup::remove(Members::iterator member) {
  fail_heartbeat(member->second, Code::unknown_member_id);
  release(member->second.record->assigned);
  release(member->second.record->revoking);
  liveness_.forget(member->first);
  needs_assignment_ = has_changed_ = true;
  return members_.erase(member);
}

// Only admin tools send LeaveGroup to such a group. They identify a static member by its instance id alone.
void ConsumerProtocolGroup::leave(const LeaveGroupRequest& request,
                                  std::function<void(LeaveGroupResponse)> respond) {
  const std::vector<MemberRecordPtr> before = records();
  std::map<std::string_view, std::string_view> static_members;
  for (const MemberRecordPtr& record : before) {
    if (record->instance_id) static_members[*record->instance_id] = record->member_id;
  }
  LeaveGroupResponse left;
  for (const auto& [identity] : request.members) {
    const auto member =
        members_.find(identity.member_id.empty() ? static_members[identity.group_instance_id.value_or("")]
                                                 : identity.member_id);
    left.members.push_back({identity, member == members_.end() ? Code::unknown_member_id : Code::none});
    if (member != members_.end()) remove(member);
  }
  if (members_.size() == before.size()) return environment_.defer(std::move(respond), std::move(left));
  after_stored_.emplace_back(writes_begun_ + 1,
                             [respond = std::move(respond), left = std::move(left)](Code code) {
                               respond(code == Code::none ? left : LeaveGroupResponse{code});
                             });
}

void ConsumerProtocolGroup::remove_predecessor(std::string_view instance_id) {
  const auto member = find({{}, instance_id});
  if (member != members_.end() && member->second.record->has_left) remove(member);
}

void ConsumerProtocolGroup::on_time() {
  follow_topics();
  for (auto at = members_.begin(); at != members_.end();) {
    const bool is_late =
        std::min(at->second.session_deadline, at->second.revocation_deadline) <= environment_.now;
    at = is_late ? remove(at) : std::next(at);
  }
  if (liveness_.due() <= environment_.now) rewrite();
}

std::uint64_t ConsumerProtocolGroup::due() const {
  std::uint64_t due = is_writing() ? MemberLiveness::never : liveness_.due();
  if (has_changed_ && !wants_write()) due = next_write_at_;
  for (const auto& [id, member] : members_)
    due = std::min({due, member.session_deadline, member.revocation_deadline});
  return due;
}

// ---- targets

void ConsumerProtocolGroup::follow_topics() {
  const TopicTablePtr topics = environment_.topics();
  if (std::exchange(topics_version_, topics->version()) == topics->version()) return;
  needs_assignment_ = true;
  const auto is_deleted = [&topics](PartitionId id) { return topics->find(id) == nullptr; };
  if (std::erase_if(owned_, is_deleted) == 0) return;
  const auto is_gone = [this](const OwnedPartition& partition) { return !owned_.contains(partition.id); };
  for (auto& [id, member] : members_) {
    member.known_up_to = std::min(member.known_up_to, newest_before_deletion(*member.record, *topics));
    auto next = std::make_shared<MemberRecord>(*member.record);
    std::erase_if(next->assigned, is_gone);
    std::erase_if(next->revoking, is_gone);
    if (next->revoking.empty()) member.revocation_deadline = MemberLiveness::never;
    member.record = std::move(next);
  }
  rewrite();
}

// Returns the newest partition whose topic was matched against the regex of every member that sends heartbeats.
PartitionId ConsumerProtocolGroup::matched_up_to() const {
  const PartitionId newest = environment_.topics()->newest_partition();
  PartitionId matched = newest;
  for (const auto& [id, member] : members_) {
    if (!member.record->regex.empty() && environment_.now < member.match_deadline)
      matched = std::min(matched, member.match ? member.match->newest_partition : PartitionId{});
  }
  return matched == newest ? any_partition : matched;
}

ConsumerProtocolGroup::InputPtr ConsumerProtocolGroup::take_assignor_input() {
  if (assigning_ || !std::exchange(needs_assignment_, false)) return nullptr;
  AssignorInput input{environment_.topics(), assignor_of(records())};
  for (const auto& [id, member] : members_) input.members.push_back({member.record, member.match});
  input.matched_up_to = assigned_up_to_ = matched_up_to();
  assigning_ = std::make_shared<const AssignorInput>(std::move(input));
  return assigning_;
}

// If the group has changed meanwhile, the assignor runs again. Discarding this result could starve the group (GC6).
void ConsumerProtocolGroup::on_assigned(const InputPtr& input, Targets targets) {
  if (input != assigning_) return;
  assigning_ = nullptr;
  bool is_new = false;
  for (std::size_t at = 0; at < targets.size(); ++at) {
    const auto member = members_.find(input->members[at].record->member_id);
    if (member == members_.end()) continue;
    MemberRecordPtr& record = member->second.record;
    if (record->target == targets[at] || !has_same_subscription(*record, *input->members[at].record))
      continue;
    auto next = std::make_shared<MemberRecord>(*record);
    next->target = std::move(targets[at]);
    record = std::move(next);
    is_new = true;
  }
  if (!is_new) return;
  ++epoch_;
  rewrite();
  // A join that waits for the next write anyway gets its free partitions without another heartbeat.
  for (auto& [id, member] : members_) {
    if (member.pending && member.pending->epoch == 0 && member.awaited_write > writes_begun_)
      reconcile(member, *member.record);
  }
}

// ---- commits

void ConsumerProtocolGroup::admit(Commit commit) {
  if (in_flight_ || wants_write()) return waiting_commits_.push_back(std::move(commit));
  start_commit(std::move(commit));
}

Code ConsumerProtocolGroup::check_commit(const Commit& commit) const {
  const MemberRecord* member = stored_.group.find(commit.member_id);
  if (member == nullptr) return Code::unknown_member_id;
  if (commit.member_epoch == member->epoch) return Code::none;
  // An old epoch is good for the partitions that the member has owned ever since (GC4).
  const auto is_still_owned = [&](PartitionId id) {
    const OwnedPartition* partition = member->find_owned(id);
    return partition != nullptr && partition->epoch <= commit.member_epoch;
  };
  return commit.member_epoch < member->epoch && std::ranges::all_of(commit.partitions, is_still_owned)
             ? Code::none
             : Code::stale_member_epoch;
}

PartitionId ConsumerProtocolGroup::known_up_to(std::string_view member_id) const {
  const auto found = members_.find(member_id);
  if (found == members_.end()) return any_partition;
  const Member& member = found->second;
  const TopicTablePtr topics = environment_.topics();
  if (topics->version() == topics_version_) return member.known_up_to;
  return std::min(member.known_up_to, newest_before_deletion(*member.record, *topics));
}

void ConsumerProtocolGroup::start_commit(Commit commit) {
  PauseHandle pause = commits_in_flight_.lock();
  if (commits_in_flight_.expired()) {
    pause = PauseHandle(nullptr, [done = environment_.on_commits_done, id = group_id_](void*) { done(id); });
    commits_in_flight_ = pause;
  }
  Admission admission{check_commit(commit), stored_.generation, std::move(pause),
                      known_up_to(commit.member_id)};
  environment_.defer(std::move(commit.then), std::move(admission));
}

// ---- the store

std::vector<MemberRecordPtr> ConsumerProtocolGroup::records() const {
  std::vector<MemberRecordPtr> all;
  all.reserve(members_.size());
  for (const auto& [id, member] : members_) all.push_back(member.record);
  return all;
}

std::optional<ConsumerProtocolGroup::Write> ConsumerProtocolGroup::take_write() {
  if (in_flight_ || !wants_write() || !commits_in_flight_.expired()) return std::nullopt;
  has_changed_ = false;
  ++writes_begun_;
  // The generation is at least the epoch, so that epochs also rise across a change of the group's protocol.
  in_flight_ = {std::max(stored_.generation + 1, static_cast<std::uint32_t>(epoch_)),
                {environment_.cluster_id, epoch_, records()}};
  liveness_.record(environment_.now);
  for (const auto& [id, member] : members_) in_flight_->group.silences_ms.push_back(liveness_.silence_of(id));
  std::string terms = encode_group_record(in_flight_->group);
  next_write_at_ = environment_.next_write_after(next_write_at_, terms.size());
  return Write{stored_.generation,
               {in_flight_->generation, static_cast<std::uint32_t>(members_.size()), protocol_type(),
                std::move(terms)}};
}

void ConsumerProtocolGroup::on_stored() {
  stored_ = *std::exchange(in_flight_, std::nullopt);
  for (Commit& commit : std::exchange(waiting_commits_, {})) start_commit(std::move(commit));
  for (auto& [id, member] : members_) respond_if_stored(member);
  for (; !after_stored_.empty() && after_stored_.front().first <= writes_begun_; after_stored_.pop_front())
    environment_.defer(std::move(after_stored_.front().second), Code::none);
}

void ConsumerProtocolGroup::fail_pending(Code code) {
  for (auto& [id, member] : members_) fail_heartbeat(member, code);
  for (Commit& commit : waiting_commits_) environment_.defer(std::move(commit.then), Admission{code});
  for (auto& [write, callback] : after_stored_) environment_.defer(std::move(callback), code);
}

// ---- views

std::string_view ConsumerProtocolGroup::state_name() const {
  if (members_.empty()) return "Empty";
  const auto is_reconciled = [this](const auto& member) {
    return member.second.record->is_reconciled(epoch_);
  };
  return std::ranges::all_of(members_, is_reconciled) ? "Stable" : "Reconciling";
}

std::size_t ConsumerProtocolGroup::bytes() const {
  // A partition is in `owned_` and in two lists.
  constexpr std::size_t partition_bytes = 48;
  std::size_t bytes = subscription_bytes_;
  for (const auto& [id, member] : members_) {
    bytes += sizeof(Member) + sizeof(MemberRecord) + member.record->target.size() * partition_bytes;
    if (member.match) bytes += member.match->regex.size() + member.match->topics.size() * sizeof(PartitionId);
  }
  return bytes;
}

std::map<std::string, std::uint64_t> ConsumerProtocolGroup::sessions_left_ms() const {
  std::map<std::string, std::uint64_t> left_ms;
  for (const auto& [id, member] : members_)
    left_ms.emplace_hint(left_ms.end(), id,
                         member.session_deadline - std::min(member.session_deadline, environment_.now));
  return left_ms;
}

}  // namespace bellwether::kafka

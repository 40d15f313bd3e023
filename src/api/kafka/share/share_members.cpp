#include "api/kafka/share/share_members.hpp"

#include <algorithm>

#include "api/kafka/groups/subscription_size.hpp"

namespace bellwether::kafka {

ShareMembers::ShareMembers(GroupEnvironment& environment, const ShareSettings& settings,
                           const state::GroupAssignment* stored)
    : environment_(environment), settings_(settings) {
  auto [topics, group] = decode_share_record(stored);
  topics_ = std::move(topics);
  epoch_ = std::max(group.epoch, environment_.first_group_epoch);
  // After a restore the stored members are outdated (GC3).
  if (group.cluster_id != environment_.cluster_id) return;
  for (const MemberRecordPtr& record : group.members) {
    const std::int32_t left_ms =
        liveness_.load(record->member_id, group.silences_ms[members_.size()], settings_.session_timeout_ms);
    members_.emplace_hint(members_.end(), record->member_id,
                          Member{record, environment_.deadline_in(left_ms)});
  }
}

// ---- heartbeats

ConsumerHeartbeatResponse ShareMembers::check_sender(const ShareHeartbeatRequest& request,
                                                     const MemberRecord* known) const {
  if (known == nullptr) {
    if (!request.is_join()) return {Code::unknown_member_id};
    if (members_.size() < limits::group_members_max) return {};
    return {Code::group_max_size_reached, "a group may have 1,000 members"};
  }
  if (request.member_epoch <= 0 || request.member_epoch == known->epoch ||
      request.member_epoch == known->previous_epoch)
    return {};
  return {Code::fenced_member_epoch, "the member has to rejoin"};
}

bool ShareMembers::refuses(const ShareHeartbeatRequest& request) const {
  const auto found = members_.find(request.member_id);
  const MemberRecord* known = found == members_.end() ? nullptr : found->second.record.get();
  return check_sender(request, known).error_code != Code::none;
}

std::size_t ShareMembers::prepare(const ShareHeartbeatRequest& request, const ShareQueue& queue,
                                  std::size_t first) {
  constexpr std::size_t partitions_max = 250;
  constexpr std::size_t partitions_per_name = 16;
  if (!request.subscribed_topic_names) return 0;
  const auto& names = *request.subscribed_topic_names;
  if (refuses(request) || request.member_epoch < 0 ||
      topics_.size() + names.size() > limits::share_topic_names_max)
    return names.size();
  const TopicTablePtr table = environment_.topics();
  for (std::size_t cost = 0; first < names.size() && cost < partitions_max; ++first) {
    const TopicTable::Topic* topic = table->find(names[first]);
    cost += partitions_per_name + (topic == nullptr ? 0 : topic->partitions.size());
    start_topic(std::string(names[first]), ShareSettings::Start::latest, request.starts_by_time, queue);
  }
  return first;
}

void ShareMembers::heartbeat(const ShareHeartbeatRequest& request, const ShareQueue& queue, Respond respond) {
  const auto refuse = [&](ConsumerHeartbeatResponse refusal) {
    environment_.defer(std::move(respond), std::move(refusal));
  };
  const auto found = members_.find(request.member_id);
  const MemberRecordPtr known = found == members_.end() ? nullptr : found->second.record;
  if (auto refusal = check_sender(request, known.get()); refusal.error_code != Code::none)
    return refuse(std::move(refusal));
  if (request.member_epoch == ShareHeartbeatRequest::leave_epoch) {
    remove(found);
    return respond_after(writes_begun_ + 1,
                         {std::move(respond), {.member_epoch = request.member_epoch, .interval_ms = 0}});
  }
  MemberRecord next = updated(known.get(), request);
  bool needs_epoch = !known || next.names != known->names;
  if ((needs_epoch || request.is_join()) && !make_space_for(next))
    return refuse({Code::group_max_size_reached,
                   "the subscriptions of a share group may have 1 MiB, and name 4,000 topics"});
  const TopicTablePtr table = environment_.topics();
  auto subscribed = topics_.cend();
  for (const std::string& name : *next.names) {
    subscribed = find_after(topics_, subscribed, name);
    if (subscribed == topics_.end() || subscribed->second.checked_at != table->version()) {
      // After this error a client sends its subscription again, by which the handler finds the starts.
      if (!start_topic(name, ShareSettings::Start::latest, request.starts_by_time, queue))
        return refuse({Code::coordinator_not_available});
      if (subscribed == topics_.end()) subscribed = topics_.find(name);
    }
    needs_epoch = needs_epoch || subscribed->second.epoch > next.epoch;
  }
  if (needs_epoch) {
    next.previous_epoch = request.member_epoch;
    next.epoch = ++epoch_;
  }
  Member& member = members_[next.member_id];
  member.session_deadline = environment_.deadline_in(settings_.session_timeout_ms);
  next_expiry_ = std::min(next_expiry_, member.session_deadline);
  liveness_.on_heard(next.member_id, environment_.now);
  if (!known || next != *known) {
    member.record = std::make_shared<const MemberRecord>(std::move(next));
    member.awaited_write = writes_begun_ + 1;
    has_changed_ = true;
  }
  std::vector<PartitionsByTopicId> assignment;
  for (auto& [topic, indexes] : share_assignment(*member.record, topics_, *table))
    assignment.push_back({topic->id, std::move(indexes)});
  respond_after(member.awaited_write, {std::move(respond),
                                       {.member_epoch = member.record->epoch,
                                        .assignment = std::move(assignment),
                                        .interval_ms = settings_.heartbeat_interval_ms}});
}

void ShareMembers::add_topic(const std::string& name, const std::map<PartitionId, Offset>& starts_by_time,
                             const ShareQueue& queue, Respond respond) {
  MemberRecord subscriber;
  subscriber.names = std::make_shared<const std::vector<std::string>>(1, name);
  if ((!topics_.contains(name) && !make_space_for(subscriber)) ||
      !start_topic(name, ShareSettings::Start::earliest, starts_by_time, queue))
    return environment_.defer(std::move(respond), ConsumerHeartbeatResponse{Code::coordinator_not_available});
  has_changed_ = true;
  respond_after(writes_begun_ + 1, {std::move(respond), {}});
}

MemberRecord ShareMembers::updated(const MemberRecord* known, const ShareHeartbeatRequest& request) const {
  MemberRecord next = known == nullptr ? MemberRecord() : *known;
  if (request.is_join()) {
    next.member_id = request.member_id;
    next.rack_id = request.rack_id.value_or("");
    next.client_id = request.client_id.substr(0, limits::identifier_bytes_max);
    next.client_host = request.client_host;
  }
  if (request.subscribed_topic_names)
    next.names = share_equal_names(members_, *request.subscribed_topic_names);
  return next;
}

// Returns false if the group would become too large.
bool ShareMembers::make_space_for(const MemberRecord& next) {
  ShareGroupRecord after;
  after.group.members.push_back(std::make_shared<const MemberRecord>(next));
  for (const auto& [id, member] : members_) {
    if (id != next.member_id) after.group.members.push_back(member.record);
  }
  SubscriptionSize size;
  for (const MemberRecordPtr& member : after.group.members) size.add(*member);
  if (!size.is_allowed()) return false;
  if (topics_.size() + next.names->size() <= limits::share_topic_names_max) return true;
  const auto added = static_cast<std::size_t>(std::ranges::count_if(
      *next.names, [this](const std::string& name) { return !topics_.contains(name); }));
  if (topics_.size() + added <= limits::share_topic_names_max) return true;
  // Only a name that has neither a topic nor a subscriber is forgotten.
  const std::vector<std::string> used = after.names_in_use();
  const TopicTablePtr table = environment_.topics();
  std::erase_if(topics_, [&](const auto& topic) {
    return table->find(topic.first) == nullptr && !std::ranges::binary_search(used, topic.first);
  });
  return topics_.size() + added <= limits::share_topic_names_max;
}

// Gives each partition of the topic a start (QU5). Returns false if `starts_by_time` lacks a start that is needed.
bool ShareMembers::start_topic(const std::string& name, ShareSettings::Start usual_start,
                               const std::map<PartitionId, Offset>& starts_by_time, const ShareQueue& queue) {
  const TopicTablePtr table = environment_.topics();
  const TopicTable::Topic* topic = table->find(name);
  const auto partitions = topic == nullptr ? std::span<const PartitionId>() : topic->partitions;
  const PartitionId end{partitions.empty() ? 0 : number(partitions.back()) + 1};
  const auto known = topics_.find(name);
  const bool is_known = known != topics_.end();
  const bool is_checked = is_known && known->second.checked_at != 0;
  const PartitionId started_end = is_known ? known->second.started_end : PartitionId{};

  std::vector<StoredStart> starts;
  for (const PartitionId id : partitions) {
    if (!(is_checked && id < started_end) && !queue.has_start(id)) starts.push_back({id});
  }
  const bool was_deleted = !starts.empty() && starts.front().partition < started_end;
  // A reset may have given the group its first starts, and all jobs of the other partitions count as waiting since then.
  const bool has_begun = starts.size() < partitions.size() || (is_known && !was_deleted);
  const ShareSettings::Start policy =
      has_begun ? ShareSettings::Start::earliest : settings_.start.value_or(usual_start);
  for (StoredStart& start : starts) {
    const auto bounds = environment_.share_host->bounds(start.partition).value_or(service::PartitionBounds());
    start.offset = policy == ShareSettings::Start::latest ? bounds.end_offset : bounds.first;
    if (policy != ShareSettings::Start::by_duration) continue;
    if (!starts_by_time.contains(start.partition)) return false;
    start.offset = starts_by_time.at(start.partition);
  }
  if (is_known) known->second.checked_at = table->version();
  if (is_known && started_end == end && starts.empty()) return true;
  if (!starts.empty()) new_starts_.push_back(std::move(starts));
  topics_[name] = {end, epoch_ + 1, table->version()};
  has_changed_ = true;
  return true;
}

void ShareMembers::respond_after(std::uint64_t write, Pending pending) {
  if (write <= last_stored_write_)
    return environment_.defer(std::move(pending.respond), std::move(pending.response));
  pending_.emplace(write, std::move(pending));
}

// ---- time

ShareMembers::Members::iterator ShareMembers::remove(Members::iterator member) {
  liveness_.forget(member->first);
  has_changed_ = true;
  return members_.erase(member);
}

std::uint64_t ShareMembers::due() const {
  if (wants_write()) return next_expiry_;
  return std::min(next_expiry_, has_changed_ ? next_write_at_ : liveness_.due());
}

void ShareMembers::on_time() {
  if (liveness_.due() <= environment_.now) has_changed_ = true;
  if (environment_.now < next_expiry_) return;
  next_expiry_ = MemberLiveness::never;
  for (auto at = members_.begin(); at != members_.end();)
    at = at->second.session_deadline <= environment_.now ? remove(at) : std::next(at);
  for (const auto& [id, member] : members_) next_expiry_ = std::min(next_expiry_, member.session_deadline);
}

std::map<std::string, std::uint64_t> ShareMembers::sessions_left_ms() const {
  std::map<std::string, std::uint64_t> left_ms;
  for (const auto& [id, member] : members_)
    left_ms.emplace_hint(left_ms.end(), id,
                         member.session_deadline - std::min(member.session_deadline, environment_.now));
  return left_ms;
}

// ---- the store

// If a name were stored before its starts, the next leader would deliver the topic's whole history. So it would if
// the starts of one topic were split between two writes (QU5).
CoordinatedGroup::Write ShareMembers::begin_write() {
  constexpr std::size_t starts_max = 250;
  CoordinatedGroup::Write write;
  for (; !new_starts_.empty() && write.starts.size() < starts_max; new_starts_.pop_front())
    std::ranges::move(new_starts_.front(), std::back_inserter(write.starts));
  if (!write.starts.empty()) return write;

  has_changed_ = false;
  ++writes_begun_;
  topics_in_flight_ = topics_;
  liveness_.record(environment_.now);
  GroupRecord group{environment_.cluster_id, epoch_};
  for (const auto& [id, member] : members_) {
    group.members.push_back(member.record);
    group.silences_ms.push_back(liveness_.silence_of(id));
  }
  write.assignment = {0, static_cast<std::uint32_t>(members_.size()), "share",
                      encode_share_record(topics_, group)};
  const std::size_t size = write.assignment.encoded_members.size();
  next_write_at_ = environment_.next_write_after(next_write_at_, size);
  // The names are in two maps, and in the subscriptions.
  constexpr std::size_t name_overhead_bytes = 256;
  bytes_ = 3 * size + members_.size() * (sizeof(Member) + sizeof(MemberRecord)) +
           topics_.size() * name_overhead_bytes;
  return write;
}

void ShareMembers::on_stored() {
  last_stored_write_ = writes_begun_;
  stored_topics_ = std::exchange(topics_in_flight_, {});
  for (; !pending_.empty() && pending_.begin()->first <= last_stored_write_; pending_.erase(pending_.begin()))
    respond_after(last_stored_write_, std::move(pending_.begin()->second));
}

// The new starts are given up, or they would keep members from leaving, and an operator from deleting the group.
void ShareMembers::on_no_space() {
  topics_ = stored_topics_;
  new_starts_.clear();
  has_changed_ = true;
  next_write_at_ = environment_.now + StoredStart::retry_ms;
  fail_pending(Code::coordinator_not_available);
}

void ShareMembers::fail_pending(Code code) {
  for (auto& [write, pending] : std::exchange(pending_, {}))
    environment_.defer(std::move(pending.respond), ConsumerHeartbeatResponse{code});
}

}  // namespace bellwether::kafka

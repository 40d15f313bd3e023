#include "api/kafka/groups/classic_group.hpp"

#include <algorithm>
#include <limits>
#include <utility>

#include "api/kafka/groups/member_ids.hpp"
#include "api/kafka/groups/member_sizes.hpp"
#include "api/kafka/limits.hpp"
#include "base/leftovers.hpp"

namespace bellwether::kafka {
namespace {

// A group is not notified of closed connections, so it polls at this interval while it waits for members.
constexpr std::uint64_t disconnect_check_ms = 1'000;

// The id starts with the client's name, because assignors sort by id and operators look for clients by it.
std::string new_member_id(GroupEnvironment& environment, const JoinGroupRequest& request) {
  constexpr std::size_t prefix_bytes_max = 200;
  const std::string_view prefix = request.member.group_instance_id.value_or(request.client_id);
  // Truncating could split a UTF-8 character, and the client would then send different bytes back.
  return std::string(prefix.size() <= prefix_bytes_max ? prefix : "member") + "-" + environment.make_id();
}

// Wraps a removed member for deferred freeing, weighted by its number of protocols.
template <typename Node>
struct RemovedMember {
  explicit RemovedMember(Node member) : node(std::move(member)) {}
  ~RemovedMember() { const Leftovers::Freeing freeing(1 + node.mapped().protocols.size()); }
  Node node;
};

}  // namespace

const Bytes* ClassicGroup::Member::subscription_for(std::string_view protocol) const {
  const auto found = std::ranges::find(protocols, protocol, &Protocol::name);
  return found == protocols.end() ? nullptr : &found->metadata;
}

bool ClassicGroup::Member::has_same_protocols(const JoinGroupRequest& request) const {
  return std::ranges::equal(protocols, request.protocols, [](const auto& before, const auto& after) {
    return before.name == after.name && before.metadata.text() == after.metadata.text();
  });
}

ClassicGroup::ClassicGroup(GroupEnvironment& environment, const state::GroupAssignment* stored)
    : environment_(environment) {
  if (stored == nullptr) return;
  stored_generation_ = last_generation_ = stored->generation;
  generation_id_ = static_cast<std::int32_t>(stored->generation);
  protocol_type_ = stored->protocol_type;
  if (stored->members == 0) return;
  GroupMetadata group = decode_group_metadata(stored->encoded_members).value_or(GroupMetadata());
  // Members from before a restore have positions in the lost log. When they rejoin, they resume at the committed offsets.
  if (group.restored_as != environment_.restored_as) group = {};
  last_metadata_ = group;
  last_metadata_bytes_ = stored->encoded_members.size();
  protocol_name_ = std::move(group.protocol_name);
  leader_ = std::move(group.leader);
  for (MemberMetadata& from : group.members) {
    if (from.silent_ms == MemberMetadata::removed) continue;
    Member& member = members_[from.member_id];
    if (from.group_instance_id) static_members_[*from.group_instance_id] = from.member_id;
    member.bytes = member.stored_bytes = member_overhead_bytes + from.subscription.size();
    member.group_instance_id = std::move(from.group_instance_id);
    member.client_id = std::move(from.client_id);
    member.client_host = std::move(from.client_host);
    member.session_timeout_ms = from.session_timeout_ms;
    member.rebalance_timeout_ms = from.rebalance_timeout_ms;
    member.protocols = {{protocol_name_, std::move(from.subscription)}};
    member.assignment = std::move(from.assignment);
    renew_session(member);
    member.deadline =
        environment_.deadline_in(liveness_.load(from.member_id, from.silent_ms, from.session_timeout_ms));
  }
  state_ = State::stable;
  if (members_.empty() || members_.size() < group.members.size()) rebalance();
}

// ---- identifying the sender

void ClassicGroup::fail_pending(Member& member, Code code) {
  if (member.join) respond(*std::exchange(member.join, {}), {.error_code = code});
  if (member.sync) respond(*std::exchange(member.sync, {}), {.error_code = code});
}

// A static member is found by its group_instance_id, so the result may have another member_id.
ClassicGroup::Members::iterator ClassicGroup::find(const MemberIdentity& identity) {
  if (!identity.group_instance_id) return members_.find(identity.member_id);
  const auto found = static_members_.find(*identity.group_instance_id);
  return found == static_members_.end() ? members_.end() : members_.find(found->second);
}

// FENCED_INSTANCE_ID is fatal for a consumer, so only a static member with a successor gets it. A client
// without an id is about to rejoin. A newer id means that its rebalance was lost or a backup was restored.
Code ClassicGroup::mismatched_id_error(std::string_view id, std::string_view current_id) {
  return id.empty() || is_newer_member_id(id, current_id) ? Code::unknown_member_id
                                                          : Code::fenced_instance_id;
}

Code ClassicGroup::check(const MemberIdentity& identity) {
  const auto member = find(identity);
  if (member == members_.end())
    return replaced_ids_.contains(identity.member_id) ? Code::fenced_instance_id : Code::unknown_member_id;
  return member->first == identity.member_id ? Code::none
                                             : mismatched_id_error(identity.member_id, member->first);
}

Code ClassicGroup::check(std::int32_t generation_id, const MemberIdentity& identity) {
  if (const Code code = check(identity); code != Code::none) return code;
  if (generation_id != generation_id_) return Code::illegal_generation;
  renew_session(members_.find(identity.member_id)->second);
  liveness_.on_heard(identity.member_id, environment_.now);
  return Code::none;
}

void ClassicGroup::renew_session(Member& member) {
  member.deadline = environment_.deadline_in(member.session_timeout_ms);
  member.lapses_at = environment_.real_time_ms() + static_cast<std::uint64_t>(member.session_timeout_ms);
}

// ---- joining

// `existing` is the member that the request replaces, or null.
Code ClassicGroup::check_join(const JoinGroupRequest& request, const Member* existing) const {
  if (request.session_timeout_ms < limits::session_timeout_ms_min ||
      request.session_timeout_ms > limits::session_timeout_ms_max)
    return Code::invalid_session_timeout;
  const auto is_long = [](std::string_view text) { return text.size() > limits::identifier_bytes_max; };
  if (is_long(request.member.group_instance_id.value_or("")) || is_long(request.protocol_type) ||
      request.protocols.size() > limits::member_protocols_max ||
      std::ranges::any_of(request.protocols, is_long, &JoinGroupRequest::Protocol::name))
    return Code::invalid_request;
  const auto is_common = [&](const JoinGroupRequest::Protocol& protocol) {
    return std::ranges::all_of(members_, [&](const auto& other) {
      return &other.second == existing || other.second.subscription_for(protocol.name) != nullptr;
    });
  };
  if (request.protocol_type.empty() || (has_members() && request.protocol_type != protocol_type_) ||
      std::ranges::none_of(request.protocols, is_common))
    return Code::inconsistent_group_protocol;
  std::size_t bytes = bytes_in_store(request);
  for (const auto& [id, other] : members_) bytes += &other == existing ? 0 : other.stored_bytes;
  const bool is_counted = existing != nullptr || pending_ids_.contains(request.member.member_id);
  if (std::max(bytes, bytes_in_memory(request)) > limits::group_bytes_max ||
      (!is_counted && size() >= limits::group_members_max))
    return Code::group_max_size_reached;
  return Code::none;
}

void ClassicGroup::join(const JoinGroupRequest& request, PendingJoin pending) {
  const MemberIdentity& identity = request.member;
  const auto existing = find(identity);
  const bool is_known = existing != members_.end();
  const auto pending_id =
      identity.group_instance_id ? pending_ids_.end() : pending_ids_.find(identity.member_id);
  Code code = identity.member_id.empty() || pending_id != pending_ids_.end() ? Code::none : check(identity);
  if (code == Code::none) code = check_join(request, is_known ? &existing->second : nullptr);
  if (code != Code::none)
    return respond(std::move(pending), {.error_code = code, .member_id = std::string(identity.member_id)});
  if (is_known) liveness_.on_heard(existing->first, environment_.now);
  if (is_known && identity.member_id.empty()) return replace(existing, request, std::move(pending));
  if (is_known) return rejoin(existing, request, std::move(pending));

  std::string id =
      identity.member_id.empty() ? new_member_id(environment_, request) : std::string(identity.member_id);
  // A client that loses the response retries. If it were a member already, the group would wait for the
  // abandoned id (KIP-394).
  if (identity.member_id.empty() && !identity.group_instance_id && request.version >= 4) {
    pending_ids_.emplace(id, environment_.deadline_in(request.session_timeout_ms));
    return respond(std::move(pending), {.error_code = Code::member_id_required, .member_id = std::move(id)});
  }
  if (pending_id != pending_ids_.end()) pending_ids_.erase(pending_id);
  if (identity.group_instance_id) static_members_.emplace(*identity.group_instance_id, id);
  protocol_type_ = request.protocol_type;
  Member& member = members_[std::move(id)];
  member.is_new = true;
  member.group_instance_id = identity.group_instance_id;
  accept_join(member, request, std::move(pending));
  if (environment_.initial_rebalance_delay_ms > 0 && (state_ == State::empty || initial_delay_end_))
    initial_delay_end_ = environment_.now + environment_.initial_rebalance_delay_ms;
  rebalance();
}

// A member that rejoins with the same subscription has lost the response or has seen new partitions. The
// group leader always triggers a rebalance; another member does so only if a partition has no owner.
void ClassicGroup::rejoin(Members::iterator member, const JoinGroupRequest& request, PendingJoin pending) {
  const bool is_same = member->second.has_same_protocols(request);
  accept_join(member->second, request, std::move(pending));
  const bool has_assigned = member->first == leader_ && state_ != State::completing_rebalance;
  if (state_ == State::preparing_rebalance || !is_same || has_assigned) return rebalance();
  if (state_ != State::completing_rebalance && may_have_unowned_partitions()) return rebalance();
  respond_to_join(member->first, member->second);
}

// A restarted static member keeps its partitions under a new id, and its former id is fenced (KIP-345).
void ClassicGroup::replace(Members::iterator old, const JoinGroupRequest& request, PendingJoin pending) {
  fail_pending(old->second, Code::fenced_instance_id);
  auto node = members_.extract(old);
  const std::string former_id = std::exchange(node.key(), new_member_id(environment_, request));
  auto& [id, member] = *members_.insert(std::move(node)).position;
  static_members_[*member.group_instance_id] = id;
  if (leader_ == former_id) leader_ = id;
  const Bytes old_metadata = state_ == State::stable ? *member.subscription_for(protocol_name_) : Bytes();
  accept_join(member, request, std::move(pending));
  if (state_ != State::stable || choose_protocol() != protocol_name_) return rebalance();
  if (protocol_type_ == "consumer") {
    // Clients keep their topics in sets, so the order may differ after a restart.
    auto before = subscribed_topics(old_metadata);
    auto after = subscribed_topics(*member.subscription_for(protocol_name_));
    if (before) std::ranges::sort(*before);
    if (after) std::ranges::sort(*after);
    if (before != after) return rebalance();
  }
  // A topic may have grown while the member was away, or the member may have died between the two rounds of a
  // cooperative rebalance. Its new process knows of neither, and would never request a rebalance.
  if (may_have_unowned_partitions()) return rebalance();
  if (request.version < 9) member.former_id = former_id;
  write();
}

void ClassicGroup::accept_join(Member& member, const JoinGroupRequest& request, PendingJoin pending) {
  fail_pending(member, Code::rebalance_in_progress);
  member.join = std::move(pending);
  member.client_id = request.client_id.substr(0, limits::identifier_bytes_max);
  member.client_host = request.client_host;
  member.session_timeout_ms = request.session_timeout_ms;
  member.rebalance_timeout_ms =
      request.rebalance_timeout_ms > 0 ? request.rebalance_timeout_ms : request.session_timeout_ms;
  if (!member.has_same_protocols(request)) {
    member.protocols.clear();
    // A slice would keep the connection's whole buffer alive.
    for (const auto& protocol : request.protocols)
      member.protocols.push_back({std::string(protocol.name), Bytes::copy_of(protocol.metadata.text())});
  }
  member.stored_bytes = bytes_in_store(request);
  member.bytes = bytes_in_memory(request);
  member.former_id.clear();
  renew_session(member);
}

void ClassicGroup::respond_to_join(const std::string& id, Member& member) {
  JoinGroupResponse joined{.generation_id = generation_id_,
                           .protocol_type = protocol_type_,
                           .protocol_name = protocol_name_,
                           .leader = leader_,
                           .member_id = id};
  if (id == leader_ && state_ == State::stable && !member.former_id.empty()) {
    joined.leader = member.former_id;
  } else if (id == leader_) {
    joined.skip_assignment = state_ == State::stable;
    for (const auto& [other_id, other] : members_)
      joined.members.push_back({other_id, other.group_instance_id, *other.subscription_for(protocol_name_)});
  }
  member.is_new = false;
  renew_session(member);
  respond(*std::exchange(member.join, {}), std::move(joined));
}

// ---- rebalances

bool ClassicGroup::may_have_unowned_partitions() const {
  return protocol_type_ == "consumer" && environment_.count_partitions &&
         may_leave_partitions_unowned(metadata(), environment_.count_partitions);
}

void ClassicGroup::rebalance() {
  if (state_ != State::preparing_rebalance) {
    state_ = State::preparing_rebalance;
    for (auto& [id, member] : members_) {
      if (!member.sync) continue;
      renew_session(member);
      respond(*std::exchange(member.sync, {}), {.error_code = Code::rebalance_in_progress});
    }
    start_rebalance_timeout();
  }
  try_complete_join();
}

void ClassicGroup::start_rebalance_timeout() {
  std::int32_t longest = 0;
  for (const auto& [id, member] : members_) longest = std::max(longest, member.rebalance_timeout_ms);
  rebalance_deadline_ = environment_.deadline_in(longest);
}

// Returns true if a member was removed. A member that has a generation keeps its session and may reconnect.
bool ClassicGroup::drop_disconnected_joiners() {
  const std::size_t before = members_.size();
  for (auto at = members_.begin(); at != members_.end();) {
    Member& member = at->second;
    const bool is_gone = member.join && member.join->is_gone && member.join->is_gone();
    // A pending request holds memory that no budget counts once its connection is closed.
    if (is_gone || (member.sync && member.sync->is_gone && member.sync->is_gone())) {
      fail_pending(member, Code::rebalance_in_progress);
      renew_session(member);
    }
    at = is_gone && member.is_new ? remove(at) : std::next(at);
  }
  return members_.size() < before;
}

void ClassicGroup::try_complete_join() {
  const auto have_all_joined = [this] {
    return std::ranges::all_of(members_, [](const auto& member) { return member.second.join.has_value(); });
  };
  if ((initial_delay_end_ && has_members()) || !have_all_joined()) return;
  drop_disconnected_joiners();
  if (have_all_joined()) complete_join();
}

void ClassicGroup::complete_join() {
  initial_delay_end_.reset();
  generation_id_ = generation_id_ == std::numeric_limits<std::int32_t>::max() ? 1 : generation_id_ + 1;
  if (members_.empty()) {
    state_ = State::empty;
    protocol_name_.clear();
    leader_.clear();
    return write();
  }
  state_ = State::completing_rebalance;
  protocol_name_ = choose_protocol();
  const auto has_joined = [](const auto& member) { return member.second.join.has_value(); };
  if (const auto leader = members_.find(leader_); leader == members_.end() || !has_joined(*leader))
    leader_ = std::ranges::find_if(members_, has_joined)->first;
  for (auto& [id, member] : members_) {
    member.assignment = {};
    if (member.join) respond_to_join(id, member);
  }
  start_rebalance_timeout();
}

// Each member votes for its first protocol that all members support. check_join() ensures that one exists.
std::string ClassicGroup::choose_protocol() const {
  // Checking a protocol against all members is slow in a large group, so it is done lazily and only once.
  std::map<std::string_view, std::optional<bool>> supported_by_all;
  for (const Protocol& protocol : members_.begin()->second.protocols) supported_by_all[protocol.name];
  const auto is_common = [&](const Protocol& protocol) {
    const auto known = supported_by_all.find(protocol.name);
    if (known == supported_by_all.end()) return false;
    const auto supports = [&](const auto& other) {
      return other.second.subscription_for(protocol.name) != nullptr;
    };
    if (!known->second) known->second = std::ranges::all_of(members_, supports);
    return *known->second;
  };
  std::map<std::string_view, std::size_t> votes;
  for (const auto& [id, member] : members_) ++votes[std::ranges::find_if(member.protocols, is_common)->name];
  return std::string(
      std::ranges::max_element(votes, {}, [](const auto& vote) { return vote.second; })->first);
}

void ClassicGroup::sync(const SyncGroupRequest& request, PendingSync pending) {
  Code code = check(request.generation_id, request.member);
  if (code == Code::none && state_ == State::preparing_rebalance) code = Code::rebalance_in_progress;
  if (code == Code::none && (request.protocol_type.value_or(protocol_type_) != protocol_type_ ||
                             request.protocol_name.value_or(protocol_name_) != protocol_name_))
    code = Code::inconsistent_group_protocol;
  if (code != Code::none) return respond(std::move(pending), {.error_code = code});
  Member& member = members_.find(request.member.member_id)->second;
  fail_pending(member, Code::rebalance_in_progress);
  member.sync = std::move(pending);
  if (state_ == State::stable) return respond_to_sync(member);
  if (state_ == State::completing_rebalance && request.member.member_id == leader_) assign(request);
}

void ClassicGroup::assign(const SyncGroupRequest& request) {
  std::size_t bytes = 0;
  for (const auto& assignment : request.assignments) bytes += assignment.assignment.size();
  if (bytes > limits::group_bytes_max || request.assignments.size() > limits::group_members_max) {
    fail_pending(members_.find(leader_)->second, Code::group_max_size_reached);
    return rebalance();
  }
  for (const auto& assignment : request.assignments) {
    const auto member = members_.find(assignment.member_id);
    if (member != members_.end()) member->second.assignment = Bytes::copy_of(assignment.assignment.text());
  }
  state_ = State::storing_assignment;
  write();
}

void ClassicGroup::respond_to_sync(Member& member) {
  renew_session(member);
  respond(
      *std::exchange(member.sync, {}),
      {.protocol_type = protocol_type_, .protocol_name = protocol_name_, .assignment = member.assignment});
}

// ---- heartbeats and leaving

Code ClassicGroup::heartbeat(std::int32_t generation_id, const MemberIdentity& identity) {
  const Code code = check(generation_id, identity);
  return code == Code::none && state_ == State::preparing_rebalance ? Code::rebalance_in_progress : code;
}

// Commits are allowed in PreparingRebalance, because members commit before they give up their partitions.
Code ClassicGroup::admit_commit(std::int32_t generation_id, const MemberIdentity& identity) {
  if (const Code code = check(generation_id, identity); code != Code::none) return code;
  const bool is_generation_changing =
      generation_in_flight_.value_or(stored_generation_) != stored_generation_ ||
      (next_write_ && next_write_->generation != stored_generation_);
  return state_ == State::completing_rebalance || is_generation_changing ? Code::rebalance_in_progress
                                                                         : Code::none;
}

ClassicGroup::Members::iterator ClassicGroup::remove(Members::iterator member) {
  fail_pending(member->second, Code::unknown_member_id);
  if (member->second.group_instance_id) static_members_.erase(*member->second.group_instance_id);
  liveness_.forget(member->first);
  if (last_metadata_.mark_removed(member->first)) liveness_.record_soon(environment_.now);
  const auto next = std::next(member);
  const Leftovers::Freeing freeing(0);
  freeing.let_go(std::make_unique<RemovedMember<Members::node_type>>(members_.extract(member)));
  return next;
}

// Admin tools identify a static member by its group_instance_id alone.
Code ClassicGroup::remove(const MemberIdentity& identity) {
  const auto member = find(identity);
  if (member == members_.end()) {
    const auto pending_id = pending_ids_.find(identity.member_id);
    if (pending_id == pending_ids_.end()) return Code::unknown_member_id;
    pending_ids_.erase(pending_id);
    return Code::none;
  }
  if (!identity.member_id.empty() && identity.member_id != member->first)
    return mismatched_id_error(identity.member_id, member->first);
  remove(member);
  return Code::none;
}

// The response to the last member waits for the store, so its application can reset the offsets right away.
void ClassicGroup::leave(const LeaveGroupRequest& request, std::function<void(LeaveGroupResponse)> respond) {
  // One request may remove a thousand members. Most of them are then freed in later steps (CA5).
  const Leftovers::Freeing freeing(0);
  const std::size_t before = members_.size();
  LeaveGroupResponse left;
  for (const auto& member : request.members)
    left.members.push_back({member.identity, remove(member.identity)});
  if (members_.size() < before) rebalance();
  if (has_members() || members_.size() == before)
    return environment_.defer(std::move(respond), std::move(left));
  after_stored_.emplace_back([respond = std::move(respond), left = std::move(left)](Code code) {
    respond(code == Code::none ? left : LeaveGroupResponse{code});
  });
}

void ClassicGroup::remove_predecessor(std::string_view instance_id) {
  const auto member = find({{}, instance_id});
  if (member == members_.end()) return;
  if (replaced_ids_.size() >= limits::group_members_max) replaced_ids_.clear();
  replaced_ids_.insert(member->first);
  fail_pending(member->second, Code::fenced_instance_id);
  remove(member);
  rebalance();
}

void ClassicGroup::on_time() {
  expire_members();
  if (initial_delay_end_ && *initial_delay_end_ <= environment_.now) {
    initial_delay_end_.reset();
    try_complete_join();
  }
  if (liveness_due() <= environment_.now) rewrite();
}

// A member with a pending request sends no heartbeats, so it does not expire. A static member that misses a
// rebalance stays until its session expires.
void ClassicGroup::expire_members() {
  const std::uint64_t now = environment_.now;
  std::erase_if(pending_ids_, [now](const auto& pending_id) { return pending_id.second <= now; });
  const bool is_late = awaits_members() && rebalance_deadline_ <= now;
  bool has_removed_any = drop_disconnected_joiners();
  bool has_any_joined = false;
  for (auto at = members_.begin(); at != members_.end();) {
    Member& member = at->second;
    if (state_ == State::preparing_rebalance)
      member.deadline = environment_.limit_if_lapsed(member.deadline, member.lapses_at);
    const bool blocks_rebalance =
        is_late && (state_ == State::completing_rebalance || !member.group_instance_id);
    const bool expires = !member.join && !member.sync && (member.deadline <= now || blocks_rebalance);
    has_removed_any |= expires;
    has_any_joined |= member.join.has_value();
    at = expires ? remove(at) : std::next(at);
  }
  if (is_late && state_ == State::preparing_rebalance && has_any_joined) return complete_join();
  if (is_late) start_rebalance_timeout();
  if (has_removed_any) rebalance();
}

std::uint64_t ClassicGroup::due() const {
  std::uint64_t due = std::min(liveness_due(), initial_delay_end_.value_or(MemberLiveness::never));
  if (awaits_members()) due = std::min(due, rebalance_deadline_);
  for (const auto& [id, deadline] : pending_ids_) due = std::min(due, deadline);
  const std::uint64_t next_check = environment_.now + disconnect_check_ms;
  for (const auto& [id, member] : members_)
    due = std::min(due, member.join || member.sync ? next_check : member.deadline);
  return due;
}

// ---- the store

GroupMetadata ClassicGroup::metadata() const {
  GroupMetadata group{protocol_name_, leader_, {}};
  group.members.reserve(members_.size());
  for (const auto& [id, member] : members_) {
    const Bytes* subscription = member.subscription_for(protocol_name_);
    group.members.push_back({id, member.group_instance_id, member.client_id, member.client_host,
                             member.session_timeout_ms, member.rebalance_timeout_ms,
                             subscription != nullptr ? *subscription : member.protocols.front().metadata,
                             member.assignment});
  }
  return group;
}

Bytes ClassicGroup::subscription_of(std::string_view member_id) const {
  const auto member = members_.find(member_id);
  return member == members_.end() ? Bytes() : member->second.protocols.front().metadata;
}

std::map<std::string, std::uint64_t> ClassicGroup::sessions_left_ms() const {
  std::map<std::string, std::uint64_t> left_ms;
  for (const auto& [id, member] : members_) {
    // A session does not run while its member waits for a response.
    if (!member.join && !member.sync)
      left_ms.emplace_hint(left_ms.end(), id, member.deadline - std::min(member.deadline, environment_.now));
  }
  return left_ms;
}

void ClassicGroup::write() {
  last_generation_ = static_cast<std::uint32_t>(generation_id_);
  last_metadata_ = metadata();
  rewrite();
}

// Rewrites the last metadata under the same generation, so commits continue meanwhile.
void ClassicGroup::rewrite() {
  next_write_ = {
      .generation = last_generation_, .members = 0, .protocol_type = protocol_type_, .encoded_members = {}};
}

// The metadata is encoded only here, because the step that produced it may have used up its time (CA1).
std::optional<ClassicGroup::Write> ClassicGroup::take_write() {
  if (generation_in_flight_ || !next_write_) return std::nullopt;
  GroupMetadata& group = last_metadata_;
  group.restored_as = environment_.restored_as;
  liveness_.record(environment_.now);
  for (MemberMetadata& member : group.members) {
    if (member.silent_ms != MemberMetadata::removed)
      member.silent_ms = liveness_.silence_of(member.member_id);
  }
  next_write_->members = static_cast<std::uint32_t>(group.members.size());
  if (!group.members.empty()) next_write_->encoded_members = encode_group_metadata(group);
  last_metadata_bytes_ = next_write_->encoded_members.size();
  generation_in_flight_ = next_write_->generation;
  return Write{stored_generation_, *std::exchange(next_write_, {})};
}

void ClassicGroup::on_stored() {
  stored_generation_ = *std::exchange(generation_in_flight_, {});
  if (next_write_) return;
  for (auto& callback : std::exchange(after_stored_, {})) environment_.defer(std::move(callback), Code::none);
  if (state_ == State::storing_assignment) state_ = State::stable;
  if (state_ != State::stable) return;
  for (auto& [id, member] : members_) {
    if (member.join) respond_to_join(id, member);
    if (member.sync) respond_to_sync(member);
  }
}

void ClassicGroup::fail_pending(Code code) {
  for (auto& [id, member] : members_) fail_pending(member, code);
  for (auto& callback : std::exchange(after_stored_, {})) environment_.defer(std::move(callback), code);
}

std::string_view ClassicGroup::state_name() const {
  if (state_ == State::empty) return "Empty";
  if (state_ == State::stable) return "Stable";
  return state_ == State::preparing_rebalance ? "PreparingRebalance" : "CompletingRebalance";
}

std::size_t ClassicGroup::bytes() const {
  std::size_t bytes = (pending_ids_.size() + replaced_ids_.size()) * pending_id_bytes;
  // The last metadata shares its subscriptions and assignments with the members, except during a rebalance.
  if (awaits_members()) bytes += last_metadata_bytes_;
  for (const auto& [id, member] : members_) bytes += member.bytes + member.assignment.size();
  return bytes;
}

}  // namespace bellwether::kafka

#include "api/kafka/consumer_group.hpp"

#include <algorithm>
#include <limits>
#include <utility>

#include "api/kafka/group_limits.hpp"
#include "api/kafka/member_ids.hpp"
#include "base/leftovers.hpp"

namespace bellwether::kafka {
namespace {

// A member and an expected id count so much beside their texts.
constexpr std::size_t member_overhead_bytes = 256;
constexpr std::size_t expected_id_bytes = 512;
// Nobody tells a group that a connection is closed, so a group that waits for members looks so often.
constexpr std::uint64_t gone_within_ms = 1'000;

std::size_t bytes_to_join(const JoinGroupRequest& request) {
  std::size_t bytes = member_overhead_bytes + request.member.instance.value_or("").size() +
                      2 * std::min(request.client_id.size(), limits::group_word_bytes_max);
  for (const auto& protocol : request.protocols) bytes += protocol.name.size() + protocol.subscription.size();
  return bytes;
}

// Clients offer several assignors by default, and repeat the list of their topics for each.
std::size_t bytes_to_agree(const JoinGroupRequest& request) {
  std::size_t all = 0, longest = 0;
  for (const auto& protocol : request.protocols) {
    all += protocol.subscription.size();
    longest = std::max(longest, protocol.subscription.size());
  }
  return bytes_to_join(request) - all + longest;
}

std::uint64_t deadline_in(const GroupSurroundings& around, std::int32_t timeout_ms) {
  return around.now + static_cast<std::uint64_t>(std::max(timeout_ms, 0)) + GroupSurroundings::step_ms_max;
}

// Clients order their members by the ids, and people look for their clients in them.
std::string new_member_id(GroupSurroundings& around, const JoinGroupRequest& request) {
  constexpr std::size_t front_bytes_max = 200;
  const std::string_view front = request.member.instance.value_or(request.client_id);
  // To cut the text might break a character, and a client would send other bytes back.
  return std::string(front.size() <= front_bytes_max ? front : "member") + "-" + around.make_id();
}

// Frees a member as one part of a structure, which weighs as much as it has protocols.
template <typename Node>
struct RemovedMember {
  explicit RemovedMember(Node member) : node(std::move(member)) {}
  ~RemovedMember() { const Leftovers::Freeing freeing(1 + node.mapped().protocols.size()); }
  Node node;
};

}  // namespace

const Bytes* ConsumerGroup::Member::subscription_for(std::string_view protocol) const {
  const auto found = std::ranges::find(protocols, protocol, &Protocol::name);
  return found == protocols.end() ? nullptr : &found->subscription;
}

bool ConsumerGroup::Member::offers_the_same_as(const JoinGroupRequest& request) const {
  return std::ranges::equal(protocols, request.protocols, [](const auto& had, const auto& wants) {
    return had.name == wants.name && had.subscription.text() == wants.subscription.text();
  });
}

ConsumerGroup::ConsumerGroup(GroupSurroundings& around, const state::Agreement* stored) : around_(around) {
  if (stored == nullptr) return;
  stored_generation_ = agreed_generation_ = stored->generation;
  generation_ = static_cast<std::int32_t>(stored->generation);
  kind_ = stored->kind;
  if (stored->members == 0) return;
  AgreedTerms agreed = read_terms(stored->terms).value_or(AgreedTerms());
  attendance_.take_up(agreed, around_.now);
  agreed_terms_bytes_ = stored->terms.size();
  protocol_ = std::move(agreed.protocol);
  leader_ = std::move(agreed.leader);
  for (AgreedMember& from : agreed.members) {
    if (from.silent_ms == AgreedMember::has_gone) continue;
    Member& member = members_[from.id];
    if (from.instance) instances_[*from.instance] = from.id;
    member.bytes = member.agreed_bytes = member_overhead_bytes + from.subscription.size();
    member.instance = std::move(from.instance);
    member.client_id = std::move(from.client_id);
    member.client_host = std::move(from.client_host);
    member.session_timeout_ms = from.session_timeout_ms;
    member.rebalance_timeout_ms = from.rebalance_timeout_ms;
    member.protocols = {{protocol_, std::move(from.subscription)}};
    member.assignment = std::move(from.assignment);
    const std::int32_t least_ms = std::min(from.session_timeout_ms, Attendance::first_record_ms);
    member.deadline = deadline_in(around_, std::max(from.session_timeout_ms - from.silent_ms, least_ms));
  }
  state_ = State::stable;
  if (members_.empty() || members_.size() < agreed.members.size()) rebalance();
}

// ---- who asks

template <typename Answer>
void ConsumerGroup::answer(Waiting<Answer> waiting, Answer fields) {
  around_.answers.emplace_back(
      [tell = std::move(waiting.tell), fields = std::move(fields)]() mutable { tell(std::move(fields)); });
}

void ConsumerGroup::refuse_waiting(Member& member, Code code) {
  if (member.join) answer(*std::exchange(member.join, {}), {.code = code});
  if (member.sync) answer(*std::exchange(member.sync, {}), {.code = code});
}

ConsumerGroup::Members::iterator ConsumerGroup::find_instance(std::string_view instance) {
  const auto found = instances_.find(instance);
  return found == instances_.end() ? members_.end() : members_.find(found->second);
}

// FENCED_INSTANCE_ID ends a consumer, so only a static member that has a successor gets it. A client without an id is about to join
// again. A client with a newer id has outlived the coordinator's knowledge of it: its rebalance was lost, or a backup was restored.
Code ConsumerGroup::refusal_of_other_id(std::string_view id, std::string_view present_id) {
  return id.empty() || is_newer_member_id(id, present_id) ? Code::unknown_member_id
                                                          : Code::fenced_instance_id;
}

Code ConsumerGroup::check(const MemberName& name) {
  if (!name.instance) return members_.contains(name.id) ? Code::none : Code::unknown_member_id;
  const auto member = find_instance(*name.instance);
  if (member == members_.end()) return Code::unknown_member_id;
  return member->first == name.id ? Code::none : refusal_of_other_id(name.id, member->first);
}

Code ConsumerGroup::check(std::int32_t generation, const MemberName& name) {
  if (const Code code = check(name); code != Code::none) return code;
  if (generation != generation_) return Code::illegal_generation;
  hear(members_.find(name.id)->second);
  attendance_.on_heard(name.id, around_.now);
  return Code::none;
}

void ConsumerGroup::hear(Member& member) {
  member.deadline = deadline_in(around_, member.session_timeout_ms);
}

// ---- joining

// `own` is the member whose place the request takes, or null.
Code ConsumerGroup::check_join(const JoinGroupRequest& request, const Member* own) const {
  if (request.session_timeout_ms < limits::session_timeout_ms_min ||
      request.session_timeout_ms > limits::session_timeout_ms_max)
    return Code::invalid_session_timeout;
  const auto is_long = [](std::string_view word) { return word.size() > limits::group_word_bytes_max; };
  if (is_long(request.member.instance.value_or("")) || is_long(request.kind) ||
      request.protocols.size() > limits::member_protocols_max ||
      std::ranges::any_of(request.protocols, is_long, &JoinGroupRequest::Protocol::name))
    return Code::invalid_request;
  const auto is_common = [&](const JoinGroupRequest::Protocol& protocol) {
    return std::ranges::all_of(members_, [&](const auto& other) {
      return &other.second == own || other.second.subscription_for(protocol.name) != nullptr;
    });
  };
  if (request.kind.empty() || (has_members() && request.kind != kind_) ||
      std::ranges::none_of(request.protocols, is_common))
    return Code::inconsistent_group_protocol;
  std::size_t bytes = bytes_to_agree(request);
  for (const auto& [id, other] : members_) bytes += &other == own ? 0 : other.agreed_bytes;
  const bool is_counted = own != nullptr || expected_.contains(request.member.id);
  if (std::max(bytes, bytes_to_join(request)) > limits::group_bytes_max ||
      (!is_counted && size() >= limits::group_members_max))
    return Code::group_max_size_reached;
  return Code::none;
}

void ConsumerGroup::join(const JoinGroupRequest& request, Waiting<JoinGroupAnswer> waiting) {
  const MemberName& name = request.member;
  const auto own = name.instance ? find_instance(*name.instance) : members_.find(name.id);
  const bool is_known = own != members_.end();
  const auto expected = name.instance ? expected_.end() : expected_.find(name.id);
  Code code = name.id.empty() || expected != expected_.end() ? Code::none : check(name);
  if (code == Code::none) code = check_join(request, is_known ? &own->second : nullptr);
  if (code != Code::none) return answer(std::move(waiting), {.code = code, .member = std::string(name.id)});
  if (is_known) attendance_.on_heard(own->first, around_.now);
  if (is_known && name.id.empty()) return replace(own, request, std::move(waiting));
  if (is_known) return rejoin(own, request, std::move(waiting));

  std::string id = name.id.empty() ? new_member_id(around_, request) : std::string(name.id);
  // A client that loses the answer asks again. If it were a member by then, the group would wait for its first self (KIP-394).
  if (name.id.empty() && !name.instance && request.version >= 4) {
    expected_.emplace(id, deadline_in(around_, request.session_timeout_ms));
    return answer(std::move(waiting), {.code = Code::member_id_required, .member = std::move(id)});
  }
  if (expected != expected_.end()) expected_.erase(expected);
  if (name.instance) instances_.emplace(*name.instance, id);
  kind_ = request.kind;
  Member& member = members_[std::move(id)];
  member.is_new = true;
  member.instance = name.instance;
  take_join(member, request, std::move(waiting));
  if (around_.initial_rebalance_delay_ms > 0 && (state_ == State::empty || initial_delay_end_))
    initial_delay_end_ = around_.now + around_.initial_rebalance_delay_ms;
  rebalance();
}

// A member that repeats its subscription has lost the response, or has seen that a topic has more partitions. The group's leader
// always gets its rebalance, and another member only if a partition has no owner.
void ConsumerGroup::rejoin(Members::iterator member, const JoinGroupRequest& request,
                           Waiting<JoinGroupAnswer> waiting) {
  const bool is_same = member->second.offers_the_same_as(request);
  take_join(member->second, request, std::move(waiting));
  const bool has_assigned = member->first == leader_ && state_ != State::assigning;
  if (state_ == State::joining || !is_same || has_assigned) return rebalance();
  if (state_ != State::assigning && may_have_unowned_partitions()) return rebalance();
  answer_join(member->first, member->second);
}

// A static member that has started again goes on with its parts under a new id, and its former self is fenced (KIP-345).
void ConsumerGroup::replace(Members::iterator old, const JoinGroupRequest& request,
                            Waiting<JoinGroupAnswer> waiting) {
  refuse_waiting(old->second, Code::fenced_instance_id);
  auto node = members_.extract(old);
  const std::string former_id = std::exchange(node.key(), new_member_id(around_, request));
  auto& [id, member] = *members_.insert(std::move(node)).position;
  instances_[*member.instance] = id;
  if (leader_ == former_id) leader_ = id;
  const Bytes before = state_ == State::stable ? *member.subscription_for(protocol_) : Bytes();
  take_join(member, request, std::move(waiting));
  if (state_ != State::stable || choose_protocol() != protocol_) return rebalance();
  if (kind_ == "consumer") {
    // Clients keep the names in sets, so the order may differ from start to start.
    auto had = logs_in_subscription(before),
         wants = logs_in_subscription(*member.subscription_for(protocol_));
    if (had) std::ranges::sort(*had);
    if (wants) std::ranges::sort(*wants);
    if (had != wants) return rebalance();
  }
  // A topic may have grown while the member was away, or the member may have died between the two rounds of a cooperative
  // rebalance. Its new process knows of neither, and would never ask for a rebalance.
  if (may_have_unowned_partitions()) return rebalance();
  if (request.version < 9) member.former_id = former_id;
  write();
}

void ConsumerGroup::take_join(Member& member, const JoinGroupRequest& request,
                              Waiting<JoinGroupAnswer> waiting) {
  refuse_waiting(member, Code::rebalance_in_progress);
  member.join = std::move(waiting);
  member.client_id = request.client_id.substr(0, limits::group_word_bytes_max);
  member.client_host = request.client_host;
  member.session_timeout_ms = request.session_timeout_ms;
  member.rebalance_timeout_ms =
      request.rebalance_timeout_ms > 0 ? request.rebalance_timeout_ms : request.session_timeout_ms;
  if (!member.offers_the_same_as(request)) {
    member.protocols.clear();
    // A slice would keep the whole buffer of the connection alive.
    for (const auto& [name, subscription] : request.protocols)
      member.protocols.push_back({std::string(name), Bytes::copy_of(subscription.text())});
  }
  member.agreed_bytes = bytes_to_agree(request);
  member.bytes = bytes_to_join(request);
  member.former_id.clear();
  hear(member);
}

void ConsumerGroup::answer_join(const std::string& id, Member& member) {
  JoinGroupAnswer joined{
      .generation = generation_, .kind = kind_, .protocol = protocol_, .leader = leader_, .member = id};
  if (id == leader_ && state_ == State::stable && !member.former_id.empty()) {
    joined.leader = member.former_id;
  } else if (id == leader_) {
    joined.skips_assignment = state_ == State::stable;
    for (const auto& [other_id, other] : members_)
      joined.members.push_back({other_id, other.instance, *other.subscription_for(protocol_)});
  }
  member.is_new = false;
  hear(member);
  answer(*std::exchange(member.join, {}), std::move(joined));
}

// ---- rebalances

bool ConsumerGroup::may_have_unowned_partitions() const {
  return kind_ == "consumer" && around_.count_partitions &&
         may_leave_partitions_unowned(terms(), around_.count_partitions);
}

void ConsumerGroup::rebalance() {
  if (state_ != State::joining) {
    state_ = State::joining;
    for (auto& [id, member] : members_) {
      if (!member.sync) continue;
      hear(member);
      answer(*std::exchange(member.sync, {}), {.code = Code::rebalance_in_progress});
    }
    start_rebalance_timeout();
  }
  end_joining_if_all_are_there();
}

void ConsumerGroup::start_rebalance_timeout() {
  std::int32_t longest = 0;
  for (const auto& [id, member] : members_) longest = std::max(longest, member.rebalance_timeout_ms);
  rebalance_deadline_ = deadline_in(around_, longest);
}

// Returns true if a member was removed. One that has a generation keeps its time to come back by another connection.
bool ConsumerGroup::drop_gone_joiners() {
  const std::size_t before = members_.size();
  for (auto at = members_.begin(); at != members_.end();) {
    Member& member = at->second;
    const bool is_gone = member.join && member.join->is_gone && member.join->is_gone();
    // A request that waits keeps its bytes, which no budget counts once its connection is closed.
    if (is_gone || (member.sync && member.sync->is_gone && member.sync->is_gone())) {
      refuse_waiting(member, Code::rebalance_in_progress);
      hear(member);
    }
    at = is_gone && member.is_new ? remove(at) : std::next(at);
  }
  return members_.size() < before;
}

void ConsumerGroup::end_joining_if_all_are_there() {
  const auto have_all_joined = [this] {
    return std::ranges::all_of(members_, [](const auto& member) { return member.second.join.has_value(); });
  };
  if ((initial_delay_end_ && has_members()) || !have_all_joined()) return;
  drop_gone_joiners();
  if (have_all_joined()) end_joining();
}

void ConsumerGroup::end_joining() {
  initial_delay_end_.reset();
  generation_ = generation_ == std::numeric_limits<std::int32_t>::max() ? 1 : generation_ + 1;
  if (members_.empty()) {
    state_ = State::empty;
    protocol_.clear();
    leader_.clear();
    return write();
  }
  state_ = State::assigning;
  protocol_ = choose_protocol();
  const auto has_joined = [](const auto& member) { return member.second.join.has_value(); };
  if (const auto leader = members_.find(leader_); leader == members_.end() || !has_joined(*leader))
    leader_ = std::ranges::find_if(members_, has_joined)->first;
  for (auto& [id, member] : members_) {
    member.assignment = {};
    if (member.join) answer_join(id, member);
  }
  start_rebalance_timeout();
}

// Each member votes for the first of its protocols that all speak. check_join() has seen to it that there is one.
std::string ConsumerGroup::choose_protocol() const {
  // To ask all members about a protocol takes long in a large group, so that is done once, and only if somebody would vote for it.
  std::map<std::string_view, std::optional<bool>> spoken_by_all;
  for (const Protocol& protocol : members_.begin()->second.protocols) spoken_by_all[protocol.name];
  const auto is_common = [&](const Protocol& protocol) {
    const auto known = spoken_by_all.find(protocol.name);
    if (known == spoken_by_all.end()) return false;
    const auto speaks = [&](const auto& other) {
      return other.second.subscription_for(protocol.name) != nullptr;
    };
    if (!known->second) known->second = std::ranges::all_of(members_, speaks);
    return *known->second;
  };
  std::map<std::string_view, std::size_t> votes;
  for (const auto& [id, member] : members_) ++votes[std::ranges::find_if(member.protocols, is_common)->name];
  return std::string(
      std::ranges::max_element(votes, {}, [](const auto& vote) { return vote.second; })->first);
}

void ConsumerGroup::sync(const SyncGroupRequest& request, Waiting<SyncGroupAnswer> waiting) {
  Code code = check(request.generation, request.member);
  if (code == Code::none && state_ == State::joining) code = Code::rebalance_in_progress;
  if (code == Code::none &&
      (request.kind.value_or(kind_) != kind_ || request.protocol.value_or(protocol_) != protocol_))
    code = Code::inconsistent_group_protocol;
  if (code != Code::none) return answer(std::move(waiting), {.code = code});
  Member& member = members_.find(request.member.id)->second;
  refuse_waiting(member, Code::rebalance_in_progress);
  member.sync = std::move(waiting);
  if (state_ == State::stable) return answer_sync(member);
  if (state_ == State::assigning && request.member.id == leader_) assign(request);
}

void ConsumerGroup::assign(const SyncGroupRequest& request) {
  std::size_t bytes = 0;
  for (const auto& assignment : request.assignments) bytes += assignment.bytes.size();
  if (bytes > limits::group_bytes_max || request.assignments.size() > limits::group_members_max) {
    refuse_waiting(members_.find(leader_)->second, Code::group_max_size_reached);
    return rebalance();
  }
  for (const auto& assignment : request.assignments) {
    const auto member = members_.find(assignment.member);
    if (member != members_.end()) member->second.assignment = Bytes::copy_of(assignment.bytes.text());
  }
  state_ = State::storing;
  write();
}

void ConsumerGroup::answer_sync(Member& member) {
  hear(member);
  answer(*std::exchange(member.sync, {}),
         {.kind = kind_, .protocol = protocol_, .assignment = member.assignment});
}

// ---- staying and leaving

Code ConsumerGroup::heartbeat(std::int32_t generation, const MemberName& name) {
  const Code code = check(generation, name);
  return code == Code::none && state_ == State::joining ? Code::rebalance_in_progress : code;
}

// While the group waits for its members they commit what they have handled, before they give up their parts.
Code ConsumerGroup::admit_commit(std::int32_t generation, const MemberName& name) {
  if (const Code code = check(generation, name); code != Code::none) return code;
  const bool is_generation_changing =
      written_generation_.value_or(stored_generation_) != stored_generation_ ||
      (next_agreement_ && next_agreement_->generation != stored_generation_);
  return state_ == State::assigning || is_generation_changing ? Code::rebalance_in_progress : Code::none;
}

ConsumerGroup::Members::iterator ConsumerGroup::remove(Members::iterator member) {
  refuse_waiting(member->second, Code::unknown_member_id);
  if (member->second.instance) instances_.erase(*member->second.instance);
  attendance_.on_removed(member->first, around_.now);
  const auto next = std::next(member);
  const Leftovers::Freeing freeing(0);
  freeing.let_go(std::make_unique<RemovedMember<Members::node_type>>(members_.extract(member)));
  return next;
}

// A tool names a static member by its instance alone.
Code ConsumerGroup::remove(const MemberName& name) {
  const auto member = name.instance ? find_instance(*name.instance) : members_.find(name.id);
  if (member == members_.end()) {
    const auto expected = expected_.find(name.id);
    if (expected == expected_.end()) return Code::unknown_member_id;
    expected_.erase(expected);
    return Code::none;
  }
  if (!name.id.empty() && name.id != member->first) return refusal_of_other_id(name.id, member->first);
  remove(member);
  return Code::none;
}

// The last member is answered when the store knows that it has left, so that its program may move the places right afterwards.
void ConsumerGroup::leave(const LeaveGroupRequest& request, std::function<void(LeaveGroupAnswer)> tell) {
  // One request may remove a thousand members, most of which are then freed in later turns (CA5).
  const Leftovers::Freeing freeing(0);
  const std::size_t before = members_.size();
  LeaveGroupAnswer left;
  for (const auto& member : request.members) left.members.push_back({member.name, remove(member.name)});
  if (members_.size() < before) rebalance();
  if (has_members() || members_.size() == before) return answer({std::move(tell)}, std::move(left));
  after_stored_.emplace_back([tell = std::move(tell), left = std::move(left)](Code code) {
    tell(code == Code::none ? left : LeaveGroupAnswer{code});
  });
}

void ConsumerGroup::on_time() {
  expire_members();
  if (initial_delay_end_ && *initial_delay_end_ <= around_.now) {
    initial_delay_end_.reset();
    end_joining_if_all_are_there();
  }
  if (attendance_due() <= around_.now) write_attendance();
}

// A member that waits for an answer sends no heartbeats. A static member that is late for a rebalance stays for its session.
void ConsumerGroup::expire_members() {
  const std::uint64_t now = around_.now;
  std::erase_if(expected_, [now](const auto& expected) { return expected.second <= now; });
  const bool is_late = (state_ == State::joining || state_ == State::assigning) && rebalance_deadline_ <= now;
  bool has_lost_one = drop_gone_joiners();
  bool has_one_joined = false;
  for (auto at = members_.begin(); at != members_.end();) {
    const Member& member = at->second;
    const bool holds_up = is_late && (state_ == State::assigning || !member.instance);
    const bool goes = !member.join && !member.sync && (member.deadline <= now || holds_up);
    has_lost_one |= goes;
    has_one_joined |= member.join.has_value();
    at = goes ? remove(at) : std::next(at);
  }
  if (is_late && state_ == State::joining && has_one_joined) return end_joining();
  if (is_late) start_rebalance_timeout();
  if (has_lost_one) rebalance();
}

std::uint64_t ConsumerGroup::due() const {
  std::uint64_t due = std::min(attendance_due(), initial_delay_end_.value_or(Attendance::never));
  if (state_ == State::joining || state_ == State::assigning) due = std::min(due, rebalance_deadline_);
  for (const auto& [id, deadline] : expected_) due = std::min(due, deadline);
  for (const auto& [id, member] : members_)
    due = std::min(due, member.join || member.sync ? around_.now + gone_within_ms : member.deadline);
  return due;
}

// ---- the store

AgreedTerms ConsumerGroup::terms() const {
  AgreedTerms agreed{protocol_, leader_, {}};
  agreed.members.reserve(members_.size());
  for (const auto& [id, member] : members_) {
    const Bytes* subscription = member.subscription_for(protocol_);
    agreed.members.push_back({id, member.instance, member.client_id, member.client_host,
                              member.session_timeout_ms, member.rebalance_timeout_ms,
                              subscription != nullptr ? *subscription : member.protocols.front().subscription,
                              member.assignment});
  }
  return agreed;
}

void ConsumerGroup::write() {
  agreed_generation_ = static_cast<std::uint32_t>(generation_);
  attendance_.on_agreed(terms());
  write_attendance();
}

// Writes the last agreement again, in its own generation, so commits go on meanwhile.
void ConsumerGroup::write_attendance() {
  next_agreement_ = {.generation = agreed_generation_, .members = 0, .kind = kind_, .terms = {}};
}

// The terms are encoded only now, because the step that has made them may have used up its time (CA1).
std::optional<ConsumerGroup::Write> ConsumerGroup::take_write() {
  if (written_generation_ || !next_agreement_) return std::nullopt;
  const AgreedTerms& agreed = attendance_.record(around_.now);
  next_agreement_->members = static_cast<std::uint32_t>(agreed.members.size());
  if (!agreed.members.empty()) next_agreement_->terms = write_terms(agreed);
  agreed_terms_bytes_ = next_agreement_->terms.size();
  written_generation_ = next_agreement_->generation;
  return Write{stored_generation_, *std::exchange(next_agreement_, {})};
}

void ConsumerGroup::on_stored() {
  stored_generation_ = *std::exchange(written_generation_, {});
  if (next_agreement_) return;
  for (auto& tell : std::exchange(after_stored_, {})) answer<Code>({std::move(tell)}, Code::none);
  if (state_ == State::storing) state_ = State::stable;
  if (state_ != State::stable) return;
  for (auto& [id, member] : members_) {
    if (member.join) answer_join(id, member);
    if (member.sync) answer_sync(member);
  }
}

void ConsumerGroup::give_up(Code code) {
  for (auto& [id, member] : members_) refuse_waiting(member, code);
  for (auto& tell : std::exchange(after_stored_, {})) answer<Code>({std::move(tell)}, code);
}

std::size_t ConsumerGroup::bytes() const {
  std::size_t bytes = expected_.size() * expected_id_bytes;
  // The last agreement shares its subscriptions and assignments with the members, except during a rebalance.
  if (state_ == State::joining || state_ == State::assigning) bytes += agreed_terms_bytes_;
  for (const auto& [id, member] : members_) bytes += member.bytes + member.assignment.size();
  return bytes;
}

}  // namespace bellwether::kafka

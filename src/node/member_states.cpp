#include "node/member_states.hpp"

#include "base/version.hpp"
#include "replication/stability.hpp"

namespace bellwether::node {
namespace {

constexpr std::chrono::milliseconds in_sync_within{1'500};
// A busy member makes many steps between two heartbeats, and has no news of the others in most of them.
constexpr std::chrono::milliseconds others_observed_every{10};

}  // namespace

// A member tells its progress once in a heartbeat, so long heartbeats need a longer time.
MemberStates::MemberStates(NodeId self, const std::string& outside_address, const std::string& rack,
                           std::chrono::milliseconds heartbeat, std::function<bool(NodeId)> is_down,
                           std::chrono::milliseconds lost_after)
    : self_(self),
      lag_max_(std::max(in_sync_within, 4 * heartbeat)),
      is_down_(std::move(is_down)),
      own_(lag_max_, lost_after) {
  on_hello(self, outside_address, rack, version_with_commit());
}

void MemberStates::on_hello(NodeId from, const std::string& outside_address, const std::string& rack,
                            const std::string& release) {
  members_[from].rack = rack;
  members_[from].release = release;
  members_[from].outside_address = outside_address;
  members_[from].has_stopped = false;
}

void MemberStates::on_heartbeat(NodeId from, const HeartbeatRequest& heartbeat) {
  Member& member = members_[from];
  // A repeated heartbeat may say nothing about the log.
  if (heartbeat.sure || heartbeat.in_doubt) {
    member.has = heartbeat.sure ? heartbeat.sure->index : 0;
    member.reported_at = stepped_at_;
  }
  member.report = heartbeat.report;
  member.is_in_doubt = heartbeat.in_doubt;
  if (heartbeat.stops) member.has_stopped = true;
}

void MemberStates::on_accept(const Accept& accept) {
  // The probe with which a leader asks a member for the end of its log omits the commit index (L4).
  if (accept.decided == 0) return;
  Member& sender = members_[accept.ballot.id];
  sender.committed = accept.decided;
  sender.reported_at = stepped_at_;
}

void MemberStates::on_step(const replication::Replica& replica, Time now) {
  stepped_at_ = now;
  leader_ = replica.leader().value_or(nobody);
  follow_majority(replica, now);
  if (now - others_observed_at_ >= others_observed_every) observe_others(replica, now);
  committed_ = std::max(replica.decided(), committed_by_others_);
  OwnSync::Progress own{.has = replica.ran(), .hears_majority = !without_majority_since_};
  if (const auto leader = replica.leader(); leader == self_) {
    // If long commands hold up all members alike, the leader goes on answering.
    own.has = replica.decided();
    own.leader_reported_at = now;
  } else if (leader) {
    const Member& leading = members_[*leader];
    committed_ = std::max({committed_, leading.committed, leading.has});
    own.leader_reported_at = leading.reported_at;
  }
  own.committed = committed_;
  own_.observe(own, now);
}

void MemberStates::observe_others(const replication::Replica& replica, Time now) {
  others_observed_at_ = now;
  committed_by_others_ = 0;
  for (auto& [id, member] : members_) {
    const replication::PeerView view = replica.peer(id);
    member.is_silent = view.silent_rounds >= replication::Stability::failure_heartbeats_min;
    if (id == self_ || member.has_stopped || !view.answered) {
      member.in_sync.on_silence();
      continue;
    }
    member.in_sync.observe(member.has, std::max(committed_, replica.decided()), now, lag_max_);
    committed_by_others_ = std::max(committed_by_others_, member.has);
  }
}

void MemberStates::follow_majority(const replication::Replica& replica, Time now) {
  if (replica.leader() || replica.answering_voters().size() >= replica.tail_state().members().majority()) {
    without_majority_since_ = cut_off_since_ = std::nullopt;
  } else if (!without_majority_since_) {
    without_majority_since_ = now;
  } else if (now - *without_majority_since_ >= OwnSync::cut_off_after) {
    cut_off_since_ = without_majority_since_;
  }
  const state::Members& members = replica.tail_state().members();
  is_majority_down_ =
      without_majority_since_ &&
      std::cmp_less(std::ranges::count_if(members.voters(), std::not_fn(is_down_)), members.majority());
}

service::SyncState MemberStates::own_state() const {
  const service::SyncState state = own_.state(Time::clock::now());
  return state == service::SyncState::unknown && is_majority_down_ ? service::SyncState::no_majority : state;
}

MemberReport MemberStates::report_of(NodeId member) const {
  return members_.contains(member) ? members_.at(member).report : MemberReport();
}

bool MemberStates::is_in_doubt(NodeId member) const {
  return members_.contains(member) && members_.at(member).is_in_doubt && !is_down_(member);
}

std::string MemberStates::release_of(NodeId member) const {
  return members_.contains(member) ? members_.at(member).release : std::string();
}

// A member learns that its uplink is slow only once it has consumers. It then sends them back by the same rule.
bool MemberStates::takes_consumers(NodeId member) const {
  const auto full_rate_of = [this](NodeId id) -> std::optional<std::uint64_t> {
    if (id == self_) return uplink_.full_rate;
    return members_.contains(id) ? members_.at(id).report.full_uplink_rate : std::nullopt;
  };
  const auto rate = full_rate_of(member);
  if (!rate || (member != self_ && !uplink_.healthy.contains(member))) return false;
  return *rate == 0 || *rate >= full_rate_of(leader_).value_or(0) / 3;
}

service::TopicService::MemberState MemberStates::of(NodeId member) const {
  const auto found = members_.find(member);
  if (found == members_.end()) return {.is_in_sync = false, .has_failed = true};
  const Member& known = found->second;
  const bool is_in_sync =
      member == self_ ? own_state() == service::SyncState::in_sync : known.in_sync.holds();
  return {.is_in_sync = is_in_sync,
          .has_stopped = known.has_stopped,
          .outside_address = known.outside_address,
          .rack = known.rack,
          .reached_at = known.reached_at,
          .takes_consumers = is_in_sync && takes_consumers(member),
          .has_failed = known.is_silent || is_down_(member)};
}

}  // namespace bellwether::node

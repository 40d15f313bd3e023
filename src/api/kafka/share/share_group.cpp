#include "api/kafka/share/share_group.hpp"

#include <algorithm>

namespace bellwether::kafka {

ShareGroup::ShareGroup(GroupEnvironment& environment, std::string group_id,
                       const state::GroupAssignment* stored, std::string_view configs)
    : environment_(environment),
      group_id_(std::move(group_id)),
      configs_(configs),
      settings_(configs),
      generation_(stored == nullptr ? 0 : stored->generation),
      members_(environment, settings_, stored),
      sessions_(environment) {}

void ShareGroup::follow_configs(std::string_view configs) {
  if (configs == configs_) return;
  configs_ = configs;
  settings_ = ShareSettings(configs);
  if (queue_) queue_->on_settings();
}

void ShareGroup::on_disconnect(const void* connection) {
  std::set<LockOwner> owners;
  for (const std::string& member_id : sessions_.opened_by(connection))
    owners.insert(sessions_.close(member_id));
  if (!owners.empty()) queue_->disconnect_all(owners);
}

void ShareGroup::leave(const LeaveGroupRequest& /*request*/,
                       std::function<void(LeaveGroupResponse)> respond) {
  environment_.defer(std::move(respond), LeaveGroupResponse{Code::unknown_member_id});
}

// ---- time

std::uint64_t ShareGroup::due() const {
  return std::min({members_.due(), queue_ ? queue_->due() : MemberLiveness::never,
                   environment_.now < kept_until_ ? kept_until_ : MemberLiveness::never});
}

void ShareGroup::on_time() {
  follow_configs(environment_.share_host->stored_groups().configs_of(group_id_));
  members_.on_time();
  if (queue_) queue_->work();
}

bool ShareGroup::is_idle() const {
  return queue_ && queue_->is_idle() && !has_members() && !members_.has_changed() && sessions_.is_empty() &&
         in_flight_ == Writing::nothing && kept_until_ <= environment_.now;
}

// ---- the store

std::optional<ShareGroup::Write> ShareGroup::take_write() {
  if (in_flight_ != Writing::nothing || !is_writing()) return std::nullopt;
  // The members and the windows take turns.
  has_written_windows_last_ =
      queue_ && queue_->wants_write() && !(has_written_windows_last_ && members_.wants_write());
  Write write;
  if (has_written_windows_last_) {
    write.starts = queue_->begin_write();
    in_flight_ = Writing::windows;
  } else {
    write = members_.begin_write();
    write.assignment.generation = next_generation();
    in_flight_ = write.starts.empty() ? Writing::members : Writing::starts;
  }
  write.replaces = generation_;
  starts_in_flight_ = write.starts;
  return write;
}

state::ConsumerGroup ShareGroup::stored_group() const {
  const state::ConsumerGroups all = environment_.share_host->stored_groups();
  const state::ConsumerGroup* stored = all.find(group_id_);
  return stored == nullptr ? state::ConsumerGroup(group_id_) : *stored;
}

// The windows must not be read from a store that lacks the write, or in which a reset has followed it.
bool ShareGroup::can_continue_after_write() const {
  if (in_flight_ == Writing::windows) return true;
  return stored_group().generation() == (in_flight_ == Writing::members ? next_generation() : generation_);
}

void ShareGroup::on_stored() {
  const Writing written = std::exchange(in_flight_, Writing::nothing);
  const std::vector<StoredStart> starts = std::exchange(starts_in_flight_, {});
  if (written == Writing::windows) return queue_->on_stored(starts);
  if (written == Writing::starts) return queue_->on_started(stored_group(), starts);
  generation_ = next_generation();
  members_.on_stored();
  if (queue_) return;
  queue_ = std::make_unique<ShareQueue>(environment_, settings_, stored_group());
  kept_until_ = std::max(kept_until_, environment_.deadline_in(0));
  for (auto& done : std::exchange(after_open_, {})) environment_.defer(std::move(done), true);
}

bool ShareGroup::on_no_space() {
  if (!queue_) return false;
  const bool had_windows = std::exchange(in_flight_, Writing::nothing) == Writing::windows;
  had_windows ? queue_->on_no_space(starts_in_flight_) : members_.on_no_space();
  return true;
}

void ShareGroup::fail_pending(Code code) {
  members_.fail_pending(code);
  if (queue_) queue_->fail_pending(Code::not_leader_or_follower);
  for (auto& done : after_open_) environment_.defer(std::move(done), false);
}

}  // namespace bellwether::kafka

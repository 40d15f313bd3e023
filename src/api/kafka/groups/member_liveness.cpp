#include "api/kafka/groups/member_liveness.hpp"

#include <algorithm>
#include <utility>

#include "api/kafka/limits.hpp"

namespace bellwether::kafka {

void MemberLiveness::load(GroupMetadata stored, std::uint64_t now) {
  metadata_ = std::move(stored);
  for (const MemberMetadata& member : metadata_.members) {
    if (member.silent_ms != MemberMetadata::removed) unheard_.emplace(member.member_id, member.silent_ms);
  }
  loaded_at_ = now;
  silence_due_ = now + first_record_ms;
}

void MemberLiveness::on_rebalanced(GroupMetadata metadata) { metadata_ = std::move(metadata); }

MemberMetadata* MemberLiveness::find(std::string_view member_id) {
  const auto found =
      std::ranges::lower_bound(metadata_.members, member_id, std::less<>(), &MemberMetadata::member_id);
  return found != metadata_.members.end() && found->member_id == member_id ? &*found : nullptr;
}

// The write waits for the next clock step, so that the members of a large group share one write.
void MemberLiveness::record_soon(std::uint64_t now) { change_due_ = std::min(change_due_, now + 1); }

void MemberLiveness::on_heard(std::string_view member_id, std::uint64_t now) {
  const auto unheard = unheard_.find(member_id);
  if (unheard == unheard_.end()) return;
  unheard_.erase(unheard);
  MemberMetadata* member = find(member_id);
  if (member != nullptr && std::exchange(member->silent_ms, 0) > 0) record_soon(now);
}

void MemberLiveness::on_removed(std::string_view member_id, std::uint64_t now) {
  if (const auto unheard = unheard_.find(member_id); unheard != unheard_.end()) unheard_.erase(unheard);
  MemberMetadata* member = find(member_id);
  if (member == nullptr) return;
  member->silent_ms = MemberMetadata::removed;
  record_soon(now);
}

std::uint64_t MemberLiveness::due() const {
  return unheard_.empty() ? change_due_ : std::min(change_due_, silence_due_);
}

const GroupMetadata& MemberLiveness::record(std::uint64_t now) {
  const std::uint64_t elapsed_ms = now - loaded_at_;
  change_due_ = never;
  if (silence_due_ <= now) silence_due_ = now + elapsed_ms;
  // Before first_record_ms, a live member may simply not have found this coordinator yet.
  const std::uint64_t counted_ms = elapsed_ms < first_record_ms ? 0 : elapsed_ms;
  for (const auto& [member_id, inherited_ms] : unheard_) {
    const auto silent_ms = std::min<std::uint64_t>(static_cast<std::uint64_t>(inherited_ms) + counted_ms,
                                                   limits::session_timeout_ms_max);
    if (MemberMetadata* member = find(member_id)) member->silent_ms = static_cast<std::int32_t>(silent_ms);
  }
  return metadata_;
}

}  // namespace bellwether::kafka

#include "api/kafka/attendance.hpp"

#include <algorithm>
#include <utility>

#include "api/kafka/group_limits.hpp"

namespace bellwether::kafka {

void Attendance::take_up(AgreedTerms stored, std::uint64_t now) {
  agreed_ = std::move(stored);
  for (const AgreedMember& member : agreed_.members) {
    if (member.silent_ms != AgreedMember::has_gone) unheard_.emplace(member.id, member.silent_ms);
  }
  taken_up_ = now;
  silence_due_ = now + first_record_ms;
}

void Attendance::on_agreed(AgreedTerms agreed) { agreed_ = std::move(agreed); }

AgreedMember* Attendance::find(std::string_view id) {
  const auto found = std::ranges::lower_bound(agreed_.members, id, std::less<>(), &AgreedMember::id);
  return found != agreed_.members.end() && found->id == id ? &*found : nullptr;
}

// The record waits for the next step of the clock, so that the members of a large group share one write.
void Attendance::record_soon(std::uint64_t now) { change_due_ = std::min(change_due_, now + 1); }

void Attendance::on_heard(std::string_view id, std::uint64_t now) {
  const auto unheard = unheard_.find(id);
  if (unheard == unheard_.end()) return;
  unheard_.erase(unheard);
  AgreedMember* member = find(id);
  if (member != nullptr && std::exchange(member->silent_ms, 0) > 0) record_soon(now);
}

void Attendance::on_removed(std::string_view id, std::uint64_t now) {
  if (const auto unheard = unheard_.find(id); unheard != unheard_.end()) unheard_.erase(unheard);
  AgreedMember* member = find(id);
  if (member == nullptr) return;
  member->silent_ms = AgreedMember::has_gone;
  record_soon(now);
}

std::uint64_t Attendance::due() const {
  return unheard_.empty() ? change_due_ : std::min(change_due_, silence_due_);
}

const AgreedTerms& Attendance::record(std::uint64_t now) {
  const std::uint64_t elapsed_ms = now - taken_up_;
  change_due_ = never;
  if (silence_due_ <= now) silence_due_ = now + elapsed_ms;
  // Until the first record is due, a member that is alive may simply not have found this coordinator.
  const std::uint64_t counted_ms = elapsed_ms < first_record_ms ? 0 : elapsed_ms;
  for (const auto& [id, inherited_ms] : unheard_) {
    const auto silent_ms = std::min<std::uint64_t>(static_cast<std::uint64_t>(inherited_ms) + counted_ms,
                                                   limits::session_timeout_ms_max);
    if (AgreedMember* member = find(id)) member->silent_ms = static_cast<std::int32_t>(silent_ms);
  }
  return agreed_;
}

}  // namespace bellwether::kafka

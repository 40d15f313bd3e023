#include "api/kafka/groups/member_liveness.hpp"

#include <algorithm>

#include "api/kafka/limits.hpp"

namespace bellwether::kafka {

std::int32_t MemberLiveness::load(const std::string& member_id, std::int32_t silent_ms,
                                  std::int32_t session_timeout_ms) {
  unheard_[member_id] = {silent_ms, silent_ms};
  return std::max(session_timeout_ms - silent_ms, std::min(session_timeout_ms, first_record_ms));
}

// The write waits for the next clock step, so that the members of a large group share one write.
void MemberLiveness::record_soon(std::uint64_t now) { change_due_ = std::min(change_due_, now + 1); }

void MemberLiveness::on_heard(std::string_view member_id, std::uint64_t now) {
  const auto unheard = unheard_.find(member_id);
  if (unheard == unheard_.end()) return;
  if (unheard->second.recorded_ms > 0) record_soon(now);
  unheard_.erase(unheard);
}

std::uint64_t MemberLiveness::due() const {
  return unheard_.empty() ? change_due_ : std::min(change_due_, silence_due_);
}

void MemberLiveness::record(std::uint64_t now) {
  const std::uint64_t elapsed_ms = now - loaded_at_;
  change_due_ = never;
  if (silence_due_ <= now) silence_due_ = now + elapsed_ms;
  // Before first_record_ms, a live member may simply not have found this coordinator yet.
  const std::uint64_t counted_ms = elapsed_ms < first_record_ms ? 0 : elapsed_ms;
  for (auto& [member_id, silence] : unheard_) {
    silence.recorded_ms = static_cast<std::int32_t>(std::min<std::uint64_t>(
        static_cast<std::uint64_t>(silence.inherited_ms) + counted_ms, limits::session_timeout_ms_max));
  }
}

std::int32_t MemberLiveness::silence_of(std::string_view member_id) const {
  const auto unheard = unheard_.find(member_id);
  return unheard == unheard_.end() ? 0 : unheard->second.recorded_ms;
}

}  // namespace bellwether::kafka

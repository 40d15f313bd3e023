#include "service/audit_trail.hpp"

namespace bellwether::service {

bool AuditTrail::admits(Kind kind, std::string_view name, Clock::time_point now) {
  auto found = periods_.find(name);
  if (found == periods_.end()) {
    // No token has a blank in its name.
    const std::string key(periods_.size() < audit_names_max ? name : "other names");
    const auto [place, is_new] = periods_.try_emplace(key, Period{now + period});
    found = place;
    if (is_new) by_end_.push_back(place);
    if (is_new && by_end_.size() == 1) wake_at_(place->second.end);
  }
  return ++(kind == Kind::change ? found->second.changes : found->second.refusals) <= audit_lines_max;
}

void AuditTrail::end_periods(Clock::time_point now) {
  for (; !by_end_.empty() && by_end_.front()->second.end <= now; by_end_.pop_front()) {
    const auto& [name, ended] = *by_end_.front();
    write_count(name, ended.changes, "changes of keys and services");
    write_count(name, ended.refusals, "refusals");
    periods_.erase(by_end_.front());
  }
  if (!by_end_.empty()) wake_at_(by_end_.front()->second.end);
}

void AuditTrail::write_count(const std::string& name, std::uint64_t lines, std::string_view what) const {
  if (lines <= audit_lines_max) return;
  write_("audit: " + name + " had " + std::to_string(lines - audit_lines_max) + " more " + std::string(what) +
         " in the last minute");
}

std::shared_ptr<bool> AuditTrail::creation_of(const std::string& topic) {
  std::weak_ptr<bool>& known = (*creations_)[topic];
  if (auto flag = known.lock()) return flag;
  std::shared_ptr<bool> flag(new bool(false), [topic, table = std::weak_ptr(creations_)](const bool* last) {
    std::default_delete<const bool>()(last);
    if (const auto creations = table.lock()) creations->erase(topic);
  });
  known = flag;
  return flag;
}

}  // namespace bellwether::service

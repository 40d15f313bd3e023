#include "bucket/verifier.hpp"

#include <algorithm>

namespace bellwether::bucket {
namespace {

// Each request costs money, so a smaller object counts as this size.
constexpr std::uint64_t charged_bytes_min = 64UL * 1024;
// A small backup would otherwise use up the daily amount by being read over and over.
constexpr std::uint64_t rest_per_read_time = 10;

}  // namespace

void Verifier::offer(const Listing::Objects& objects, std::uint64_t ticket, const LogState& state) {
  const bool is_requested = around_.findings.with(
      [&](const Findings& findings) { return ticket > findings.verification.completed; });
  const bool is_due =
      unread_.empty() && state.steady_ms >= next_pass_ms_ && around_.verified_bytes_per_day > 0;
  if (objects.empty() || hurries() || (!is_requested && !is_due)) return;
  unread_.clear();
  rest_ms_ = 0;
  std::uint64_t total_bytes = 0;
  for (const ListedObject* object : objects) {
    unread_.push_back({object->name, object->bytes});
    total_bytes += object->bytes;
  }
  if (!is_requested) return;
  ticket_ = ticket;
  next_read_ms_ = 0;
  around_.findings.with([&](Findings& findings) {
    VerifyBucketAnswer& progress = findings.verification.progress;
    progress.objects = progress.bytes = 0;
    progress.total_bytes = total_bytes;
  });
}

bool Verifier::step(const LogState& state) {
  if (unread_.empty()) return false;
  const Unread object = unread_.front();
  const std::uint64_t series = object.name.series;
  const bool is_needed = around_.findings.with([&](const Findings& findings) {
    return findings.leader.newest_upload_by_series.contains(series) &&
           !findings.leader.losses.contains(series);
  });
  if (!is_needed) {
    skip_series(series);
    return true;
  }
  if (state.steady_ms < next_read_ms_) return false;
  const auto body = around_.folder.get(around_.store, object.name);
  const bool has_failed = !body && !is_loss(body.error());
  around_.findings.with([&](Findings& findings) {
    if (findings.leader.term != state.term) return;
    findings.leader.read_error = has_failed ? std::optional(body.error()) : std::nullopt;
    findings.leader.is_unreadable = has_failed && pause_ms_ >= around_.periods.minute;
    if (body || has_failed) return;
    findings.damaged_objects.insert(object.name.id);
    findings.leader.losses.emplace(series, around_.folder.describe_loss(object.name, body.error().code));
  });
  pause_ms_ = has_failed ? around_.periods.retry_after(pause_ms_) : 0;
  next_read_ms_ = has_failed ? around_.member.state().steady_ms + pause_ms_ : 0;
  if (body) count(object.bytes, state);
  return true;
}

void Verifier::count(std::uint64_t bytes, const LogState& state) {
  unread_.pop_front();
  const std::uint64_t time_ms = std::max(bytes, charged_bytes_min) * around_.periods.day /
                                std::max<std::uint64_t>(1, around_.verified_bytes_per_day);
  rest_ms_ = std::min(around_.periods.day, rest_ms_ + rest_per_read_time * time_ms);
  if (unread_.empty()) next_pass_ms_ = state.steady_ms + rest_ms_;
  if (!hurries()) {
    next_read_ms_ = state.steady_ms + time_ms;
    return;
  }
  around_.findings.with([&](Findings& findings) {
    Verification& verification = findings.verification;
    ++verification.progress.objects;
    verification.progress.bytes += bytes;
    if (unread_.empty()) verification.completed = std::exchange(ticket_, 0);
  });
}

// A requested pass begins again after the next listing, so that it ends only with a whole chain.
void Verifier::skip_series(std::uint64_t series) {
  std::erase_if(unread_, [&](const Unread& object) { return hurries() || object.name.series == series; });
  around_.findings.with([&](Findings& findings) {
    findings.leader.read_error.reset();
    findings.leader.is_unreadable = false;
    if (hurries()) findings.leader.wants_listing = true;
  });
  ticket_ = 0;
}

}  // namespace bellwether::bucket

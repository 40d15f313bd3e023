#include "bucket/checker.hpp"

#include "base/size_text.hpp"
#include "bucket/series_ends.hpp"

namespace bellwether::bucket {
namespace {

constexpr std::uint64_t hours_without_point_max = 3;

}  // namespace

bool Checker::step() {
  const LogState state = around_.member.state();
  if (!started_ms_) started_ms_ = state.steady_ms;
  if (state.steady_ms < due_ms_) return step_auditor(state);
  const auto wait_ms = check();
  pause_ms_ = wait_ms ? 0 : around_.periods.retry_after(pause_ms_);
  due_ms_ = around_.member.state().steady_ms + wait_ms.value_or(pause_ms_);
  around_.findings.with([&](Findings& findings) {
    findings.check_error = wait_ms ? std::nullopt : std::optional(wait_ms.error());
  });
  return true;
}

// The auditor waits for the uploader's choice of series, which its first listing has to confirm.
bool Checker::step_auditor(const LogState& state) {
  if (auditor_ && auditor_->term() != state.term) auditor_.reset();
  const auto term = around_.findings.with([](const Findings& findings) { return findings.leader.term; });
  if (term == 0 || term != state.term) return false;
  if (!auditor_) auditor_.emplace(around_, state);
  return auditor_->step(state);
}

Result<std::uint64_t> Checker::check() {
  const auto ends = find_series_ends(around_, around_.member.state());
  if (!ends) return std::unexpected(ends.error());
  if (auto renewed = around_.store.check_renewal(); !renewed) return std::unexpected(renewed.error());
  std::vector<std::string> problems;
  RestorePoint latest;
  for (const SeriesEnd& end : *ends) {
    if (!end.point || end.point->name.time_ms < latest.time_ms) continue;
    const auto read = read_back(end.point->name);
    if (!read && read.error().code == unavailable) return std::unexpected(read.error());
    if (!read) problems = {read.error().what};
    latest = {end.point->name.last, end.point->name.time_ms,
              end.first.parent == no_parent ? end.point->chain.bytes : 0};
  }
  const LogState state = around_.member.state();
  const Periods& periods = around_.periods;
  if (latest.time_ms > state.now_ms + periods.hour)
    problems.emplace_back(
        "an object in the bucket is dated in the future, which could hide a stopped backup; correct the "
        "clocks, and choose a new prefix");
  // A cluster that has just started has had no time for an upload.
  const bool is_starting = state.steady_ms < started_ms_.value_or(0) + periods.overdue;
  const bool is_stale = latest.time_ms + hours_without_point_max * periods.hour < state.now_ms;
  if (is_stale && !is_starting) {
    problems.push_back("the bucket has no restore point from the last " +
                       duration_in_words(hours_without_point_max * periods.hour) +
                       "; unless a first upload is running, give every member the same --bucket");
  }
  around_.findings.with([&](Findings& findings) {
    // A leader's auditor knows better whether the chain is whole.
    if (findings.leader.term == 0) findings.known_point = latest;
    findings.check_problems = problems;
  });
  // A follower cannot notice that its key is wrong until the folder has an object.
  if (is_starting && ends->empty()) return periods.run_every;
  return problems.empty() && !is_stale ? periods.hour : std::min(periods.overdue, periods.hour);
}

// Only the leader can act on a loss, so a loss is left to the auditor.
Result<void> Checker::read_back(const ObjectName& point) {
  const auto body = around_.folder.get(around_.store, point);
  if (body) return {};
  if (!is_loss(body.error())) return std::unexpected(body.error());
  around_.findings.with([&](Findings& findings) {
    if (findings.damaged_objects.insert(point.id).second) findings.leader.wants_listing = true;
  });
  return {};
}

}  // namespace bellwether::bucket

#include "bucket/uploader.hpp"

#include "base/printable.hpp"
#include "base/size_text.hpp"

namespace bellwether::bucket {
namespace {

constexpr std::uint64_t later_runs_bytes_min = 1024UL * 1024 * 1024;
constexpr std::uint64_t series_days_max = 7;
constexpr std::size_t written_series_max = 2;
// The pause between two replacements of a series is in proportion to the size of a full copy (OS6).
constexpr std::uint64_t replaced_bytes_per_second = 32UL * 1024 * 1024;
constexpr std::uint64_t seconds_per_hour = 3600;

}  // namespace

bool Uploader::step(bool hurries) {
  const LogState state = around_.member.state();
  if (std::exchange(term_, state.term) != state.term) {
    writers_.clear();
    has_listed_ = false;
    retry_ms_ = pause_ms_ = 0;
    replacement_ = 0;
    error_.reset();
    probe_error_.reset();
    next_probe_ms_ = state.steady_ms + around_.periods.probe_every;
    around_.findings.with([](Findings& findings) { findings.leader = {}; });
    publish();
  }
  if (term_ == 0) return false;
  apply_findings();
  if (state.steady_ms < retry_ms_ && !hurries) return false;
  const auto worked = work(hurries);
  // A run that always fails inside its snapshot uploads some objects each time, so those do not end the backoff.
  if (worked && own_tip_.name.ending != Ending::snapshot) pause_ms_ = 0;
  if (!worked) {
    pause_ms_ = around_.periods.retry_after(pause_ms_);
    retry_ms_ = worked.error().code == series_ended ? next_replacement_ms_
                                                    : around_.member.state().steady_ms + pause_ms_;
  }
  // After an outage, the server may have come back without its objects.
  if (error_) next_probe_ms_ = 0;
  error_ = worked ? std::nullopt : std::optional(worked.error());
  if (worked && !hurries) probe_if_due();
  apply_findings();
  return worked.value_or(false);
}

Result<bool> Uploader::work(bool hurries) {
  const auto refusal =
      around_.findings.with([](const Findings& findings) { return findings.failed_check(); });
  if (refusal && refusal->code == other_key) return std::unexpected(*refusal);
  if (!has_listed_) return resume().transform([] { return true; });
  begin_series_if_due(around_.member.state());
  if (writers_.empty()) {
    return failure(series_ended,
                   "several series of the backup have ended within an hour, so the next one begins " +
                       duration_in_words(next_replacement_ms_ - replacements_ms_.back()) +
                       " after the last; if the leader's log names --retain-bytes or --retain-age, raise "
                       "that, or limit the busiest topic instead");
  }
  bool has_worked = false;
  for (SeriesWriter& writer : writers_) {
    const LogState state = around_.member.state();
    if (state.term != term_ || !writer.is_due(state, hurries)) continue;
    const auto uploaded = writer.upload(state);
    if (!uploaded && uploaded.error().code != series_ended) return std::unexpected(uploaded.error());
    if (!uploaded) {
      end_series(writer.number(), uploaded.error().what);
      return true;
    }
    has_worked = true;
    own_tip_ = writer.tip();
    count_upload(writer, state);
  }
  if (writers_.size() > 1 && writers_.back().has_caught_up()) writers_.pop_front();
  return has_worked;
}

// A series counts from its first object on, so that an outage causes no pause. A folder's first series does not count.
void Uploader::count_upload(const SeriesWriter& writer, const LogState& state) {
  const ChainFigures& chain = writer.tip().chain;
  const std::uint64_t hour = around_.periods.hour;
  if (writer.number() == 1) return;
  if (writer.number() != replacement_) {
    if (chain.objects == 1) next_renewal_ms_ = state.steady_ms + hour;
    return;
  }
  if (chain.objects == 1) {
    std::erase_if(replacements_ms_,
                  [&](std::uint64_t began_ms) { return began_ms + hour < state.steady_ms; });
    replacements_ms_.push_back(state.steady_ms);
  }
  const std::uint64_t copied = chain.first_run_bytes > 0 ? chain.first_run_bytes : chain.bytes;
  std::uint64_t seconds = 1 + copied / replaced_bytes_per_second;
  for (std::size_t count = 1; count < replacements_ms_.size() && seconds < seconds_per_hour; ++count)
    seconds *= 2;
  next_replacement_ms_ = replacements_ms_.back() + std::min(hour, seconds * hour / seconds_per_hour);
}

void Uploader::probe_if_due() {
  if (around_.member.state().steady_ms < next_probe_ms_) return;
  probe_error_.reset();
  for (SeriesWriter& writer : writers_) {
    const auto found = writer.probe();
    if (found) continue;
    if (is_loss(found.error())) {
      note_loss(writer.number(), found.error().what);
    } else {
      probe_error_ = found.error();
    }
  }
  next_probe_ms_ = around_.member.state().steady_ms + around_.periods.probe_every;
}

void Uploader::note_loss(std::uint64_t series, const std::string& why) {
  around_.findings.with([&](Findings& findings) { findings.leader.losses.emplace(series, why); });
}

void Uploader::apply_findings() {
  const LeaderFindings found =
      around_.findings.with([](const Findings& findings) { return findings.leader; });
  for (const auto& loss : found.losses) {
    if (std::ranges::count(writers_, loss.first, &SeriesWriter::number) == 0) continue;
    end_series(loss.first, "it has lost an object (" + loss.second + ")");
    around_.findings.with([&](Findings& findings) {
      findings.uploaded_point = findings.known_point = {};
      if (findings.verification.is_pending()) findings.verification.progress.losses.push_back(loss.second);
    });
  }
  for (SeriesWriter& writer : writers_) {
    const auto origin = found.origins.find(writer.tip().first.id);
    if (origin != found.origins.end() && origin->second) writer.set_origin(*origin->second);
  }
  publish();
}

Result<void> Uploader::resume() {
  const auto ends = find_series_ends(around_, around_.member.state());
  if (!ends) return std::unexpected(ends.error());
  writers_.clear();
  newest_series_ = ends->empty() ? 0 : ends->back().series;
  // An older series goes on while the newest one has not caught up with it.
  for (const SeriesEnd& end : *ends) {
    const auto tip = find_tip(end);
    if (!tip && tip.error().code != series_ended) return std::unexpected(tip.error());
    if (tip) {
      writers_.emplace_back(around_, end.series, *tip);
    } else {
      end_series(end.series, tip.error().what);
    }
  }
  if (const auto other = ends->empty() ? find_other_cluster(around_) : std::nullopt) {
    around_.member.warn(
        "this cluster begins a new backup, but its prefix already has another cluster's backup in " +
        printable(*other) +
        "; if this cluster should have that data and lacks it, stop the cluster and use bellwetherctl "
        "restore");
  }
  has_listed_ = true;
  return {};
}

Result<Uploader::Tip> Uploader::find_tip(const SeriesEnd& end) {
  const std::optional<ListedObject>& object = end.tip;
  if (!object) return Tip();
  if (object->name.id == own_tip_.name.id) return own_tip_;
  const auto body = around_.folder.get(around_.store, object->name);
  if (!body && body.error().code == damaged) {
    around_.findings.with([&](Findings& findings) { findings.damaged_objects.insert(object->name.id); });
  }
  if (!body && is_loss(body.error())) {
    note_loss(end.series, around_.folder.describe_loss(object->name, body.error().code));
    return failure(series_ended, body.error().what);
  }
  if (!body) return std::unexpected(body.error());
  const ObjectHeader& header = body->header;
  const bool is_ahead = header.witness > around_.member.state().decided;
  const auto sum = header.witness == 0 || is_ahead ? std::nullopt : around_.member.sum_of(header.witness);
  if (sum == header.witness_sum) return Tip{object->name, header.ballot, object->chain, end.first};
  return failure(
      series_ended,
      sum || is_ahead
          ? "it has another history than this leader. The machines may have been rolled back or cloned"
          : "this leader has already cleaned the entry by which it would recognize it");
}

bool Uploader::needs_renewal(const LogState& state) const {
  const ChainFigures& chain = writers_.back().tip().chain;
  if (chain.first_run_bytes == 0 || !writers_.back().tip().knows_origin()) return false;
  const Periods& periods = around_.periods;
  return chain.first_point_ms + std::min(periods.history, series_days_max * periods.day) < state.now_ms ||
         chain.first_point_ms > state.now_ms + periods.day ||
         chain.bytes - chain.first_run_bytes > std::max(chain.first_run_bytes, later_runs_bytes_min);
}

void Uploader::begin_series_if_due(const LogState& state) {
  const bool replaces = writers_.empty() || writers_.back().number() != newest_series_;
  if (state.steady_ms < (replaces ? next_replacement_ms_ : next_renewal_ms_)) return;
  if (!replaces && !needs_renewal(state)) return;
  if (replaces) replacement_ = newest_series_ + 1;
  if (writers_.size() == written_series_max) writers_.pop_front();
  writers_.emplace_back(around_, ++newest_series_, Tip());
}

void Uploader::end_series(std::uint64_t series, const std::string& why) {
  writers_.remove_if([&](const SeriesWriter& writer) { return writer.number() == series; });
  around_.member.warn("series " + std::to_string(series) +
                      " of the backup ends, and a new one replaces it: " + why);
}

void Uploader::publish() {
  around_.findings.with([&](Findings& findings) {
    LeaderFindings& leader = findings.leader;
    findings.upload_error = error_ ? error_ : probe_error_;
    findings.uploaded_point = {};
    if (!has_listed_) return;
    leader.term = term_;
    leader.newest_upload_by_series.clear();
    for (const SeriesWriter& writer : writers_) {
      const Tip& tip = writer.tip();
      if (writer.point().last >= findings.uploaded_point.last) findings.uploaded_point = writer.point();
      if (tip.chain.objects > 0) leader.newest_upload_by_series[writer.number()] = tip.name.id;
      if (!tip.knows_origin()) leader.origins.try_emplace(tip.first.id);
      if (tip.chain.first_run_bytes == 0 || writer.number() <= leader.newest_whole_series) continue;
      leader.newest_whole_series = writer.number();
      leader.wants_listing = true;
    }
    // A bucket that refuses to show the chain may no longer have it.
    if (probe_error_ && probe_error_->code != unavailable) findings.uploaded_point = {};
  });
}

}  // namespace bellwether::bucket

#include "bucket/uploader.hpp"

namespace bellwether::bucket {
namespace {

constexpr std::uint64_t later_runs_bytes_min = 1024UL * 1024 * 1024;
constexpr std::uint64_t series_days_max = 7;
constexpr std::size_t written_series_max = 2;

}  // namespace

bool Uploader::step(bool hurries) {
  const LogState state = around_.member.state();
  if (std::exchange(term_, state.term) != state.term) {
    writers_.clear();
    has_listed_ = false;
    retry_ms_ = pause_ms_ = 0;
    publish(std::nullopt);
  }
  if (term_ == 0 || (state.steady_ms < retry_ms_ && !hurries)) return false;
  const auto worked = work(hurries);
  // A run that always fails inside its snapshot uploads some objects each time, so those do not end the backoff.
  if (worked && own_tip_.name.ending != Ending::snapshot) pause_ms_ = 0;
  if (!worked) {
    pause_ms_ = around_.periods.retry_after(pause_ms_);
    retry_ms_ = around_.member.state().steady_ms + pause_ms_;
  }
  publish(worked ? std::nullopt : std::optional(worked.error()));
  return worked.value_or(false);
}

Result<bool> Uploader::work(bool hurries) {
  const auto refusal = around_.findings.with([](const Findings& findings) { return findings.check_error; });
  if (refusal && refusal->code == other_key) return tl::unexpected(*refusal);
  if (!has_listed_) return resume().map([] { return true; });
  for (const auto series :
       around_.findings.with([](const Findings& findings) { return findings.series_with_losses; })) {
    if (std::ranges::count(writers_, series, &SeriesWriter::number) > 0)
      end_series(series, "it has lost an object");
  }
  begin_series_if_due(around_.member.state());
  if (writers_.empty())
    return failure(series_ended,
                   "two series of the backup have ended within an hour, so uploads pause for the rest of it; "
                   "see the leader's log for the reasons");
  bool has_worked = false;
  for (SeriesWriter& writer : writers_) {
    const LogState state = around_.member.state();
    if (state.term != term_ || !writer.is_due(state, hurries)) continue;
    const auto uploaded = writer.upload(state);
    if (!uploaded && uploaded.error().code != series_ended) return tl::unexpected(uploaded.error());
    if (!uploaded) {
      end_series(writer.number(), uploaded.error().what);
      return true;
    }
    has_worked = true;
    own_tip_ = writer.tip();
    // A series counts from its first object on, so that an outage does not use up the hour. A folder's first series does not count.
    if (own_tip_.chain.objects == 1 && writer.number() > 1)
      (is_replacement_ ? next_replacement_ms_ : next_renewal_ms_) = state.steady_ms + around_.periods.hour;
  }
  if (writers_.size() > 1 && writers_.back().has_caught_up()) writers_.pop_front();
  return has_worked;
}

Result<void> Uploader::resume() {
  const auto listing = around_.folder.list(around_.store);
  if (!listing) return tl::unexpected(listing.error());
  writers_.clear();
  newest_series_ = listing->newest_series();
  // An older series goes on while the newest one has not caught up with it.
  std::set<std::uint64_t> wanted;
  if (newest_series_ > 0) wanted.insert(newest_series_);
  if (const ListedObject* best = listing->best(&ListedObject::is_restorable))
    wanted.insert(best->name.series);
  for (const std::uint64_t series : wanted) {
    const auto tip = find_tip(*listing, series);
    if (!tip && tip.error().code != series_ended) return tl::unexpected(tip.error());
    if (tip) {
      writers_.emplace_back(around_, series, *tip);
    } else {
      end_series(series, tip.error().what);
    }
  }
  has_listed_ = true;
  return {};
}

Result<Uploader::Tip> Uploader::find_tip(const Listing& listing, std::uint64_t series) {
  const ListedObject* object = listing.to_continue(series, around_.member.state().base);
  if (object == nullptr) return Tip();
  if (object->name.id == own_tip_.name.id) return own_tip_;
  const auto body = around_.folder.get(around_.store, object->name);
  if (!body && body.error().code == damaged) {
    around_.findings.with([&](Findings& findings) { findings.damaged_objects.insert(object->name.id); });
  }
  if (!body && (body.error().code == damaged || body.error().code == missing))
    return failure(series_ended, body.error().what);
  if (!body) return tl::unexpected(body.error());
  const ObjectHeader& header = body->header;
  const bool is_ahead = header.witness > around_.member.state().decided;
  const auto sum = header.witness == 0 || is_ahead ? std::nullopt : around_.member.sum_of(header.witness);
  if (sum == header.witness_sum) return Tip{object->name, header.ballot, object->chain};
  return failure(
      series_ended,
      sum || is_ahead
          ? "it has another history than this leader. The machines may have been rolled back or cloned"
          : "this leader has already cleaned the entry by which it would recognize it");
}

bool Uploader::needs_renewal(const LogState& state) const {
  const ChainFigures& chain = writers_.back().tip().chain;
  if (chain.first_run_bytes == 0) return false;
  const Periods& periods = around_.periods;
  return chain.first_point_ms + std::min(periods.history, series_days_max * periods.day) < state.now_ms ||
         chain.first_point_ms > state.now_ms + periods.day ||
         chain.bytes - chain.first_run_bytes > std::max(chain.first_run_bytes, later_runs_bytes_min);
}

void Uploader::begin_series_if_due(const LogState& state) {
  const bool replaces = writers_.empty() || writers_.back().number() != newest_series_;
  if (state.steady_ms < (replaces ? next_replacement_ms_ : next_renewal_ms_)) return;
  if (!replaces && !needs_renewal(state)) return;
  is_replacement_ = replaces;
  if (writers_.size() == written_series_max) writers_.pop_front();
  writers_.emplace_back(around_, ++newest_series_, Tip());
}

void Uploader::end_series(std::uint64_t series, const std::string& why) {
  writers_.remove_if([&](const SeriesWriter& writer) { return writer.number() == series; });
  around_.member.warn("series " + std::to_string(series) +
                      " of the backup ends, and a new one replaces it: " + why);
}

void Uploader::publish(const std::optional<Error>& error) {
  around_.findings.with([&](Findings& findings) {
    findings.upload_error = error;
    findings.uploaded_point = {};
    findings.newest_upload_by_series.clear();
    for (const SeriesWriter& writer : writers_) {
      if (writer.point().last >= findings.uploaded_point.last) findings.uploaded_point = writer.point();
      if (writer.tip().chain.objects > 0)
        findings.newest_upload_by_series[writer.number()] = writer.tip().name.id;
    }
  });
}

}  // namespace bellwether::bucket

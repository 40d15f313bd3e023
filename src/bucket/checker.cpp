#include "bucket/checker.hpp"

#include "base/size_text.hpp"

namespace bellwether::bucket {
namespace {

constexpr std::uint64_t hours_without_point_max = 3;

RestorePoint latest_point_in(const Listing& listing) {
  RestorePoint latest;
  for (const ListedObject& object : listing.all()) {
    if (object.is_restorable() && object.name.time_ms >= latest.time_ms)
      latest = {object.name.last, object.name.time_ms, object.chain.bytes};
  }
  return latest;
}

}  // namespace

bool Checker::step() {
  const LogState state = around_.member.state();
  if (!started_ms_) started_ms_ = state.steady_ms;
  if (std::exchange(term_, state.term) != state.term) {
    term_began_ms_ = state.steady_ms;
    known_.reset();
    expired_.clear();
  }
  if (state.steady_ms < due_ms_) {
    if (expired_.empty()) return false;
    delete_next();
    return true;
  }
  expired_.clear();
  const auto wait_ms = check();
  pause_ms_ = wait_ms ? 0 : around_.periods.retry_after(pause_ms_);
  due_ms_ = around_.member.state().steady_ms + wait_ms.value_or(pause_ms_);
  around_.findings.with([&](Findings& findings) {
    findings.check_error = wait_ms ? std::nullopt : std::optional(wait_ms.error());
  });
  return true;
}

Result<std::uint64_t> Checker::check() {
  // Only an upload that has ended before the listing begins has to be in it.
  const auto uploads =
      around_.findings.with([](const Findings& findings) { return findings.newest_upload_by_series; });
  auto listing = around_.folder.list(around_.store);
  if (!listing) return tl::unexpected(listing.error());
  const auto verified = verify_best_point(*listing);
  if (!verified && verified.error().code == unavailable) return tl::unexpected(verified.error());
  const LogState state = around_.member.state();
  const Periods& periods = around_.periods;
  for (const auto& [series, id] : uploads) absent_.try_emplace(id, Absence{series, state.steady_ms});

  Problems problems;
  if (!verified) problems.push_back(verified.error().what);
  mark_damage(*listing, problems);
  const bool is_in_doubt = find_losses(*listing, state, problems);
  find_other_writers(*listing, state, problems);
  check_times(*listing, state, problems);
  if (state.term != 0) expired_ = listing->expired(state.now_ms, periods.history);
  if (!expired_.empty() && !refused_deletion_.empty()) problems.push_back(refused_deletion_);

  // A cluster that has just started has had no time for an upload.
  const bool is_starting = state.steady_ms < started_ms_.value_or(0) + periods.overdue;
  const RestorePoint latest = latest_point_in(*listing);
  const bool is_stale = latest.time_ms + hours_without_point_max * periods.hour < state.now_ms;
  if (is_stale && !is_starting) {
    problems.push_back("the bucket has no restore point from the last " +
                       duration_in_words(hours_without_point_max * periods.hour) +
                       "; unless a first upload is running, give every member the same --bucket");
  }
  around_.findings.with([&](Findings& findings) {
    findings.listed_point = latest;
    findings.problems = problems;
    findings.series_with_losses = series_with_losses_;
  });
  // A follower cannot notice that its key is wrong until the folder has an object.
  if (is_starting && listing->all().empty()) return periods.run_every;
  if (is_in_doubt) return periods.minute;
  return problems.empty() && !is_stale ? periods.hour : std::min(periods.overdue, periods.hour);
}

Result<void> Checker::verify_best_point(const Listing& listing) {
  const ListedObject* point = listing.best(is_restore_point);
  if (point == nullptr || point->is_lost) return {};
  const auto body = around_.folder.get(around_.store, point->name);
  if (body) return {};
  if (body.error().code != damaged) return tl::unexpected(body.error());
  around_.findings.with([&](Findings& findings) { findings.damaged_objects.insert(point->name.id); });
  return {};
}

void Checker::mark_damage(Listing& listing, Problems& problems) {
  const std::set<ObjectId> ids = around_.findings.with([&](Findings& findings) {
    std::erase_if(findings.damaged_objects, [&](const ObjectId& id) { return listing.find(id) == nullptr; });
    return findings.damaged_objects;
  });
  if (ids.empty()) return;
  listing.mark_lost(ids);
  problems.push_back("the object " + around_.folder.key_of(listing.find(*ids.begin())->name) +
                     " in the bucket is damaged; delete it, so that the leader begins a new series");
}

bool Checker::find_losses(const Listing& listing, const LogState& state, Problems& problems) {
  std::set<std::uint64_t> losses;
  std::uint64_t newest_whole = 0;
  std::set<ObjectId> parents;
  for (const ListedObject& object : listing.all()) {
    if (object.is_lost) losses.insert(object.name.series);
    if (object.is_restorable()) newest_whole = std::max(newest_whole, object.name.series);
    if (object.name.parent == no_parent || listing.find(object.name.parent) != nullptr) continue;
    parents.insert(object.name.parent);
    absent_.try_emplace(object.name.parent, Absence{object.name.series, state.steady_ms});
  }
  std::erase_if(absent_, [&](const auto& absent) { return listing.find(absent.first) != nullptr; });
  bool is_in_doubt = false;
  for (const auto& [id, absence] : absent_) {
    const bool is_lost = state.steady_ms >= absence.since_ms + around_.periods.minute;
    if (is_lost) losses.insert(absence.series);
    is_in_doubt = is_in_doubt || !is_lost;
  }
  // A loss that no listed object shows is forgotten, because an emptied folder uses the numbers of its series again.
  std::erase_if(absent_, [&](const auto& absent) {
    return losses.contains(absent.second.series) && !parents.contains(absent.first);
  });
  for (const std::uint64_t series : losses) {
    const std::string text = "series " + std::to_string(series) +
                             " of the backup has lost an object; "
                             "remove any rule of the bucket that expires or archives objects";
    // Nobody can repair a series, so the problem ends when a later one is whole.
    if (series >= newest_whole) {
      problems.push_back(text);
    } else if (!series_with_losses_.contains(series)) {
      around_.member.warn(text);
    }
  }
  series_with_losses_ = std::move(losses);
  return is_in_doubt;
}

void Checker::check_times(const Listing& listing, const LogState& state, Problems& problems) const {
  const std::uint64_t newest = listing.newest_series();
  std::uint64_t began_ms = state.now_ms;
  std::uint64_t latest_ms = 0;
  bool has_point = false;
  for (const ListedObject& object : listing.all()) {
    latest_ms = std::max(latest_ms, object.name.time_ms);
    if (object.name.series != newest) continue;
    began_ms = std::min(began_ms, object.name.time_ms);
    has_point = has_point || object.name.is_restore_point();
  }
  if (!has_point && began_ms + around_.periods.day < state.now_ms)
    problems.emplace_back(
        "the newest series of the backup is still incomplete after a day; give the leader a faster link to "
        "the bucket");
  if (latest_ms > state.now_ms + around_.periods.hour)
    problems.emplace_back(
        "an object in the bucket is dated in the future, which could hide a stopped backup; correct the "
        "clocks, and choose a new prefix");
}

void Checker::find_other_writers(const Listing& listing, const LogState& state, Problems& problems) {
  std::vector<ObjectId> ids(listing.all().size());
  std::ranges::transform(listing.all(), ids.begin(),
                         [](const ListedObject& object) { return object.name.id; });
  const auto own = around_.findings.with([&](Findings& findings) {
    auto before = findings.own_objects;
    std::erase_if(findings.own_objects, [&](const ObjectId& id) { return listing.find(id) != nullptr; });
    return before;
  });
  if (term_ == 0 || state.term != term_) return;
  const auto is_foreign = [&](const ObjectId& id) {
    return known_ && !own.contains(id) && !std::ranges::binary_search(*known_, id);
  };
  if (std::ranges::any_of(ids, is_foreign))
    problems.emplace_back(
        "a clone of this cluster writes to the same folder of the bucket; stop the cloned machines, and "
        "choose a new prefix");
  if (state.steady_ms >= term_began_ms_ + around_.periods.overdue) known_ = std::move(ids);
}

void Checker::delete_next() {
  const auto removed = around_.store.remove(around_.folder.key_of(expired_.back()));
  const std::string before = std::exchange(refused_deletion_, removed ? "" : removed.error().what);
  if (before.empty() != refused_deletion_.empty()) due_ms_ = 0;
  // After a failure the object's ancestors have to stay, too.
  expired_.resize(removed ? expired_.size() - 1 : 0);
}

}  // namespace bellwether::bucket

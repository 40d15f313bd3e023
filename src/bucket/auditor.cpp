#include "bucket/auditor.hpp"

#include <algorithm>

namespace bellwether::bucket {
namespace {

constexpr std::uint64_t listed_objects_per_hour = 3600;
constexpr std::uint64_t hours_between_listings_max = 4;

// An object is lost if two listings that are this far apart both lack it.
std::uint64_t doubt_ms(const Periods& periods) { return periods.minute / 3; }

RestorePoint latest_point_in(const Listing& listing) {
  RestorePoint latest;
  for (const ListedObject& object : listing.all()) {
    if (object.is_restorable() && object.name.time_ms >= latest.time_ms)
      latest = {object.name.last, object.name.time_ms, object.chain.bytes};
  }
  return latest;
}

// Returns the chains of the uploads that have a restore point, or nothing if one of the chains is broken.
Listing::Objects chains_of(const Listing& listing, const std::map<std::uint64_t, ObjectId>& uploads) {
  Listing::Objects objects;
  for (const auto& [series, id] : uploads) {
    const ListedObject* tip = listing.find(id);
    if (tip == nullptr || !tip->is_whole) return {};
    if (tip->chain.first_run_bytes > 0)
      std::ranges::copy(listing.chain_of(*tip), std::back_inserter(objects));
  }
  return objects;
}

}  // namespace

bool Auditor::step(const LogState& state) {
  const bool is_wanted = around_.findings.with([&](const Findings& findings) {
    return findings.leader.wants_listing ||
           (findings.verification.requested > ticket_ && !verifier_.hurries());
  });
  if (state.steady_ms < due_ms_ && (!is_wanted || pause_ms_ > 0)) {
    const bool has_read = verifier_.step(state);
    if (expired_.empty()) return has_read;
    delete_next();
    return true;
  }
  expired_.clear();
  const auto wait_ms = audit();
  pause_ms_ = wait_ms ? 0 : around_.periods.retry_after(pause_ms_);
  due_ms_ = around_.member.state().steady_ms + wait_ms.value_or(pause_ms_);
  around_.findings.with([&](Findings& findings) {
    if (findings.leader.term == term_)
      findings.leader.audit_error = wait_ms ? std::nullopt : std::optional(wait_ms.error());
  });
  return true;
}

Result<std::uint64_t> Auditor::audit() {
  // Only an upload that has ended before the listing begins has to be in it.
  const Uploads uploads = around_.findings.with([&](Findings& findings) {
    findings.leader.wants_listing = false;
    if (!verifier_.hurries()) ticket_ = findings.verification.requested;
    return findings.leader.newest_upload_by_series;
  });
  auto listing = around_.folder.list(around_.store);
  if (!listing) return std::unexpected(listing.error());
  const LogState state = around_.member.state();
  const Periods& periods = around_.periods;
  if (state.term != term_) return periods.minute;

  mark_damage(*listing);
  const bool is_in_doubt = find_losses(*listing, uploads, state);
  find_other_writers(*listing, state);
  Problems problems;
  if (state.steady_ms < reports_clone_until_ms_)
    problems.emplace_back(
        "a clone of this cluster writes to the same folder of the bucket; stop the cloned machines, and "
        "choose a new prefix");
  check_times(*listing, state, problems);
  expired_ = listing->expired(state.now_ms, periods.history);
  if (!expired_.empty() && !refused_deletion_.empty()) problems.push_back(refused_deletion_);
  publish(*listing, problems);
  verifier_.offer(chains_of(*listing, uploads), ticket_, state);
  if (is_in_doubt) return doubt_ms(periods);
  return std::clamp(listing->all().size() * periods.hour / listed_objects_per_hour, periods.probe_every,
                    hours_between_listings_max * periods.hour);
}

void Auditor::mark_damage(Listing& listing) {
  const std::set<ObjectId> ids = around_.findings.with([&](Findings& findings) {
    std::erase_if(findings.damaged_objects, [&](const ObjectId& id) { return listing.find(id) == nullptr; });
    return findings.damaged_objects;
  });
  std::set<std::uint64_t> noted;
  for (const ListedObject& object : listing.all()) {
    if ((!object.is_lost && !ids.contains(object.name.id)) || !noted.insert(object.name.series).second)
      continue;
    const std::error_code code = std::make_error_code(object.is_lost ? in_archive : damaged);
    note_loss(object.name.series, around_.folder.describe_loss(object.name, code));
  }
  if (!ids.empty()) listing.mark_lost(ids);
}

bool Auditor::find_losses(const Listing& listing, const Uploads& uploads, const LogState& state) {
  for (const auto& [series, id] : uploads) absent_.try_emplace(id, Absence{series, state.steady_ms});
  for (const ListedObject& object : listing.all()) {
    if (object.name.parent != no_parent && listing.find(object.name.parent) == nullptr)
      absent_.try_emplace(object.name.parent, Absence{object.name.series, state.steady_ms});
  }
  std::erase_if(absent_, [&](const auto& absent) { return listing.find(absent.first) != nullptr; });
  for (const auto& [id, absence] : absent_) {
    const bool is_lost = state.steady_ms >= absence.since_ms + doubt_ms(around_.periods);
    if (is_lost) note_loss(absence.series, "two listings lack a part of its chain");
  }
  const auto losses = around_.findings.with([](const Findings& findings) { return findings.leader.losses; });
  std::erase_if(absent_, [&](const auto& absent) { return losses.contains(absent.second.series); });
  return !absent_.empty();
}

// The loss of the newest series is reported as a problem. That of an older one only shortens the history.
void Auditor::note_loss(std::uint64_t series, const std::string& why) {
  const bool needs_warning = around_.findings.with([&](Findings& findings) {
    LeaderFindings& leader = findings.leader;
    return leader.term == term_ && leader.losses.emplace(series, why).second &&
           series < leader.newest_whole_series;
  });
  if (!needs_warning) return;
  around_.member.warn("the earlier series " + std::to_string(series) + " of the backup has lost an object (" +
                      why + "); remove any rule of the bucket that expires or archives objects");
}

void Auditor::publish(const Listing& listing, const Problems& problems) {
  // The I/O thread takes the lock, too, so the long walks are made outside of it.
  const RestorePoint latest = latest_point_in(listing);
  auto origins = around_.findings.with([](const Findings& findings) { return findings.leader.origins; });
  for (auto& [id, origin] : origins) {
    const ListedObject* object = listing.find(id);
    if (!origin && object != nullptr && object->is_whole)
      origin = ChainOrigin{listing.chain_of(*object).front()->name, object->chain};
  }
  around_.findings.with([&](Findings& findings) {
    if (findings.leader.term != term_) return;
    findings.known_point = latest;
    findings.leader.problems = problems;
    findings.leader.origins = origins;
  });
}

void Auditor::check_times(const Listing& listing, const LogState& state, Problems& problems) const {
  const std::uint64_t newest = listing.newest_series();
  std::uint64_t began_ms = state.now_ms;
  bool has_point = false;
  for (const ListedObject& object : listing.all()) {
    if (object.name.series != newest) continue;
    began_ms = std::min(began_ms, object.name.time_ms);
    has_point = has_point || object.name.is_restore_point();
  }
  if (!has_point && began_ms + around_.periods.day < state.now_ms)
    problems.emplace_back(
        "the newest series of the backup is still incomplete after a day; give the leader a faster link to "
        "the bucket");
}

void Auditor::find_other_writers(const Listing& listing, const LogState& state) {
  std::vector<ObjectId> ids(listing.all().size());
  std::ranges::transform(listing.all(), ids.begin(),
                         [](const ListedObject& object) { return object.name.id; });
  const auto own = around_.findings.with([&](Findings& findings) {
    auto before = findings.own_objects;
    std::erase_if(findings.own_objects, [&](const ObjectId& id) { return listing.find(id) != nullptr; });
    return before;
  });
  const auto is_foreign = [&](const ObjectId& id) {
    return known_ && !own.contains(id) && !std::ranges::binary_search(*known_, id);
  };
  if (std::ranges::any_of(ids, is_foreign))
    reports_clone_until_ms_ = state.steady_ms + around_.periods.overdue;
  if (state.steady_ms >= term_began_ms_ + around_.periods.overdue) known_ = std::move(ids);
}

void Auditor::delete_next() {
  const auto removed = around_.store.remove(around_.folder.key_of(expired_.back()));
  const std::string before = std::exchange(refused_deletion_, removed ? "" : removed.error().what);
  if (before.empty() != refused_deletion_.empty()) due_ms_ = 0;
  // After a failure the object's ancestors have to stay, too.
  expired_.resize(removed ? expired_.size() - 1 : 0);
}

}  // namespace bellwether::bucket

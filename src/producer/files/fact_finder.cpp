#include "producer/files/fact_finder.hpp"

#include <algorithm>

#include "producer/files/evidence.hpp"
#include "producer/files/gzip_file.hpp"
#include "producer/files/rotated_names.hpp"

namespace bellwether::producer::files {
namespace {

using Source = Match::Source;

bool is_named_after(const std::string& path, const std::string& log) {
  return std::ranges::count(names_before_rotation(name_of(path)), name_of(log)) > 0;
}

bool is_at_log(const Followed& each, const Log& log) {
  return each.is_listed && log.listing.current && each.record.id == log.listing.current->info.id;
}

Match match_of(const Overlap& overlap, const FileRecord& record, const Seen& seen,
               const std::string& resolved) {
  Match match{overlap};
  match.key = record.key;
  match.has_full_head = record.content.head.bytes == head_bytes_max;
  match.had_name = name_of(record.path) == name_of(seen.path);
  match.was_log = is_current_by_name(record) || names_before_rotation(name_of(record.path)).empty() ||
                  (is_at_own_path(record) && is_named_after(seen.path, record.own_path));
  match.is_at_own_path = is_at_own_path(record);
  match.size = record.seen().place;
  match.is_unfinished = record.size > record.content.place;
  const bool is_of_log = record.origin.empty() && !record.is_live;
  match.is_namesake =
      is_named_after(seen.path, record.own_path) || is_named_after(seen.path, record.path) ||
      (is_of_log && (is_named_after(seen.path, record.log) || is_named_after(seen.path, resolved)));
  return match;
}

// A file that was last written before the record's file has not got more of its lines. It just has the same header.
void discount_if_older(Match& match, const FileRecord& record, const Seen& seen) {
  if (match.relation == Relation::longer && !is_at_or_after(seen.info.modified_ns, record.modified_ns))
    match.relation = Relation::header;
}

// An editor never leaves a name empty, and its new file cannot have the inode number of the one that it reads. So
// those two signs show a logger that has begun its file anew.
void add_predecessor(const FileRecord& record, const Candidate& candidate, Facts& facts) {
  const bool resembles = candidate.resembles(record);
  const bool is_begun_anew = !resembles && !record.is_ignored && is_at_own_path(record) &&
                             (record.was_vacated || record.id.inode == candidate.info().id.inode);
  facts.resembles_predecessor = facts.resembles_predecessor || resembles;
  facts.replaces_rotation = facts.replaces_rotation || (!is_current_by_name(record) && !is_begun_anew);
}

// Returns true if a newer file has had the record's name as the log's own.
bool has_been_replaced(const FileRecord& record, const Log& log) {
  return std::ranges::any_of(log.files, [&](const auto& each) {
    return each->record.key > record.key && !each->record.is_ignored &&
           ((each->is_current && !follows_its_log(each->record)) || each->record.path == record.path);
  });
}

// Returns the record that had the name when the log was last settled, and still has it.
const Followed* unmoved_file(const Log& log, const std::string& rotated_from) {
  const auto found = std::ranges::find_if(log.files, [&](const auto& each) {
    if (each->is_gone || each->is_displaced || each->record.is_ignored) return false;
    if (rotated_from.empty()) return each->is_current && is_at_log(*each, log);
    return each->record.path == rotated_from && each->is_listed && !each->is_stale;
  });
  return found == log.files.end() ? nullptr : found->get();
}

// Returns the time of the last change of a log that was empty at the previous look, or is empty and has no record.
std::optional<std::int64_t> change_of_empty_log(const Log& log, const std::string& rotated_from,
                                                const Followed* unmoved) {
  if (unmoved != nullptr)
    return unmoved->record.content.head.bytes == 0 ? std::optional(unmoved->info.modified_ns) : std::nullopt;
  if (const auto& current = log.listing.current; rotated_from.empty()) {
    const bool has_record =
        std::ranges::any_of(log.files, [&](const auto& each) { return is_at_log(*each, log); });
    return current && current->info.size == 0 && !has_record ? std::optional(current->info.modified_ns)
                                                             : std::nullopt;
  }
  const auto listed = std::ranges::find(log.listing.rotated, rotated_from, &Seen::path);
  if (listed == log.listing.rotated.end() || listed->info.size > 0) return std::nullopt;
  return listed->info.modified_ns;
}

// Returns Facts::follows_log for a matching file with a rotation's name.
bool follows_log(const Log& log, const Seen& seen) {
  const FileInfo& info = seen.info;
  if (!seen.rotated_from.empty() || info.modified_ns < static_cast<std::int64_t>(info.born_ns)) return false;
  if (!is_counted(name_of(seen.path), name_of(log.path))) return false;
  // The logger may have compressed or removed its first file.
  if (!log.listing.current)
    return std::ranges::any_of(log.files, [](const auto& each) { return follows_its_log(each->record); });
  const FileInfo& own = log.listing.current->info;
  if (own.size == 0 || info.born_ns < own.born_ns) return false;
  // At the first look, a rotation within the same tick of the clock is as likely.
  if (!log.was_looked_at) return info.modified_ns > own.modified_ns;
  const Followed* unmoved = unmoved_file(log, {});
  return unmoved != nullptr && !unmoved->is_stale &&
         info.modified_ns >= std::max(own.modified_ns, unmoved->info.modified_ns);
}

void add_facts_of_log(const Log& log, const Seen& seen, bool is_of_live_log, Facts& facts) {
  const Followed* unmoved = unmoved_file(log, seen.rotated_from);
  facts.may_have_rotated = seen.rotated_from.empty() || is_of_live_log;
  if (const auto changed_ns = change_of_empty_log(log, seen.rotated_from, unmoved)) {
    // An empty log may have been filled, copied and truncated unnoticed, and then it is newer than the copy.
    // A log without a record may also be new, and its logger may have gone on in the renamed file.
    const auto born_ns = static_cast<std::int64_t>(seen.info.born_ns);
    const auto made_ns =
        unmoved == nullptr && born_ns != 0 ? born_ns : std::max(seen.info.modified_ns, born_ns);
    facts.is_beside_empty_log = facts.may_have_rotated;
    facts.may_have_rotated = facts.may_have_rotated && made_ns <= *changed_ns;
  } else if (unmoved != nullptr) {
    facts.may_have_rotated = false;
    facts.is_log_continued = unmoved->is_stale;
  }
  facts.is_newer_than_log = unmoved != nullptr && unmoved->record.modified_ns != 0 &&
                            seen.info.modified_ns > unmoved->record.modified_ns;
  facts.predates_log = log.listing.current && seen.info.born_ns != 0 && seen.rotated_from.empty() &&
                       seen.info.born_ns < log.listing.current->info.born_ns;
  facts.is_dated =
      is_dated(name_of(seen.path), name_of(seen.rotated_from.empty() ? log.path : seen.rotated_from));
  facts.is_behind_link = is_link_to_rotation(log.path, log);
  facts.is_older_than_all_shipped =
      facts.is_behind_link && std::ranges::all_of(log.files, [&](const auto& each) {
        return each->record.is_ignored || seen.info.modified_ns < each->info.modified_ns;
      });
}

}  // namespace

bool may_have_rotated(const Log& log, const Seen& seen) {
  Facts facts;
  add_facts_of_log(log, seen, false, facts);
  return facts.may_have_rotated && log.was_looked_at;
}

// A file that was taken for a rotation may turn out to be a log itself. Returns a record of the log of that
// kind to which an unknown file belongs, or null.
const FileRecord* FactFinder::live_log_at(const Log& log, const Seen& seen) const {
  const std::string& path = seen.rotated_from.empty() ? seen.path : seen.rotated_from;
  const bool has_rotations =
      archives_.has_rotation_of(path) ||
      std::ranges::find(log.listing.rotated, path, &Seen::rotated_from) != log.listing.rotated.end();
  const auto is_it = [&](const FileRecord& record) {
    if (record.is_ignored || record.own_path.empty() || record.log != log.path ||
        name_of(record.own_path) != name_of(path))
      return false;
    return (is_at_own_path(record) && (record.is_live || has_rotations)) || is_named_after(record.path, path);
  };
  for (const auto& each : log.files) {
    if (is_it(each->record)) return &each->record;
  }
  for (const FileRecord* former : table_.former().of_log(log.path)) {
    if (is_it(*former)) return former;
  }
  return nullptr;
}

// Archives knows only names, and those are used again.
void FactFinder::check_archive(const Seen& seen, const Candidate& candidate, Facts& facts) const {
  if (!has_archive(facts)) return;
  const auto archive = files_.open(seen.path + ".gz");
  if (!archive) return;
  // An archive that was written after the file is being made from it.
  if ((*archive)->info().value_or(FileInfo()).modified_ns > seen.info.modified_ns)
    facts.archive = Facts::Archive::is_new;
  if (facts.name != Facts::Name::ambiguous) return;
  // winston forgets its counter at a restart, and writes other lines under the name of its archive.
  const Result<GzipBeginning> archived = beginning_of_gzip(**archive);
  if (archived && !candidate.agrees_with(archived->text)) facts.archive = Facts::Archive::none;
}

Result<Facts> FactFinder::facts_of(Log& log, Arrival& arrival, const Candidate& candidate, Scope scope) {
  const Seen seen{arrival.seen.path, candidate.info(), arrival.seen.rotated_from};
  Facts facts;
  facts.data_bytes = candidate.data_bytes();
  facts.is_backdated = seen.info.modified_ns < static_cast<std::int64_t>(seen.info.born_ns);
  if (!log.was_looked_at)
    facts.first_look =
        lister_.is_new_to_patterns(log) ? Facts::FirstLook::of_pattern : Facts::FirstLook::of_new_log;
  facts.archive = archives_.find(arrival.is_current ? log.resolved : seen.path);
  if (!arrival.is_current) {
    arrival.own_path = lister_.path_as_other_log(log, seen);
    facts.name = arrival.own_path.empty() ? Facts::Name::rotation : Facts::Name::ambiguous;
    check_archive(seen, candidate, facts);
    facts.is_matched = !lister_.matching_path(log.path, seen).empty();
    facts.follows_log = facts.name == Facts::Name::rotation && facts.is_matched && follows_log(log, seen);
    facts.is_second_rotation = !seen.rotated_from.empty();
    // A log that has been missing for long counts as new, but its archives are still known.
    const bool had_archive =
        facts.archive == Facts::Archive::is_known || facts.archive == Facts::Archive::was_removed;
    if (facts.first_look == Facts::FirstLook::of_new_log && had_archive)
      facts.first_look = Facts::FirstLook::no;
    if (facts.first_look != Facts::FirstLook::no) return facts;
    const bool may_be_live = facts.name == Facts::Name::ambiguous || facts.is_second_rotation;
    if (const FileRecord* live = may_be_live ? live_log_at(log, seen) : nullptr) {
      arrival.live_log = *live;
      if (!facts.is_second_rotation) facts.name = Facts::Name::log;
    }
    add_facts_of_log(log, seen, arrival.live_log.has_value(), facts);
    facts.may_have_rotated = facts.may_have_rotated && !facts.follows_log;
  }
  if (arrival.skipped != nullptr) {
    facts.skipped_as = arrival.skipped->record.skip_reason;
    facts.was_skipped_after_rotation = arrival.skipped->record.is_live;
    facts.has_grown = arrival.skipped->has_outgrown_verdict();
  }
  const auto undecided = log.undecided.find(seen.info.id);
  if (undecided != log.undecided.end() && undecided->second.info.born_ns == seen.info.born_ns) {
    const Undecided& file = undecided->second;
    facts.may_have_rotated = file.may_have_rotated.value_or(facts.may_have_rotated);
    facts.follows_log = facts.follows_log || (file.follows_log && !log.listing.current);
    facts.waiting_for = look_.now - file.since;
    if (file.info == seen.info) facts.quiet_for = look_.now - file.unchanged_since;
  }
  // A stop ships what the logs have at that moment.
  if (look_.is_last && arrival.is_current) facts.quiet_for = complete_after;
  std::vector<Log*> related;
  // The user may name a file that is a copy of another log.
  if (!arrival.is_current || (!log.is_named && log.was_looked_at))
    related = table_.logs_above(log, seen.path);
  if (std::ranges::find(related, &log) == related.end()) related.push_back(&log);
  for (Log* each : related) {
    if (const auto added = add_matches(*each, arrival, candidate, scope, facts); !added)
      return std::unexpected(added.error());
  }
  if (arrival.is_current && facts.archive == Facts::Archive::none) return facts;
  return add_former_matches(log, arrival, candidate, scope, facts).transform([&] { return facts; });
}

Result<void> FactFinder::add_matches(Log& log, const Arrival& arrival, const Candidate& candidate,
                                     Scope scope, Facts& facts) {
  for (const auto& each : log.files) {
    const FileRecord& record = each->record;
    if (each->is_gone || record.is_ignored || (scope == Scope::lost_records && !each->is_lost())) continue;
    if (each->is_lost() && record.path == arrival.seen.path) add_predecessor(record, candidate, facts);
    if (!candidate.begins_like(*each)) continue;
    // A file that has grown since may only have shared a header, unless it was the log's unfinished copy.
    const bool was_contained =
        arrival.skipped != nullptr && arrival.skipped->record.copy_of == record.key &&
        (!facts.has_grown || (each->is_displaced && arrival.skipped->record.content.place >= head_bytes_max));
    const Result<Overlap> overlap = compare(candidate, *each, was_contained);
    if (!overlap) return std::unexpected(overlap.error());
    if (overlap->relation == Relation::none) continue;
    Match& match = facts.matches.emplace_back(match_of(*overlap, record, arrival.seen, log.resolved));
    match.is_open = each->is_in_use(look_.now);
    match.was_contained = was_contained;
    if (arrival.is_current && has_been_replaced(record, log)) match.had_name = false;
    match.keeps_position = each->keeps_position;
    // A truncated log is newer than its copy, and so is a log that was touched. Only a short match needs the time.
    if (!each->is_lost() || (!each->is_displaced && !match.had_name && !match.has_full_head))
      discount_if_older(match, record, arrival.seen);
    if (each->is_lost()) {
      match.source = each->is_displaced ? Source::truncated : Source::missing;
    } else if (each->copied_in == look_.number) {
      match.source = Source::copied;
    } else {
      match.source = is_at_log(*each, log) || is_current_by_name(record) ? Source::written : Source::rotated;
    }
  }
  return {};
}

// Errors: illegal_byte_sequence, the record's file has changed since this look has examined it.
Result<Overlap> FactFinder::compare(const Candidate& candidate, Followed& known, bool was_contained) {
  const auto by_record = [&] {
    return candidate.compare_with_lost(known.record, known.beginning, was_contained);
  };
  if (known.is_displaced || (!known.is_listed && !known.file)) return by_record();
  std::unique_ptr<OpenFile> reopened;
  if (!known.file) {
    auto file = open_same(files_, known.record.path, known.record);
    if (!file && !is_missing(file.error())) return by_record();
    known.is_stale = known.is_stale || !file;
    if (!file) return failure(std::errc::illegal_byte_sequence, "it was renamed");
    reopened = std::move(*file);
  }
  Result<Overlap> overlap = candidate.compare_with_open(known, known.file ? *known.file : *reopened);
  if (!overlap && overlap.error().code == std::errc::illegal_byte_sequence) known.is_stale = true;
  if (!overlap || known.is_listed) return overlap;
  // A missing file that is still open can also be continued by the new one.
  return by_record().transform([&](Overlap lost) {
    lost.is_contained = overlap->is_contained;
    const std::uint64_t shared =
        overlap->is_contained ? candidate.data_bytes() : overlap->shared_bytes.value_or(0);
    if (lost.has_all() && shared >= known.examined.place) return lost;
    if (lost.relation != Relation::none || overlap->relation != Relation::none)
      lost.relation = lost.is_contained ? Relation::prefix : Relation::header;
    return lost;
  });
}

Result<void> FactFinder::add_former_matches(const Log& log, const Arrival& arrival,
                                            const Candidate& candidate, Scope scope, Facts& facts) {
  std::vector<const FileRecord*> related = table_.former().of_log(log.path);
  const auto add_namesakes = [&](const std::string& path) {
    for (const FileRecord* record : table_.former().at_path(path)) {
      if (record->log != log.path) related.push_back(record);
    }
  };
  add_namesakes(arrival.seen.path);
  if (arrival.own_path != arrival.seen.path) add_namesakes(arrival.own_path);
  for (const FileRecord* former : related) {
    const FileRecord& record = *former;
    const bool had_name = record.path == arrival.seen.path || record.path == arrival.own_path;
    if (had_name) add_predecessor(record, candidate, facts);
    if (scope == Scope::lost_records) continue;
    if (!had_name && record.log != log.path) continue;
    Result<Overlap> overlap = candidate.compare_with_lost(record);
    if (!overlap) return std::unexpected(overlap.error());
    if (overlap->relation == Relation::none) continue;
    if (record.is_ignored && had_name) {
      // Nothing of an ignored file was shipped, so it only shows that the new file is its edit.
      overlap = Overlap{.relation = Relation::header};
    } else if (record.is_ignored) {
      // A skipped file stays skipped under another name, unless it was a copy, whose original may be gone.
      if (overlap->relation != Relation::same || record.skip_reason == SkipReason::copy) continue;
    }
    Match& match = facts.matches.emplace_back(match_of(*overlap, record, arrival.seen, log.resolved));
    match.source = Source::former;
    discount_if_older(match, record, arrival.seen);
  }
  return {};
}

}  // namespace bellwether::producer::files

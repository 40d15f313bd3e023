#include "producer/files/arrivals.hpp"

#include <algorithm>
#include <set>
#include <utility>

#include "base/assert.hpp"
#include "producer/files/rotated_names.hpp"

namespace bellwether::producer::files {
namespace {

using Kind = Verdict::Kind;

bool any_file(const Log& log, const auto& is_it) {
  return std::ranges::any_of(log.files, [&](const auto& each) { return !each->is_gone && is_it(*each); });
}

bool has_stale_file(const Log& log) {
  return any_file(log, [](const Followed& each) { return each.is_stale; });
}

// A file that has the rest of a lost log takes over the log's record. With two records, the lines would be shipped
// twice if the first record had batches in doubt, or later found the file's archive.
bool ships_rest_of_lost_file(const Verdict& verdict) {
  const Match* match = verdict.match;
  if (verdict.kind != Kind::ship || match == nullptr) return false;
  // Only a log goes on growing, and a short header under another name may be that of any of its files.
  if (!match->was_log || (!match->has_full_head && !match->had_name)) return false;
  return match->source == Match::Source::truncated ||
         (match->source == Match::Source::missing && !match->is_open);
}

// Returns true if the file may be another log, such as app.1.log, that begins with the same short header.
bool may_be_other_log(const Facts& facts, const Match& match) {
  return facts.name == Facts::Name::ambiguous && match.source == Match::Source::missing && !match.had_name &&
         match.relation == Relation::longer && !match.has_full_head;
}

// A file that may be a log of its own is read after its own rotations, whatever their times.
void put_before_own_log(Log& log, const Followed& rotation) {
  const std::string& own_path = rotation.record.own_path;
  if (own_path.empty() || is_at_own_path(rotation.record)) return;
  const auto position = std::ranges::find(log.files, &rotation, &std::unique_ptr<Followed>::get);
  const auto own = std::find_if(log.files.begin(), position, [&](const auto& each) {
    return each->record.own_path == own_path && is_at_own_path(each->record) && !each->is_gone &&
           !each->is_lost();
  });
  std::rotate(own, position, position + 1);
}

// The files of a logger that counts upward are read in the order of their numbers, even if their times are equal.
void put_in_counted_order(Log& log, const Followed& added) {
  const auto position = std::ranges::find(log.files, &added, &std::unique_ptr<Followed>::get);
  const auto later = std::find_if(log.files.begin(), position, [&](const auto& each) {
    return follows_its_log(each->record) && is_lower(added.record.path, each->record.path);
  });
  std::rotate(later, position, position + 1);
}

}  // namespace

// ---- settling a log

// A lost record gets its new file first, because the other files are compared with that. A log goes before those
// that are named like its rotations, because their new files may be its copies.
std::vector<Log*> Arrivals::settle(std::vector<Log*> logs) {
  std::multimap<std::size_t, Log*> with_arrivals;
  for (Log* log : logs) {
    log->is_settled = !has_stale_file(*log);
    if (!log->is_settled) continue;
    for (const auto& each : log->files) {
      if (each->record.is_ignored && !each->is_gone && !each->is_listed)
        table_.retire(*each, FileTable::Fate::missing);
    }
    const bool has_arrivals = !arrivals_of(*log, Scope::lost_records).empty();
    recovery_.note_gap(*log, has_arrivals);
    if (has_arrivals) with_arrivals.emplace(table_.logs_above(*log, log->path).size(), log);
  }
  for (const auto& [depth, log] : with_arrivals) log->is_settled = continue_lost_records(*log, Need::all);
  // A stored rotation that has all of a record goes before a listed file that may have only its header.
  recovery_.recover(logs);
  for (const auto& [depth, log] : with_arrivals)
    log->is_settled = log->is_settled && continue_lost_records(*log, Need::part);
  for (Log* log : logs) {
    if (log->is_settled) keep_positions(*log);
  }
  for (const auto& [depth, log] : with_arrivals) log->is_settled = log->is_settled && welcome(*log);
  for (Log* log : logs) {
    if (log->is_settled) conclude(*log);
    log->is_settled = log->is_settled && !has_stale_file(*log);
  }
  std::erase_if(logs, [](const Log* log) { return log->is_settled; });
  std::set<const Log*> unsettled(logs.begin(), logs.end());
  for (Log* log : std::exchange(next_round_, {})) {
    log->is_settled = false;
    if (unsettled.insert(log).second) logs.push_back(log);
  }
  return logs;
}

// The log's path may be a link to a file that another log has.
bool Arrivals::is_alias(const Log& log) const {
  const Followed* owner = log.listing.current ? table_.owner_of(log.listing.current->info.id) : nullptr;
  return owner != nullptr && !owner->record.is_ignored && owner->record.log != log.path;
}

// Another log's record may be older than this log's listing. A skipped file may have grown since, and a closed one may
// have been deleted, and its inode number used again.
bool Arrivals::is_outdated(const Followed& known, const Log& log, const Seen& seen) {
  if (known.file || known.record.log == log.path) return false;
  if (known.record.is_ignored && seen.info.size > std::max(known.info.size, known.record.content.place))
    return true;
  const Inode inode = compare_inodes(known.record, seen.info);
  if (inode != Inode::same_if_content_fits) return inode == Inode::other;
  return known.record.path != seen.path &&
         files_.info(known.record.path).value_or(FileInfo()).id != seen.info.id;
}

// One log judges each file: the one of that name, or else the one whose name is most like it.
bool Arrivals::belongs_to_other_log(const Log& log, const Seen& seen) {
  if (table_.logs().contains(lister_.path_as_other_log(log, seen))) return true;
  return std::ranges::any_of(table_.logs_above(log, seen.path), [&](const Log* other) {
    return other->path.size() > log.path.size() && other->was_looked_at && !is_alias(*other) &&
           folder_of(other->resolved) == folder_of(seen.path) &&
           name_of(other->resolved) == name_of(other->path);
  });
}

std::vector<Arrival> Arrivals::arrivals_of(const Log& log, Scope scope) {
  std::vector<Arrival> arrivals;
  if (is_alias(log)) return arrivals;
  bool has_truncated_file = false;
  std::vector<const Followed*> originals;
  for (const auto& each : log.files) {
    if (each->is_gone || each->record.is_ignored) continue;
    has_truncated_file = has_truncated_file || each->is_displaced;
    if (each->changed_in == look_.number || (each->is_lost() && !each->is_in_use(look_.now)))
      originals.push_back(each.get());
  }
  // A skipped file may be the copy that a lost record needs. A copy is also compared again while its original
  // has lines to ship from it, because the log may have been truncated and have got the same header again.
  const auto is_due = [&](const Followed& skipped) {
    if (skipped.has_outgrown_verdict() || (scope == Scope::lost_records && has_truncated_file)) return true;
    return std::ranges::any_of(originals, [&](const Followed* original) {
      // gunzip may have finished the file that it began while the record was still read from the archive.
      if (original->is_missing && original->record.path == skipped.record.path)
        return scope == Scope::lost_records;
      if (original->record.key != skipped.record.copy_of) return false;
      if (original->is_lost()) return scope == Scope::lost_records;
      return original->record.content.place < skipped.record.content.place;
    });
  };
  const auto consider = [&](const Seen& seen, bool is_current) {
    Followed* known = table_.owner_of(seen.info.id);
    if (known != nullptr && is_outdated(*known, log, seen))
      return (void)arrivals.push_back({.seen = seen, .is_current = is_current});
    if (known != nullptr &&
        !(known->record.is_ignored && (is_due(*known) || (is_current && scope == Scope::lost_records))))
      return;
    if (is_current ? seen.info.size == 0 && may_become_copy(log)
                   : seen.info.size == 0 || belongs_to_other_log(log, seen))
      return;
    arrivals.push_back({.seen = seen, .is_current = is_current, .skipped = known});
  };
  if (log.listing.current) consider(*log.listing.current, true);
  for (const Seen& seen : log.listing.rotated) consider(seen, false);
  return arrivals;
}

// A log such as app.1.log may get a copy of app.log as its new file.
bool Arrivals::may_become_copy(const Log& log) {
  return !log.is_named && log.was_looked_at && !table_.logs_above(log, log.path).empty();
}

// Several files may begin like the log, if somebody has copied it by hand too. The longest has all that it had.
bool Arrivals::continue_lost_records(Log& log, Need need) {
  std::vector<Log*> related = table_.logs_above(log, log.path);
  related.push_back(&log);
  const auto has_lost_record = [&] {
    return std::ranges::any_of(related, [](const Log* each) {
      return any_file(*each, [](const Followed& file) { return !file.record.is_ignored && file.is_lost(); });
    });
  };
  if (!has_lost_record()) return true;
  std::vector<Arrival> arrivals = arrivals_of(log, Scope::lost_records);
  // A later rotation may share the header, so a file that lacks lines goes first only if it is a known copy.
  const auto rank = [&](const Arrival& each) {
    const bool is_copy = each.skipped != nullptr && each.skipped->record.copy_of != copy_of_nothing &&
                         each.skipped->record.own_path.empty();
    return std::pair(need == Need::part && is_copy, each.seen.info.size);
  };
  std::ranges::stable_sort(arrivals, std::greater(), rank);
  return std::ranges::all_of(arrivals, [&](Arrival& each) {
    return !has_lost_record() || judge(log, each, Scope::lost_records, need);
  });
}

// A file without a copy that has lost only lines after its position goes on there, so that no line is repeated.
void Arrivals::keep_positions(Log& log) {
  for (const auto& each : log.files) {
    if (each->is_gone || !std::exchange(each->keeps_position, false)) continue;
    table_.say_lost(*each, "was truncated or rewritten");
    table_.touch(log.path);
    each->record.size = 0;
    each->examined = {};
    each->is_displaced = each->is_current = false;
    each->is_stale = true;
    table_.claim(*each);
  }
}

// The log's own file comes first, so that the others can be its copies, and so does a file such as app.1.log that has
// rotations itself. The others follow from the oldest.
bool Arrivals::welcome(Log& log) {
  std::vector<Arrival> arrivals = arrivals_of(log, Scope::all_records);
  std::set<std::string> with_rotations;
  for (const Arrival& each : arrivals) with_rotations.insert(each.seen.rotated_from);
  const auto rank = [&](const Arrival& each) {
    return std::tuple(!each.is_current, !with_rotations.contains(each.seen.path), each.seen.info.modified_ns);
  };
  std::ranges::sort(arrivals, [&](const Arrival& left, const Arrival& right) {
    return std::tuple(rank(left), right.seen.path) < std::tuple(rank(right), left.seen.path);
  });
  const std::uint32_t last_old_key = table_.last_key();
  if (std::ranges::all_of(arrivals, [&](Arrival& each) { return judge(log, each, Scope::all_records); }))
    return true;
  // A record of the log's new file would hide from the next look that the log was rotated.
  table_.erase_files(log, [&](const Followed& each) {
    return each.record.key > last_old_key && (each.is_stale || each.record.is_ignored);
  });
  return false;
}

void Arrivals::conclude(Log& log) {
  // These records move only now, when the others have found their files and times.
  const auto is_misplaced = [](const auto& each) { return each->may_be_misplaced; };
  for (auto next = std::ranges::find_if(log.files, is_misplaced); next != log.files.end();
       next = std::ranges::find_if(log.files, is_misplaced)) {
    Followed& each = **next;
    each.may_be_misplaced = false;
    // renamecopy makes its copy after the logger has begun the next file, so that file may well be older.
    table_.move_by_age(each, FileTable::Passing::only_rotated);
    put_before_own_log(log, each);
  }
  const bool has_writer =
      any_file(log, [](const Followed& each) { return each.is_last() && each.record.size > 0; });
  for (const auto& each : log.files) {
    FileRecord& record = each->record;
    if (!each->is_gone && !record.is_ignored) note_vacancy(log, *each);
    if (each->is_displaced && !each->is_gone) {
      table_.retire(*each, FileTable::Fate::deleted);
      table_.say_lost(*each, "was truncated or rewritten");
    }
    if (!each->is_gone && !each->is_stale) examiner_.note_examined(*each, has_writer);
    const bool was_current = each->is_current;
    each->is_current =
        !each->is_gone && each->is_listed && !record.is_ignored &&
        (is_current_by_name(record) || (log.listing.current && record.id == log.listing.current->info.id));
    // A logger that was idle in the middle of a line may still finish it after the rotation.
    if (was_current && !each->is_current) each->unchanged_since = look_.now;
    if (each->is_last()) note_target(log, *each);
  }
  const auto successors =
      std::ranges::find_if(log.files, [](const auto& each) { return follows_its_log(each->record); });
  const auto is_earlier = [](const auto& each) { return !each->is_last(); };
  if (!std::is_partitioned(log.files.begin(), successors, is_earlier)) {
    std::stable_partition(log.files.begin(), successors, is_earlier);
    table_.touch(log.path);
  }
  recovery_.close_gap(log);
  std::erase_if(log.undecided, [&](const auto& each) { return each.second.judged_in != look_.number; });
  log.was_looked_at = true;
}

void Arrivals::note_vacancy(const Log& log, Followed& each) {
  FileRecord& record = each.record;
  const auto has_name = [&](const Seen& seen) { return seen.path == record.path && seen.info.size > 0; };
  const bool is_vacant = each.is_lost() && is_at_own_path(record) &&
                         (record.was_vacated || std::ranges::none_of(log.listing.rotated, has_name));
  table_.update(record, &FileRecord::was_vacated, is_vacant);
}

void Arrivals::note_target(const Log& log, Followed& current) {
  if (log.resolved != current.record.log) table_.update(current.record, &FileRecord::target, log.resolved);
}

// ---- one file

// Returns false if the files have changed under the look, or if the verdict holds the log.
bool Arrivals::judge(Log& log, Arrival& arrival, Scope scope, Need need) {
  const Seen& seen = arrival.seen;
  const Followed* owner = table_.owner_of(seen.info.id);
  if (owner != nullptr && owner != arrival.skipped) {
    // Unless the claim is outdated, the file has got its verdict under another name.
    if (!is_outdated(*owner, log, seen)) return true;
    next_round_.push_back(&table_.logs().at(owner->record.log));
    return false;
  }
  FileRecord listed;
  listed.id = seen.info.id;
  listed.born_ns = seen.info.born_ns;
  FileInfo info;
  Result<Candidate> candidate =
      open_same(files_, seen.path, listed, &info).and_then([&](std::unique_ptr<OpenFile> file) {
        return Candidate::of(std::move(file), info);
      });
  // The skipped file may have been overwritten since the listing, or have lost its inode number to this one.
  if (candidate && arrival.skipped != nullptr &&
      !fits(candidate->file(), arrival.skipped->record.content).value_or(true))
    table_.retire(*std::exchange(arrival.skipped, nullptr), FileTable::Fate::deleted);
  Result<Facts> facts =
      candidate ? finder_.facts_of(log, arrival, *candidate, scope) : std::unexpected(candidate.error());
  if (!facts) {
    if (is_missing(facts.error()) || facts.error().code == std::errc::illegal_byte_sequence) return false;
    if (scope == Scope::all_records) leave_unreadable(log, arrival, facts.error());
    return true;
  }
  const Verdict verdict = classify(*facts);
  if (verdict.kind == Kind::hold_log) {
    explain(seen, verdict);
    leave_undecided(log, seen, info);
    return false;
  }
  if (scope == Scope::lost_records) {
    if (verdict.kind != Kind::continue_record) return true;
    // A file that differs after the position continues the record only if no copy does.
    if (!verdict.match->has_all() && (need == Need::all || verdict.match->had_name)) return true;
    // The stored rotations are searched first, because one of them may be the lost file itself.
    if (need == Need::all && may_be_other_log(*facts, *verdict.match)) return true;
  }
  reports_.on_problem(seen.path, {});
  explain(seen, verdict);
  if (verdict.kind == Kind::wait) {
    Undecided& file = leave_undecided(log, seen, info);
    file.may_have_rotated = facts->may_have_rotated;
    file.follows_log = facts->follows_log;
    return true;
  }
  log.undecided.erase(seen.info.id);
  const Result<void> done = carry_out(log, arrival, *candidate, *facts, verdict);
  if (!done) leave_unreadable(log, arrival, done.error());
  return true;
}

void Arrivals::explain(const Seen& seen, const Verdict& verdict) {
  constexpr std::array outcomes = {
      "continues a known file",  "is shipped", "is a log of its own", "is skipped", "waits",
      "waits, and holds its log"};
  reports_.debug(seen.path + " " + outcomes.at(std::to_underlying(verdict.kind)) + " (rule " +
                 std::string(verdict.rule.name) + ")");
}

Undecided& Arrivals::leave_undecided(Log& log, const Seen& seen, const FileInfo& info) {
  Undecided& file = log.undecided[info.id];
  if (file.judged_in == 0 || file.info.born_ns != info.born_ns)
    file = {seen.path, info, look_.now, look_.now};
  if (std::exchange(file.info, info) != info) file.unchanged_since = look_.now;
  file.path = seen.path;
  file.is_unreadable = false;
  file.judged_in = look_.number;
  return file;
}

// A file that cannot be read holds up no other one. It is judged later by what is true of the log now.
void Arrivals::leave_unreadable(Log& log, const Arrival& arrival, const Error& error) {
  reports_.on_problem(arrival.seen.path, "cannot be read: " + error.what);
  Undecided& file = leave_undecided(log, arrival.seen, arrival.seen.info);
  file.is_unreadable = true;
  if (!file.may_have_rotated && !arrival.is_current)
    file.may_have_rotated = files::may_have_rotated(log, arrival.seen);
}

Result<void> Arrivals::carry_out(Log& log, const Arrival& arrival, Candidate& candidate, const Facts& facts,
                                 const Verdict& verdict) {
  const std::uint32_t matched_key = verdict.match != nullptr ? verdict.match->key : copy_of_nothing;
  if (verdict.kind == Kind::continue_record || ships_rest_of_lost_file(verdict))
    return continue_record(*find_near(log, arrival.seen, matched_key), arrival, candidate, facts, verdict);
  if (verdict.kind == Kind::skip) {
    // The record of a skipped file at a log's name belongs to the log of which it is a copy.
    Log& owner =
        arrival.is_current ? table_.logs().at(find_near(log, arrival.seen, matched_key)->record.log) : log;
    skip(owner, arrival, candidate, facts, verdict);
    return {};
  }
  const bool is_own_log = verdict.kind == Kind::ship_as_own_log;
  const bool begins_at_end =
      from_end_ && lister_.is_new_to_patterns(log) && (arrival.is_current || !log.was_looked_at);
  const Result<Content> content =
      content_up_to(candidate.file(), begins_at_end ? candidate.data_bytes() : verdict.from);
  if (!content) return std::unexpected(content.error());
  announce_shipping(arrival);
  Log& owner =
      is_own_log ? *next_round_.emplace_back(&lister_.add_log(table_.logs(), arrival.own_path)) : log;
  Followed& added =
      table_.add_record(owner, is_own_log ? arrival.own_path : arrival.seen.path, candidate.info(), *content);
  if (begins_at_end && content->place > 0) {
    std::byte last{};
    const Result<std::size_t> read = candidate.file().read(content->place - 1, std::span(&last, 1));
    added.record.is_inside_line = read && *read == 1 && last != std::byte{'\n'};
  }
  FileRecord& record = added.record;
  // The file may be closed and compressed before the next round, and only its head recognizes it then.
  if (facts.name != Facts::Name::log) record.content.head = candidate.whole().head;
  if (arrival.live_log) {
    record.origin = arrival.live_log->origin;
    record.own_path = arrival.live_log->own_path;
    record.is_live = true;
    put_before_own_log(log, added);
  } else if (verdict.is_written_to) {
    record.origin = record.own_path = lister_.matching_path(log.path, arrival.seen);
    record.is_live = true;
    put_in_counted_order(log, added);
  } else if (!is_own_log && !is_link_to_rotation(log.path, log)) {
    record.own_path = arrival.own_path;
    record.is_live = facts.has_grown && !facts.was_skipped_after_rotation && !record.own_path.empty();
    // A file that is there at the first look might be another log, so it keeps its own name as the origin.
    if (!log.was_looked_at) record.origin = arrival.own_path;
  }
  adopt(added, candidate, facts.name != Facts::Name::rotation || verdict.is_written_to);
  return {};
}

Result<void> Arrivals::continue_record(Followed& lost, const Arrival& arrival, Candidate& candidate,
                                       const Facts& facts, const Verdict& verdict) {
  FileRecord& record = lost.record;
  const Match& match = *verdict.match;
  const std::uint64_t end = candidate.data_bytes();
  // A copy may be shorter than what was read from the log. Batches in doubt are read from it all the same.
  const std::uint64_t place = match.shared_bytes.value_or(std::min(record.content.place, end));
  const Result<Content> content = content_up_to(candidate.file(), place);
  if (!content) return std::unexpected(content.error());
  if (verdict.is_doubtful && place > 0 && !std::exchange(lost.was_announced, true)) {
    reports_.say(arrival.seen.path + " begins like the file that " + record.path + " was, so its first " +
                 std::to_string(place) + " bytes are skipped as shipped");
  }
  const std::uint64_t size = std::max(record.size, lost.examined.place);
  const std::uint64_t kept =
      match.relation == Relation::header ? record.content.place : std::max(end, record.content.place);
  if (size > kept && !lost.is_refused) {
    reports_.say(record.path + " had " + std::to_string(size - kept) + " bytes after byte " +
                 std::to_string(kept) + " that are not shipped, and its successor " + arrival.seen.path +
                 " lacks some or all of them: those are lost");
    table_.note_loss();
  }
  record.is_live = record.is_live || (match.had_name && match.is_at_own_path && end > match.size);
  if (arrival.skipped != nullptr) table_.drop(*arrival.skipped);
  table_.unclaim(lost);
  table_.close(lost);
  if (lost.is_displaced) lost.copied_in = look_.number;
  lost.is_displaced = lost.keeps_position = false;
  lost.is_current = lost.is_current && facts.name == Facts::Name::log;
  record.id = candidate.info().id;
  record.born_ns = candidate.info().born_ns;
  record.path = arrival.seen.path;
  // The record keeps what was seen, so that the loss is reported if this file goes before its examination.
  const Fingerprint head = record.content.head;
  record.content = *content;
  if (match.has_all() && end >= record.size) {
    record.content.head = head;
  } else {
    record.size = 0;
  }
  if (record.own_path.empty() && may_be_other_log(facts, match)) record.own_path = arrival.own_path;
  lost.info = candidate.info();
  if (!match.had_name) {
    // A copy has the time at which it was made. That tells something only if the record may have been a header.
    lost.may_be_misplaced = match.relation == Relation::longer;
    put_before_own_log(table_.logs().at(record.log), lost);
  }
  adopt(lost, candidate, facts.name == Facts::Name::log);
  table_.note_change(record);
  return {};
}

void Arrivals::skip(Log& log, const Arrival& arrival, const Candidate& candidate, const Facts& facts,
                    const Verdict& verdict) {
  const Content content = candidate.whole();
  Followed* skipped = arrival.skipped;
  if (skipped != nullptr && skipped->record.skip_reason != verdict.reason)
    table_.drop(*std::exchange(skipped, nullptr));
  if (skipped == nullptr) skipped = &table_.add_record(log, arrival.seen.path, candidate.info(), content);
  const FileRecord before = skipped->record;
  skipped->record.path = arrival.seen.path;
  skipped->record.content = content;
  skipped->record.is_ignored = true;
  skipped->record.skip_reason = verdict.reason;
  skipped->record.copy_of = verdict.match != nullptr ? verdict.match->key : copy_of_nothing;
  // What looks like a copy may be a rotation that has only its header so far, and whose logger is still at work.
  if (arrival.skipped == nullptr)
    skipped->record.is_live =
        verdict.reason == SkipReason::copy && verdict.match != nullptr && facts.may_have_rotated;
  if (facts.name != Facts::Name::rotation)
    skipped->record.own_path = arrival.is_current ? arrival.seen.path : arrival.own_path;
  if (skipped->record != before) table_.note_change(skipped->record);
  if (verdict.is_doubtful) doubtful_.push_back(lister_.describe_skipped(log, skipped->record, arrival.seen));
}

void Arrivals::announce_shipping(const Arrival& arrival) {
  if (arrival.skipped == nullptr) return;
  if (reports_.was_reported(arrival.seen.info.id, arrival.skipped->record.key))
    reports_.say(arrival.seen.path + " has new lines, and is shipped after all");
  table_.drop(*arrival.skipped);
}

// A file that a logger writes to is examined in another round, so that a listing follows the examination.
void Arrivals::adopt(Followed& each, Candidate& candidate, bool is_written_to) {
  table_.take_descriptor(each, candidate.release());
  each.gzip.reset();
  each.is_missing = false;
  each.is_listed = each.is_stale = true;
  each.beginning = candidate.beginning();
  each.examined = {};
  table_.claim(each);
  if (!is_written_to && examiner_.examine(each) && !each.is_stale && !each.is_displaced)
    examiner_.note_examined(each, false);
  table_.spare_descriptor(each);
}

Followed* Arrivals::find_near(Log& log, const Seen& seen, std::uint32_t key) {
  std::vector<Log*> related = table_.logs_above(log, seen.path);
  related.push_back(&log);
  for (const Log* each : related) {
    const auto found = std::ranges::find(each->files, key, [](const auto& file) { return file->record.key; });
    if (found != each->files.end()) return found->get();
  }
  BELLWETHER_ASSERT(false);
  return nullptr;
}

}  // namespace bellwether::producer::files

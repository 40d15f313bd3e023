#include "producer/files/evidence.hpp"

#include <utility>

namespace bellwether::producer::files {
namespace {

using Name = Facts::Name;
using Archive = Facts::Archive;
using Source = Match::Source;

bool is_lost(const Match& match) {
  return match.source == Source::truncated || match.source == Source::missing;
}

// gzip may already be compressing the log that gunzip has left, so that an archive is there again.
bool has_left_archive(const Facts& facts, const Match& match) {
  if (facts.archive == Archive::was_removed) return true;
  return facts.name == Name::log && facts.is_backdated && facts.archive != Archive::none &&
         match.relation == Relation::same;
}

// ---- how much a match proves

bool is_long(const Facts& facts, const Match& match) {
  if (is_lost(match) || match.is_unconfirmed_prefix()) return match.has_full_head;
  return (match.is_contained ? facts.data_bytes : match.shared_bytes.value_or(0)) >= head_bytes_max;
}

// Returns true if gunzip, `cp -p` or an editor seems to have brought the record's file back.
bool has_come_back(const Facts& facts, const Match& match) {
  if (match.had_name && has_left_archive(facts, match)) return true;
  if (facts.name == Name::log) return false;
  const bool is_restored = facts.archive != Archive::none || facts.is_backdated;
  if (is_restored && match.is_contained) return true;
  if (!match.has_all()) return false;
  if (match.had_name && match.source == Source::missing &&
      (match.relation == Relation::same || !facts.may_have_rotated))
    return true;
  // The record's file was compressed before it was shipped.
  const bool is_gone = match.source == Source::former || match.source == Source::missing;
  return match.is_namesake && is_gone && match.is_unfinished;
}

// Returns true if a rotation leaves such a copy of the record's file under such a name.
bool is_rotated_copy(const Facts& facts, const Match& match) {
  if (!match.is_namesake) return false;
  switch (match.source) {
    case Source::written:
      // copytruncate has not truncated the log yet, or the log has got the same header again.
      return match.is_contained ? !facts.predates_log : facts.name == Name::rotation;
    case Source::truncated:
      return true;
    case Source::copied:
      return match.is_contained;
    case Source::missing:
      // renamecopy has removed the log's former file.
      return facts.name != Name::log && (match.is_unfinished || match.was_log);
    case Source::rotated:
    case Source::former:
      // The file can be a new one with only the header, unless the log was not rotated.
      return facts.name != Name::log && match.is_contained && !facts.may_have_rotated;
  }
  return false;
}

// ---- whether the file takes the place of a lost one

// An editor or rsync has put a new file under the name of the record's file.
bool replaces_in_place(const Facts& facts, const Match& match) {
  // Without birth times, a removed file looks truncated once another one has its inode number.
  if (match.source != Source::missing) return facts.name != Name::log && match.relation == Relation::same;
  // An editor may have changed the lines after the position.
  if (facts.name == Name::log)
    return match.has_all() || (!match.is_open && match.shared_bytes >= head_bytes_max);
  if (match.relation == Relation::same) return true;
  // A rotation uses the name again, so a longer file counts only for a record that may be a log's.
  return match.relation == Relation::longer && match.is_at_own_path &&
         (facts.is_dated || !facts.may_have_rotated || match.has_full_head);
}

bool is_copy_of_missing(const Facts& facts, const Match& match) {
  if (facts.name == Name::log || match.is_open) return false;
  if (facts.skipped_as && !match.was_contained) return false;
  // An edited or decompressed rotation also begins like a log that had only its header.
  const bool is_old = facts.resembles_predecessor || facts.archive == Archive::is_known ||
                      (facts.archive == Archive::was_removed && facts.is_backdated);
  return match.relation == Relation::same || (match.relation == Relation::longer && !is_old);
}

// Lines that are written between the copy and the truncation are in no file afterwards. The producer may have
// seen and read them, so the copy can end early.
bool is_copy_of_truncated(const Facts& facts, const Match& match) {
  // A file that was skipped for another reason than being this log's copy needs more than the header.
  if (facts.skipped_as == SkipReason::replacement) return match.was_contained && match.has_all();
  // So does the file of another log, such as app.1.log.
  if (!match.was_contained && (facts.skipped_as || match.keeps_position || facts.name == Name::log))
    return match.has_all();
  return match.shared_bytes || match.is_contained;
}

bool is_successor(const Facts& facts, const Match& match) {
  if (!is_lost(match) || facts.skipped_as == SkipReason::older) return false;
  if (match.had_name) return replaces_in_place(facts, match);
  if (!match.is_namesake || match.relation == Relation::header) return false;
  // Only a log goes on growing, so a longer file just has the same header as a rotation.
  if (!match.was_log && match.relation != Relation::same) return false;
  return match.source == Source::missing ? is_copy_of_missing(facts, match)
                                         : is_copy_of_truncated(facts, match);
}

bool may_become_successor(const Facts& facts, const Match& match) {
  const bool has_lost_log = match.source == Source::missing && match.was_log && !match.is_open;
  const bool is_new_rotation = match.is_namesake && facts.name != Name::log && !facts.predates_log;
  return has_lost_log && is_new_rotation && match.relation == Relation::prefix &&
         (!facts.skipped_as || match.was_contained);
}

// ---- whether the file continues a known one

bool is_extended(const Facts& facts, const Match& match) {
  // A missed rotation begins like each finished file of its log that has only the header.
  const bool is_finished =
      match.source == Source::rotated || (match.source == Source::former && !match.is_unfinished);
  const bool is_fresh = !match.had_name && !facts.is_backdated && facts.archive == Archive::none;
  return match.has_all() && !(facts.may_have_rotated && is_finished && is_fresh);
}

bool is_unpacked(const Facts& facts, const Match& match) {
  if (!match.had_name || !match.shared_bytes) return false;
  if (has_left_archive(facts, match)) return true;
  return match.is_open && match.source == Source::missing && match.shared_bytes >= head_bytes_max;
}

// A header is contained in many files, but only the log itself is being copied. Otherwise more bytes win.
auto rank_of(const Match& match) {
  return std::pair(match.is_contained && match.is_namesake && match.source == Source::written,
                   match.shared_bytes);
}

}  // namespace

Strength strength_of(const Facts& facts, const Match& match) {
  if (is_long(facts, match) || match.was_contained) return Strength::certain;
  return has_come_back(facts, match) || is_rotated_copy(facts, match) ? Strength::expected : Strength::chance;
}

Evidence weigh(const Facts& facts) {
  Evidence found;
  for (const Match& match : facts.matches) {
    if (strength_of(facts, match) == Strength::chance) continue;
    const auto offer = [&](const Match*& best) {
      if (best == nullptr || rank_of(match) > rank_of(*best)) best = &match;
    };
    if (is_successor(facts, match)) offer(found.lost);
    if (may_become_successor(facts, match)) offer(found.lost_in_part);
    if (is_extended(facts, match)) offer(found.beginning);
    if (is_unpacked(facts, match)) offer(found.archived);
    if (match.is_contained) offer(found.original);
    if (match.is_contained && match.is_namesake && match.source != Source::former) offer(found.original_log);
    if (!match.is_unconfirmed_prefix()) continue;
    offer(found.longer_file);
    if (match.source == Source::truncated && match.was_log && match.is_namesake)
      offer(found.longer_truncated_log);
  }
  return found;
}

}  // namespace bellwether::producer::files

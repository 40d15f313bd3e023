#include "producer/files/identity.hpp"

#include <algorithm>

#include "producer/files/evidence.hpp"

namespace bellwether::producer::files {
namespace {

using Name = Facts::Name;
using Archive = Facts::Archive;
using Source = Match::Source;
using Kind = Verdict::Kind;

// ---- verdicts

Verdict ship(Rule rule) { return {.rule = rule, .kind = Kind::ship}; }
Verdict ship_after_log(Rule rule) { return {.rule = rule, .kind = Kind::ship, .is_written_to = true}; }
Verdict wait(Rule rule) { return {.rule = rule, .kind = Kind::wait}; }

Verdict ship_rest(Rule rule, const Match* match) {
  return {.rule = rule, .kind = Kind::ship, .match = match, .from = match->shared_bytes.value_or(0)};
}

Verdict continue_record(Rule rule, const Match* match, bool is_doubtful = false) {
  return {.rule = rule, .kind = Kind::continue_record, .match = match, .is_doubtful = is_doubtful};
}

Verdict skip(Rule rule, SkipReason reason, const Match* match = nullptr) {
  return {.rule = rule, .kind = Kind::skip, .match = match, .reason = reason};
}

Verdict skip_and_report_if(bool is_doubtful, Rule rule, SkipReason reason) {
  return {.rule = rule, .kind = Kind::skip, .reason = reason, .is_doubtful = is_doubtful};
}

// ---- terms of the rules

// A tool that copies or decompresses a file writes without such a pause, whereas a logger pauses.
constexpr std::chrono::seconds written_at_once_within{1};

bool may_be_unfinished(const Facts& facts) {
  return facts.quiet_for < written_at_once_within && facts.waiting_for < complete_after;
}

// A longer file may just have the same header, so it counts only for a moment.
bool may_be_own_archive(const Facts& facts) {
  return facts.data_bytes == 0 || std::ranges::any_of(facts.matches, [&](const Match& match) {
           return match.had_name && (facts.data_bytes <= match.size ||
                                     (match.shared_bytes && facts.waiting_for < written_at_once_within));
         });
}

// If the log may have been rotated, the name alone proves nothing: each rotation uses the numbers again, and a
// second one on the same day uses the date. An archive that is new in that case is logrotate's.
bool takes_former_name(const Facts& facts, const Evidence& evidence) {
  // A logger that counts upward may be compressing a file that the producer sees for the first time.
  if (facts.follows_log && facts.archive == Archive::is_new) return false;
  if (!facts.may_have_rotated) return facts.replaces_rotation || facts.archive != Archive::none;
  if (!facts.is_dated) return false;
  if (facts.archive == Archive::was_removed) return true;
  // gunzip sets the time last, so its unfinished file is recognized as the beginning of a known one.
  if (facts.archive == Archive::is_known)
    return facts.is_backdated || facts.resembles_predecessor || evidence.longer_file != nullptr;
  return facts.replaces_rotation && facts.resembles_predecessor;
}

// Returns true for a longer copy of the log, or of the file that had this name, unless that file was edited.
bool brings_new_lines(const Facts& facts, const Match* beginning) {
  if (facts.name != Name::ambiguous || beginning == nullptr) return false;
  const auto is_edited = [](const Match& match) { return match.had_name && !match.has_all(); };
  return (beginning->had_name || beginning->source == Source::written) &&
         std::ranges::none_of(facts.matches, is_edited);
}

// ---- the rules

// At the first look, nothing tells a rotation from another log, so the patterns choose.
Verdict classify_old_file(const Facts& facts) {
  // A logger that counts upward has gone on from app.log to app.log.1.
  if (facts.follows_log) return ship_after_log("old-next-file");
  // The user has asked for the files that were there before the producer.
  if (facts.is_matched) return ship("old-matched");
  // The log was rotated before the producer first saw it.
  return skip_and_report_if(facts.first_look == Facts::FirstLook::of_new_log, "old-unmatched",
                            SkipReason::older);
}

Verdict classify_successor(const Facts& facts, const Match* lost) {
  // An editor or rsync has replaced a file by one with the same lines.
  if (lost->had_name) return continue_record("replaced", lost, facts.name == Name::log);
  // logrotate has copied the log and truncated it.
  if (lost->source == Source::truncated) return continue_record("copytruncate", lost);
  // logrotate has copied the log's former file and removed it.
  return continue_record("renamecopy", lost);
}

Verdict classify_log(const Facts& facts, const Evidence& evidence) {
  // gunzip may still be writing the log out of its own archive.
  if (facts.archive == Archive::is_known && may_be_own_archive(facts) && may_be_unfinished(facts))
    return wait("log-being-unpacked");
  // A log such as app.1.log was overwritten with a copy of app.log.
  if (evidence.original_log != nullptr)
    return skip("copy-at-log-name", SkipReason::copy, evidence.original_log);
  // The log was compressed and decompressed.
  if (evidence.archived != nullptr) return ship_rest("log-unpacked", evidence.archived);
  // A logger has begun a new file.
  return ship("new-log");
}

// The file has nothing that `original` lacks.
Verdict classify_copy(const Facts& facts, const Match* original) {
  // A user has copied a file, or copytruncate has not truncated the log yet.
  if (!has_archive(facts) && facts.skipped_as != SkipReason::replacement) {
    Verdict verdict = skip("copy", SkipReason::copy, original);
    // The file's new lines cannot be compared with a truncated original.
    verdict.is_doubtful = facts.has_grown && original->source == Source::truncated && !original->shared_bytes;
    return verdict;
  }
  // gunzip may have written only the header that every file has.
  if (facts.name == Name::ambiguous && !facts.skipped_as && may_be_unfinished(facts))
    return wait("copy-being-unpacked");
  // A rotation that was shipped has come out of its archive.
  return skip("copy-unpacked", SkipReason::replacement, original);
}

// Returns nullopt unless the file seems to have old lines, although no record has all of them.
std::optional<Verdict> classify_old_lines(const Facts& facts, const Evidence& evidence) {
  // A file that was skipped has not changed. Only a copy that has lost its original is judged anew.
  if (facts.skipped_as && facts.skipped_as != SkipReason::copy && !facts.has_grown)
    return skip("still-skipped", *facts.skipped_as);
  // The producer has shipped lines that were written between the copy and the truncation.
  if (facts.name == Name::rotation && evidence.longer_truncated_log != nullptr)
    return skip_and_report_if(true, "short-copy", SkipReason::copy);
  if (facts.has_grown && facts.skipped_as == SkipReason::replacement) {
    // gunzip has paused, written the rest, and removed the archive.
    if (facts.archive == Archive::was_removed) return skip("grown-by-unpacking", SkipReason::replacement);
    // gunzip may have paused, and may yet remove the archive.
    if (has_archive(facts) && facts.waiting_for < complete_after) return wait("grown-beside-archive");
  }
  if (!facts.has_grown && takes_former_name(facts, evidence)) {
    // gunzip may still be writing, and the rest must not count as growth.
    if (facts.name == Name::ambiguous && has_archive(facts) && may_be_unfinished(facts))
      return wait("being-unpacked");
    const bool is_plain_edit = facts.name == Name::rotation && !facts.follows_log &&
                               !facts.may_have_rotated && !facts.is_second_rotation &&
                               evidence.beginning == nullptr;
    // A user has edited a finished rotation, or decompressed an archive.
    if (!brings_new_lines(facts, evidence.beginning))
      return skip_and_report_if(!is_plain_edit, "former-name", SkipReason::replacement);
  }
  // The log is a link, and had moved past this file before the producer followed it.
  if (facts.is_older_than_all_shipped && !facts.has_grown) return skip("before-link", SkipReason::older);
  return std::nullopt;
}

Verdict classify_new_lines(const Facts& facts, const Evidence& evidence) {
  const bool came_with_rotation = facts.has_grown ? facts.was_skipped_after_rotation : facts.may_have_rotated;
  const bool may_be_log =
      facts.name == Name::ambiguous || facts.follows_log || (facts.is_matched && facts.has_grown);
  const bool may_become_copy = evidence.longer_file != nullptr || facts.data_bytes == 0;
  // A tool may be in the middle of copying a file that is gone.
  if (may_be_log && !came_with_rotation && may_become_copy && facts.quiet_for < complete_after)
    return wait("may-become-copy");
  // A mirror or an archive has more of a file than the producer has seen.
  if (evidence.beginning != nullptr) return ship_rest("longer-copy", evidence.beginning);
  // A logger that counts upward has gone on from app.log to app.log.1.
  if (facts.follows_log) return ship_after_log("next-file");
  // The log was filled and rotated between two looks.
  if (came_with_rotation) return ship("missed-rotation");
  // The log is a link, and its logger has begun the next file.
  if (facts.name == Name::ambiguous && facts.is_behind_link) return ship("behind-link");
  // A new log with a long header looks like a copy of the former one, whose rotation then has that header too.
  const bool is_hidden_rotation = facts.is_log_continued && facts.predates_log && !facts.is_backdated &&
                                  std::ranges::contains(facts.matches, true, &Match::has_full_head);
  // Another logger writes to a name such as app.1.log.
  if (facts.name == Name::ambiguous && !is_hidden_rotation)
    return {.rule = "own-log", .kind = Kind::ship_as_own_log};
  // A logger writes to a file that was skipped.
  if (facts.has_grown) return facts.is_matched ? ship_after_log("grown") : ship("grown");
  const bool may_be_rotation = facts.is_beside_empty_log || facts.is_log_continued;
  // The log was empty or was replaced by an equal file, which can hide a rotation.
  if (may_be_rotation && !facts.is_backdated) return ship("possible-rotation");
  // rsync or `cp -p` has brought a rotation, and brings the new log later or writes it in place.
  if (facts.is_backdated && facts.is_newer_than_log) return ship("mirrored-rotation");
  // Somebody has put a file beside a log that was not rotated.
  return skip_and_report_if(may_be_rotation || facts.skipped_as || facts.is_second_rotation, "stray",
                            SkipReason::stray);
}

}  // namespace

Inode compare_inodes(const FileRecord& record, const FileInfo& info) {
  if (record.id.inode != info.id.inode) return Inode::other;
  if (record.born_ns == 0 || info.born_ns == 0) return Inode::same_if_content_fits;
  return record.born_ns == info.born_ns ? Inode::same : Inode::other;
}

Verdict classify(const Facts& facts) {
  if (facts.first_look != Facts::FirstLook::no && facts.name != Name::log) return classify_old_file(facts);
  const Evidence evidence = weigh(facts);
  if (evidence.lost != nullptr) return classify_successor(facts, evidence.lost);
  // renamecopy is still writing its copy, whose lines go before those of the new log.
  if (evidence.lost_in_part != nullptr && may_be_unfinished(facts))
    return {.rule = "renamecopy-unfinished", .kind = Kind::hold_log};
  if (facts.name == Name::log) return classify_log(facts, evidence);
  if (evidence.original != nullptr) return classify_copy(facts, evidence.original);
  if (const auto verdict = classify_old_lines(facts, evidence)) return *verdict;
  return classify_new_lines(facts, evidence);
}

}  // namespace bellwether::producer::files

#include "producer/files/identity.hpp"

#include <algorithm>
#include <utility>

namespace bellwether::producer::files {
namespace {

using Name = Facts::Name;
using Archive = Facts::Archive;
using Source = Match::Source;
using Kind = Verdict::Kind;

// A tool that copies or decompresses a file writes without such a pause, whereas a logger pauses.
constexpr std::chrono::seconds written_at_once_within{1};

bool may_be_unfinished(const Facts& facts) {
  return facts.quiet_for < written_at_once_within && facts.waiting_for < complete_after;
}

bool has_archive(const Facts& facts) {
  return facts.archive == Archive::is_new || facts.archive == Archive::is_known;
}

bool is_lost(const Match& match) {
  return match.source == Source::truncated || match.source == Source::missing;
}

bool is_long(const Facts& facts, const Match& match) {
  if (is_lost(match) || match.is_shorter) return match.has_full_head;
  return (match.is_contained ? facts.data_bytes : match.shared_bytes.value_or(0)) >= head_bytes_max;
}

// Rule 2. Logs share headers, and a nightly job can write the same few lines each night.
bool is_proof(const Facts& facts, const Match& match) {
  if (is_long(facts, match) || match.was_contained) return true;
  if (match.had_name && facts.archive == Archive::was_removed) return true;
  const bool is_restored = facts.archive != Archive::none || facts.is_backdated;
  if (is_restored && match.is_contained && facts.name != Name::log) return true;
  if (match.had_name && facts.name != Name::log && match.source == Source::missing &&
      match.end == Match::End::same && (facts.data_bytes == match.size || !facts.may_have_rotated))
    return true;
  if (!match.is_namesake) return false;
  // A file that was compressed before it was shipped has come back.
  if ((match.source == Source::former || match.source == Source::missing) && match.end == Match::End::same &&
      facts.name != Name::log && (match.is_unfinished || (is_restored && match.was_log)))
    return true;
  switch (match.source) {
    case Source::written:
      return match.is_contained ? !facts.predates_log : facts.name == Name::rotation;
    case Source::truncated:
      return true;
    case Source::copied:
      return match.is_contained;
    case Source::missing:
      return (match.is_unfinished || (match.was_log && !facts.predates_log)) && facts.name != Name::log;
    case Source::rotated:
    case Source::former:
      return match.is_contained && !facts.may_have_rotated && facts.name != Name::log;
  }
  return false;
}

// Returns the index of the proven match that shares the most bytes, among those that `is_wanted` accepts.
std::optional<std::size_t> best_match(const Facts& facts, const auto& is_wanted) {
  std::optional<std::size_t> best;
  for (std::size_t index = 0; index < facts.matches.size(); ++index) {
    const Match& match = facts.matches[index];
    if (!is_wanted(match) || !is_proof(facts, match)) continue;
    // A header is contained in many files, but only the log itself is being copied.
    const auto rank = [](const Match& each) {
      return std::pair(each.is_contained && each.is_namesake && each.source == Source::written,
                       each.shared_bytes);
    };
    if (!best || rank(match) > rank(facts.matches[*best])) best = index;
  }
  return best;
}

Verdict skip(SkipReason reason, std::optional<std::size_t> match = {}, bool is_doubtful = false) {
  return {.kind = Kind::skip, .match = match, .reason = reason, .is_doubtful = is_doubtful};
}

Verdict ship_rest(const Facts& facts, std::size_t match) {
  return {.kind = Kind::ship, .match = match, .from = facts.matches[match].shared_bytes.value_or(0)};
}

// Returns true if the file holds what the record's own file has lost.
bool is_successor(const Facts& facts, const Match& match) {
  if (!is_lost(match) || facts.skipped_as == SkipReason::older) return false;
  if (match.had_name) {
    if (match.source == Source::truncated) return false;
    // A rotation uses the name again, so a longer file then counts only for a record that may be a log's.
    if (facts.name != Name::log) {
      const bool may_be_longer =
          match.is_at_own_path && (facts.is_dated || !facts.may_have_rotated || match.has_full_head);
      return match.end == Match::End::same && (facts.data_bytes == match.size || may_be_longer);
    }
    // An editor may have changed the lines after the position.
    return match.end == Match::End::same || (!match.is_open && match.shared_bytes >= head_bytes_max);
  }
  if (!match.is_namesake || match.end == Match::End::differs) return false;
  // A file that was skipped for another reason needs more than the header.
  if (facts.skipped_as && !match.was_contained &&
      (facts.skipped_as == SkipReason::replacement || match.end != Match::End::same))
    return false;
  // Only a log goes on growing, so a longer file just has the same header as a rotation.
  if (!match.was_log && !match.was_contained && facts.data_bytes != match.size) return false;
  if (match.source == Source::missing) {
    // An edited or decompressed rotation also begins like a log that had only its header.
    const bool is_old = facts.resembles_predecessor || has_archive(facts) ||
                        (facts.archive == Archive::was_removed && facts.is_backdated);
    if (facts.data_bytes != match.size && is_old) return false;
    return match.end == Match::End::same && facts.name != Name::log && !match.is_open &&
           (!facts.skipped_as || match.was_contained);
  }
  // Lines that are written between the copy and the truncation are in no file afterwards. The producer may have
  // seen and read them, so the copy can end early.
  if (match.keeps_position) return match.end == Match::End::same || match.was_contained;
  return match.shared_bytes || match.is_contained;
}

// logrotate's renamecopy writes its copy after the log has gone, and the copy goes before the new log.
bool may_become_successor(const Facts& facts, const Match& match) {
  return match.source == Source::missing && match.was_log && !match.is_open && match.is_namesake &&
         match.end == Match::End::not_reached && facts.name != Name::log && !facts.predates_log &&
         (!facts.skipped_as || match.was_contained) && may_be_unfinished(facts);
}

// Rule 2, for a record whose own file is lost.
std::optional<Verdict> continue_lost_record(const Facts& facts) {
  if (const auto index = best_match(facts, [&](const Match& match) { return is_successor(facts, match); })) {
    const Match& match = facts.matches[*index];
    return Verdict{.kind = Kind::continue_record,
                   .match = index,
                   .is_doubtful = facts.name == Name::log && match.had_name};
  }
  if (best_match(facts, [&](const Match& match) { return may_become_successor(facts, match); }))
    return Verdict{.kind = Kind::hold_log};
  return std::nullopt;
}

// A file at a log's name starts at zero, unless it is a copy of another log or comes out of its own archive.
Verdict classify_log(const Facts& facts) {
  const auto copy = best_match(facts, [](const Match& match) {
    return match.is_namesake && match.is_contained && match.source != Source::former;
  });
  if (copy) return skip(SkipReason::copy, copy);
  // A longer file may just have the same header, so it waits only for a moment.
  const auto is_archived = [&](const Match& match) {
    return match.had_name && match.has_head &&
           (facts.data_bytes <= match.size ||
            (match.shared_bytes && facts.waiting_for < written_at_once_within));
  };
  if (facts.archive == Archive::is_known &&
      (facts.data_bytes == 0 || std::ranges::any_of(facts.matches, is_archived)) && may_be_unfinished(facts))
    return {.kind = Kind::wait};
  const auto archived = best_match(facts, [&](const Match& match) {
    return match.had_name && match.shared_bytes &&
           (facts.archive == Archive::was_removed ||
            (match.is_open && match.source == Source::missing && match.shared_bytes >= head_bytes_max));
  });
  return archived ? ship_rest(facts, *archived) : Verdict{.kind = Kind::ship};
}

// Rule 4. If the log may have been rotated, the name alone proves nothing: each rotation uses the numbers again,
// and a second one on the same day uses the date. An archive that is new in that case is logrotate's.
bool takes_former_name(const Facts& facts) {
  if (!facts.may_have_rotated) return facts.replaces_rotation || facts.archive != Archive::none;
  if (!facts.is_dated) return false;
  if (facts.archive == Archive::was_removed || (facts.archive == Archive::is_known && facts.is_backdated))
    return true;
  return facts.resembles_predecessor && (facts.replaces_rotation || facts.archive == Archive::is_known);
}

// Returns the verdict on a file that is no copy, if rule 4 has one.
std::optional<Verdict> skip_until_it_grows(const Facts& facts, const Match* rest) {
  if (facts.has_grown) {
    if (facts.skipped_as != SkipReason::replacement) return std::nullopt;
    // The growth was the rest of a decompression if the archive is removed after it.
    if (facts.archive == Archive::was_removed) return skip(SkipReason::replacement);
    if (has_archive(facts) && facts.waiting_for < complete_after) return Verdict{.kind = Kind::wait};
    return std::nullopt;
  }
  if (!takes_former_name(facts)) return std::nullopt;
  const bool is_edited = std::ranges::any_of(facts.matches, [](const Match& match) {
    return match.had_name && match.has_head && match.end != Match::End::same;
  });
  if (facts.name == Name::ambiguous && has_archive(facts) && may_be_unfinished(facts))
    return Verdict{.kind = Kind::wait};
  // A longer copy of the log, or of the file that had this name, has lines to ship.
  const bool is_longer_copy = rest != nullptr && (rest->had_name || rest->source == Source::written);
  if (facts.name == Name::ambiguous && is_longer_copy && !is_edited) return std::nullopt;
  return skip(SkipReason::replacement, {},
              facts.name == Name::ambiguous || facts.may_have_rotated || facts.is_second_rotation ||
                  facts.is_log_continued || rest != nullptr);
}

Verdict classify_beside_log(const Facts& facts) {
  if (const auto copy = best_match(facts, [](const Match& match) { return match.is_contained; })) {
    // The first bytes of a decompressed file can be a header that every file has.
    if (!has_archive(facts) && facts.skipped_as != SkipReason::replacement)
      return skip(SkipReason::copy, copy);
    if (facts.name == Name::ambiguous && !facts.skipped_as && may_be_unfinished(facts))
      return {.kind = Kind::wait};
    return skip(SkipReason::replacement, copy);
  }
  // Only a copy that has stopped being one is judged again without having grown.
  if (facts.skipped_as && !facts.has_grown && facts.skipped_as != SkipReason::copy)
    return skip(*facts.skipped_as);
  // A copy that ends before the position has nothing to ship, but only its head shows that it is one.
  const auto is_short_copy = [](const Match& match) {
    return match.source == Source::truncated && match.was_log && match.is_namesake && match.is_shorter;
  };
  if (facts.name == Name::rotation && best_match(facts, is_short_copy))
    return skip(SkipReason::copy, {}, true);
  const auto rest = best_match(facts, [&](const Match& match) {
    // A missed rotation begins like each file of its log that has only the header.
    const bool is_finished =
        match.source == Source::rotated || (match.source == Source::former && !match.is_unfinished);
    if (facts.may_have_rotated && is_finished && !match.had_name && !facts.is_backdated &&
        facts.archive == Archive::none)
      return false;
    return match.shared_bytes && match.end == Match::End::same;
  });
  if (const auto verdict = skip_until_it_grows(facts, rest ? &facts.matches[*rest] : nullptr))
    return *verdict;
  if (facts.is_behind_link && facts.is_older_than_all_shipped && !facts.has_grown)
    return skip(SkipReason::older);
  const bool is_missed_rotation = facts.has_grown ? facts.was_skipped_after_rotation : facts.may_have_rotated;
  if (facts.name == Name::ambiguous && !is_missed_rotation && facts.quiet_for < complete_after) {
    const bool may_become_copy =
        best_match(facts, [](const Match& match) { return match.is_shorter; }).has_value();
    if (may_become_copy || facts.data_bytes == 0) return {.kind = Kind::wait};
  }
  if (rest) return ship_rest(facts, *rest);
  if (is_missed_rotation) return {.kind = Kind::ship};
  if (facts.name == Name::ambiguous)
    return {.kind = facts.is_behind_link ? Kind::ship : Kind::ship_as_own_log};
  const bool may_be_rotation = facts.is_beside_empty_log || facts.is_log_continued;
  if (facts.has_grown || (may_be_rotation && !facts.is_backdated)) return {.kind = Kind::ship};
  return skip(SkipReason::stray, {}, may_be_rotation || facts.skipped_as || facts.is_second_rotation);
}

}  // namespace

Inode compare_inodes(const FileRecord& record, const FileInfo& info) {
  if (record.id.inode != info.id.inode) return Inode::other;
  if (record.born_ns == 0 || info.born_ns == 0) return Inode::same_if_content_fits;
  return record.born_ns == info.born_ns ? Inode::same : Inode::other;
}

Verdict classify(const Facts& facts) {
  // At the first look, nothing tells a rotation from another log, so the patterns choose.
  if (facts.first_look != Facts::FirstLook::no && facts.name != Name::log) {
    if (facts.is_matched) return {.kind = Kind::ship};
    return skip(SkipReason::older, {}, facts.first_look == Facts::FirstLook::of_new_log);
  }
  if (const auto verdict = continue_lost_record(facts)) return *verdict;
  return facts.name == Name::log ? classify_log(facts) : classify_beside_log(facts);
}

}  // namespace bellwether::producer::files

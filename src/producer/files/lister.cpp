#include "producer/files/lister.hpp"

#include <algorithm>
#include <set>
#include <utility>

#include "producer/files/patterns.hpp"
#include "producer/files/rotated_names.hpp"

namespace bellwether::producer::files {
namespace {

constexpr int listings_max = 10;

// An empty file beside a log gets no verdict, so its first bytes count like a new name.
bool is_same(const Seen& left, const Seen& right) {
  return left.path == right.path && left.info.id == right.info.id &&
         left.info.born_ns == right.info.born_ns && (left.info.size == 0) == (right.info.size == 0);
}

bool is_same(const Listing& left, const Listing& right) {
  if (left.current.has_value() != right.current.has_value() || left.vanished != right.vanished) return false;
  if (left.current && !is_same(*left.current, *right.current)) return false;
  return std::ranges::equal(left.rotated, right.rotated,
                            [](const Seen& one, const Seen& other) { return is_same(one, other); });
}

}  // namespace

bool is_named_by(const std::vector<std::string>& patterns, const std::string& path) {
  return std::ranges::any_of(
      patterns, [&](const std::string& pattern) { return pattern == path || fits_pattern(pattern, path); });
}

bool is_link_to_rotation(const std::string& path, const Log& log) {
  return log.resolved != path &&
         std::ranges::count(names_before_rotation(name_of(log.resolved)), name_of(path)) > 0;
}

Lister::Lister(FileSystem& files, std::vector<std::string> patterns, std::vector<std::string> known_patterns,
               FileReports& reports, Archives& archives)
    : files_(files),
      patterns_(std::move(patterns)),
      known_patterns_(std::move(known_patterns)),
      reports_(reports),
      archives_(archives) {
  std::ranges::sort(known_patterns_);
}

std::vector<std::string> Lister::find_new_logs(const FollowedLogs& logs) {
  std::set<std::string> found;
  left_out_.clear();
  for (const std::string& pattern : patterns_) {
    const bool is_literal = !has_wildcard(pattern);
    const std::vector<std::string> paths = files_.matches(pattern);
    if (paths.empty() && !has_looked_) say_unmatched(pattern);
    const std::set<std::string> all(paths.begin(), paths.end());
    const auto is_log = [&](const std::string& path) {
      return all.contains(path) || logs.contains(path) || found.contains(path);
    };
    for (const std::string& path : paths) {
      if (logs.contains(path)) continue;
      // `app*` names app.log.1, too, which belongs to app.log.
      if (is_literal || (!is_compressed(path) && std::ranges::none_of(paths_before_rotation(path), is_log))) {
        found.insert(path);
      } else {
        left_out_.push_back(path);
      }
    }
  }
  has_looked_ = true;
  return {found.begin(), found.end()};
}

Log& Lister::add_log(FollowedLogs& logs, const std::string& path) const {
  Log& log = logs[path];
  log.path = path;
  // A log whose path was already a known pattern has appeared since the last look.
  log.was_looked_at = std::ranges::binary_search(known_patterns_, path);
  log.is_named = std::ranges::contains(patterns_, path);
  return log;
}

bool Lister::learn_patterns() {
  if (std::exchange(knows_patterns_, true)) return false;
  std::set<std::string> all(known_patterns_.begin(), known_patterns_.end());
  all.insert(patterns_.begin(), patterns_.end());
  const bool has_new = all.size() > known_patterns_.size();
  known_patterns_.assign(all.begin(), all.end());
  return has_new;
}

// A folder may well be empty for a while, so this is no failure. But the pattern may also be misspelt.
void Lister::say_unmatched(const std::string& pattern) {
  const bool has_braces = pattern.find('{') != std::string::npos;
  reports_.say(pattern + " matches no file at present" +
               (has_braces ? "; braces are not expanded, so give each alternative a --file of its own" : ""));
}

std::vector<Skipped> Lister::unlisted(const FollowedLogs& logs) {
  std::vector<Skipped> skipped;
  const auto is_log = [&](const std::string& path) { return logs.contains(path); };
  for (const std::string& path : left_out_) {
    const bool is_archive = is_compressed(path);
    if (is_log(path) || (!is_archive && std::ranges::any_of(paths_before_rotation(path), is_log))) continue;
    const Result<FileInfo> info = files_.info(path);
    if (!info || !info->not_a_file.empty()) continue;
    skipped.push_back(
        {info->id, path, is_archive ? "it is compressed" : "it is named like a rotation of a rotated file"});
  }
  return skipped;
}

// Names change while they are read, so what they say counts when a second look at them finds the same.
void Lister::list(const std::vector<Log*>& logs) {
  for (int listings = 0; listings < listings_max && !logs.empty(); ++listings) {
    bool has_changed = false;
    rotated_names_.clear();
    for (Log* log : logs) {
      Listing now = listing_of(*log);
      has_changed = has_changed || !is_same(now, log->listing);
      log->listing = std::move(now);
    }
    if (!has_changed) return;
  }
}

std::vector<Log*> Lister::list_again(const std::vector<Log*>& logs) {
  std::vector<Log*> changed;
  rotated_names_.clear();
  for (Log* log : logs) {
    Listing now = listing_of(*log);
    if (is_same(now, log->listing)) continue;
    log->listing = std::move(now);
    changed.push_back(log);
  }
  list(changed);
  return changed;
}

Listing Lister::listing_of(Log& log) {
  const std::string& path = log.path;
  Listing listing;
  const Result<FileInfo> current = files_.info(path);
  if (current && current->not_a_file.empty()) listing.current = Seen{path, *current};
  if (current && !current->not_a_file.empty() && log.is_named)
    reports_.on_problem(path, "is " + current->not_a_file + ", and no file");
  if (!current && !is_missing(current.error()))
    reports_.on_problem(path, "cannot be read: " + current.error().what);
  if (!current && is_missing(current.error()) && log.files.empty())
    reports_.on_problem(path, "does not exist; it is shipped as soon as it appears");
  const bool is_same_file =
      listing.current && log.listing.current && is_same(*listing.current, *log.listing.current);
  if (log.resolved.empty() || (listing.current && !is_same_file)) log.resolved = files_.resolved(path);
  listing.rotated = rotations_of(log.resolved, log, listing.vanished);
  // Matching files beside a link are no logs of their own, so the link's log has to list them.
  if (log.resolved != path) {
    std::set<FileId> listed;
    if (listing.current) listed.insert(listing.current->info.id);
    for (const Seen& seen : listing.rotated) listed.insert(seen.info.id);
    for (Seen& seen : rotations_of(path, log, listing.vanished)) {
      if (!listed.contains(seen.info.id) && is_named_by(patterns_, seen.path))
        listing.rotated.push_back(std::move(seen));
    }
  }
  for (const auto& each : log.files) {
    if (!each->is_gone) list_former_target(each->record, log, listing);
  }
  return listing;
}

// A rotated file that a pattern matches may be a log, so its own rotations are listed too.
std::vector<Seen> Lister::rotations_of(const std::string& path, const Log& log,
                                       std::vector<std::string>& vanished) {
  std::vector<Seen> found;
  const std::string folder = folder_of(path);
  const auto is_matched = [&](const std::string& name) {
    return is_named_by(patterns_, in_folder(folder, name)) ||
           is_named_by(patterns_, in_folder(folder_of(log.path), name));
  };
  for (auto [other, end] = rotated_names_in(folder).equal_range(name_of(path)); other != end; ++other) {
    const auto& [name, rotated_from] = other->second;
    if (!rotated_from.empty() && !is_matched(rotated_from)) continue;
    const std::string other_path = in_folder(folder, name);
    const Result<FileInfo> info = files_.info(other_path);
    if (!info) vanished.push_back(name);
    if (info && info->not_a_file.empty())
      found.push_back({other_path, *info, rotated_from.empty() ? "" : in_folder(folder, rotated_from)});
  }
  return found;
}

void Lister::list_former_target(const FileRecord& record, const Log& log, Listing& listing) {
  if (record.target.empty()) return;
  const auto is_it = [&](const Seen& seen) { return seen.info.id == record.id; };
  if (listing.current && (is_it(*listing.current) || record.target == log.resolved)) return;
  if (std::ranges::any_of(listing.rotated, is_it)) return;
  const Result<FileInfo> info = files_.info(record.target);
  if (info && info->not_a_file.empty() && compare_inodes(record, *info) != Inode::other)
    listing.rotated.push_back({record.target, *info});
}

const Lister::RotatedNames& Lister::rotated_names_in(const std::string& folder) {
  const auto [place, is_new] = rotated_names_.try_emplace(folder);
  if (!is_new) return place->second;
  std::set<std::string> archives;
  for (const std::string& name : files_.names_in(folder)) {
    if (is_compressed(name)) {
      archives.insert(in_folder(folder, name.substr(0, name.rfind('.'))));
      continue;
    }
    const std::vector<std::string> logs = names_before_rotation(name);
    for (const std::string& log : logs) {
      place->second.emplace(log, RotatedName{name, {}});
      for (std::string& above : names_before_rotation(log)) {
        if (has_same_extension(log, above) && std::ranges::find(logs, above) == logs.end())
          place->second.emplace(std::move(above), RotatedName{name, log});
      }
    }
  }
  archives_.on_listed(folder, std::move(archives));
  return place->second;
}

// Rotated files are listed under their resolved paths, whereas a pattern may lead through a link to a folder.
std::string Lister::matching_path(const std::string& path, const Seen& seen) {
  if (is_named_by(patterns_, seen.path)) return seen.path;
  const std::string beside = in_folder(folder_of(path), name_of(seen.path));
  if (beside == seen.path || !is_named_by(patterns_, beside)) return {};
  const Result<FileInfo> info = files_.info(beside);
  return info && info->id == seen.info.id ? beside : std::string();
}

std::string Lister::path_as_other_log(const Log& log, const Seen& seen) {
  if (!has_same_extension(seen.path, log.path) && !is_link_to_rotation(log.path, log)) return {};
  return matching_path(log.path, seen);
}

Skipped Lister::describe_skipped(const Log& log, const FileRecord& record, const Seen& seen) {
  std::string reason;
  switch (record.skip_reason) {
    case SkipReason::unknown:
      reason = "an earlier release has taken it for a copy or an old rotation of " + log.path;
      break;
    case SkipReason::older:
      reason = "it is older than the shipped files of " + log.path;
      break;
    case SkipReason::copy:
      reason = "it is taken for a copy of " + log.path;
      break;
    case SkipReason::replacement:
      reason = "it has the name of an archive or of a finished rotation of " + log.path;
      break;
    case SkipReason::stray:
      reason = "it has appeared without a rotation of " + log.path;
      break;
  }
  const std::string matching = matching_path(log.path, seen);
  if (!matching.empty()) reason += "; it is shipped if it gets new lines";
  return {record.id, matching.empty() ? seen.path : matching, reason, record.key};
}

}  // namespace bellwether::producer::files

#include "producer/files/lister.hpp"

#include <algorithm>
#include <set>
#include <utility>

#include "producer/files/patterns.hpp"
#include "producer/files/rotated_names.hpp"

namespace bellwether::producer::files {
namespace {

constexpr int listings_max = 10;

bool is_same(const Seen& left, const Seen& right) {
  return left.path == right.path && left.info.id == right.info.id;
}

bool is_same(const Listing& left, const Listing& right) {
  if (left.current.has_value() != right.current.has_value()) return false;
  if (left.current && !is_same(*left.current, *right.current)) return false;
  return std::ranges::equal(left.rotated, right.rotated,
                            [](const Seen& one, const Seen& other) { return is_same(one, other); });
}

std::pair<std::string, std::string> split(const std::string& path) {
  const auto slash = path.rfind('/');
  if (slash == std::string::npos) return {".", path};
  return {slash == 0 ? "/" : path.substr(0, slash), path.substr(slash + 1)};
}

std::string in_folder(const std::string& folder, const std::string& name) {
  return folder == "/" ? folder + name : folder + "/" + name;
}

}  // namespace

bool is_named_by(const std::vector<std::string>& patterns, const std::string& path) {
  return std::ranges::any_of(
      patterns, [&](const std::string& pattern) { return pattern == path || fits_pattern(pattern, path); });
}

bool is_link_to_rotation(const std::string& path, const Log& log) {
  return log.resolved != path &&
         std::ranges::count(names_before_rotation(split(log.resolved).second), split(path).second) > 0;
}

std::vector<std::string> Lister::paths_before_rotation(const std::string& path) {
  const auto [folder, name] = split(path);
  std::vector<std::string> paths = names_before_rotation(name);
  for (std::string& each : paths) each = in_folder(folder, each);
  return paths;
}

std::vector<std::string> Lister::find_new_logs(const FollowedLogs& logs) {
  std::set<std::string> found;
  left_out_.clear();
  former_archives_ = std::exchange(archives_, {});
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

// A folder may well be empty for a while, so this is no failure. But the pattern may also be misspelt.
void Lister::say_unmatched(const std::string& pattern) {
  const bool has_braces = pattern.find('{') != std::string::npos;
  say_(pattern + " matches no file at present" +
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
void Lister::list_all(FollowedLogs& logs) {
  for (int listings = 0; listings < listings_max; ++listings) {
    bool has_changed = false;
    rotated_names_.clear();
    for (auto& [path, log] : logs) {
      Listing now = list(path, log);
      has_changed = has_changed || !is_same(now, log.listing);
      log.listing = std::move(now);
    }
    if (!has_changed) return;
  }
}

Listing Lister::list(const std::string& path, Log& log) {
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
  listing.rotated = rotations_of(log.resolved);
  // Matching files beside a link are no logs of their own, so the link's log has to list them.
  if (log.resolved != path) {
    std::set<FileId> listed;
    if (listing.current) listed.insert(listing.current->info.id);
    for (const Seen& seen : listing.rotated) listed.insert(seen.info.id);
    for (Seen& seen : rotations_of(path)) {
      if (!listed.contains(seen.info.id) && is_named_by(patterns_, seen.path))
        listing.rotated.push_back(std::move(seen));
    }
  }
  for (const auto& each : log.files) {
    if (!each->is_gone) list_former_target(each->record, log, listing);
  }
  return listing;
}

std::vector<Seen> Lister::rotations_of(const std::string& path) {
  std::vector<Seen> found;
  const auto [folder, name] = split(path);
  const auto& rotated = rotated_names_in(folder);
  for (auto [other, end] = rotated.equal_range(name); other != end; ++other) {
    const std::string other_path = in_folder(folder, other->second);
    const Result<FileInfo> info = files_.info(other_path);
    if (info && info->not_a_file.empty()) found.push_back({other_path, *info});
  }
  return found;
}

// Only the inode is compared, because the device may have another number after a restart of the machine.
void Lister::list_former_target(const FileRecord& record, const Log& log, Listing& listing) {
  if (record.target.empty()) return;
  const auto is_it = [&](const Seen& seen) { return seen.info.id == record.id; };
  if (listing.current && (is_it(*listing.current) || record.target == log.resolved)) return;
  if (std::ranges::any_of(listing.rotated, is_it)) return;
  const Result<FileInfo> info = files_.info(record.target);
  if (info && info->not_a_file.empty() && info->id.inode == record.id.inode)
    listing.rotated.push_back({record.target, *info});
}

const std::multimap<std::string, std::string>& Lister::rotated_names_in(const std::string& folder) {
  const auto [place, is_new] = rotated_names_.try_emplace(folder);
  if (!is_new) return place->second;
  for (const std::string& name : files_.names_in(folder)) {
    if (is_compressed(name)) {
      archives_.insert(in_folder(folder, name.substr(0, name.rfind('.'))));
      continue;
    }
    for (std::string& log : names_before_rotation(name)) place->second.emplace(std::move(log), name);
  }
  return place->second;
}

bool Lister::has_had_archive(const std::string& path) const {
  return archives_.contains(path) || former_archives_.contains(path);
}

// Rotated files are listed under their resolved paths, whereas a pattern may lead through a link to a folder.
std::string Lister::matching_path(const std::string& path, const Seen& seen) {
  if (is_named_by(patterns_, seen.path)) return seen.path;
  const std::string beside = in_folder(split(path).first, split(seen.path).second);
  if (beside == seen.path || !is_named_by(patterns_, beside)) return {};
  const Result<FileInfo> info = files_.info(beside);
  return info && info->id == seen.info.id ? beside : std::string();
}

}  // namespace bellwether::producer::files

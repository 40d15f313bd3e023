#include "producer/files/archives.hpp"

#include <algorithm>
#include <filesystem>

#include "producer/files/patterns.hpp"
#include "producer/files/rotated_names.hpp"

namespace bellwether::producer::files {
namespace {

// A look finds new logs before it lists their folders, so it may see an archive go and miss the new file.
constexpr int looks_missing_max = 2;

}  // namespace

// Folders are listed under their resolved paths, so only the last part of a pattern is compared.
Archives::Archives(const std::vector<std::string>& patterns, const std::set<std::string>& saved) {
  for (const std::string& pattern : patterns) name_patterns_.push_back(name_of(pattern));
  for (const std::string& path : saved) known_[path].is_saved = true;
}

void Archives::end_look(const std::set<std::string>& undecided) {
  for (auto& [path, known] : known_) known.looks_missing += 1;
  for (const auto& [folder, paths] : listed_) {
    for (const std::string& path : paths) {
      const auto [entry, is_new] = known_.try_emplace(path);
      entry->second.looks_missing = 0;
      if (!is_new) continue;
      entry->second.is_saved = std::ranges::any_of(
          name_patterns_, [&](const std::string& pattern) { return fits_pattern(pattern, name_of(path)); });
      if (entry->second.is_saved) changes_.insert(path);
    }
  }
  std::erase_if(known_, [&](const auto& each) {
    const auto& [path, known] = each;
    const bool is_forgotten = known.looks_missing >= looks_missing_max && !undecided.contains(path);
    if (is_forgotten && known.is_saved) changes_.insert(path);
    return is_forgotten;
  });
}

Facts::Archive Archives::find(const std::string& path) const {
  const auto folder = listed_.find(folder_of(path));
  const bool is_there = folder != listed_.end() && folder->second.contains(path);
  if (known_.contains(path)) return is_there ? Facts::Archive::is_known : Facts::Archive::was_removed;
  return is_there ? Facts::Archive::is_new : Facts::Archive::none;
}

bool Archives::has_rotation_of(const std::string& path) const {
  const auto folder = listed_.find(folder_of(path));
  if (folder == listed_.end()) return false;
  const std::set<std::string>& paths = folder->second;
  // The mark of a rotation follows either the whole name or the name without its extension.
  for (const std::string& stem : {path, std::filesystem::path(path).replace_extension().string()}) {
    for (const char separator : {'-', '.', '_'}) {
      const auto next = paths.lower_bound(stem + separator + '0');
      if (next != paths.end() && std::ranges::contains(paths_before_rotation(*next), path)) return true;
    }
  }
  return false;
}

std::set<std::string> Archives::saved() const {
  std::set<std::string> paths;
  for (const auto& [path, known] : known_) {
    if (known.is_saved) paths.insert(paths.end(), path);
  }
  return paths;
}

bool Archives::is_saved(const std::string& path) const {
  const auto found = known_.find(path);
  return found != known_.end() && found->second.is_saved;
}

}  // namespace bellwether::producer::files

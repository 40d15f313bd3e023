// producer/files/archives.hpp: remembers the names of the compressed files beside the logs. A file that appears
// under such a name without its last extension comes from a tool such as gunzip, which may run between two starts.
// Bounds:  a name is forgotten two looks after its archive has gone.
// Threads: one.
#pragma once

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "producer/files/identity.hpp"

namespace bellwether::producer::files {

// All paths are those of the decompressed files.
class Archives {
 public:
  // `saved` are the names in the state. Only names that a pattern may match are saved.
  Archives(const std::vector<std::string>& patterns, const std::set<std::string>& saved);

  void begin_look() { listed_.clear(); }
  // Takes all archives in the folder, in place of an earlier listing.
  void on_listed(const std::string& folder, std::set<std::string> paths) {
    listed_[folder] = std::move(paths);
  }
  // The names in `undecided` stay as they are, because a file of that name waits for its verdict.
  void end_look(const std::set<std::string>& undecided);

  Facts::Archive find(const std::string& path) const;
  // Returns true if a rotation of this file is compressed, as worker.1.log.1.gz is.
  bool has_rotation_of(const std::string& path) const;

  std::set<std::string> saved() const;
  bool is_saved(const std::string& path) const;
  bool has_changes() const { return !changes_.empty(); }
  // Returns the names that the state has gained or lost since the previous call.
  std::set<std::string> take_changes() { return std::exchange(changes_, {}); }

 private:
  struct Known {
    bool is_saved = false;
    int looks_missing = 0;
  };

  std::vector<std::string> name_patterns_;
  // The keys are folders.
  std::map<std::string, std::set<std::string>> listed_;
  std::map<std::string, Known> known_;
  std::set<std::string> changes_;
};

}  // namespace bellwether::producer::files

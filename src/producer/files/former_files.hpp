// producer/files/former_files.hpp: remembers the files that have disappeared. A missing file may be on a volume
// that is mounted late, and must then resume at its position. A deleted file may come back as a copy, for
// example from gunzip, and is then recognized by its fingerprints.
// Bounds:  the caller sets a limit with trim().
// Threads: one.
#pragma once

#include <cstdint>
#include <list>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "producer/files/state.hpp"

namespace bellwether::producer::files {

// The record of a file that is known to be deleted has no id.
inline bool may_return(const FileRecord& record) { return record.id != FileId(); }

class FormerFiles {
 public:
  // Replaces a record with the same key.
  void add(FileRecord record);
  void erase(std::uint32_t key);
  // Drops the oldest records above the limit.
  void trim(std::size_t records_max);

  // The oldest record comes first.
  const std::list<FileRecord>& records() const { return records_; }
  const FileRecord* find(std::uint32_t key) const;
  // Returns the records of a log, or those that last had a path, from the oldest.
  std::vector<const FileRecord*> of_log(const std::string& log) const { return find_all(by_log_, log); }
  std::vector<const FileRecord*> at_path(const std::string& path) const { return find_all(by_path_, path); }
  // Returns the files that may return with this inode number.
  std::vector<const FileRecord*> with_inode(std::uint64_t inode) const;

  // Returns the keys that were added or erased since the previous call, so that a save need not compare records.
  std::set<std::uint32_t> take_changes() { return std::exchange(changes_, {}); }

 private:
  // Each key has a path and the number of an add().
  using Index = std::map<std::pair<std::string, std::uint64_t>, const FileRecord*>;
  struct Place {
    std::list<FileRecord>::iterator record;
    std::uint64_t number = 0;
  };
  static std::vector<const FileRecord*> find_all(const Index& index, const std::string& path);

  std::list<FileRecord> records_;
  std::uint64_t adds_ = 0;
  Index by_log_;
  Index by_path_;
  std::map<std::uint32_t, Place> by_key_;
  // Each pair has an inode number and a key.
  std::set<std::pair<std::uint64_t, std::uint32_t>> inodes_;
  std::set<std::uint32_t> changes_;
};

}  // namespace bellwether::producer::files

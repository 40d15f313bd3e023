// producer/files/rotation_search.hpp: looks among the stored rotations of one log for the files that its lost
// records describe, and for the rotations that came after them. It changes nothing, and Recovery acts on its result.
//
// A lost file is found by its content. A later rotation has no record, so four things must hold for it: it is named
// like a rotation of the log, a known file of the log is or was in its folder, it was written after the producer last
// saw the log, and no known file has its content.
//
// Errors:  a file that cannot be read is listed in the result.
// Threads: one.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "producer/files/file_table.hpp"
#include "producer/files/stored_rotations.hpp"

namespace bellwether::producer::files {

class RotationSearch {
 public:
  struct Find {
    StoredFile* file = nullptr;
    // The file is this record's, or else a later rotation.
    Followed* lost = nullptr;
    // The record is empty, or other rotations also begin with all that it describes, so the file may be a later one.
    bool had_only_header = false;
    // A later rotation is read from here.
    Content content{};
    bool is_inside_line = false;
  };
  struct Unreadable {
    std::string path;
    Error error;
  };

  RotationSearch(FileSystem& files, FileTable& table, const std::vector<std::string>& patterns, Log& log)
      : files_(files), table_(table), patterns_(patterns), log_(log) {}

  // `paths` come from StoredNames.
  void run(std::vector<std::string> paths);
  // Returns true if the files are still as the search has found them. Otherwise a rotation is in progress.
  bool is_current(const std::vector<std::string>& paths);
  void drop_later_rotations(const std::set<FileId>& ids);

  Log& log() const { return log_; }
  // The later rotations follow the lost files, from the oldest.
  const std::vector<Find>& finds() const { return finds_; }
  const std::vector<Unreadable>& unreadable() const { return unreadable_; }

 private:
  struct Entry {
    StoredFile file;
    // The name and the folder are those of a rotation of this log.
    bool is_rotation = false;
    // The file has a record, was found for one, or cannot be used.
    bool is_taken = false;
    bool is_of_record = false;
    // The uncompressed file is beside the log too, so gzip or gunzip is at work.
    bool is_in_transit = false;
  };

  bool has_only_header(const Followed& lost, const StoredFile& file);
  void list();
  bool is_in_own_folder(const Entry& entry) const;
  bool is_of_other_log(const std::string& plain_path) const;
  bool may_be_of_open_file(const Entry& entry) const;
  bool succeeds(Entry& entry, const Result<void>& result);
  bool has(Entry& entry, const Content& content);
  bool is_written_since(Entry& entry, std::int64_t time_ns);
  std::vector<const FileRecord*> all_records() const;
  Entry* find_file_of(const Followed& lost);
  Entry* find_short_copy_of(const Followed& lost);
  Entry* find_longest_version(Entry* entry);
  void find_later_rotations(std::int64_t since_ns);
  Find find_unshipped_part(Entry& entry);
  bool is_named_as_older(const Entry& entry, std::int64_t since_ns) const;
  bool may_be_short_copy(const Entry& entry) const;
  bool is_twin(const FileRecord& record, const Entry& entry);
  bool is_known(Entry& entry, const FileRecord* lost = nullptr);
  bool is_in(const Seen& seen, const StoredFile& file);
  bool is_in_listed_rotation(const StoredFile& file);
  bool is_in_open_file(const StoredFile& file);

  FileSystem& files_;
  FileTable& table_;
  const std::vector<std::string>& patterns_;
  Log& log_;
  std::vector<std::string> paths_;
  std::vector<Entry> entries_;
  // A known file of the log is or was in each of these folders.
  std::set<std::string> own_folders_;
  std::vector<Find> finds_;
  std::vector<Unreadable> unreadable_;
  bool has_met_change_ = false;
};

}  // namespace bellwether::producer::files

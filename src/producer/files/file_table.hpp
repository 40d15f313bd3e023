// producer/files/file_table.hpp: owns the records of the followed files and their descriptors, and knows which
// record has which inode.
// Bounds:  Limits.
// Threads: one.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "producer/files/archives.hpp"
#include "producer/files/file_reports.hpp"
#include "producer/files/followed.hpp"
#include "producer/files/former_files.hpp"

namespace bellwether::producer::files {

// Errors: no_such_file_or_directory also if another file than the record's has the path.
Result<std::unique_ptr<OpenFile>> open_same(FileSystem& files, const std::string& path,
                                            const FileRecord& record, FileInfo* info = nullptr);

class FileTable {
 public:
  // Catalogue::Options explains these.
  struct Limits {
    std::size_t open_files_max;
    std::size_t former_files_max;
  };
  enum class Fate { missing, deleted };

  FileTable(FileSystem& files, Limits limits, FileReports& reports, const Archives& archives);
  // These two take what the state of an earlier run has.
  void add_former(const FileRecord& record);
  void reserve_key(std::uint32_t key);
  // `awaited` are the keys of the files from which batches of an earlier run have yet to be read again.
  void begin_look(std::set<std::uint32_t> awaited);
  bool is_awaited(const FileRecord& record) const { return awaited_.contains(record.key); }

  FollowedLogs& logs() { return logs_; }
  const FollowedLogs& logs() const { return logs_; }
  FormerFiles& former() { return former_; }
  const FormerFiles& former() const { return former_; }
  // Adds the log if it is new.
  Log& log_at(const std::string& path);
  std::vector<Log*> logs_above(const Log& log, const std::string& path);

  Followed& add_record(Log& log, const std::string& path, const FileInfo& info, const Content& content);
  std::uint32_t last_key() const { return last_key_; }
  void insert_by_age(Log& log, std::unique_ptr<Followed> file);
  enum class Passing { all, only_rotated };
  // Moves a record that has got a newer file after the older ones.
  void move_by_age(Followed& each, Passing passing);
  // Marks the file as gone. Its record stays while a batch in flight needs it.
  void drop(Followed& each);
  // Drops the file, and remembers it among the former ones.
  void retire(Followed& each, Fate fate);
  std::size_t erase_files(Log& log, const std::function<bool(const Followed&)>& is_unwanted);

  void claim(Followed& each) { claims_[each.record.id] = &each; }
  void unclaim(const Followed& each);
  bool is_claimed(const FileId& id) const { return claims_.contains(id); }
  // Returns null if no record has this file.
  Followed* owner_of(const FileId& id) const;

  GzipFiles& gzip_files() { return gzip_files_; }
  void open(Followed& each, const std::string& path);
  void take_descriptor(Followed& each, std::unique_ptr<OpenFile> file);
  void close(Followed& each);
  // Closes the file if too many are open.
  void spare_descriptor(Followed& each);
  bool lacks_descriptors() const { return open_files_ >= limits_.open_files_max; }

  // Reports the bytes of the file that are not shipped, if it may have had any.
  void say_lost(const Followed& each, const std::string& what_happened, const std::string& outcome = "lost");
  void note_loss() { has_lost_lines_ = true; }
  bool has_lost_lines() const { return has_lost_lines_; }

  // The state has to be saved before anything else is sent.
  void note_change() { has_changed_ = true; }
  void note_change(const FileRecord& record) {
    note_change();
    touch(record.log);
  }
  // The next save has to visit the log's records, but need not come any sooner.
  void touch(const std::string& log) { touched_logs_.insert(log); }
  std::set<std::string> take_touched_logs() { return std::exchange(touched_logs_, {}); }
  // Sets a field of a record, and notes the change if there is one.
  template <typename Value>
  void update(FileRecord& record, Value FileRecord::*field, const Value& value) {
    if (std::exchange(record.*field, value) != value) note_change(record);
  }
  bool has_changed() const { return has_changed_; }
  void saved() { has_changed_ = false; }

 private:
  Result<std::unique_ptr<OpenFile>> open_gzip(const Followed& each);

  FileSystem& files_;
  Limits limits_;
  FileReports& reports_;
  const Archives& archives_;
  GzipFiles gzip_files_;
  FollowedLogs logs_;
  FormerFiles former_;
  std::size_t former_files_max_ = 0;
  // These are the records that have a file.
  std::map<FileId, Followed*> claims_;
  std::set<std::string> touched_logs_;
  std::set<std::uint32_t> awaited_;
  std::size_t open_files_ = 0;
  std::uint32_t last_key_ = 0;
  bool has_changed_ = false;
  bool has_lost_lines_ = false;
};

}  // namespace bellwether::producer::files

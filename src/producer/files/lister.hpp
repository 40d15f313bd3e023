// producer/files/lister.hpp: finds the logs that the patterns match, and lists the files that belong to each log
// by their names. It reads no file.
// Threads: one.
#pragma once

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "producer/files/file_reports.hpp"
#include "producer/files/followed.hpp"

namespace bellwether::producer::files {

// Returns true if one of the patterns names the path, or is the path itself.
bool is_named_by(const std::vector<std::string>& patterns, const std::string& path);

// Returns true if the log is a symbolic link to one of its own rotations, such as app.log to app-20261221.log.
bool is_link_to_rotation(const std::string& path, const Log& log);

class Lister {
 public:
  Lister(FileSystem& files, std::vector<std::string> patterns, FileReports& reports, Say say)
      : files_(files), patterns_(std::move(patterns)), reports_(reports), say_(std::move(say)) {}

  // Returns the matching paths that are no logs yet, without compressed files and rotations of other logs.
  std::vector<std::string> find_new_logs(const FollowedLogs& logs);
  // Returns the files that the last search for logs has left out, and that no log lists.
  std::vector<Skipped> unlisted(const FollowedLogs& logs);

  void list_all(FollowedLogs& logs);
  Listing list(const std::string& path, Log& log);
  // Adds the file to which a link has led, if that file is still there.
  void list_former_target(const FileRecord& record, const Log& log, Listing& listing);

  // Returns the path by which a pattern matches a rotated file of the log at `path`, or an empty text.
  std::string matching_path(const std::string& path, const Seen& seen);

  // Returns true if this look or the previous one has found the file's compressed form, as during gunzip.
  bool has_had_archive(const std::string& path) const;
  // Returns the logs of which a file at this path may be a rotation.
  static std::vector<std::string> paths_before_rotation(const std::string& path);

 private:
  void say_unmatched(const std::string& pattern);
  std::vector<Seen> rotations_of(const std::string& path);
  const std::multimap<std::string, std::string>& rotated_names_in(const std::string& folder);

  FileSystem& files_;
  std::vector<std::string> patterns_;
  FileReports& reports_;
  Say say_;
  std::vector<std::string> left_out_;
  // In this listing, by folder: the names that a log may have had, and what they are now.
  std::map<std::string, std::multimap<std::string, std::string>> rotated_names_;
  // These are the compressed files beside the logs, without their last extensions.
  std::set<std::string> archives_;
  std::set<std::string> former_archives_;
  bool has_looked_ = false;
};

}  // namespace bellwether::producer::files

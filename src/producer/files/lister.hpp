// producer/files/lister.hpp: finds the logs that the patterns match, and lists the files that belong to each log
// by their names. It reads no file.
// Threads: one.
#pragma once

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "producer/files/archives.hpp"
#include "producer/files/file_reports.hpp"
#include "producer/files/followed.hpp"

namespace bellwether::producer::files {

// Returns true if one of the patterns names the path, or is the path itself.
bool is_named_by(const std::vector<std::string>& patterns, const std::string& path);

// Returns true if the log is a symbolic link to one of its own rotations, such as app.log to app-20261221.log.
bool is_link_to_rotation(const std::string& path, const Log& log);

class Lister {
 public:
  // `known_patterns` are those of earlier runs.
  Lister(FileSystem& files, std::vector<std::string> patterns, std::vector<std::string> known_patterns,
         FileReports& reports, Archives& archives);

  const std::vector<std::string>& known_patterns() const { return known_patterns_; }
  // Adds this run's patterns to the known ones, after the first look. Returns true if one of them is new.
  bool learn_patterns();
  bool is_new_to_patterns(const Log& log) const { return !is_named_by(known_patterns_, log.path); }
  Log& add_log(FollowedLogs& logs, const std::string& path) const;

  // Returns the matching paths that are no logs yet, without compressed files and rotations of other logs.
  std::vector<std::string> find_new_logs(const FollowedLogs& logs);
  // Returns the files that the last search for logs has left out, and that no log lists.
  std::vector<Skipped> unlisted(const FollowedLogs& logs);

  void list(const std::vector<Log*>& logs);
  // Lists the logs anew, and returns those whose files have other names now. The others keep their listings.
  std::vector<Log*> list_again(const std::vector<Log*>& logs);
  // Adds the file to which a link has led, if that file is still there.
  void list_former_target(const FileRecord& record, const Log& log, Listing& listing);

  // Returns the path by which a pattern matches a rotated file of the log at `path`, or an empty text.
  std::string matching_path(const std::string& path, const Seen& seen);
  // Returns the matching path of a file whose name does not prove that it is a rotation, or else an empty text.
  std::string path_as_other_log(const Log& log, const Seen& seen);
  Skipped describe_skipped(const Log& log, const FileRecord& record, const Seen& seen);

 private:
  struct RotatedName {
    std::string name;
    // This is the name of Seen::rotated_from.
    std::string rotated_from;
  };
  // The keys are the names that the files may have had as logs.
  using RotatedNames = std::multimap<std::string, RotatedName>;

  Listing listing_of(Log& log);
  void say_unmatched(const std::string& pattern);
  std::vector<Seen> rotations_of(const std::string& path, const Log& log, std::vector<std::string>& vanished);
  const RotatedNames& rotated_names_in(const std::string& folder);

  FileSystem& files_;
  std::vector<std::string> patterns_;
  // These are sorted.
  std::vector<std::string> known_patterns_;
  FileReports& reports_;
  Archives& archives_;
  std::vector<std::string> left_out_;
  // This holds the folders that the present listing has read.
  std::map<std::string, RotatedNames> rotated_names_;
  bool has_looked_ = false;
  bool knows_patterns_ = false;
};

}  // namespace bellwether::producer::files

// producer/files/file_reports.hpp: tells the user once why a file is not shipped.
// Bounds:  a report is forgotten when its cause or its file is gone.
// Threads: one.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "producer/files/followed.hpp"

namespace bellwether::producer::files {

using Say = std::function<void(const std::string&)>;

// A file that a pattern matches, and that is left out on purpose.
struct Skipped {
  FileId id;
  std::string path;
  std::string reason;
  // This is the key of the file's record, if it has one. An inode number alone may be used again.
  std::uint32_t key = 0;
};

class FileReports {
 public:
  // `debug` may be empty.
  FileReports(Say say, Say debug) : say_(std::move(say)), debug_(std::move(debug)) {}

  void say(const std::string& text) const { say_(text); }
  void debug(const std::string& text) const {
    if (debug_) debug_(text);
  }

  // Reports a problem with a file once. An empty text means that the problem is over.
  void on_problem(const std::string& path, const std::string& problem);
  // Forgets the problems of paths that no log has any more. Returns true if there were any.
  bool forget_vanished(const FollowedLogs& logs);
  std::size_t problems() const { return problems_.size(); }

  // Takes all files that are skipped at present, and reports each file once under whatever name. The report
  // waits a few seconds unless this is the last call, because a rotation may be in progress.
  void on_skipped(const std::vector<Skipped>& files, TimePoint now, bool is_last);
  // Reports the files at once, unless they were reported before.
  void say_skipped(const std::vector<Skipped>& files);
  // Returns true if the file was reported as skipped.
  bool was_reported(const FileId& id, std::uint32_t key) const;

 private:
  struct Notice {
    TimePoint since;
    bool is_said = false;
  };

  Say say_;
  Say debug_;
  // The keys are paths.
  std::map<std::string, std::string> problems_;
  std::map<std::pair<FileId, std::uint32_t>, Notice> skipped_;
};

}  // namespace bellwether::producer::files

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
};

class FileReports {
 public:
  explicit FileReports(Say say) : say_(std::move(say)) {}

  // Reports a problem with a file once. An empty text means that the problem is over.
  void on_problem(const std::string& path, const std::string& problem);
  // Forgets the problems of paths that no log has any more. Returns true if there were any.
  bool forget_vanished(const FollowedLogs& logs);
  std::size_t problems() const { return problems_.size(); }

  // Takes all files that are skipped at present, and reports each file once under whatever name. The report
  // waits a few seconds unless this is the last call, because a rotation may be in progress.
  void on_skipped(const std::vector<Skipped>& files, TimePoint now, bool is_last);

 private:
  struct Notice {
    TimePoint since;
    bool is_said = false;
  };

  Say say_;
  // The keys are paths.
  std::map<std::string, std::string> problems_;
  std::map<FileId, Notice> skipped_;
};

}  // namespace bellwether::producer::files

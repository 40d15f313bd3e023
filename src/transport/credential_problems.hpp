// transport/credential_problems.hpp: the files of this process's credentials that cannot be used at present.
// A program keeps the former contents of such a file, so it has to name the file when the cluster refuses
// them.
// Threads: any.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <mutex>
#include <string>
#include <utility>

namespace bellwether::transport {

class CredentialProblems {
 public:
  using Clock = std::chrono::steady_clock;
  using Warn = std::function<void(const std::string&)>;

  // A file that is being replaced may be missing or half written for a shorter time.
  static constexpr std::chrono::seconds warned_after{3};

  // The object is never destroyed, because the thread of a Client may log in while the process exits.
  static CredentialProblems& of_process() {
    static auto& problems = *new CredentialProblems();
    return problems;
  }

  // `warn` is called once for each problem that has lasted for `warned_after`. It must not call this object.
  void warn_by(Warn warn) {
    const std::scoped_lock lock(mutex_);
    warn_ = std::move(warn);
  }
  // Takes the result of reading the file. `why` names the file, and is empty if the file was usable.
  void note(const std::string& path, const std::string& why, Clock::time_point now = Clock::now()) {
    const std::scoped_lock lock(mutex_);
    if (why.empty()) {
      by_path_.erase(path);
      return;
    }
    Problem& problem = by_path_[path];
    if (const std::string text = why + "; the former contents of the file stay in use"; text != problem.text)
      problem = {.text = text, .since = now};
    if (now - problem.since >= warned_after && warn_ && !std::exchange(problem.is_told, true))
      warn_(problem.text);
  }
  // Returns the problem of this file in parentheses after a blank, or an empty string. An empty path means
  // any file.
  std::string remark(const std::string& path = {}) const {
    const std::scoped_lock lock(mutex_);
    const auto found = path.empty() ? by_path_.begin() : by_path_.find(path);
    return found == by_path_.end() ? std::string() : " (" + found->second.text + ")";
  }

 private:
  struct Problem {
    std::string text;
    Clock::time_point since;
    bool is_told = false;
  };

  mutable std::mutex mutex_;
  Warn warn_;
  std::map<std::string, Problem> by_path_;
};

}  // namespace bellwether::transport

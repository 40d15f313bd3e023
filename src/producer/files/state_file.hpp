// producer/files/state_file.hpp: the file that keeps a producer's state, and the lock that keeps a second producer from it.
// A save replaces the file as a whole, so a crash leaves either the former state or the new one.
// Threads: one.
#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/result.hpp"
#include "producer/files/state_writer.hpp"

namespace bellwether::producer::files {

// Returns where the state lies if the user names no file: in $STATE_DIRECTORY, which systemd sets for a service, or else in
// the user's state folder (settings/state_folder.hpp). The first pattern gives the file its name. States for a topic other than
// `messages` lie in the subfolder logs/NAME, because the two names together may be too long for a file.
// Errors:  the environment names no such folder.
Result<std::string> default_state_path(const std::string& first_pattern, const std::string& destination);

// Returns another state in the same folder that ships to the same log, and has one of these patterns or a file that one of them
// names. Returns an empty text if there is none.
std::string state_of_same_files(const std::string& path, const std::vector<std::string>& patterns,
                                const std::string& destination);

class StateFile : public StateStore {
 public:
  // Makes the folder if need be.
  // Errors: another process has the state; the folder cannot be written.
  static Result<std::unique_ptr<StateFile>> open(const std::string& path);
  ~StateFile() override;
  StateFile(const StateFile&) = delete;
  StateFile& operator=(const StateFile&) = delete;

  const std::string& path() const { return path_; }
  Result<std::string> load() override;
  Result<void> save(const std::string& text) override;
  Result<void> append(const std::string& text) override;

 private:
  StateFile(std::string path, int lock, int folder) : path_(std::move(path)), lock_(lock), folder_(folder) {}

  std::string path_;
  int lock_;
  int folder_;
};

}  // namespace bellwether::producer::files

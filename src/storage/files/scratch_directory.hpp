// storage/files/scratch_directory.hpp: a private directory below $TMPDIR or /var/tmp. It may hold gigabytes of the user's data,
// so a child process removes it however this process ends.
// Threads: create it before any thread is started.
#pragma once

#include <sys/types.h>

#include <filesystem>

#include "base/result.hpp"

namespace bellwether::storage {

class ScratchDirectory {
 public:
  ScratchDirectory() = default;
  ~ScratchDirectory();
  ScratchDirectory(const ScratchDirectory&) = delete;
  ScratchDirectory& operator=(const ScratchDirectory&) = delete;

  // Call this at most once.
  Result<std::filesystem::path> create(const std::string& prefix);

 private:
  pid_t remover_ = -1;
  // The remover waits until this end of a pipe is closed.
  int pipe_ = -1;
};

}  // namespace bellwether::storage

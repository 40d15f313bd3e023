// storage/checkpoint/state_files.hpp: the checkpoints from which states are being read at the moment. A file is checked once, and not
// for each piece that is read from it.
// Bounds:  a few files are open. Who reads from one that was closed and is gone by now gets an error.
// Threads: one at a time.
#pragma once

#include <cstdint>
#include <list>

#include "storage/checkpoint/state_file.hpp"

namespace bellwether::storage {

class StateFiles {
 public:
  StateFiles(Folder& folder, StorageId log) : folder_(folder), log_(log) {}

  // Opens the checkpoint, or checks some MiB more of it. Returns true when all is checked; then ask for the others below.
  Result<bool> prepare(Index index);
  replication::SnapshotPtr snapshot(Index index) {
    return find(index)->file.snapshot();
  }  // without its state
  Result<Bytes> read(Index index, std::uint64_t position, std::uint64_t count);

  void close_idle();  // those that were not used since the last call
  void close_all() { open_.clear(); }
  bool is_empty() const { return open_.empty(); }

 private:
  struct Open {
    Index index;
    StateFile file;
    bool is_idle = false;
  };
  using Files = std::list<Open>;
  Files::iterator find(Index index);

  Folder& folder_;
  StorageId log_;
  Files open_;  // the one used last is at the end
};

}  // namespace bellwether::storage

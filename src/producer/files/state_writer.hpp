// producer/files/state_writer.hpp: saves the state at a cost that does not grow with the number of idle files.
// A small state is replaced as a whole. A large one gets its changes appended, and is replaced when it has doubled.
// Errors:  the store cannot be written. The next save then replaces the state.
// Threads: one.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "producer/files/catalogue.hpp"
#include "producer/files/state.hpp"

namespace bellwether::producer::files {

// Keeps the text of the state. A write is durable when it returns.
class StateStore {
 public:
  virtual ~StateStore() = default;
  // Returns an empty text if there is no state yet.
  virtual Result<std::string> load() = 0;
  virtual Result<void> save(const std::string& text) = 0;
  // A failure or a crash may leave a part of the text behind.
  virtual Result<void> append(const std::string& text) = 0;
};

class StateWriter {
 public:
  using Partitions = decltype(State::partitions);

  StateWriter(StateStore& store, Catalogue& catalogue, const Partitions& partitions)
      : store_(store), catalogue_(catalogue), partitions_(partitions) {}

  void on_partition_changed(const std::string& log) { changed_partitions_.insert(log); }
  // `progress` has the destination, the producer and its batches. The writer adds the files and partitions.
  // Only the files of `logs` have changed since the previous call.
  Result<void> save(State progress, const std::set<std::string>& logs);
  // Rewrites the saved state in format 1, which older releases can read and users can edit.
  Result<void> fold_updates();

 private:
  StateUpdate take_changes(const State& progress, const std::set<std::string>& logs);
  void take_changed_files(const std::string& path, StateUpdate& update);
  Result<void> replace(State state);

  StateStore& store_;
  Catalogue& catalogue_;
  const Partitions& partitions_;
  // These are the records of each log as the state has them, from the oldest.
  std::map<std::string, std::vector<FileRecord>> saved_;
  std::set<std::string> changed_partitions_;
  // So many bytes may still be appended. A run begins with none, because the state may end in a torn update.
  std::size_t appendable_bytes_ = 0;
};

}  // namespace bellwether::producer::files

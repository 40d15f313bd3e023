// simulate/world/archives.hpp: plays the runtime's part for the members' archives, as node/engine/compactor.hpp does
// (docs/internals/retention.md). A machine with files runs the real cleaner. A machine without files only takes some
// time to fetch an archive, and needs to reach its sender.
#pragma once

#include <functional>
#include <map>
#include <memory>

#include "world/machine.hpp"
#include "world/random.hpp"

namespace bellwether::storage {
struct CleanerEvents;
struct Manifest;
}  // namespace bellwether::storage

namespace bellwether::simulation {

class Cluster;

class Archives {
 public:
  Archives(Cluster& cluster, std::uint64_t seed) : cluster_(cluster), random_(seed) {}

  void on_start(Machine& machine);
  void on_output(Machine& machine, const replication::Output& output);
  // Returns the last entry that may become the base (RT4).
  static Index base_max(const Machine& machine);
  // Has a running member erase what is dead by now (RT26). A restart ends the purge.
  void purge(const Machine& machine);
  bool is_purged(NodeId id) const { return processes_.at(id).purged >= processes_.at(id).purge; }

 private:
  struct Process {
    bool is_working = false;
    Index purge = 0;
    Index purged = 0;
    // The totals have counted the changes up to this manifest.
    std::shared_ptr<const storage::Manifest> counted;
  };

  // The action waits while the process is paused, and is dropped if the process ends.
  void later(Machine& machine, double units_max, const std::function<void()>& action);
  void pretend_to_fetch(Machine& machine);
  storage::CleanerEvents events_of(Machine& machine);
  void tell_cleaner(Machine& machine);
  void look(Machine& machine);
  void work_soon(Machine& machine);
  void on_progress(Machine& machine, Index end);
  void maybe_read(Machine& machine, double chance);

  Cluster& cluster_;
  Random random_;
  std::map<NodeId, Process> processes_;
  // No member may have a later cut, since only flags and bases without an archive make cuts.
  Index cut_max_ = 0;
};

}  // namespace bellwether::simulation

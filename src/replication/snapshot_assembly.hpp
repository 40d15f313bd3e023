// replication/snapshot_assembly.hpp: a snapshot on its way here, chunk by chunk, from one sender. It is kept in memory
// until it is whole: a restart begins it anew.
// Bounds:  memory grows with the bytes that came, whatever the sender says about their number. The bytes go as the state grows.
// Errors:  what a member sends may be anything: bytes that are no state, or the state behind another entry.
// Threads: none, no lock. decode() may run on any thread, once the core has handed the snapshot out.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>

#include "base/bytes.hpp"
#include "base/result.hpp"
#include "protocol/messages.hpp"
#include "replication/snapshot.hpp"
#include "state/state_machine.hpp"

namespace bellwether::replication {

class SnapshotAssembly {
 public:
  struct Whole {
    SnapshotPtr base;  // with its state, in pieces
    state::State state;
  };

  SnapshotAssembly(const SnapshotName& name, state::ProducerLimits limits) : name_(name), limits_(limits) {}

  const SnapshotName& name() const { return name_; }
  std::uint64_t held() const { return held_; }
  SnapshotPosition position() const { return {.index = name_.index, .position = held_}; }
  bool is_whole() const { return held_ == name_.total; }

  void add(std::uint64_t position, const Bytes& bytes);  // passes over what does not continue it
  // is_whole(). Call it once: it takes the bytes. It takes seconds for a large state.
  Result<Whole> decode();

 private:
  // To give gigabytes back to the system takes long, so a snapshot that is given up is freed in turns (CA5).
  struct Parts {
    ~Parts();
    std::deque<Bytes> all;  // as they came
  };

  SnapshotName name_;
  state::ProducerLimits limits_;
  std::uint64_t held_ = 0;
  std::unique_ptr<Parts> parts_ = std::make_unique<Parts>();
};

}  // namespace bellwether::replication

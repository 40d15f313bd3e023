// node/engine/snapshot_decoder.hpp: turns the bytes of a received snapshot into a state, on a thread of its own: that takes
// seconds for a large one, in which the node would answer no heartbeat. The state is also put on the disk before the core
// hears of them. So the records behind an installation do not wait for gigabytes (consensus.md D5, L7).
// Threads: decode() and `done` on the I/O thread. The destructor waits for the snapshot that is being decoded.
#pragma once

#include <asio/any_io_executor.hpp>
#include <functional>
#include <memory>

#include "base/lifetime.hpp"
#include "replication/snapshot_assembly.hpp"
#include "storage/files/job_thread.hpp"
#include "storage/log_store.hpp"

namespace bellwether::node {

class SnapshotDecoder {
 public:
  using Decoded = Result<replication::SnapshotAssembly::Whole>;
  using Done = std::function<void(Decoded)>;

  SnapshotDecoder(asio::any_io_executor io, storage::LogStore& store, Done done);

  void decode(std::shared_ptr<replication::SnapshotAssembly> received);

 private:
  asio::any_io_executor io_;
  storage::LogStore& store_;
  const Done done_;
  Lifetime lifetime_;
  std::unique_ptr<storage::JobThread> thread_;  // null: most nodes never receive a snapshot
};

}  // namespace bellwether::node

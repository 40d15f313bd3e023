// node/engine/state_attacher.hpp: gives the chunks of a snapshot their bytes, which the core only names (consensus.md L3,
// Outputs). They are read from the snapshot's checkpoint, at the same bounded rate as old entries.
//
// A chunk that cannot be read is a lost message: the member asks again. The core is told, and sends the newer base if there
// is one.
// Threads: the I/O thread.
#pragma once

#include <asio/any_io_executor.hpp>
#include <functional>
#include <set>

#include "base/lifetime.hpp"
#include "node/engine/entry_attacher.hpp"
#include "node/engine/pace.hpp"
#include "protocol/messages.hpp"
#include "storage/log_store.hpp"

namespace bellwether::node {

class StateAttacher {
 public:
  using OnGone = std::function<void(Index snapshot)>;

  // `pace` is shared with whatever else is read for members that are far behind.
  StateAttacher(asio::any_io_executor io, storage::LogStore& store, Pace& pace, EntryAttacher::Send send,
                OnGone on_gone);

  void submit(NodeId to, SnapshotChunk chunk);  // sends it now, later, or never
  void on_promised(Ballot promised) { promised_ = promised; }

 private:
  void read(NodeId to, SnapshotChunk chunk);
  void on_read(NodeId to, SnapshotChunk chunk, Result<Bytes> bytes);

  asio::any_io_executor io_;
  storage::LogStore& store_;
  Pace& pace_;
  const EntryAttacher::Send send_;
  const OnGone on_gone_;
  Ballot promised_;
  // The members for which a chunk is being read: one for each, which bounds the memory.
  std::set<NodeId> reading_for_;
  Lifetime lifetime_;
};

}  // namespace bellwether::node

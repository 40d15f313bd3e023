#include "node/engine/snapshot_decoder.hpp"

#include <utility>

#include "node/engine/posted.hpp"

namespace bellwether::node {

SnapshotDecoder::SnapshotDecoder(asio::any_io_executor io, storage::LogStore& store, Done done)
    : io_(std::move(io)), store_(store), done_(std::move(done)) {}

void SnapshotDecoder::decode(std::shared_ptr<replication::SnapshotAssembly> received) {
  if (!thread_) thread_ = std::make_unique<storage::JobThread>();
  const auto tell = posted_to(io_, lifetime_.guard([this](auto decoded) { done_(std::move(*decoded)); }));
  thread_->add([this, tell, received = std::move(received)] {
    const auto decoded = std::make_shared<Decoded>(received->decode());
    if (!*decoded) return tell(decoded);
    // A write that fails is tried again with the record, where the store has to answer for it.
    store_.write_snapshot((*decoded)->base, [tell, decoded](const Result<void>&) { tell(decoded); });
  });
}

}  // namespace bellwether::node

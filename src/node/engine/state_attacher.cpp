#include "node/engine/state_attacher.hpp"

#include <asio/steady_timer.hpp>
#include <string>
#include <utility>

#include "node/engine/posted.hpp"
#include "node/report/log.hpp"

namespace bellwether::node {

StateAttacher::StateAttacher(asio::any_io_executor io, storage::LogStore& store, Pace& pace,
                             EntryAttacher::Send send, OnGone on_gone)
    : io_(std::move(io)), store_(store), pace_(pace), send_(std::move(send)), on_gone_(std::move(on_gone)) {}

// An empty chunk asks whether the one before it has arrived, so it must not overtake that one (L4). The core asks again
// in each round.
void StateAttacher::submit(NodeId to, SnapshotChunk chunk) {
  if (reading_for_.contains(to)) return;
  if (chunk.wanted == 0) return send_(to, std::move(chunk));
  reading_for_.insert(to);
  read(to, std::move(chunk));
}

void StateAttacher::read(NodeId to, SnapshotChunk chunk) {
  if (pace_.next() > Pace::Clock::now()) {
    const auto timer = std::make_shared<asio::steady_timer>(io_, pace_.next());
    timer->async_wait(lifetime_.guard([this, to, chunk, timer](const std::error_code&) { read(to, chunk); }));
    return;
  }
  auto done = posted_to(
      io_, lifetime_.guard([this, to, chunk](Result<Bytes> bytes) { on_read(to, chunk, std::move(bytes)); }));
  store_.read_state(chunk.of.index, chunk.position, chunk.wanted, std::move(done));
}

void StateAttacher::on_read(NodeId to, SnapshotChunk chunk, Result<Bytes> bytes) {
  reading_for_.erase(to);
  if (!bytes) {
    if (bytes.error().code != std::errc::no_such_file_or_directory)  // else a newer base has taken its place
      log::warn("the snapshot for node " + std::to_string(number(to)) +
                " cannot be read: " + bytes.error().what);
    return on_gone_(chunk.of.index);
  }
  pace_.sent(bytes->size(), Pace::Clock::now());
  if (chunk.ballot != promised_) return;
  chunk.bytes = *std::move(bytes);
  chunk.wanted = 0;
  send_(to, std::move(chunk));
}

}  // namespace bellwether::node

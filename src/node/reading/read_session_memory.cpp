// How a ReadSession takes and releases the memory of its batches (docs/internals/backpressure.md).

#include "node/reading/read_session.hpp"

namespace bellwether::node {

// A client that does not read must not make others wait for the read budget. Its connection counts the queued
// batches, too, and those that far exceed its share are read again later. A half-sent record batch stays, and
// so does its lease, because it would have to be decompressed again for each packet.
void ReadSession::release_memory() {
  if (batches_.has_unpacked()) return;
  lease_.reset();
  if (batches_.kept_alive_bytes() / 3 <= reader_->share()) return;
  batches_ = {};
  reader_->hold(0);
}

// Returns false if the session has to wait. Uncompressed batches need no memory beyond their read's.
bool ReadSession::reserve_memory(const Cost& cost) {
  if (batch_ || cost.bytes <= batches_.held_bytes()) return true;
  if (const auto known = decompressed_->find(batches_.front())) {
    batches_.use_shared(known->messages);
    share_batch();
    return true;
  }
  if (!reserved_) reserved_ = decompressed_->reserve(cost.bytes, [this] { go_on(); });
  return !reserved_.is_waiting();
}

// Exchanges the reservation for what the queue really holds.
void ReadSession::share_batch() {
  if (!batches_.has_unpacked()) {
    release_batch();
  } else if (!batch_ && (reserved_ || decompressed_->find(batches_.front()))) {
    batch_ = decompressed_->share(batches_.front(), batches_.unpacked());
    batch_since_ = Clock::now();
    batches_.use_shared(batch_->messages);
  }
  reserved_.reset();
}

// Unmapping a large batch takes longer than a step may (CA1).
void ReadSession::release_batch() {
  constexpr std::size_t freed_at_once_bytes_max = 4 * limits::mib;
  reserved_.reset();
  if (!batch_) return;
  batches_.use_shared(nullptr);
  auto messages = std::exchange(batch_, nullptr)->messages;
  if (messages->bytes() <= freed_at_once_bytes_max) return;
  service_.workers().put_aside([last = std::move(messages)]() mutable { return last.reset(), true; },
                               [](bool) {});
}

}  // namespace bellwether::node

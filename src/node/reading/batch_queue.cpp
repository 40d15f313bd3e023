#include "node/reading/batch_queue.hpp"

#include <algorithm>
#include <string>
#include <utility>

#include "base/little_endian.hpp"
#include "records/message_forms.hpp"

namespace bellwether::node {
namespace {

// A slice keeps its whole entry in memory, and is one more buffer of the socket's write. So small slices are
// copied into one buffer, unless the packet consists of one whole batch.
constexpr std::size_t gathered_slice_bytes_max = 16 * limits::kib;
// Skipping this many plain messages takes as long as visiting one record of the key-value store.
constexpr std::uint32_t skipped_per_record = 128;

// The lengths in a plain batch were validated when it was appended.
std::size_t end_of_message(const Bytes& batch, std::size_t position) {
  return position + sizeof(std::uint32_t) + load_little_endian<std::uint32_t>(batch.data() + position);
}

}  // namespace

class BatchQueue::Piece {
 public:
  explicit Piece(const Room& room) : room_(room) {}

  bool is_full() const { return count_ == room_.count || messages_.runs.size() == batches_max(room_.forms); }
  bool takes_form(bool is_detailed) const {
    return room_.forms == MessageForms::mixed || messages_.runs.empty() ||
           messages_.runs.back().is_detailed == is_detailed;
  }
  // Returns true, and counts the messages, if they fit into the packet.
  bool admit(std::uint32_t count, std::size_t bytes) {
    const bool is_first = count_ == 0 && count == 1;
    if (count > room_.count - count_ || (!is_first && bytes_ + bytes > room_.bytes)) return false;
    count_ += count;
    bytes_ += bytes;
    return true;
  }
  void add(const MessageRun& run) { messages_.runs.push_back(run); }
  void add(Bytes slice, bool is_last_batch) {
    const bool is_alone = is_last_batch && messages_.runs.empty();
    if (slice.size() <= gathered_slice_bytes_max && !is_alone) {
      gathered += slice.text();
      return;
    }
    close_gathered();
    messages_.body.push_back(std::move(slice));
  }
  LogMessages finish() {
    close_gathered();
    return std::move(messages_);
  }

  std::string gathered;

 private:
  void close_gathered() {
    if (!gathered.empty()) messages_.body.push_back(Bytes::of(std::exchange(gathered, {})));
  }

  const Room room_;
  LogMessages messages_;
  std::uint32_t count_ = 0;
  std::size_t bytes_ = 0;
};

void BatchQueue::add(StoredBatch batch, std::uint32_t partition, Offset first) {
  bytes_ += batch.bytes.size();
  const auto next = static_cast<std::uint32_t>(first - batch.offset);
  items_.push_back({std::move(batch), partition, next});
}

Cost BatchQueue::cost(const Room& room) const {
  Cost cost;
  std::uint64_t count = 0;
  for (std::size_t at = 0; at < std::min(items_.size(), batches_max(room.forms)) && count < room.count;
       ++at) {
    const auto& [batch, partition, next] = items_[at];
    // A compacted batch may have a single message left.
    count += batch.copied_ms != 0 ? 1 : batch.count - next;
    if (!batch.is_record_batch) {
      cost.records += (next - (at == 0 ? walked_ : 0)) / skipped_per_record;
    } else if (at == 0 && unpacked_) {
      cost += {.records = std::min(batch.count - next, room.count), .bytes = unpacked_->bytes()};
    } else {
      cost += records::cost_to_unpack(batch.bytes.span());
    }
  }
  return cost;
}

LogMessages BatchQueue::take(const Room& room) {
  Piece piece(room);
  while (!items_.empty() && !piece.is_full()) {
    Item& item = items_.front();
    const StoredBatch& batch = item.batch;
    const bool is_detailed = batch.is_record_batch && room.forms != MessageForms::values;
    if (!piece.takes_form(is_detailed)) break;
    const std::uint32_t count = batch.is_record_batch ? add_unpacked(piece, room.forms) : add_plain(piece);
    if (count > 0) piece.add({item.partition, batch.offset + item.next, count, batch.time_ms, is_detailed});
    item.next += count;
    // A gap that compaction has left ends the run, but not the packet.
    const bool is_at_gap = unpacked_ && item.next < batch.count &&
                           unpacked_->offset_delta(unpacked_->position_of(item.next)) > item.next;
    if (is_at_gap) continue;
    if (item.next < batch.count) break;
    // Finding that a batch is unreadable may take as long as decompressing 64 MiB, yet it fills no packet.
    const bool was_in_vain = unpacked_ && !unpacked_->is_readable();
    const bool was_shared = is_shared_;
    pop();
    if (was_in_vain || was_shared) break;
  }
  return piece.finish();
}

std::uint32_t BatchQueue::add_plain(Piece& piece) {
  const Item& item = items_.front();
  const Bytes& bytes = item.batch.bytes;
  for (; walked_ < item.next; ++walked_) position_ = end_of_message(bytes, position_);
  const std::size_t begin = position_;
  if (piece.admit(item.batch.count - walked_, bytes.size() - position_)) {
    walked_ = item.batch.count;
    position_ = bytes.size();
  }
  for (; walked_ < item.batch.count; ++walked_) {
    const std::size_t end = end_of_message(bytes, position_);
    if (!piece.admit(1, end - position_)) break;
    position_ = end;
  }
  Bytes slice = bytes.slice(begin, position_ - begin);
  // A slow client's connection counts only the slice, which would keep the whole batch in memory.
  if (slice.size() < bytes.size() / 4) {
    piece.gathered += slice.text();
  } else {
    piece.add(std::move(slice), items_.size() == 1 && begin == 0 && position_ == bytes.size());
  }
  return walked_ - item.next;
}

std::uint32_t BatchQueue::add_unpacked(Piece& piece, MessageForms forms) {
  const auto append =
      forms == MessageForms::values ? records::append_message_value : records::append_detailed_message;
  Item& item = items_.front();
  if (!unpacked_) unpacked_ = std::make_shared<const records::Unpacked>(item.batch.bytes, item.batch.count);
  const std::uint32_t first = unpacked_->position_of(item.next);
  item.next = unpacked_->offset_delta(first);
  std::uint32_t number = first;
  for (; number < unpacked_->count() && unpacked_->offset_delta(number) - item.next == number - first;
       ++number) {
    const std::size_t before = piece.gathered.size();
    append(piece.gathered, *unpacked_, number);
    if (piece.admit(1, piece.gathered.size() - before)) continue;
    piece.gathered.resize(before);
    piece.gathered.shrink_to_fit();
    break;
  }
  return number - first;
}

void BatchQueue::pop() {
  bytes_ -= items_.front().batch.bytes.size();
  taken_bytes_ = items_.size() == 1 ? 0 : taken_bytes_ + items_.front().batch.bytes.size();
  items_.pop_front();
  walked_ = 0;
  position_ = 0;
  use_shared(nullptr);
}

}  // namespace bellwether::node

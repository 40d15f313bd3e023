// records/builder.hpp: builds record batches. Without compression the output is deterministic, so every
// member sends the same bytes for the same messages (KA5).
// Cost:    linear; each byte is copied once.
// Threads: any.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>

#include "base/bytes.hpp"
#include "protocol/stored_batch.hpp"
#include "records/message.hpp"

namespace bellwether::records {

class BatchBuilder {
 public:
  // `bytes_expected` is a capacity hint, not a limit.
  explicit BatchBuilder(std::size_t bytes_expected = 0);

  void add(const Message& message) { add(message, offsets_); }
  // Leaves a gap before the message, if `offset_delta` is beyond the next offset.
  void add(const Message& message, std::uint32_t offset_delta);

  std::uint32_t count() const { return count_; }
  // Returns the current size of the batch, including its header.
  std::size_t bytes() const { return batch_.size(); }

  // Returns the batch, with `first` as its base offset. At least one message must have been added. A batch
  // that will be stored needs no offset, because `fetch_head` supplies the offset when the batch is read.
  // The batch takes its compression, its producer's fields and its kind of timestamps from `like`.
  // It is transactional only if it is a control batch.
  Bytes finish(Offset first = 0, const BatchHeader& like = {}) &&;

 private:
  std::string batch_;
  std::uint32_t count_ = 0;
  std::uint32_t offsets_ = 0;
  std::int64_t base_time_ms_ = no_time;
  std::int64_t max_time_ms_ = no_time;
};

struct PlainSlice {
  // In a plain batch, each message is a little-endian u32 length followed by that many bytes.
  std::span<const std::byte> group;
  // These are the offset of the plain batch's first message, and the timestamp of the log entry that holds the batch.
  Offset group_offset = 0;
  std::uint64_t time_ms = 0;
  // This many messages are skipped at the start of the plain batch.
  std::uint32_t skip = 0;
  // The size limit of the batch. The first message is included even if it exceeds the limit.
  std::size_t bytes_max = SIZE_MAX;
};

struct MadeBatch {
  // The batch has its base offset, so it can be sent to a consumer as it is. The bytes are empty if all messages were skipped.
  Bytes bytes;
  std::uint32_t count = 0;
};

// Converts a slice of a plain batch to a record batch. The messages get the timestamp of their log entry, and no key.
MadeBatch batch_of_plain(const PlainSlice& slice);

inline Bytes as_record_batch(const StoredBatch& batch) {
  return batch.is_record_batch ? batch.bytes
                               : batch_of_plain({batch.bytes.span(), batch.offset, batch.time_ms}).bytes;
}

}  // namespace bellwether::records

#include "api/kafka/fetch/fetch_records.hpp"

#include <algorithm>
#include <limits>
#include <mutex>
#include <string>
#include <unordered_map>
#include <utility>

#include "records/batch.hpp"
#include "records/builder.hpp"
#include "records/fields.hpp"
#include "records/message_set.hpp"
#include "records/unpacked.hpp"

namespace bellwether::kafka {
namespace {

constexpr std::size_t response_decompressed_bytes_max = 4 * records::unpacked_bytes_max;
// Wire copies shorter byte strings anyway, so they are not worth sharing.
constexpr std::size_t shared_batch_bytes_min = 2048;
// A plain message grows by at most this much when it becomes a record of a batch.
constexpr std::size_t growth_in_batch_bytes = 12;

std::size_t size_of_limit(std::int32_t bytes) { return static_cast<std::size_t>(std::max(bytes, 0)); }

std::uint32_t skipped_in(const StoredBatch& stored, const FetchPartition& partition) {
  const auto from = static_cast<Offset>(partition.fetch_offset);
  return static_cast<std::uint32_t>(from - std::min(from, stored.offset));
}

}  // namespace

Bytes empty_batch(Offset first, Offset next) {
  namespace at = records::at;
  using records::store_big_endian;
  // Most fields are -1: the epochs, the timestamps, the producer id and the base sequence.
  std::string batch(records::batch_header_bytes, '\xff');
  const auto head = records::fetch_head(first, batch.size());
  batch.replace(0, head.size(), reinterpret_cast<const char*>(head.data()), head.size());
  batch[at::format] = records::batch_format;
  const Offset last = std::min<Offset>(next - first - 1, std::numeric_limits<std::int32_t>::max());
  store_big_endian<std::uint16_t>(&batch[at::attributes], 0);
  store_big_endian<std::uint32_t>(&batch[at::last_offset], static_cast<std::uint32_t>(last));
  store_big_endian<std::uint32_t>(&batch[at::count], 0);
  store_big_endian<std::uint32_t>(&batch[at::crc],
                                  records::crc32c(std::as_bytes(std::span(batch)).subspan(at::attributes)));
  return Bytes::of(std::move(batch));
}

// The lease is attached to the last large chunk, because the connection copies small ones.
void keep_until_sent(Chunks& response, Reservation lease) {
  constexpr std::size_t large_chunk_bytes = 2048;
  const auto last = std::find_if(response.all.rbegin(), response.all.rend(),
                                 [](const Bytes& chunk) { return chunk.size() >= large_chunk_bytes; });
  if (last == response.all.rend()) return;
  *last = Bytes(std::make_shared<std::pair<Bytes, Reservation>>(*last, std::move(lease)), last->span());
}

class PlainBatch {
 public:
  explicit PlainBatch(StoredBatch stored) : stored_(std::move(stored)) {}

  bool is_of(const StoredBatch& stored) const {
    return stored.part == stored_.part && stored.offset == stored_.offset;
  }
  // The first thread that calls this builds the batch.
  const Bytes& bytes() {
    std::call_once(made_, [this] {
      bytes_ = records::batch_of_plain({stored_.bytes.span(), stored_.offset, stored_.time_ms}).bytes;
      // The memory budget for reads counts these messages only once, so the original is released.
      stored_.bytes = {};
    });
    return bytes_;
  }

 private:
  StoredBatch stored_;
  std::once_flag made_;
  Bytes bytes_;
};

std::shared_ptr<PlainBatch> PlainBatches::of(const StoredBatch& stored) {
  std::weak_ptr<PlainBatch>& slot = recent_[(stored.offset + number(stored.part)) % recent_.size()];
  auto batch = slot.lock();
  if (!batch || !batch->is_of(stored)) slot = batch = std::make_shared<PlainBatch>(stored);
  return batch;
}

void RecordsBuilder::add(StoredBatch stored, FetchPartition& partition, PlainBatches& shared) {
  const std::size_t bytes = stored.bytes.size();
  const bool has_batches = version_ >= first_version_with_batches;
  if (!stored.is_record_batch) {
    cost_ += {1, bytes + stored.count * growth_in_batch_bytes};
  } else if (has_batches) {
    cost_ += {1, bytes < shared_batch_bytes_min ? bytes : 0};
  } else {
    cost_ += records::cost_to_unpack(stored.bytes.span());
  }
  const std::size_t size_max = records::batch_header_bytes + bytes + stored.count * growth_in_batch_bytes;
  const bool is_shared = has_batches && !stored.is_record_batch && bytes >= shared_batch_bytes_min &&
                         skipped_in(stored, partition) == 0 &&
                         size_max <= std::min(size_of_limit(partition.partition_max_bytes), bytes_max_);
  auto batch = is_shared ? shared.of(stored) : nullptr;
  items_.push_back({std::move(stored), &partition, std::move(batch)});
}

void RecordsBuilder::build() const {
  struct Filled {
    std::size_t items = 0;
    std::size_t bytes = 0;
    bool is_full = false;
  };
  std::unordered_map<const FetchPartition*, Filled> partitions;
  for (const Item& item : items_) ++partitions[item.partition].items;
  const auto heads = std::make_shared<std::vector<std::array<std::byte, records::fetch_head_bytes>>>();
  heads->reserve(items_.size());
  std::size_t total = 0;
  std::size_t decompressed = 0;
  for (const Item& item : items_) {
    Filled& filled = partitions[item.partition];
    if (filled.is_full) continue;
    // A small batch may decompress to 64 MiB and yield one line, so output size does not bound the work.
    if (version_ < first_version_with_batches && item.stored.is_record_batch) {
      decompressed += records::cost_to_unpack(item.stored.bytes.span()).bytes;
      if (total > 0 && decompressed > response_decompressed_bytes_max) return;
    }
    const std::size_t partition_max = size_of_limit(item.partition->partition_max_bytes);
    const std::size_t total_left = bytes_max_ - std::min(bytes_max_, total);
    const std::size_t bytes_left =
        std::min(total_left, partition_max - std::min(partition_max, filled.bytes));
    const Converted converted = convert(item, bytes_left);
    const std::size_t size = converted.bytes.size();
    if (total > 0 && size > total_left) return;
    const bool fits = filled.bytes == 0 || size <= bytes_left;
    filled.is_full = !fits || !converted.is_complete;
    if (!fits) continue;
    std::vector<Bytes>& chunks = item.partition->records.all;
    chunks.reserve(2 * filled.items);
    const std::size_t replaced = converted.needs_head ? records::fetch_head_bytes : 0;
    if (converted.needs_head)
      chunks.emplace_back(heads, heads->emplace_back(records::fetch_head(item.stored.offset, size)));
    chunks.push_back(converted.bytes.slice(replaced, size - replaced));
    filled.bytes += size;
    total += size;
  }
}

// A converted batch ends before the first record that does not fit, but has at least one record.
RecordsBuilder::Converted RecordsBuilder::convert(const Item& item, std::size_t bytes_left) const {
  const StoredBatch& stored = item.stored;
  if (item.shared) return {Bytes(item.shared, item.shared->bytes().span())};
  const bool has_batches = version_ >= first_version_with_batches;
  if (stored.is_record_batch && has_batches) return {.bytes = stored.bytes, .needs_head = true};
  const std::uint32_t skip = skipped_in(stored, *item.partition);
  records::MadeBatch batch{stored.bytes, stored.count};
  Offset first = stored.offset;
  if (!stored.is_record_batch) {
    batch = records::batch_of_plain({stored.bytes.span(), stored.offset, stored.time_ms, skip, bytes_left});
    first += skip;
    if (has_batches) return {batch.bytes, first + batch.count == stored.next()};
  }
  const auto format = version_ >= 2 ? records::OldFormat::with_time : records::OldFormat::without_time;
  const records::Unpacked decompressed(batch.bytes, batch.count);
  std::string set;
  Offset next = stored.offset + skip;
  for (auto at = decompressed.position_of(static_cast<std::uint32_t>(next - first));
       at < decompressed.count(); ++at) {
    const records::Message message = decompressed.message(at);
    if (!set.empty() && set.size() + records::bytes_in_message_set(message, format) > bytes_left) break;
    const Offset offset = first + decompressed.offset_delta(at);
    records::append_to_message_set(set, message, offset, format);
    next = offset + 1;
  }
  return {Bytes::of(std::move(set)), next == stored.next()};
}

}  // namespace bellwether::kafka

#include "api/kafka/packing.hpp"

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

constexpr std::size_t unpacked_for_one_answer_bytes_max = 4 * records::unpacked_bytes_max;
// The wire copies shorter bytes anyway, so they are not worth sharing.
constexpr std::size_t shared_group_bytes_min = 2048;
// A message takes at most so much more in a batch than in a plain group.
constexpr std::size_t growth_in_batch_bytes = 12;

std::size_t size_of_limit(std::int32_t bytes) { return static_cast<std::size_t>(std::max(bytes, 0)); }

std::uint32_t skipped_in(const StoredGroup& group, const FetchedPart& part) {
  const auto from = static_cast<Offset>(part.offset);
  return static_cast<std::uint32_t>(from - std::min(from, group.offset));
}

}  // namespace

Bytes empty_batch(Offset first, Offset next) {
  namespace at = records::at;
  using records::store_big_endian;
  // Most fields are -1: the epochs, the times, the producer and its number.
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

class PlainBatch {
 public:
  explicit PlainBatch(StoredGroup group) : group_(std::move(group)) {}

  bool is_of(const StoredGroup& group) const {
    return group.part == group_.part && group.offset == group_.offset;
  }
  // The first thread that asks makes the batch.
  const Bytes& bytes() {
    std::call_once(made_, [this] {
      bytes_ = records::batch_of_plain({group_.bytes.span(), group_.offset, group_.time_ms}).bytes;
      // The budget for reads counts these messages once.
      group_.bytes = {};
    });
    return bytes_;
  }

 private:
  StoredGroup group_;
  std::once_flag made_;
  Bytes bytes_;
};

std::shared_ptr<PlainBatch> PlainBatches::of(const StoredGroup& group) {
  std::weak_ptr<PlainBatch>& place = recent_[(group.offset + number(group.part)) % recent_.size()];
  auto batch = place.lock();
  if (!batch || !batch->is_of(group)) place = batch = std::make_shared<PlainBatch>(group);
  return batch;
}

void Packing::add(StoredGroup group, FetchedPart& part, PlainBatches& shared) {
  const std::size_t bytes = group.bytes.size();
  const bool has_batches = version_ >= first_version_with_batches;
  if (!group.is_record_batch) {
    cost_ += {1, bytes + group.count * growth_in_batch_bytes};
  } else if (has_batches) {
    cost_ += {1, bytes < shared_group_bytes_min ? bytes : 0};
  } else {
    cost_ += records::cost_to_unpack(group.bytes.span());
  }
  const std::size_t most = records::batch_header_bytes + bytes + group.count * growth_in_batch_bytes;
  const bool is_shared = has_batches && !group.is_record_batch && bytes >= shared_group_bytes_min &&
                         skipped_in(group, part) == 0 &&
                         most <= std::min(size_of_limit(part.bytes_max), bytes_max_);
  auto batch = is_shared ? shared.of(group) : nullptr;
  items_.push_back({std::move(group), &part, std::move(batch)});
}

void Packing::pack() const {
  struct Filled {
    std::size_t bytes = 0;
    bool is_full = false;
  };
  std::unordered_map<const FetchedPart*, Filled> parts;
  std::size_t total = 0;
  std::size_t unpacked = 0;
  for (const Item& item : items_) {
    Filled& filled = parts[item.part];
    if (filled.is_full) continue;
    // A small batch may unpack to 64 MiB and give only a sentence, so the size of the answer does not bound the work.
    if (version_ < first_version_with_batches && item.group.is_record_batch) {
      unpacked += records::cost_to_unpack(item.group.bytes.span()).bytes;
      if (total > 0 && unpacked > unpacked_for_one_answer_bytes_max) return;
    }
    const std::size_t part_max = size_of_limit(item.part->bytes_max);
    const std::size_t room_in_all = bytes_max_ - std::min(bytes_max_, total);
    const std::size_t room = std::min(room_in_all, part_max - std::min(part_max, filled.bytes));
    const Packed packed = pack(item, room);
    const std::size_t size = packed.bytes.size();
    if (total > 0 && size > room_in_all) return;
    const bool fits = filled.bytes == 0 || size <= room;
    filled.is_full = !fits || !packed.is_whole;
    if (!fits) continue;
    std::vector<Bytes>& batches = item.part->batches.all;
    batches.insert(batches.end(), packed.bytes.all.begin(), packed.bytes.all.end());
    filled.bytes += size;
    total += size;
  }
}

// What is made here ends before the message for which there is no room, but has at least one.
Packing::Packed Packing::pack(const Item& item, std::size_t room) const {
  const StoredGroup& group = item.group;
  if (item.shared) return {{{Bytes(item.shared, item.shared->bytes().span())}}};
  const bool has_batches = version_ >= first_version_with_batches;
  if (group.is_record_batch && has_batches) {
    const auto head = records::fetch_head(group.offset, group.bytes.size());
    return {{{Bytes::copy_of({reinterpret_cast<const char*>(head.data()), head.size()}),
              group.bytes.slice(head.size(), group.bytes.size() - head.size())}}};
  }
  const std::uint32_t skip = skipped_in(group, *item.part);
  records::MadeBatch batch{group.bytes, group.count};
  Offset first = group.offset;
  if (!group.is_record_batch) {
    batch = records::batch_of_plain({group.bytes.span(), group.offset, group.time_ms, skip, room});
    first += skip;
    if (has_batches) return {{{batch.bytes}}, first + batch.count == group.next()};
  }
  const auto format = version_ >= 2 ? records::OldFormat::with_time : records::OldFormat::without_time;
  const records::Unpacked unpacked(batch.bytes, batch.count);
  std::string set;
  Offset offset = group.offset + skip;
  for (; offset < first + batch.count; ++offset) {
    const records::Message message = unpacked.message(static_cast<std::uint32_t>(offset - first));
    if (!set.empty() && set.size() + records::bytes_in_message_set(message, format) > room) break;
    records::append_to_message_set(set, message, offset, format);
  }
  return {{{Bytes::of(std::move(set))}}, offset == group.next()};
}

}  // namespace bellwether::kafka

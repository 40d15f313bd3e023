#include "node/reading/unpacked_stretch.hpp"

#include <algorithm>
#include <iterator>
#include <utility>
#include <variant>

#include "base/little_endian.hpp"
#include "node/reading/detailed_form.hpp"
#include "protocol/limits.hpp"
#include "protocol/log_message.hpp"
#include "records/unpacked.hpp"
#include "records/values.hpp"

namespace bellwether::node {
namespace {

constexpr std::size_t stretch_chunk_bytes = 32 * limits::kib;
constexpr std::size_t stretch_bytes = limits::mib;

void append_plain(std::string& messages, std::string_view value) {
  std::byte length[sizeof(std::uint32_t)];
  store_little_endian(length, static_cast<std::uint32_t>(value.size()));
  messages.append(reinterpret_cast<const char*>(length), sizeof length).append(value);
}

}  // namespace

bool needs_unpacking(const Entry& entry) {
  const auto* batch = std::get_if<Batch>(&entry.content);
  const auto is_packed = [](const Group& group) {
    return group.is_record_batch && group.part == messages_part;
  };
  return batch != nullptr && std::ranges::any_of(batch->groups, is_packed);
}

UnpackedStretch::UnpackedStretch(const Entry& entry, Offset entry_offset, Offset from, bool is_detailed)
    : next_(entry_offset) {
  std::string open;
  Offset open_first = from;
  std::size_t made_bytes = 0;
  const auto add = [&](const auto& append_message) {
    if (next_++ < from) return;
    const std::size_t before = open.size();
    append_message();
    made_bytes += open.size() - before;
    if (open.size() < stretch_chunk_bytes) return;
    add_chunk(std::exchange(open_first, next_), open);
    open.clear();
  };
  const auto add_value = [&](std::string_view value) {
    add([&] { is_detailed ? append_detailed(open, {.value = value}) : append_plain(open, value); });
    return true;
  };
  records::for_each_group_of_messages(entry, [&](const Group& group, const Bytes& bytes) {
    if (next_ + group.count <= from) {
      next_ += group.count;
    } else if (is_detailed && group.is_record_batch) {
      const records::Unpacked batch(bytes, group.count);
      for (std::uint32_t at = 0; at < group.count; ++at)
        add([&] { append_detailed_message(open, batch, at); });
    } else {
      records::for_each_value(group, bytes, add_value);
    }
    return made_bytes < stretch_bytes;
  });
  if (!open.empty()) add_chunk(open_first, open);
}

// An unreadable batch of a few bytes may stand for millions of equal sentences, so equal chunks share their memory.
void UnpackedStretch::add_chunk(Offset first, const std::string& messages) {
  const bool is_repeated = !chunks_.empty() && chunks_.back().messages.text() == messages;
  chunks_.push_back({first, is_repeated ? chunks_.back().messages : Bytes::copy_of(messages)});
  bytes_ += sizeof(Chunk) + (is_repeated ? 0 : messages.size());
}

Cost UnpackedStretch::cost_for(const Entry& entry) {
  Cost cost{.bytes = entry.encoded_bytes};
  // To look into the batches may take a copy of the entry, which a large entry is not worth.
  if (entry.encoded_bytes > 64 * limits::kib) return cost;
  records::for_each_group_of_messages(entry, [&](const Group& group, const Bytes& bytes) {
    cost += {.records = group.count,
             .bytes = group.is_record_batch ? records::cost_to_unpack(bytes.span()).bytes : 0};
    return true;
  });
  return cost;
}

MessageSlice UnpackedStretch::slice(Offset from, std::uint32_t count_max, std::size_t bytes_max) const {
  const auto chunk = std::prev(std::ranges::upper_bound(chunks_, from, {}, &Chunk::first));
  std::vector<Bytes> pieces;
  // The first chunk may have nothing but its last message left.
  std::size_t bytes = 0;
  for (auto next = chunk; next != chunks_.end() && bytes <= bytes_max; ++next) {
    pieces.push_back(next->messages);
    if (next != chunk) bytes += next->messages.size();
  }
  return slice_messages(pieces, static_cast<std::uint32_t>(from - chunk->first), count_max, bytes_max);
}

}  // namespace bellwether::node

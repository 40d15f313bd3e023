#include "records/unpacked.hpp"

#include <algorithm>
#include <functional>
#include <utility>

#include "base/assert.hpp"
#include "base/checksum.hpp"
#include "records/compression.hpp"
#include "records/fields.hpp"

namespace bellwether::records {
namespace {

// In an int32 field, Java's consumer throws on a longer varint, even if the value would fit.
constexpr std::size_t int32_varint_bytes_max = 5;

auto malformed(const std::string& why) { return failure(std::errc::bad_message, why); }

// The fields of a message up to and including its value. `headers` is positioned at the header count.
struct Front {
  std::int64_t time_delta_ms = 0;
  std::int64_t offset_delta = 0;
  OptionalBytes key;
  OptionalBytes value;
  FieldReader headers;
  // These bytes encode the key, the value and the headers.
  std::string_view content;
  // walk_messages() sets this to the value of the last header with a due time. A null value counts as empty.
  OptionalBytes due = {};
};

// Consumes the next message of `messages`, and parses all of it except the headers.
Front read_front(FieldReader& messages) {
  FieldReader fields(messages.bytes(messages.varint(int32_varint_bytes_max)));
  fields.fixed<std::uint8_t>();
  const std::int64_t time_delta_ms = fields.varint();
  const std::int64_t offset_delta = fields.varint(int32_varint_bytes_max);
  const std::string_view content = fields.rest();
  const OptionalBytes key = fields.optional_bytes(fields.varint(int32_varint_bytes_max));
  const OptionalBytes value = fields.optional_bytes(fields.varint(int32_varint_bytes_max));
  return {time_delta_ms, offset_delta, key, value, fields, content};
}

Header read_one_header(FieldReader& fields) {
  const std::string_view name = fields.bytes(fields.varint(int32_varint_bytes_max));
  return {name, fields.optional_bytes(fields.varint(int32_varint_bytes_max))};
}

// Checks that `bytes` holds exactly `count` messages. Calls `visit` with each message's index, byte position
// and front; `visit` returns false to reject the offsetDelta. Every message of every record batch
// passes through this loop, so all calls in it are inlined.
template <typename Visit>
[[gnu::flatten]] Result<void> walk_messages(std::string_view bytes, std::uint32_t count, const Visit& visit) {
  using std::to_string;
  FieldReader messages(bytes);
  for (std::uint32_t position = 0; position < count; ++position) {
    if (messages.rest().empty()) return malformed("it has fewer messages than it says");
    const std::size_t start = bytes.size() - messages.rest().size();
    Front front = read_front(messages);
    FieldReader& fields = front.headers;
    std::int64_t headers = fields.varint(int32_varint_bytes_max);
    if (headers > std::int64_t{headers_max})
      return malformed("a message has more than " + to_string(headers_max) + " headers");
    for (; headers > 0 && fields.is_good(); --headers) {
      const Header header = read_one_header(fields);
      if (header.name == due_header) front.due = header.value.value_or("");
    }
    if (headers != 0 || !fields.is_good() || !fields.rest().empty())
      return malformed("its message " + to_string(position + 1) + " is malformed");
    if (!visit(position, start, front)) {
      return malformed("its message " + to_string(position + 1) + " has the offset " +
                       to_string(front.offset_delta) + " within the batch instead of " + to_string(position));
    }
  }
  if (!messages.rest().empty()) return malformed("it has more messages than it says");
  return {};
}

}  // namespace

Result<std::size_t> check_messages(std::span<const std::byte> batch, const BatchHeader& header,
                                   bool* lacks_key, std::uint32_t* checksum, TimerCheck* timers) {
  const std::string_view stored = text_of(batch.subspan(batch_header_bytes));
  const auto check = [&](std::string_view messages) -> Result<std::size_t> {
    if (header.compression == Compression::lz4) {
      if (auto usual = check_lz4_for_java(stored); !usual) return std::unexpected(std::move(usual.error()));
    }
    std::uint64_t hash = 0;
    const auto is_in_order = [&](std::uint32_t position, std::size_t, const Front& front) {
      if (!front.key && lacks_key != nullptr) *lacks_key = true;
      if (checksum != nullptr) hash = Checksum::of(std::as_bytes(std::span(front.content)), hash);
      if (timers != nullptr && (front.due || timers->expects_timers))
        timers->add({front.key, !front.value, front.due, front.content.size()});
      return front.offset_delta == position;
    };
    const auto walked = walk_messages(messages, header.count, is_in_order);
    if (checksum != nullptr) *checksum = std::max(static_cast<std::uint32_t>(hash), 1U);
    return walked.transform([messages] { return messages.size(); });
  };
  if (header.compression == Compression::none) return check(stored);
  return visit_decompressed(header.compression, stored, unpacked_bytes_max, std::cref(check));
}

Cost cost_to_check(std::span<const std::byte> batch) {
  const auto header = read_header(batch);
  if (!header) return {};
  if (header->compression != Compression::none) return cost_to_unpack(batch);
  // Validation allocates nothing, so even its worst case, a batch full of empty headers, takes only a quarter
  // of the time of parsing.
  return {.bytes = batch.size() / 4};
}

Unpacked::Unpacked(const Bytes& batch, std::uint32_t offsets) : count_(offsets) {
  const auto done = read(batch);
  if (done) return;
  count_ = offsets;
  messages_ = {};
  deltas_ = std::vector<std::uint32_t>();
  starts_ = std::vector<std::uint32_t>();
  reason_ = done.error().what;
  stand_in_ = Bytes::of("This message is in a batch that cannot be read: " + reason_ + ".");
}

Result<void> Unpacked::read(const Bytes& batch) {
  const auto header = read_header(batch.span());
  if (!header) return std::unexpected(header.error());
  if (header->offsets != count_) return malformed("it has another number of messages than the log says");
  header_ = *header;
  count_ = header_.count;
  messages_ = batch.slice(batch_header_bytes, batch.size() - batch_header_bytes);
  if (header_.compression != Compression::none) {
    auto plain = decompress(header_.compression, messages_.text(), unpacked_bytes_max);
    if (!plain) return std::unexpected(plain.error());
    messages_ = Bytes::of(std::move(*plain));
  }

  starts_.reserve(std::min<std::size_t>(count_, messages_.size() / message_bytes_min));
  // A batch that an older release stored has not passed check_messages(). A message's offset is therefore
  // taken from its position, unless compaction has rebuilt the batch.
  return walk_messages(
      messages_.text(), count_, [this](std::uint32_t position, std::size_t start, const Front& front) {
        starts_.push_back(static_cast<std::uint32_t>(start));
        if (header_.offsets == count_) return true;
        const std::int64_t delta = front.offset_delta;
        const bool ascends = position == 0 ? delta == 0 : delta > deltas_.back();
        deltas_.push_back(static_cast<std::uint32_t>(delta));
        return ascends && delta < header_.offsets && (position + 1 < count_ || delta + 1 == header_.offsets);
      });
}

std::uint32_t Unpacked::position_of(std::uint32_t delta) const {
  if (deltas_.empty()) return std::min(delta, count_);
  return static_cast<std::uint32_t>(std::ranges::lower_bound(deltas_, delta) - deltas_.begin());
}

Message Unpacked::message(std::uint32_t position) const {
  BELLWETHER_ASSERT(position < count_);
  if (!is_readable()) return {.value = stand_in_.text()};
  FieldReader messages(messages_.text().substr(starts_[position]));
  Front front = read_front(messages);
  // The addition is unsigned, because timestamps from a client can make it overflow.
  const auto own_time_ms =
      static_cast<std::uint64_t>(header_.base_time_ms) + static_cast<std::uint64_t>(front.time_delta_ms);
  Message message{
      .key = front.key,
      .value = front.value,
      .time_ms = header_.has_one_time ? header_.max_time_ms : static_cast<std::int64_t>(own_time_ms)};
  message.headers.resize(static_cast<std::size_t>(front.headers.varint()));
  for (Header& header : message.headers) header = read_one_header(front.headers);
  return message;
}

OptionalBytes Unpacked::key(std::uint32_t position) const {
  BELLWETHER_ASSERT(position < count_);
  if (!is_readable()) return std::nullopt;
  FieldReader messages(messages_.text().substr(starts_[position]));
  return read_front(messages).key;
}

OptionalBytes Unpacked::value(std::uint32_t position) const {
  BELLWETHER_ASSERT(position < count_);
  if (!is_readable()) return stand_in_.text();
  FieldReader messages(messages_.text().substr(starts_[position]));
  return read_front(messages).value;
}

Cost cost_to_unpack(std::span<const std::byte> batch) {
  const auto header = read_header(batch);
  if (!header) return {};
  return {.records = header->count,
          .bytes = std::min((batch.size() - batch_header_bytes) * growth_max(header->compression),
                            unpacked_bytes_max)};
}

}  // namespace bellwether::records

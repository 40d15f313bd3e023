#include "records/unpacked.hpp"

#include <algorithm>
#include <utility>

#include "base/assert.hpp"
#include "records/compression.hpp"
#include "records/fields.hpp"

namespace bellwether::records {
namespace {

// A message up to its value. `headers` stands at the number of its headers.
struct Front {
  std::int64_t time_delta_ms = 0;
  OptionalBytes key;
  OptionalBytes value;
  FieldReader headers;
};

// Reads the message at the front of `messages`. Its own offset is not looked at, since its position in the batch is what counts.
Front read_front(FieldReader& messages) {
  FieldReader fields(messages.bytes(messages.varint()));
  fields.fixed<std::uint8_t>();
  const std::int64_t time_delta_ms = fields.varint();
  fields.varint();
  const OptionalBytes key = fields.optional_bytes(fields.varint());
  const OptionalBytes value = fields.optional_bytes(fields.varint());
  return {time_delta_ms, key, value, fields};
}

Header read_one_header(FieldReader& fields) {
  const std::string_view name = fields.bytes(fields.varint());
  return {name, fields.optional_bytes(fields.varint())};
}

}  // namespace

Unpacked::Unpacked(const Bytes& batch, std::uint32_t count) : count_(count) {
  const auto done = read(batch);
  if (done) return;
  messages_ = {};
  starts_ = std::vector<std::uint32_t>();
  reason_ = done.error().what;
  stand_in_ = Bytes::of("This message is in a batch that cannot be read: " + reason_ + ".");
}

Result<void> Unpacked::read(const Bytes& batch) {
  const auto malformed = [](const std::string& why) { return failure(std::errc::bad_message, why); };
  const auto header = read_header(batch.span());
  if (!header) return tl::unexpected(header.error());
  if (header->count != count_) return malformed("it has another number of messages than the log says");
  header_ = *header;
  messages_ = batch.slice(batch_header_bytes, batch.size() - batch_header_bytes);
  if (header_.compression != Compression::none) {
    auto plain = decompress(header_.compression, messages_.text(), unpacked_bytes_max);
    if (!plain) return tl::unexpected(plain.error());
    messages_ = Bytes::of(std::move(*plain));
  }

  starts_.reserve(std::min<std::size_t>(count_, messages_.size() / message_bytes_min));
  FieldReader messages(messages_.text());
  while (starts_.size() < count_) {
    if (messages.rest().empty()) return malformed("it has fewer messages than it says");
    starts_.push_back(static_cast<std::uint32_t>(messages_.size() - messages.rest().size()));
    FieldReader fields = read_front(messages).headers;
    std::int64_t headers = fields.varint();
    if (headers > std::int64_t{headers_max})
      return malformed("a message has more than " + std::to_string(headers_max) + " headers");
    for (; headers > 0 && fields.is_good(); --headers) read_one_header(fields);
    if (headers != 0 || !fields.is_good() || !fields.rest().empty()) {
      return malformed("its message " + std::to_string(starts_.size()) + " is malformed");
    }
  }
  if (!messages.rest().empty()) return malformed("it has more messages than it says");
  return {};
}

Message Unpacked::message(std::uint32_t position) const {
  BELLWETHER_ASSERT(position < count_);
  if (!is_readable()) return {.value = stand_in_.text()};
  FieldReader messages(messages_.text().substr(starts_[position]));
  Front front = read_front(messages);
  // The sum is made without a sign, because a client can make it overflow.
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

OptionalBytes Unpacked::value(std::uint32_t position) const {
  BELLWETHER_ASSERT(position < count_);
  if (!is_readable()) return stand_in_.text();
  FieldReader messages(messages_.text().substr(starts_[position]));
  return read_front(messages).value;
}

Effort effort_to_unpack(std::span<const std::byte> batch) {
  const auto header = read_header(batch);
  if (!header) return {};
  return {.records = header->count,
          .bytes = std::min((batch.size() - batch_header_bytes) * growth_max(header->compression),
                            unpacked_bytes_max)};
}

}  // namespace bellwether::records

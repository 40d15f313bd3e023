#include "protocol/topic_message.hpp"

#include <span>
#include <utility>

#include "base/little_endian.hpp"
#include "protocol/entry_fields.hpp"

namespace bellwether {
namespace {

enum DetailBits : std::uint8_t { has_own_time = 1, has_key = 2, has_value = 4, all_details = 7 };

// Hands out the messages of a body, each of whose pieces holds whole ones.
class BodyWalk {
 public:
  explicit BodyWalk(const std::vector<Bytes>& body) : body_(body) {}

  TopicMessage take(bool is_detailed) {
    while (at_ == body_[piece_].size()) ++piece_, at_ = 0;
    const auto size = load_little_endian<std::uint32_t>(body_[piece_].data() + at_);
    const std::string_view bytes = body_[piece_].text().substr(at_ + sizeof size, size);
    at_ += sizeof size + size;
    auto detailed = is_detailed ? read_detailed(bytes) : std::nullopt;
    return detailed ? *std::move(detailed) : TopicMessage{.value = bytes};
  }

 private:
  const std::vector<Bytes>& body_;
  std::size_t piece_ = 0;
  std::size_t at_ = 0;
};

}  // namespace

void append_detailed(std::string& body, const TopicMessage& message) {
  const std::size_t front = body.size();
  FieldWriter out(std::move(body));
  const int details = (message.own_time_ms ? has_own_time : 0) | (message.key ? has_key : 0) |
                      (message.value ? has_value : 0);
  out.put_all(std::uint32_t{0}, static_cast<std::uint8_t>(details));
  if (message.own_time_ms) out.put(*message.own_time_ms);
  if (message.key) out.put_long(*message.key);
  out.put(static_cast<std::uint32_t>(message.headers.size()));
  for (const TopicMessage::Header& header : message.headers) {
    out.put_long(header.name);
    out.put(static_cast<std::uint8_t>(header.value.has_value()));
    if (header.value) out.put_long(*header.value);
  }
  if (message.value) out.put_long(*message.value);
  out.overwrite(front, static_cast<std::uint32_t>(out.bytes().size() - front - sizeof(std::uint32_t)));
  body = out.take();
}

std::optional<TopicMessage> read_detailed(std::string_view bytes) {
  FieldReader in(std::as_bytes(std::span(bytes)));
  TopicMessage message;
  const auto details = in.take<std::uint8_t>();
  if ((details & has_own_time) != 0) message.own_time_ms = in.take<std::uint64_t>();
  if ((details & has_key) != 0) message.key = in.take_long_view();
  for (auto left = in.take<std::uint32_t>(); left > 0 && !in.has_run_over(); --left) {
    TopicMessage::Header& header = message.headers.emplace_back();
    header.name = in.take_long_view();
    if (in.take<std::uint8_t>() != 0) header.value = in.take_long_view();
  }
  if ((details & has_value) != 0) message.value = in.take_long_view();
  if (details > all_details || !in.complete()) return std::nullopt;
  return message;
}

void for_each_log_message(const LogMessages& messages, const VisitMessage& visit) {
  BodyWalk walk(messages.body);
  for (const MessageRun& run : messages.runs) {
    for (std::uint32_t i = 0; i < run.count; ++i)
      visit({run.part, run.offset + i, run.time_ms}, walk.take(run.is_detailed));
  }
}

void for_each_log_message(const Messages& messages, const VisitMessage& visit) {
  BodyWalk walk(messages.body);
  for (std::uint32_t i = 0; i < messages.count; ++i)
    visit({0, messages.offset + i, messages.times_ms[i]}, walk.take(messages.is_detailed));
}

}  // namespace bellwether

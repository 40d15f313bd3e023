#include "node/reading/tail_adapter.hpp"

#include <algorithm>
#include <iterator>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "node/reading/log_session.hpp"
#include "protocol/codec.hpp"
#include "protocol/entry_fields.hpp"
#include "protocol/limits.hpp"
#include "protocol/topic_message.hpp"
#include "protocol/topic_name.hpp"

namespace bellwether::node {
namespace {

// The header line of a `messages` packet has a time of 14 characters for each message.
static_assert(limits::messages_answer_count_max * 14 + 1024 < limits::header_line_bytes_max);

TextMessage text_of(const Stamp& stamp, const TopicMessage& message) {
  return {stamp.offset, std::string(message.value.value_or(""))};
}

// Removes and returns the runs that precede the first gap. Returns no run if there is no gap.
LogMessages take_runs_before_gap(LogMessages& messages) {
  LogMessages front;
  std::vector<MessageRun>& runs = messages.runs;
  const auto last = std::ranges::adjacent_find(runs, [](const MessageRun& run, const MessageRun& next) {
    return run.offset + run.count != next.offset;
  });
  if (last == runs.end()) return front;
  front.runs.assign(runs.begin(), std::next(last));
  runs.erase(runs.begin(), std::next(last));
  std::uint64_t count = 0;
  for (const MessageRun& run : front.runs) count += run.count;
  for (const Bytes& chunk : std::exchange(messages.body, {})) {
    FieldReader in(chunk.span());
    for (; count > 0 && in.left() > 0; --count) in.take_long_view();
    const std::size_t taken = chunk.size() - in.left();
    if (taken > 0) front.body.push_back(chunk.slice(0, taken));
    if (in.left() > 0) messages.body.push_back(chunk.slice(taken, in.left()));
  }
  return front;
}

}  // namespace

// The id tells the session that the topic exists, so a tail that follows from an offset needs no leader.
ReadRequest read_request_of(const TailRequest& tail) {
  return {.log = std::string(messages_log_name),
          .log_id = messages_log,
          .part = 0,
          .from = tail.from,
          .limit = tail.limit,
          .follow = tail.follow,
          .local = tail.local};
}

void TailAdapter::hold(std::size_t bytes) {
  session_bytes_ = bytes;
  client_->hold(session_bytes_ + escaping_bytes_);
}

void TailAdapter::add(Packet&& packet) {
  if (const auto* place = std::get_if<ReadPlace>(&packet)) return add_place(*place);
  auto& messages = std::get<LogMessages>(packet);
  request_.text ? add_as_text(messages) : add_messages(std::move(messages));
}

// The first place is news only to a follower that has named no offset. Later ones are keep-alives.
void TailAdapter::add_place(const ReadPlace& place) {
  const bool is_first = !std::exchange(has_begun_, true);
  if (is_first) next_ = place.next.front();
  if (!request_.follow || request_.text || (is_first && request_.from.kind == ReadFrom::Kind::offset)) return;
  Messages empty;
  empty.offset = next_;
  empty.next = next_;
  empty.leader = place.leader;
  client_->add(Packet(std::move(empty)));
}

// The runs have one form. A packet has consecutive offsets, so a gap (LG13) begins another one.
void TailAdapter::add_messages(LogMessages&& messages) {
  if (LogMessages front = take_runs_before_gap(messages); !front.runs.empty()) {
    add_messages(std::move(front));
    return add_messages(std::move(messages));
  }
  Messages piece;
  piece.offset = messages.runs.front().offset;
  piece.is_detailed = messages.runs.front().is_detailed;
  for (const MessageRun& run : messages.runs) piece.count += run.count;
  piece.times_ms.reserve(piece.count);
  for (const MessageRun& run : messages.runs)
    piece.times_ms.insert(piece.times_ms.end(), run.count, run.time_ms);
  piece.body = std::move(messages.body);
  next_ = piece.offset + piece.count;
  client_->add(Packet(std::move(piece)));
}

void TailAdapter::add_as_text(const LogMessages& messages) {
  std::size_t bytes = 0;
  for (const Bytes& chunk : messages.body) bytes += chunk.size();
  if (bytes > LogSession::text_piece_bytes_max) return add_long_text(messages, bytes);
  for_each_log_message(messages, [this](const Stamp& stamp, const TopicMessage& message) {
    next_ = stamp.offset + 1;
    client_->add(Packet(text_of(stamp, message)));
  });
}

// A piece of text is that large only if it is a single message, whose line may have 48 MiB.
void TailAdapter::add_long_text(const LogMessages& message, std::size_t bytes) {
  auto escape = [message, id = client_->request_id()] {
    std::string line;
    for_each_log_message(message, [&](const Stamp& stamp, const TopicMessage& only) {
      line = encode(Packet(text_of(stamp, only)), id).header;
    });
    // The I/O thread frees each chunk when it is written. Freeing the whole line would take milliseconds.
    std::vector<Bytes> chunks;
    for (std::size_t at = 0; at < line.size(); at += limits::mib)
      chunks.push_back(Bytes::copy_of(std::string_view(line).substr(at, limits::mib)));
    return chunks;
  };
  auto is_gone = [this, weak = weak_from_this()] { return weak.expired() || has_ended_; };
  auto done = [this](std::vector<Bytes> chunks) {
    // The line may exceed the memory budget, which closes the connection and destroys the session.
    const auto self = shared_from_this();
    escaping_bytes_ = 0;
    hold(session_bytes_);
    ++next_;
    for (Bytes& chunk : chunks) client_->add_line(std::move(chunk));
    on_room();
  };
  escaping_bytes_ = bytes;
  hold(session_bytes_);
  workers_.put_aside(std::move(escape), std::move(done), {.is_gone = std::move(is_gone)});
}

// The end names next_ and not the session's place, because a message that a worker still has was not sent.
void TailAdapter::end(const Packet& packet) {
  has_ended_ = true;
  client_->hold(0);
  if (const auto* place = std::get_if<ReadPlace>(&packet))
    return client_->end(Packet(End{next_, place->end}));
  ErrorAnswer error = std::get<ErrorAnswer>(packet);
  if (error.code == ErrorCode::no_leader) {
    error.hint = "try again, or read what this member has with \"local\":true";
  } else if (error.code == ErrorCode::offset_dropped) {
    const std::string first = std::to_string(error.first_offset.value_or(0));
    error.message = "message " + std::to_string(next_) + " is no longer kept here, the first one is " + first;
    error.hint = "read from " + first + " on, or ask a member that keeps more (--retain-bytes, --retain-age)";
  }
  client_->end(Packet(std::move(error)));
}

}  // namespace bellwether::node

#include "node/reading/tail_session.hpp"

#include <algorithm>
#include <asio/post.hpp>
#include <iterator>
#include <limits>
#include <string_view>
#include <utility>
#include <variant>

#include "base/step_name.hpp"
#include "node/report/log.hpp"
#include "node/report/refusals.hpp"
#include "protocol/codec.hpp"
#include "protocol/limits.hpp"

namespace bellwether::node {
namespace {

// Their times, 14 characters each, fit the header line.
constexpr std::uint32_t messages_per_packet_max = limits::messages_answer_count_max;
static_assert(messages_per_packet_max * 14 + 1024 < limits::header_line_bytes_max);

// A piece keeps alive what its messages were received or read in. A small one, or one that is small beside that, is
// copied: so what waits for a reader is about what it keeps in memory.
constexpr std::size_t copied_piece_bytes_max = 16 * limits::kib;
constexpr std::size_t kept_alive_ratio_max = 4;
constexpr std::size_t read_at_once_bytes = limits::mib;  // from the disk, and shared by all entries in it

// A turn passes over at most so many messages of an entry, which takes less than a millisecond.
constexpr std::uint32_t messages_passed_at_once_max = 128 * 1024;

// Each message also has its time in the header, or a line of its own. Without these bytes a turn would send 30,000 empty messages.
constexpr std::size_t framing_bytes_of_a_message = 16;

// To give more memory back to the system takes milliseconds, so a worker does it.
constexpr std::size_t freed_at_once_bytes_max = 8 * limits::mib;

const StepName tail_step("tail");

Offset plus_limited(Offset from, std::uint64_t count) {
  return count > std::numeric_limits<Offset>::max() - from ? std::numeric_limits<Offset>::max()
                                                           : from + count;
}

}  // namespace

TailSession::TailSession(asio::io_context& io, Engine& engine, std::shared_ptr<TailReader> reader,
                         const TailRequest& request, Events events)
    : engine_(engine),
      reader_(std::move(reader)),
      request_(request),
      events_(std::move(events)),
      timer_(io),
      question_(std::make_shared<DecidedQuestion>(
          io, engine, "try again, or read what this member has with \"local\":true")),
      last_sent_(std::chrono::steady_clock::now()) {}

void TailSession::start() {
  const bool is_offset = request_.from.kind == ReadFrom::Kind::offset;
  if (is_offset && request_.from.value < engine_.first_offset()) return fail_dropped(request_.from.value);
  const bool needs_end = !request_.follow || !is_offset;
  if (needs_end && !request_.local) return ask_leader();
  begin(engine_.replica().decided_state().next_offset());
}

// ---- where it begins
void TailSession::begin(Offset end) {
  if (!request_.follow) until_ = end;
  switch (request_.from.kind) {
    case ReadFrom::Kind::offset:
      return begin_at(request_.from.value);
    case ReadFrom::Kind::last:
      return begin_at(std::max(end - std::min(request_.from.value, end), engine_.first_offset()));
    case ReadFrom::Kind::end:
      return begin_at(end);
    case ReadFrom::Kind::time:
      return find_time();
  }
}

// A follower that has named no offset hears at once which one it is: should the member die before there is a message, the
// follower goes on from there at another one.
void TailSession::begin_at(Offset first) {
  first_ = next_ = first;
  started_ = true;
  const bool is_told = request_.follow && request_.from.kind != ReadFrom::Kind::offset && !request_.text;
  if (is_told) send_place();
  events_.on_ready();
}

Index TailSession::end_on_disk() const {
  return std::min(engine_.replica().durable(), engine_.replica().decided()) + 1;
}

void TailSession::find_time() {
  const Index end = end_on_disk();
  const auto io = timer_.get_executor();
  auto done = [this, io, end, weak = weak_from_this()](Result<std::optional<Offset>> found) {
    asio::post(io, [this, end, weak, found = std::move(found)]() mutable {
      if (const auto self = weak.lock()) on_time_found(end, std::move(found));
    });
  };
  engine_.store().find_time(request_.from.value, end, std::move(done));
}

void TailSession::on_time_found(Index searched_to, Result<std::optional<Offset>> found) {
  if (done_) return;
  if (!found) {
    const bool is_damaged = found.error().code == storage::LogError::damaged;
    if (is_damaged && wait_for_repair(found.error())) return;
    return fail_unreadable(found.error());
  }
  repaired_by_.reset();
  timer_.cancel();
  // Memory may have let go meanwhile what was not on the disk before.
  const bool is_gap = searched_to < engine_.cache().first() && searched_to < end_on_disk();
  if (!*found && is_gap) return find_time();
  if (!*found) *found = find_time_in_memory(searched_to);
  // Where no message is that young the next one will be.
  begin_at(found->value_or(engine_.replica().decided_state().next_offset()));
}

// What is decided and was not durable here when the log was searched.
std::optional<Offset> TailSession::find_time_in_memory(Index from) const {
  const EntryCache& cache = engine_.cache();
  for (Index index = std::max(from, cache.first()); index <= engine_.replica().decided(); ++index) {
    const EntryPtr& entry = cache.at(index);
    if (entry->message_count() > 0 && entry->time_ms >= request_.from.value) return cache.offset_of(index);
  }
  return std::nullopt;
}

// ---- what the leader has decided
void TailSession::ask_leader() {
  question_->ask([this, weak = weak_from_this()](const tl::expected<Index, ErrorAnswer>& decided) {
    const auto self = weak.lock();
    if (!self || done_) return;
    if (!decided) return fail(decided.error());
    begin(offset_behind(*decided));
  });
}

// Of the first message behind that decided entry. If memory has let it go already: behind all that is decided,
// which is no less.
Offset TailSession::offset_behind(Index index) const {
  const auto known = engine_.cache().offset_of(index + 1);
  return known ? *known : engine_.replica().decided_state().next_offset();
}

// ---- streaming
bool TailSession::send_piece() {
  tail_step.begin();
  if (done_ || !started_ || fetching_ || is_escaping_ || is_unpacking_ || is_paused()) return false;
  const bool is_limited = request_.limit && next_ - first_ >= *request_.limit;
  if (is_limited) return end("limit"), false;
  if (until_ && next_ >= *until_) return end("caught-up"), false;
  return next_ < bound() && send_next();
}

bool TailSession::is_paused() const { return reader_->is_full(); }

Offset TailSession::bound() const {
  auto bound = engine_.replica().decided_state().next_offset();
  if (until_) bound = std::min(bound, *until_);
  if (request_.limit) bound = std::min(bound, plus_limited(first_, *request_.limit));
  return bound;
}

std::size_t TailSession::piece_bytes_max() const {
  const bool is_text = request_.text || reader_->writes_text();
  return std::min(is_text ? text_piece_bytes_max : limits::messages_answer_bytes_max, reader_->share());
}

bool TailSession::send_next() {
  const auto found = place();
  if (!found) return fetch(), false;
  const auto [index, entry_offset] = *found;
  if (EntryPtr entry = entry_at(index); needs_unpacking(*entry)) {
    if (!unpack_at_once(*entry, entry_offset, next_))
      return unpack_on_worker(std::move(entry), entry_offset), false;
  } else if (!walk_to_next(index, entry_offset)) {
    return true;
  }
  send(collect(index, entry_offset));
  if (unpacked_.bytes() > 0) drop_unpacked_if_sent();
  // What has been sent, and what is too much to keep until its reader has taken that, is read again when needed.
  const bool is_used_up = !place() || engine_.cache().bringing(next_);
  if (fetched_bytes_ > 0 && (is_used_up || (is_paused() && fetched_bytes_ / 2 > reader_->share())))
    keep_fetched({});
  return true;
}

void TailSession::keep_fetched(storage::EntriesFrom entries) {
  fetched_ = std::move(entries);
  fetched_bytes_ = 0;
  for (const auto& entry : fetched_.entries) fetched_bytes_ += entry->encoded_bytes;
  reader_->hold(held_bytes());
}

// Returns true if unpacked_ has the message `from`, which it does not if that would be large work (CA1).
bool TailSession::unpack_at_once(const Entry& entry, Offset entry_offset, Offset from) {
  if (unpacked_.has(from)) return true;
  if (!engine_.workers().takes_at_once(UnpackedStretch::cost_for(entry))) return false;
  unpacked_ = UnpackedStretch(entry, entry_offset, from, wants_details());
  return true;
}

void TailSession::unpack_on_worker(EntryPtr entry, Offset entry_offset) {
  is_unpacking_ = true;
  auto unpack = [entry = std::move(entry), entry_offset, from = next_, is_detailed = wants_details()] {
    return UnpackedStretch(*entry, entry_offset, from, is_detailed);
  };
  auto is_gone = [this, weak = weak_from_this()] { return weak.expired() || done_; };
  auto done = [this](UnpackedStretch stretch) {
    // The reader may have to give way for the memory, which ends this session.
    const auto self = shared_from_this();
    is_unpacking_ = false;
    unpacked_ = std::move(stretch);
    reader_->hold(held_bytes());
    events_.on_ready();
  };
  engine_.workers().put_aside(std::move(unpack), std::move(done), {.is_gone = std::move(is_gone)});
}

void TailSession::drop_unpacked_if_sent() {
  if (!unpacked_.has(next_)) {
    UnpackedStretch sent = std::exchange(unpacked_, {});
    if (sent.bytes() > freed_at_once_bytes_max) {
      auto drop = [sent = std::move(sent)]() mutable { return std::exchange(sent, {}).bytes(); };
      engine_.workers().put_aside(std::move(drop), [](std::size_t) {});
    }
  }
  reader_->hold(held_bytes());
}

std::optional<std::pair<Index, Offset>> TailSession::place() const {
  if (const auto found = engine_.cache().bringing(next_)) return found;
  Offset offset = fetched_.offset;
  if (next_ < offset) return {};
  for (std::size_t i = 0; i < fetched_.entries.size(); ++i) {
    const auto count = fetched_.entries[i]->message_count();
    if (next_ < offset + count) return std::pair(fetched_.first + i, offset);
    offset += count;
  }
  return {};
}

EntryPtr TailSession::entry_at(Index index) const {
  if (engine_.cache().has(index)) return engine_.cache().at(index);
  const bool fetched = index >= fetched_.first && index < fetched_.first + fetched_.entries.size();
  return fetched ? fetched_.entries[index - fetched_.first] : nullptr;
}

void TailSession::fetch() {
  // Retention, or a snapshot in the place of the log, has gone past a reader that is slow.
  if (next_ < engine_.first_offset()) return fail_dropped(next_);
  fetching_ = true;
  keep_fetched({});
  const auto end = std::min(engine_.cache().first(), engine_.replica().decided() + 1);
  const auto io = timer_.get_executor();
  auto done = [this, io, weak = weak_from_this()](Result<storage::EntriesFrom> entries) {
    asio::post(io, [this, weak, entries = std::move(entries)]() mutable {
      if (const auto self = weak.lock()) on_fetched(std::move(entries));
    });
  };
  engine_.store().read_messages(next_, end, piece_bytes_max(), std::move(done));
}

void TailSession::on_fetched(Result<storage::EntriesFrom> entries) {
  fetching_ = false;
  if (done_) return;
  if (!entries && entries.error().code == storage::LogError::dropped) return fail_dropped(next_);
  if (!entries) {
    const bool is_damaged = entries.error().code == storage::LogError::damaged;
    if (is_damaged && wait_for_repair(entries.error())) return;
    log::error("the log cannot be read: " + entries.error().what);
    return fail_unreadable(entries.error());
  }
  repaired_by_.reset();
  timer_.cancel();
  keep_fetched(*std::move(entries));
  events_.on_ready();
}

// It counts as fetching meanwhile. The time is for each place anew: what is damaged comes in pieces.
bool TailSession::wait_for_repair(const Error& damage) {
  const auto now = std::chrono::steady_clock::now();
  if (engine_.replica().tail_state().members().all().size() < 2) return false;
  if (!repaired_by_) repaired_by_ = now + repaired_within;
  if (now >= *repaired_by_) return false;
  fetching_ = true;
  timer_.expires_at(*repaired_by_);
  timer_.async_wait([this, damage, weak = weak_from_this()](const std::error_code& error) {
    const auto self = weak.lock();
    if (!error && self && !done_ && fetching_) fail_unreadable(damage);
  });
  return true;
}

void TailSession::on_readable() {
  if (!repaired_by_ || !fetching_ || done_) return;
  fetching_ = false;
  if (!started_) return find_time();
  events_.on_ready();
}

void TailSession::fail_unreadable(const Error& error) {
  fail(refusal(ErrorCode::retry, "this member cannot read its log: " + error.what, "ask another member"));
}

// Returns true if message next_ is near. Otherwise it goes a part of the way there, which counts as a piece that was sent.
bool TailSession::walk_to_next(Index index, Offset entry_offset) {
  if (std::exchange(walked_in_, index) != index) walked_to_ = {};
  if (next_ - entry_offset - walked_to_.number <= messages_passed_at_once_max) return true;
  const std::size_t before = walked_to_.position;
  walked_to_ =
      slice_messages(*entry_at(index), walked_to_.number + messages_passed_at_once_max, 0, 0, walked_to_).end;
  sent_bytes_ += walked_to_.position - before;
  return false;
}

// From the entry that brings message next_ on.
Messages TailSession::collect(Index index, Offset entry_offset) {
  Messages messages;
  messages.offset = next_;
  const auto end = bound();
  const auto bytes_max = piece_bytes_max();
  const Index first = index;
  std::size_t bytes = 0;
  auto offset = next_;
  for (; offset < end; ++index) {
    const auto entry = entry_at(index);
    if (!entry || messages.count == messages_per_packet_max) break;
    const std::uint32_t count = entry->message_count();
    if (count == 0) continue;
    const bool is_packed = needs_unpacking(*entry);
    // All messages of a piece have the same form.
    const bool is_detailed = is_packed && wants_details();
    if (messages.count > 0 && is_detailed != messages.is_detailed) break;
    messages.is_detailed = is_detailed;
    if (is_packed && !unpack_at_once(*entry, entry_offset, offset)) break;
    const auto room = static_cast<std::uint32_t>(
        std::min<std::uint64_t>(messages_per_packet_max - messages.count, end - offset));
    const auto skip = static_cast<std::uint32_t>(offset - entry_offset);
    const MessagePlace known = index == first ? walked_to_ : MessagePlace{};
    auto slice = is_packed ? unpacked_.slice(offset, room, bytes_max - bytes)
                           : slice_messages(*entry, skip, room, bytes_max - bytes, known);
    if (messages.count > 0 && bytes + slice.bytes > bytes_max) break;
    walked_in_ = index;
    walked_to_ = slice.end;
    bytes += slice.bytes;
    offset += slice.count;
    messages.count += slice.count;
    messages.times_ms.insert(messages.times_ms.end(), slice.count, entry->time_ms);
    std::ranges::move(slice.body, std::back_inserter(messages.body));
    if (skip + slice.count < count || bytes >= bytes_max) break;
    entry_offset += count;
  }
  if (bytes <= copied_piece_bytes_max || bytes < kept_alive_by(first, index + 1) / kept_alive_ratio_max) {
    for (Bytes& piece : messages.body) piece = Bytes::copy_of(piece.text());
  }
  return messages;
}

std::size_t TailSession::kept_alive_by(Index first, Index end) const {
  std::size_t bytes = 0;
  bool is_read = false;
  for (Index index = first; index < end; ++index) {
    const auto entry = entry_at(index);
    if (entry) bytes += entry->encoded_bytes;
    is_read = is_read || !engine_.cache().has(index);
  }
  return is_read ? std::max(bytes, read_at_once_bytes) : bytes;
}

void TailSession::send(Messages messages) {
  next_ += messages.count;
  std::size_t bytes = 0;
  for (const Bytes& piece : messages.body) bytes += piece.size();
  sent_bytes_ += bytes + messages.count * framing_bytes_of_a_message;
  last_sent_ = std::chrono::steady_clock::now();
  if (request_.text && bytes > text_piece_bytes_max) return send_long_text(std::move(messages), bytes);
  if (request_.text) return send_as_text(messages);
  reader_->add(Packet(std::move(messages)));
}

void TailSession::send_as_text(const Messages& messages) {
  auto offset = messages.offset;
  for_each_message(messages.body, [&](std::string_view message) {
    reader_->add(Packet(TextMessage{offset++, std::string(message)}));
  });
}

// A piece of text is that large only if it is a single message, whose line may have 48 MiB.
void TailSession::send_long_text(Messages messages, std::size_t bytes) {
  is_escaping_ = true;
  auto escape = [messages = std::move(messages), id = reader_->request_id()] {
    TextMessage text{messages.offset, {}};
    for_each_message(messages.body, [&](std::string_view message) { text.message = message; });
    const std::string line = encode(Packet(std::move(text)), id).header;
    // The I/O thread frees each part when it is written. To free them all at once would take milliseconds.
    std::vector<Bytes> parts;
    for (std::size_t at = 0; at < line.size(); at += limits::mib)
      parts.push_back(Bytes::copy_of(std::string_view(line).substr(at, limits::mib)));
    return parts;
  };
  auto is_gone = [this, weak = weak_from_this()] { return weak.expired() || done_; };
  auto done = [this](std::vector<Bytes> parts) {
    is_escaping_ = false;
    reader_->hold(held_bytes());
    for (Bytes& part : parts) reader_->add_line(std::move(part));
    events_.on_ready();
  };
  reader_->hold(held_bytes() + bytes);
  engine_.workers().put_aside(std::move(escape), std::move(done), {.is_gone = std::move(is_gone)});
}

void TailSession::keep_alive() {
  const bool quiet = std::chrono::steady_clock::now() - last_sent_ >= keep_alive_every;
  if (done_ || !started_ || !request_.follow || request_.text || !quiet || is_paused()) return;
  send_place();
}

void TailSession::send_place() {
  Messages empty;
  empty.offset = next_;
  empty.next = next_;
  empty.leader = leader_info(engine_.replica());
  send(std::move(empty));
}

// ---- the end
// A message whose line is still being made was not sent, and the reader has to go on there.
void TailSession::end(const std::string& reason) {
  if (!done_) answer_last(Packet(End{is_escaping_ ? next_ - 1 : next_, reason}));
}

void TailSession::fail_dropped(Offset offset) {
  const Offset first = engine_.first_offset();
  auto error = refusal(ErrorCode::offset_dropped,
                       "message " + std::to_string(offset) + " is no longer kept here, the first one is " +
                           std::to_string(first),
                       "read from " + std::to_string(first) +
                           " on, or ask a member that keeps more (--retain-bytes, --retain-age)");
  error.first_offset = first;
  fail(error);
}

void TailSession::fail(const ErrorAnswer& error) { answer_last(Packet(error)); }

void TailSession::answer_last(const Packet& packet) {
  abandon();
  reader_->end(packet);
  events_.on_done();
}

void TailSession::abandon() {
  done_ = true;
  unpacked_ = {};
  keep_fetched({});
  timer_.cancel();
  question_->drop();
}

}  // namespace bellwether::node

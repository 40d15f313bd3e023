#include "node/reading/read_session.hpp"

#include <algorithm>
#include <utility>
#include <variant>

#include "base/step_name.hpp"
#include "node/reading/read_checks.hpp"
#include "node/report/refusals.hpp"
#include "protocol/limits.hpp"
#include "records/abort_filter.hpp"
#include "service/store_service.hpp"

namespace bellwether::node {
namespace {

const StepName read_step("read");

// The id of a server-sent event has an offset for each partition. So a packet for text has fewer messages if
// there are more partitions than this.
constexpr std::size_t partitions_in_short_id_max = 8;

// Tails measures a turn in bytes. Batches and messages take time even if they are empty, so each counts as
// this many additional bytes.
constexpr std::size_t bytes_for_a_batch = 256;
constexpr std::size_t bytes_for_a_message = 16;
constexpr std::size_t cheap_steps_bytes_max = 32 * limits::kib;

std::uint32_t count_messages_in(const StoredBatch& batch) {
  if (!batch.is_record_batch) return batch.count;
  const auto header = records::read_header(batch.bytes.span());
  return header ? header->count : batch.count;
}

}  // namespace

ReadSession::ReadSession(service::Service& service, std::shared_ptr<TailReader> reader, ReadRequest request,
                         service::GrantPtr grant, std::shared_ptr<DecompressedBatches> decompressed)
    : LogSession(std::move(reader)),
      service_(service),
      request_(std::move(request)),
      grant_(std::move(grant)),
      decompressed_(std::move(decompressed)) {}

template <typename Function>
auto ReadSession::while_running(Function function) {
  return [weak = weak_from_this(), function = std::move(function)](auto&&... answer) {
    const auto self = weak.lock();
    if (!self || self->is_done()) return;
    read_step.begin();
    function(std::forward<decltype(answer)>(answer)...);
  };
}

// ---- where it begins

void ReadSession::start() {
  if (!request_.reader.empty()) return fetch_committed_offsets();
  if (!needs_leader()) return begin(nullptr);
  service_.logs()->confirm(
      while_running([this](const auto& answer) { !answer ? fail(answer.error()) : begin(nullptr); }));
}

// A following client that comes from another member can resume during an election. But this member may lag,
// so it asks the leader before it says that the topic is gone.
bool ReadSession::needs_leader() const {
  if (request_.local) return false;
  const bool names_offsets = !request_.from || request_.from->kind == ReadFrom::Kind::offset;
  if (!request_.follow || !request_.log_id || !names_offsets) return true;
  return refuse_topic(service_.logs()->logs().find(request_.log)).has_value();
}

// A read of the latest store waits until this member has all committed entries, so it confirms the topics,
// too.
void ReadSession::fetch_committed_offsets() {
  using Found = std::optional<state::ConsumerGroup>;
  auto look = [name = request_.reader](const state::Store& store) {
    const state::ConsumerGroup* group = store.readers().find(name);
    return group != nullptr ? Found(*group) : Found();
  };
  auto done = while_running([this](const std::expected<Found, ErrorAnswer>& found) {
    if (!found) return fail(found.error());
    begin(*found ? &**found : nullptr);
  });
  const auto freshness =
      request_.local ? service::StoreService::Freshness::present : service::StoreService::Freshness::latest;
  service_.store()->ask(freshness, grant_, service::OfTopic{access::Right::view, request_.log},
                        service::StoreService::glance, std::move(look), std::move(done));
}

void ReadSession::begin(const state::ConsumerGroup* committed) {
  const state::Topic* topic = service_.logs()->logs().find(request_.log);
  if (const auto error = refuse_topic(topic)) return fail(*error);
  if (committed != nullptr && committed->is_share()) return fail(refuse_share_group(committed->name()));
  topic_ = topic->id;
  add_cursors(*topic);
  const auto& from = request_.from;
  if (from && from->kind == ReadFrom::Kind::last) return begin_with_last(from->value);
  if (from && from->kind == ReadFrom::Kind::time) {
    phase_ = Phase::finding_time;
    return go_on();
  }
  for (std::size_t at = 0; at < cursors_.size(); ++at) {
    Cursor& cursor = cursors_[at];
    std::optional<Offset> named;
    if (from) named = from->kind == ReadFrom::Kind::end ? cursor.end : from->value;
    if (at < request_.offsets.size()) named = request_.offsets[at];
    if (const auto* stored = committed != nullptr ? committed->find(cursor.partition) : nullptr)
      named = stored->next;
    if (!named) continue;
    const Offset oldest = std::exchange(cursor.next, *named);
    cursor.is_named = true;
    if (cursor.next < oldest && !has_missed_nothing(cursor, oldest)) return fail_dropped(cursor, oldest);
  }
  begin_sending();
}

std::optional<ErrorAnswer> ReadSession::refuse_topic(const state::Topic* topic) const {
  if (topic == nullptr) return service_.logs()->no_such_topic(request_.log, grant_);
  return refuse_read(request_, *topic);
}

// Returns true if only markers and aborted records were dropped after the cursor (TX22).
bool ReadSession::has_missed_nothing(const Cursor& cursor, Offset first_kept) const {
  const state::Partition* partition = service_.logs()->logs().find(cursor.partition);
  return !request_.uncommitted && partition != nullptr && cursor.next >= partition->deleted_end(first_kept);
}

// Adds a cursor at the oldest message of each requested partition that has none yet.
void ReadSession::add_cursors(const state::Topic& topic) {
  const std::size_t end = request_.part ? *request_.part + 1 : topic.partitions.size();
  for (std::size_t number = request_.part.value_or(0) + cursors_.size(); number < end; ++number) {
    const service::PartitionBounds bounds =
        service_.logs()->span(topic.partitions[number], grant_).value_or(service::PartitionBounds{});
    Offset upto = bounds.end(isolation());
    if (cursors_.size() < request_.before.size())
      upto = std::min(upto, std::max(bounds.first, request_.before[cursors_.size()]));
    cursors_.push_back({topic.partitions[number], static_cast<std::uint32_t>(number), bounds.first, upto});
  }
}

void ReadSession::begin_with_last(std::uint64_t count) {
  bool has_holes = service_.logs()->transactions().was_ever_used();
  for (Cursor& cursor : cursors_) {
    cursor.reach = count;
    const state::Partition& partition = *service_.logs()->logs().find(cursor.partition);
    cursor.last_end = request_.uncommitted ? cursor.end : std::min(cursor.end, partition.committed_end());
    has_holes = has_holes || partition.first < partition.copied_end();
  }
  go_to_last();
  std::uint64_t offsets = 0;
  for (const Cursor& cursor : cursors_) offsets += cursor.end - std::min(cursor.next, cursor.end);
  if (offsets <= count && !has_holes) return begin_sending();
  phase_ = Phase::counting;
  removals_at_count_ = removals();
  go_on();
}

void ReadSession::go_to_last() {
  for (Cursor& cursor : cursors_) {
    const Offset oldest = service_.logs()->start_offset(cursor.partition, grant_);
    // The next read reports a topic that has been removed.
    const state::Partition* partition = service_.logs()->logs().find(cursor.partition);
    if (partition != nullptr)
      cursor.next = std::max(oldest, partition->gaps.go_back(cursor.last_end, cursor.reach));
    cursor.has_older = partition != nullptr && cursor.next > oldest;
    cursor.counted = 0;
  }
}

void ReadSession::on_counted() {
  const std::uint64_t wanted = request_.from->value;
  std::uint64_t counted = 0;
  bool counts_again = false;
  for (Cursor& cursor : cursors_) {
    counted += cursor.counted;
    if (cursor.counted >= wanted || !cursor.has_older) continue;
    cursor.reach *= 2;
    counts_again = true;
  }
  go_to_last();
  if (counts_again) return go_on();
  to_skip_ = counted - std::min(counted, wanted);
  phase_ = Phase::skipping;
  go_on();
}

// Returns a number that changes with each trim of the partitions, and with each step of a pass.
std::uint64_t ReadSession::removals() const {
  std::uint64_t sum = 0;
  for (const Cursor& cursor : cursors_) {
    if (const state::Partition* partition = service_.logs()->logs().find(cursor.partition))
      sum += partition->first + partition->new_copy.end + partition->old_copy.end +
             number(partition->old_copy.id);
  }
  return sum;
}

// If counted messages were removed meanwhile, too many others have been skipped.
void ReadSession::on_skipped() {
  constexpr int recounts_max = 3;
  batches_ = {};
  release_batch();
  if (removals() == removals_at_count_ || ++recounts_ > recounts_max) return begin_sending();
  if (service_.logs()->logs().find(topic_) == nullptr) return fail_removed();
  cursors_.clear();
  begin(nullptr);
}

// Counts or skips `count` messages with consecutive offsets.
void ReadSession::pass(Cursor& cursor, Offset first, std::uint64_t count) {
  if (phase_ == Phase::skipping && to_skip_ == 0) return;
  first = std::min(first, cursor.end);
  count = std::min(count, cursor.end - first);
  if (phase_ == Phase::skipping) {
    count = std::min(count, to_skip_);
    to_skip_ -= count;
  }
  cursor.counted += count;
  cursor.next = first + count;
}

// A compacted batch has fewer messages than offsets. It is decompressed only if just some of its messages count.
void ReadSession::pass(Cursor& cursor, StoredBatch batch) {
  sent_bytes_ += batch.bytes.size();
  const Offset first = std::max(batch.offset, cursor.next);
  const std::uint64_t offsets = std::min(batch.next(), cursor.end) - first;
  const std::uint32_t messages = count_messages_in(batch);
  if (messages == batch.count) return pass(cursor, first, offsets);
  if (offsets == batch.count && (phase_ == Phase::counting || messages <= to_skip_))
    return pass(cursor, batch.next() - messages, messages);
  batches_.add(std::move(batch), cursor.number, first);
}

// The client learns its position at once. If this member dies before the first message, the client can resume
// at another one.
void ReadSession::begin_sending() {
  phase_ = Phase::sending;
  // A client that begins at the end waits for the very next message, and must hear if it has missed that.
  for (Cursor& cursor : cursors_) cursor.is_named |= request_.from && cursor.next == cursor.end;
  if (request_.follow && !request_.local)
    contact_ = service_.waits().add(while_running([this](const ErrorAnswer& why) { on_cluster_lost(why); }));
  send_place();
  go_on();
}

void ReadSession::find_time() {
  std::vector<service::TimeLookup> partitions;
  for (const Cursor& cursor : cursors_) partitions.push_back({cursor.partition, request_.from->value});
  pause_ = Pause::for_callback;
  auto done = while_running([this](const auto& times) { times ? on_times(*times) : fail(times.error()); });
  service_.logs()->find_times(std::move(partitions), grant_, std::move(done));
}

void ReadSession::on_times(const std::vector<service::OffsetAndTime>& times) {
  for (std::size_t at = 0; at < times.size(); ++at) {
    if (times[at].error == service::ReadError::unknown) return fail_removed();
    if (times[at].error == service::ReadError::unreadable) return wait_for_repair("an entry is damaged");
    cursors_[at].next = times[at].offset;
  }
  repaired_by_.reset();
  begin_sending();
}

// ---- streaming

// A client that keeps up needs three steps for each message: read, send, and wait again. Cheap steps share
// one turn, because a thousand such clients are woken together.
bool ReadSession::send_piece() {
  read_step.begin();
  is_in_turn_ = true;
  const std::uint64_t until = sent_bytes_ + cheap_steps_bytes_max;
  for (int steps = 0; steps < 3 && sent_bytes_ < until && can_step(); ++steps) step();
  is_in_turn_ = false;
  if (can_step()) return true;
  if (!is_done() && pause_ == Pause::none) release_memory();
  return false;
}

void ReadSession::step() {
  if (batches_.empty()) lease_.reset();
  if (phase_ == Phase::finding_time) {
    find_time();
  } else if (phase_ == Phase::skipping && to_skip_ == 0) {
    on_skipped();
  } else if (phase_ == Phase::sending && request_.limit && sent_count_ >= *request_.limit) {
    end("limit");
  } else if (!batches_.empty()) {
    make_piece();
  } else if (!notice_changes()) {
    std::exchange(was_woken_, false) || has_unread() ? read() : on_all_read();
  }
}

bool ReadSession::has_unread() const {
  return std::ranges::any_of(cursors_, [](const Cursor& cursor) { return cursor.next < cursor.end; });
}

void ReadSession::on_all_read() {
  if (phase_ == Phase::counting) return on_counted();
  if (phase_ == Phase::skipping) return on_skipped();
  if (!request_.follow) return end("caught-up");
  wait_for_messages();
}

void ReadSession::wait_for_messages() {
  pause_ = Pause::for_messages;
  list_partitions_to_read();
  // The session owns the handle, so the callback cannot outlive it.
  waiting_ = service_.logs()->wait(to_read_, grant_, [this] {
    was_woken_ = true;
    go_on();
  });
}

// A client that still gets messages, from a backlog or from a member that catches up, does not wait.
void ReadSession::on_cluster_lost(const ErrorAnswer& why) {
  const bool has_advanced = std::exchange(sent_at_last_loss_, sent_count_) != sent_count_;
  if (pause_ == Pause::for_messages && (why.code == ErrorCode::no_leader || !has_advanced)) fail(why);
}

// Returns true if the topic is gone, or has new partitions that the session now reads, too.
bool ReadSession::notice_changes() {
  // A session that follows one partition learns of the removal from its next read.
  if (is_following() && request_.part) return false;
  const state::Topic* topic = service_.logs()->logs().find(topic_);
  if (topic == nullptr) return fail_removed(), true;
  if (!is_following() || topic->partitions.size() == cursors_.size()) return false;
  add_cursors(*topic);
  send_place();
  go_on();
  return true;
}

// A following session reads all partitions, because one that was at its end a moment ago may now have a
// message that precedes those of the others.
void ReadSession::list_partitions_to_read() {
  to_read_.clear();
  for (const Cursor& cursor : cursors_) {
    if (is_following() || cursor.next < cursor.end)
      to_read_.push_back({.partition = cursor.partition, .offset = cursor.next, .isolation = isolation()});
  }
}

ReadSession::Cursor& ReadSession::cursor_of(PartitionId partition) {
  return *std::ranges::find(cursors_, partition, &Cursor::partition);
}

void ReadSession::read() {
  pause_ = Pause::for_callback;
  list_partitions_to_read();
  const service::ReadLimits bounds{
      .bytes_max = std::min(limits::messages_answer_bytes_max, reader_->share()),
      .batches_max = BatchQueue::batches_max(reader_->forms()),
      .wants_runs = true,
      .is_gone = [this, weak = weak_from_this()] { return weak.expired() || is_done(); }};
  auto done = while_running([this](std::expected<service::ReadResult, ErrorAnswer> answer) {
    if (answer) return on_read(*std::move(answer));
    answer.error().code == ErrorCode::leaving ? end("leaving") : fail(answer.error());
  });
  service_.logs()->read(to_read_, bounds, grant_, std::move(done));
}

void ReadSession::on_read(service::ReadResult read) {
  // A new partition may have messages that precede these batches, so the read is repeated.
  if (notice_changes()) return;
  bool is_damaged = false;
  for (std::size_t at = 0; at < to_read_.size(); ++at) {
    const service::PartitionResult& partition = read.partitions[at];
    Cursor& cursor = cursor_of(to_read_[at].partition);
    if (partition.error == service::ReadError::unknown) return fail_removed();
    if (is_following()) cursor.end = partition.bounds.end(isolation());
    if (!is_following() && reads_to_end() && !keep_up_with_compaction(cursor)) return fail_outrun();
    if (partition.error == service::ReadError::dropped) {
      if ((cursor.is_named || sent_count_ > 0) && !has_missed_nothing(cursor, partition.bounds.first))
        return fail_dropped(cursor, partition.bounds.first);
      cursor.next = partition.bounds.first;
      has_passed_ = has_passed_ || cursor.is_named;
      return go_on();
    }
    is_damaged = is_damaged || partition.error == service::ReadError::unreadable;
    // Only a gap follows the cursor (LG13).
    if (read.batches.empty() && partition.error == service::ReadError::none)
      cursor.next = std::max(cursor.next, std::min(partition.next, cursor.end));
  }
  // Batches of other partitions may follow the damaged entry, and would overtake its messages.
  if (is_damaged && (read.batches.empty() || to_read_.size() > 1)) return wait_for_repair(read.damage);
  repaired_by_.reset();
  sent_bytes_ += (to_read_.size() + read.batches.size()) * bytes_for_a_batch;
  for (StoredBatch& batch : read.batches) {
    take(std::move(batch));
    if (phase_ == Phase::skipping && to_skip_ == 0) return on_skipped();
    // The later batches must not overtake one that has to be decompressed, so they are read again.
    if (phase_ != Phase::sending && !batches_.empty()) break;
  }
  lease_ = std::move(read.lease);
  reader_->hold(batches_.kept_alive_bytes());
  go_on();
}

bool ReadSession::reads_to_end() const {
  return request_.before.empty() && !(request_.from && request_.from->kind == ReadFrom::Kind::last);
}

// A pass that has overtaken the read may have removed a value whose successor lies after the read's end. The read then goes
// on to the end of that pass, so that it misses no key (RT23). Returns false if the read would never end that way.
bool ReadSession::keep_up_with_compaction(Cursor& cursor) const {
  cursor.laps.advance(cursor.next, cursor.end);
  const state::Partition* partition = service_.logs()->logs().find(cursor.partition);
  if (partition == nullptr || cursor.next >= partition->copied_end() || partition->pass_end <= cursor.end)
    return true;
  cursor.end = partition->pass_end;
  return request_.limit || !cursor.laps.is_losing();
}

void ReadSession::take(StoredBatch batch) {
  Cursor& cursor = cursor_of(batch.part);
  const Offset first = std::max(batch.offset, cursor.next);
  if (first >= cursor.end) {
    // The batch was appended after the session began. Every earlier offset of the partition is in the queue,
    // or in a gap.
    if (batches_.empty()) cursor.next = std::max(cursor.next, cursor.end);
    return;
  }
  if (!records::has_messages(batch)) {
    // The cursor must not overtake queued messages. If no later message moves it, the next read does.
    if (!batches_.empty()) return;
    cursor.next = batch.next();
    has_passed_ = true;
    return;
  }
  if (phase_ != Phase::sending) return pass(cursor, std::move(batch));
  batches_.add(std::move(batch), cursor.number, first);
}

// The timeout starts again after each successful read, because a damaged range is repaired in chunks (S6). A
// member without peers has nowhere to fetch it from.
void ReadSession::wait_for_repair(const std::string& damage) {
  if (!repaired_by_) repaired_by_ = Clock::now() + repaired_within;
  const bool is_alone = std::get<MembersAnswer>(service_.members()).members.size() < 2;
  if (is_alone || Clock::now() >= *repaired_by_)
    return fail(
        refusal(ErrorCode::retry, "this member cannot read its log: " + damage, "ask another member"));
  pause_ = Pause::for_repair;
}

void ReadSession::on_readable() {
  if (pause_ == Pause::for_repair && !is_done()) go_on();
}

void ReadSession::go_on() {
  pause_ = Pause::none;
  if (!is_in_turn_) events.on_ready();
}

BatchQueue::Room ReadSession::room() const {
  std::uint64_t count = limits::messages_answer_count_max;
  if (reader_->writes_text()) count /= 1 + (cursors_.size() - 1) / partitions_in_short_id_max;
  if (request_.limit && phase_ == Phase::sending) count = std::min(count, *request_.limit - sent_count_);
  const std::size_t bytes = reader_->writes_text() ? text_piece_bytes_max : limits::messages_answer_bytes_max;
  return {static_cast<std::uint32_t>(count), std::min(bytes, reader_->share()), reader_->forms()};
}

void ReadSession::make_piece() {
  const BatchQueue::Room room = this->room();
  const Cost cost = batches_.cost(room);
  if (service_.workers().takes_at_once(cost)) return send(batches_.take(room));
  pause_ = Pause::for_callback;
  if (!reserve_memory(cost)) return;
  auto work = [batches = std::exchange(batches_, {}), room]() mutable {
    LogMessages messages = batches.take(room);
    return std::pair(std::move(batches), std::move(messages));
  };
  auto done = while_running([this](std::pair<BatchQueue, LogMessages> made) {
    batches_ = std::move(made.first);
    send(std::move(made.second));
  });
  auto is_gone = [this, weak = weak_from_this()] { return weak.expired() || is_done(); };
  service_.workers().put_aside(std::move(work), std::move(done), {.is_gone = std::move(is_gone)});
}

void ReadSession::send(LogMessages messages) {
  share_batch();
  for (const MessageRun& run : messages.runs) {
    Cursor& cursor = cursors_[run.part - cursors_.front().number];
    sent_bytes_ += bytes_for_a_batch + run.count * bytes_for_a_message;
    if (phase_ == Phase::sending) {
      cursor.next = run.offset + run.count;
      sent_count_ += run.count;
      cursor.laps.on_sent(run.count);
    } else {
      pass(cursor, run.offset, run.count);
    }
  }
  for (const Bytes& piece : messages.body) sent_bytes_ += piece.size();
  if (phase_ != Phase::sending) return go_on();
  last_sent_ = Clock::now();
  reader_->hold(batches_.kept_alive_bytes());
  reader_->add(Packet(std::move(messages)));
  go_on();
}

void ReadSession::keep_alive() {
  // A slow client takes turns with those that wait for memory, and has its batch decompressed again.
  if (pause_ == Pause::none && reader_->is_full() && decompressed_->has_waiters() &&
      Clock::now() - batch_since_ >= std::chrono::milliseconds(250))
    release_batch();
  on_readable();
  const bool is_due = has_passed_ || Clock::now() - last_sent_ >= keep_alive_every;
  if (is_following() && is_due && !reader_->is_full()) send_place();
}

ReadPlace ReadSession::place() const {
  ReadPlace place{topic_, {}};
  for (const Cursor& cursor : cursors_) place.next.push_back(cursor.next);
  const Packet leader = service_.leader();
  if (const auto* known = std::get_if<LeaderAnswer>(&leader)) place.leader = known->leader;
  return place;
}

void ReadSession::send_place() {
  has_passed_ = false;
  last_sent_ = Clock::now();
  reader_->add(Packet(place()));
}

// ---- the end

// A session that has not found its first offsets has no position to report.
void ReadSession::end(const std::string& reason) {
  if (is_done()) return;
  if (phase_ != Phase::sending) {
    return fail(refusal(reason == "removed" ? ErrorCode::removed : ErrorCode::leaving,
                        "this member stops, or is no longer a member", "ask another member"));
  }
  ReadPlace last = place();
  last.end = reason;
  send_last(Packet(std::move(last)));
}

void ReadSession::fail_dropped(const Cursor& cursor, Offset first) {
  const std::string way_out = request_.reader.empty() ? "read from " : "move the group to go on from ";
  ErrorAnswer error = refusal(ErrorCode::offset_dropped,
                              "message " + std::to_string(cursor.next) + " of partition " +
                                  std::to_string(cursor.number) + " of " + request_.log +
                                  " is no longer kept here, the first one is " + std::to_string(first),
                              way_out + std::to_string(first) + " on, or ask a member that keeps more");
  error.first_offset = first;
  fail(error);
}

void ReadSession::fail_removed() {
  fail(refusal(ErrorCode::no_log, "the topic " + request_.log + " was removed",
               "a topic that gets this name again is another one, and begins at 0"));
}

void ReadSession::fail_outrun() {
  fail(refusal(ErrorCode::too_large,
               "the topic " + request_.log +
                   " is updated and compacted faster than it is read, so this read would never end",
               "read faster, for example into a file, or set the topic's min.compaction.lag.ms "
               "(--compact-after) above the duration of the read"));
}

void ReadSession::abandon() {
  phase_ = Phase::done;
  batches_ = {};
  release_batch();
  lease_.reset();
  contact_.reset();
  waiting_.reset();
  reader_->hold(0);
}

}  // namespace bellwether::node

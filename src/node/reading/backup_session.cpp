#include "node/reading/backup_session.hpp"

#include <algorithm>
#include <asio/post.hpp>
#include <utility>

#include "base/step_name.hpp"
#include "node/report/refusals.hpp"
#include "protocol/limits.hpp"
#include "storage/archive/chunk.hpp"

namespace bellwether::node {
namespace {

// A log may consist of very small entries, and each is a separate buffer for the socket.
constexpr Index entries_per_packet_max = 1024;

const StepName backup_step("backup");

}  // namespace

BackupSession::BackupSession(asio::io_context& io, Engine& engine, std::shared_ptr<TailReader> reader,
                             const BackupRequest& request)
    : LogSession(std::move(reader)),
      io_(io),
      engine_(engine),
      read_index_(std::make_shared<ReadIndex>(io, engine, "try again when the cluster has a leader")),
      last_sent_(request.after),
      last_ballot_(request.ballot),
      client_level_(request.level) {}

void BackupSession::start() {
  read_index_->ask([this, weak = weak_from_this()](const std::expected<Index, ErrorAnswer>& decided) {
    const auto self = weak.lock();
    if (!self || is_done_) return;
    if (!decided) return fail(decided.error());
    begin(*decided);
  });
}

void BackupSession::begin(Index upto) {
  upto_ = upto;
  // A program that lacks the log's level would stop at the first entry that it does not know. An archive may come into
  // being during any response, so its level is the least that a program needs.
  const std::uint32_t level = std::max(engine_.replica().decided_state().level(), state::retention_level);
  if (client_level_ < level) {
    return fail(refusal(ErrorCode::version,
                        "this backup needs level " + std::to_string(level) +
                            ", which this release of bellwetherctl does not have",
                        "upgrade bellwetherctl, which goes on with the same backup"));
  }
  const replication::BallotRuns& ballots = engine_.replica().ballots();
  const Index base = ballots.base().index;
  const bool is_other_history = last_sent_ > upto || (knows_last_ballot() && last_sent_ >= base &&
                                                      !ballots.has(last_sent_, last_ballot_));
  if (is_other_history) return fail_other_history();
  const bool lacks_dropped = last_sent_ < base && !has_archive();
  if (lacks_dropped && last_sent_ > 0) return fail_dropped();
  reader_->add(Packet(BackupAnswer{upto}));
  is_started_ = true;
  if (lacks_dropped) return read_base();
  events.on_ready();
}

bool BackupSession::has_archive() const { return engine_.store().archive() != nullptr; }

// An archive forgets its oldest ballots, so a backup that ends inside a gap may have none.
bool BackupSession::knows_last_ballot() const { return last_sent_ > 0 && last_ballot_ != Ballot(); }

// ---- reading

template <typename Read>
std::function<void(Result<Read>)> BackupSession::here(void (BackupSession::*on_read)(Read)) {
  is_reading_ = true;
  return [this, on_read, &io = io_, weak = weak_from_this()](Result<Read> read) {
    asio::post(io, [this, on_read, weak, read = std::move(read)]() mutable {
      const auto self = weak.lock();
      if (!self || is_done_) return;
      is_reading_ = false;
      if (read) return (this->*on_read)(*std::move(read));
      if (read.error().code == storage::LogError::dropped && !has_archive()) return fail_dropped();
      fail(refusal(ErrorCode::retry, "this member cannot read its log: " + read.error().what,
                   "ask another member"));
    });
  };
}

void BackupSession::read_chunk() {
  const auto encode = [](const storage::ArchiveChunk& chunk) {
    return Chunk{.encoded = storage::encode_chunk(chunk),
                 .to = chunk.to,
                 .usable_at = std::max({chunk.to, chunk.cleaned_at, chunk.cut.index}),
                 .previous_ballot = storage::ballot_in(chunk.ballots, chunk.from),
                 .last_ballot = storage::ballot_in(chunk.ballots, chunk.to)};
  };
  auto done = [encode, on_read = here(&BackupSession::on_chunk)](const Result<storage::ArchiveChunk>& chunk) {
    on_read(chunk.transform(encode));
  };
  engine_.store().read_archive(last_sent_, engine_.replica().base(), std::move(done));
}

void BackupSession::on_chunk(Chunk chunk) {
  if (knows_last_ballot() && chunk.previous_ballot.value_or(last_ballot_) != last_ballot_)
    return fail_other_history();
  if (chunk.usable_at > engine_.replica().decided())
    return fail(refusal(ErrorCode::retry, "this member is still catching up", "ask another member"));
  chunk_ = std::move(chunk);
  wait_for_turn(chunk_->encoded.size());
}

void BackupSession::read_base() {
  engine_.store().read_snapshot(engine_.replica().ballots().base().index, here(&BackupSession::on_base));
}

void BackupSession::on_base(replication::SnapshotPtr base) {
  base_ = replication::name_of(*base);
  base_sent_ = 0;
  events.on_ready();
}

void BackupSession::on_state(Bytes bytes) {
  state_ = std::move(bytes);
  wait_for_turn(state_.size());
}

void BackupSession::on_entries(std::vector<EntryPtr> entries) {
  std::size_t bytes = 0;
  for (const EntryPtr& entry : entries) bytes += entry->encoded_bytes;
  entries_ = std::move(entries);
  wait_for_turn(bytes);
}

void BackupSession::wait_for_turn(std::size_t bytes_held) {
  reader_->hold(bytes_held);
  events.on_ready();
}

// ---- sending

std::size_t BackupSession::piece_bytes_max() const {
  return std::min(limits::messages_answer_bytes_max, reader_->share());
}

bool BackupSession::send_piece() {
  backup_step.begin();
  if (is_done_ || !is_started_ || is_reading_ || reader_->is_full()) return false;
  if (base_) return send_state();
  if (!entries_.empty()) return send_entries(std::exchange(entries_, {}));
  if (chunk_) return send_chunk();
  if (last_sent_ >= upto_ && !is_in_gap_) return send_last(Packet(Done())), false;
  if (last_sent_ < engine_.replica().base() && has_archive()) return read_chunk(), false;
  if (is_in_gap_) return read_base(), false;
  const EntryCache& cache = engine_.cache();
  const Index next = last_sent_ + 1;
  const Index end = std::min(upto_ + 1, next + entries_per_packet_max);
  if (next >= cache.first()) return send_entries(cache.copy(next, end, piece_bytes_max()));
  engine_.store().read(next, std::min(cache.first(), end), piece_bytes_max(),
                       here(&BackupSession::on_entries));
  return false;
}

bool BackupSession::send_entries(std::vector<EntryPtr> entries) {
  EntryRange range;
  range.previous = last_sent_;
  range.previous_ballot = last_ballot_;
  range.end = last_sent_ + 1 + entries.size();
  for (const EntryPtr& entry : entries) sent_bytes_ += entry->encoded_bytes;
  last_sent_ += entries.size();
  last_ballot_ = entries.back()->ballot;
  range.items = std::move(entries);
  reader_->hold(0);
  reader_->add(Packet(Message(Entries{std::move(range)})));
  return true;
}

// A backup can be restored only if it reaches the state by which its chunks were cleaned (RT20).
bool BackupSession::send_chunk() {
  Chunk chunk = *std::exchange(chunk_, std::nullopt);
  reader_->hold(0);
  if (chunk.usable_at > upto_) {
    upto_ = chunk.usable_at;
    reader_->add(Packet(BackupAnswer{upto_}));
  }
  sent_bytes_ += chunk.encoded.size();
  last_sent_ = chunk.to;
  last_ballot_ = chunk.last_ballot.value_or(Ballot());
  is_in_gap_ = true;
  reader_->add(Packet(Message(Archived{std::move(chunk.encoded)})));
  return true;
}

bool BackupSession::send_state() {
  if (state_.empty()) {
    const std::uint64_t count = std::min<std::uint64_t>(piece_bytes_max(), base_->total - base_sent_);
    engine_.store().read_state(base_->index, base_sent_, count, here(&BackupSession::on_state));
    return false;
  }
  SnapshotChunk chunk;
  chunk.ballot = base_->last_ballot;
  chunk.of = *base_;
  chunk.position = base_sent_;
  chunk.bytes = std::exchange(state_, {});
  chunk.decided = upto_;
  base_sent_ += chunk.bytes.size();
  sent_bytes_ += chunk.bytes.size();
  if (base_sent_ >= base_->total) {
    last_sent_ = base_->index;
    last_ballot_ = base_->last_ballot;
    base_.reset();
    is_in_gap_ = false;
  }
  reader_->hold(0);
  reader_->add(Packet(Message(std::move(chunk))));
  return true;
}

// ---- the end

void BackupSession::fail_other_history() {
  fail(refusal(
      ErrorCode::wrong_cluster,
      "entry " + std::to_string(last_sent_) + " of this cluster is not the one that the backup ends with",
      "begin another backup for this cluster"));
}

void BackupSession::fail_dropped() {
  const Offset first = engine_.first_offset();
  auto error =
      refusal(ErrorCode::offset_dropped,
              "the entries after entry " + std::to_string(last_sent_) +
                  " are no longer kept here; the first message that is kept is " + std::to_string(first),
              "ask a member that keeps more, or begin another backup");
  error.first_offset = first;
  fail(error);
}

void BackupSession::end(const std::string& reason) {
  if (is_done_) return;
  const ErrorCode code = error_code_from(reason).value_or(ErrorCode::leaving);
  fail(explain({code, nobody, {}, {}}, engine_.replica()));
}

void BackupSession::abandon() {
  is_done_ = true;
  entries_.clear();
  state_ = {};
  chunk_.reset();
  reader_->hold(0);
  read_index_->cancel();
}

}  // namespace bellwether::node

#include "producer/files/shipper.hpp"

#include <algorithm>
#include <limits>
#include <utility>

#include "base/assert.hpp"
#include "base/printable.hpp"
#include "producer/partition_hash.hpp"

namespace bellwether::producer::files {
namespace {

// An answer that is not in the state costs only a question after a restart. So answers alone are written seldom.
constexpr std::chrono::seconds answers_saved_every{1};

bool has_bytes_to_read(const Log& log) {
  return std::ranges::any_of(log.files, [](const auto& file) { return file->has_more(); });
}

}  // namespace

Shipper::Shipper(FileSystem& files, StateStore& store, Outlet& outlet, ShipperOptions options, State state,
                 Catalogue::Say say)
    : outlet_(outlet),
      options_(std::move(options)),
      say_(std::move(say)),
      catalogue_(files, options_.files, state, say_),
      syncer_(files, catalogue_, say_),
      reader_(options_.limits),
      destination_(state.destination),
      cluster_(state.cluster),
      producer_(state.producer),
      next_(state.next),
      unsent_(state.groups.size()),
      lines_left_(options_.lines_max.value_or(std::numeric_limits<std::uint64_t>::max())),
      partitions_(state.partitions),
      writer_(store, catalogue_, partitions_),
      may_lack_name_(options_.has_name && state.producer != no_producer),
      saved_groups_(state.groups.size()) {
  for (const GroupRecord& record : state.groups) {
    groups_.push_back({record, {}, false, true});
    bytes_ += record.to - record.from;
  }
}

void Shipper::on_acknowledged(std::optional<std::uint32_t> partition) {
  BELLWETHER_ASSERT(groups_.size() > unsent_);
  const Group& group = groups_.front();
  if (partition && group.hash && (partition != group.hash || !partitions_.contains(group.log))) {
    partitions_[group.log] = *partition;
    writer_.on_partition_changed(group.log);
    is_unsaved_ = true;
  }
  bytes_ -= groups_.front().record.to - groups_.front().record.from;
  groups_.pop_front();
}

void Shipper::drain(TimePoint now) {
  look(now);
  // The second look decides about the files that the first one has found.
  catalogue_.expect_last_look();
  look(now);
  is_draining_ = true;
}

// A failure does no harm to this release, which reads both formats.
void Shipper::close() { (void)writer_.fold_updates(); }

// A shipper that has not reached the cluster yet waits for it only if there is something to ship.
bool Shipper::is_drained() {
  const auto has_more = [](const auto& log) { return has_bytes_to_read(*log.second); };
  return groups_.empty() && !has_unsettled_log_ && (is_ready_ || std::ranges::none_of(due_logs_, has_more));
}

void Shipper::look(TimePoint now) {
  // A file that keeps growing must not delay the stop. Only a rotation in progress is waited for.
  if (is_draining_ && is_ready_ && !has_unsettled_log_) return;
  due_logs_.clear();
  std::set<std::uint32_t> needed;
  std::set<std::uint32_t> awaited;
  for (const Group& group : groups_) {
    needed.insert(group.record.file);
    if (!group.is_sent && group.messages.empty()) awaited.insert(group.record.file);
  }
  catalogue_.look(now, std::move(awaited));
  if (catalogue_.forget_gone_files(needed)) forget_partitions();
  has_unsettled_log_ = false;
  for (auto& [path, log] : catalogue_.logs()) {
    has_unsettled_log_ = has_unsettled_log_ || !log.is_settled;
    if (!log.is_settled || has_bytes_to_read(log)) due_logs_.emplace_hint(due_logs_.end(), path, &log);
  }
}

// Files that a pattern matches may come and go without end, so their partitions are forgotten with them.
void Shipper::forget_partitions() {
  if (partitions_.empty()) return;
  const std::vector<std::string>& patterns = options_.files.patterns;
  std::set<std::string_view> missing;
  for (const FileRecord& record : catalogue_.former().records()) {
    if (may_return(record)) missing.insert(record.log);
  }
  std::erase_if(partitions_, [&](const auto& each) {
    const std::string& log = each.first;
    const bool is_forgotten = !catalogue_.logs().contains(log) && !missing.contains(log) &&
                              is_named_by(patterns, log) &&
                              std::ranges::find(patterns, log) == patterns.end();
    if (is_forgotten) writer_.on_partition_changed(log);
    return is_forgotten;
  });
}

Result<bool> Shipper::work(TimePoint now) {
  if (registration_) {
    const Result<bool> is_settled = settle_registration();
    if (!is_settled || !*is_settled) return is_settled;
  }
  if (may_lack_name_ && is_ready_ && groups_.empty()) {
    may_lack_name_ = is_ready_ = false;
    outlet_.register_anew();
  }
  const bool has_read = is_ready_ && !may_lack_name_ && read_files(now);
  if (is_draining_ && is_drained()) stop_reading();
  const bool answers_are_due = saved_groups_ > 0 && groups_.empty() &&
                               (!saved_at_ || is_stopping_ || now - *saved_at_ >= answers_saved_every);
  if (is_unsaved_ || catalogue_.has_changed() || answers_are_due) {
    if (!save()) return false;
    saved_at_ = now;
  }
  if (is_ready_) send_saved();
  return has_read;
}

// ---- after a start, and when the cluster has forgotten the producer

// Returns false if it has to be tried again later.
Result<bool> Shipper::settle_registration() {
  const client::Registration registration = *registration_;
  if (registration.is_new) may_lack_name_ = false;
  if (registration.was_restored && registration.next < first_unanswered()) {
    say_(
        "the cluster was recovered or restored, and lacks lines that it had acknowledged: the batches from "
        "number " +
        std::to_string(registration.next) + " to " + std::to_string(first_unanswered() - 1) +
        " of producer " + std::to_string(number(producer_)) +
        ". Shipping continues after them, under a new number");
    registration_.reset();
    outlet_.register_anew();
    return false;
  }
  if (!registration.is_new) {
    if (const Result<void> dropped = drop_stored_groups(); !dropped) return std::unexpected(dropped.error());
  }
  const Found found = read_groups_again();
  if (found == Found::not_yet) return false;
  if (found == Found::not_all && !registration.is_new) {
    // The number of a batch that is lost must not be given to another one: if a packet of the former process still comes
    // before it, the cluster takes the new batch for a retry. So the rest goes out under a new producer. A former packet
    // that arrives even later than this doubles lines; its connection was closed when the process ended.
    // The state must not name the former producer meanwhile, because the remaining batches no longer follow its last one.
    producer_ = no_producer;
    registration_.reset();
    outlet_.register_anew();
    return false;
  }
  cluster_ = registration.cluster;
  producer_ = registration.producer;
  next_ = registration.next;
  for (Group& group : groups_) group.record.sequence = next_++;
  if (!save()) return false;
  registration_.reset();
  is_ready_ = true;
  outlet_.go_on(producer_);
  return true;
}

Sequence Shipper::first_unanswered() const {
  return groups_.empty() ? next_ : groups_.front().record.sequence;
}

Result<void> Shipper::drop_stored_groups() {
  const Sequence stored_before = registration_->next;
  const Sequence first = first_unanswered();
  if (stored_before < first) {
    return failure(std::errc::state_not_recoverable,
                   "the cluster lacks batches that it had acknowledged: it expects number " +
                       std::to_string(stored_before) + " of producer " + std::to_string(number(producer_)) +
                       ", and the state file goes on with " + std::to_string(first));
  }
  if (stored_before > next_) {
    return failure(
        std::errc::state_not_recoverable,
        "the state file is older than what was shipped by it: the cluster has batches up to number " +
            std::to_string(stored_before - 1) + " of producer " + std::to_string(number(producer_)) +
            ", and the state file ends with " + std::to_string(next_ - 1));
  }
  while (!groups_.empty() && groups_.front().record.sequence < stored_before) {
    bytes_ -= groups_.front().record.to - groups_.front().record.from;
    groups_.pop_front();
    unsent_ -= 1;
  }
  return {};
}

// Takes away what is gone from the files.
Shipper::Found Shipper::read_groups_again() {
  Found result = Found::all;
  for (Group& group : groups_) {
    if (group.is_sent || !group.messages.empty()) continue;
    Followed* file = catalogue_.find(group.record.file);
    const Found found = read_again(group, file);
    if (file != nullptr) catalogue_.spare_descriptor(*file);
    if (found == Found::not_yet) return found;
    if (found == Found::not_all) result = found;
  }
  const auto lost =
      std::erase_if(groups_, [](const Group& group) { return !group.is_sent && group.messages.empty(); });
  unsent_ -= lost;
  bytes_ = 0;
  for (const Group& group : groups_) bytes_ += group.record.to - group.record.from;
  return result;
}

Shipper::Found Shipper::read_again(Group& group, Followed* file) {
  GroupRecord& record = group.record;
  const bool is_gone = file == nullptr || file->is_gone;
  if (!is_gone && (file->is_displaced || !catalogue_.reopen(*file))) return Found::not_yet;
  const bool may_come_back = is_gone && catalogue_.rewind_missing(record.file, record.from);
  const auto say_lost = [&](std::uint64_t from) {
    say_("what " + (file == nullptr ? std::string("a file") : file->record.path) + " had from byte " +
         std::to_string(from) + " to " + std::to_string(record.to) +
         " was not stored, and is gone from the file: it is lost" +
         (may_come_back ? ", unless the file returns" : ""));
    catalogue_.note_loss();
    return Found::not_all;
  };
  if (is_gone) return say_lost(record.from);
  group.log = file->record.log;
  auto messages = reader_.again(*file->file, record);
  if (!messages) {
    catalogue_.on_problem(file->record.path, "cannot be read: " + messages.error().what);
    return Found::not_yet;
  }
  if (*messages) {
    group.messages = std::move(**messages);
    return Found::all;
  }
  if (!catalogue_.is_as_examined(*file)) return Found::not_yet;
  // A copy that was finished before the log was truncated lacks the last lines.
  GroupReader::Request request;
  request.content.place = record.from;
  request.origin = record.origin;
  request.key_bytes = record.message_key.size();
  request.size = std::min(file->written(), record.to);
  if (request.size <= record.from) return say_lost(record.from);
  auto rest = reader_.next(*file->file, request);
  if (!catalogue_.is_as_examined(*file)) return Found::not_yet;
  if (!rest || !*rest || (*rest)->lines == 0) return say_lost(record.from);
  say_lost((*rest)->content.place);
  group.messages = std::move((*rest)->messages);
  record.to = (*rest)->content.place;
  record.lines = (*rest)->lines;
  record.sum = (*rest)->sum;
  return Found::not_all;
}

// ---- partitions (LG12)

// A partition's own number selects that partition however many the topic gains. Unlike a named partition, it is still
// valid if the topic is created again with fewer. The topic `messages` has only one partition.
std::optional<std::uint32_t> Shipper::hash_for(const std::string& log) const {
  if (destination_.empty()) return std::nullopt;
  const auto known = partitions_.find(log);
  return known != partitions_.end() ? known->second : partition_hash(options_.host + " " + log);
}

// The first batch of a log travels alone, because the topic might gain partitions before the second one arrives.
bool Shipper::awaits_partition(const std::string& log) const {
  return !destination_.empty() && !partitions_.contains(log) &&
         std::ranges::find(groups_, log, &Group::log) != groups_.end();
}

// ---- reading

bool Shipper::has_room() const {
  return groups_.empty() || (groups_.size() < options_.groups_max && bytes_ < options_.bytes_max);
}

// Reads one batch from each log file in turn, so that a large file does not hold up the others.
bool Shipper::read_files(TimePoint now) {
  is_held_up_ = false;
  bool has_read = false;
  auto log = due_logs_.lower_bound(next_log_);
  for (std::size_t without_news = 0; without_news < due_logs_.size();) {
    if (log == due_logs_.end()) log = due_logs_.begin();
    if (is_at_end() || !has_room()) {
      next_log_ = log->first;
      return has_read;
    }
    const bool has_news = !awaits_partition(log->second->path) && read_from(*log->second, now);
    has_read = has_read || has_news;
    if (has_news) without_news = 0;
    if (log->second->is_settled && !has_bytes_to_read(*log->second)) {
      log = due_logs_.erase(log);
      continue;
    }
    if (!has_news) without_news += 1;
    ++log;
  }
  next_log_.clear();
  return has_read;
}

// A newer file of a log has its turn when the older ones are read to their ends.
bool Shipper::read_from(Log& log, TimePoint now) {
  if (!log.is_settled) {
    is_held_up_ = true;
    return false;
  }
  bool misses_older_file = false;
  for (const auto& each : log.files) {
    misses_older_file = misses_older_file || each->is_looked_for();
    if (!each->has_more()) continue;
    if (misses_older_file || (each->gzip && !may_decompress(*each)) || !catalogue_.reopen(*each)) {
      is_held_up_ = true;
      return false;
    }
    const bool has_taken = take_piece(*each, now);
    catalogue_.spare_descriptor(*each);
    if (has_taken) return true;
    if (each->is_stale) {
      is_held_up_ = true;
      return false;
    }
    // The last line of a rotated file is sent without its newline as soon as the file is complete.
    if (!each->is_current && !each->is_refused && !each->is_complete(now)) is_held_up_ = true;
  }
  return false;
}

// One gzip file is read at a time, because each change to another one decompresses that from its beginning.
bool Shipper::may_decompress(const Followed& each) {
  const auto log = catalogue_.logs().find(decompressed_log_);
  const auto is_in_progress = [&](const auto& other) {
    return other->record.key == decompressed_key_ && other->gzip && other->has_more();
  };
  if (log != catalogue_.logs().end() && log->first != each.record.log &&
      std::ranges::any_of(log->second.files, is_in_progress))
    return false;
  decompressed_log_ = each.record.log;
  decompressed_key_ = each.record.key;
  return true;
}

bool Shipper::take_piece(Followed& each, TimePoint now) {
  GroupReader::Request request;
  request.content = each.record.content;
  request.is_inside_line = each.record.is_inside_line;
  request.size = each.written();
  request.lines_max = std::min<std::uint64_t>(lines_left_, std::numeric_limits<std::uint32_t>::max());
  request.key_bytes = options_.key.size();
  request.takes_last_line = each.is_complete(now);
  const std::string& path = each.record.origin.empty() ? each.record.log : each.record.origin;
  if (options_.machine) request.origin = printable(*options_.machine + " " + path) + ": ";
  Result<std::optional<Piece>> read = reader_.next(*each.file, request);
  if (!read) return on_unreadable(each, read.error()), false;
  if (!catalogue_.is_as_examined(each)) return false;
  if (*read || each.record.end.bytes > 0) catalogue_.touch(each);
  if (!*read) {
    // A logger may take back an unfinished line, such as the last bracket of a JSON array, and that is no truncation.
    each.record.end = {};
    return false;
  }
  Piece& piece = **read;
  if (piece.begins_long_line) {
    catalogue_.note_loss();
    say_(each.record.path + ": the line at byte " + std::to_string(piece.from) +
         " is left out, because it is longer than " +
         std::to_string(reader_.line_bytes_max(request.origin, request.key_bytes)) +
         " bytes, the most that a message can have");
  }
  each.record.content = piece.content;
  each.record.is_inside_line = piece.is_inside_line;
  is_unsaved_ = true;
  if (piece.lines == 0) return true;
  Group group;
  group.record = {next_++,     each.record.key, piece.from,     piece.content.place,
                  piece.lines, piece.sum,       request.origin, options_.key};
  group.log = each.record.log;
  group.messages = std::move(piece.messages);
  bytes_ += group.record.to - group.record.from;
  lines_left_ -= piece.lines;
  groups_.push_back(std::move(group));
  unsent_ += 1;
  return true;
}

void Shipper::on_unreadable(Followed& each, const Error& error) {
  if (error.code == std::errc::illegal_byte_sequence) {
    each.is_stale = true;
    return;
  }
  each.is_refused = error.code == std::errc::not_supported;
  // A gzip file that cannot be read must not hold up the others.
  decompressed_log_.clear();
  catalogue_.on_problem(each.record.path, each.is_refused ? error.what : "cannot be read: " + error.what);
}

// ---- writing the state, and sending

State Shipper::progress() const {
  State state;
  state.destination = destination_;
  state.cluster = cluster_;
  state.producer = producer_;
  state.next = next_;
  for (const Group& group : groups_) state.groups.push_back(group.record);
  return state;
}

bool Shipper::save() {
  const std::set<std::string> logs = catalogue_.take_touched_logs();
  syncer_.sync(logs);
  const Result<void> saved = writer_.save(progress(), logs);
  const std::string problem = saved ? std::string() : saved.error().what;
  if (problem != save_problem_ && !saved) say_("nothing is sent until the state can be written: " + problem);
  if (problem != save_problem_ && saved) say_("the state can be written again");
  save_problem_ = problem;
  if (!saved) return false;
  saved_groups_ = groups_.size();
  is_unsaved_ = false;
  catalogue_.saved();
  return true;
}

void Shipper::send_saved() {
  for (auto group = groups_.end() - static_cast<std::ptrdiff_t>(unsent_); group != groups_.end(); ++group) {
    client::PendingGroup pending;
    pending.count = group->record.lines;
    pending.messages = std::exchange(group->messages, {});
    pending.since = std::chrono::steady_clock::now();
    pending.fate_unknown = group->may_be_stored;
    if (!group->record.message_key.empty()) pending.key = group->record.message_key;
    pending.hash = group->hash = hash_for(group->log);
    group->is_sent = true;
    outlet_.send(std::move(pending));
  }
  unsent_ = 0;
}

}  // namespace bellwether::producer::files

#include "world/byte_disk.hpp"

#include <algorithm>
#include <utility>

#include "storage/archive/after_reset.hpp"
#include "storage/files/file_window.hpp"
#include "storage/page_cache.hpp"
#include "storage/reading/record_reader.hpp"
#include "storage/recovery/recovery.hpp"
#include "storage/segment_list.hpp"
#include "world/archive_threads.hpp"
#include "world/violation.hpp"
#include "world/watched_folder.hpp"

namespace bellwether::simulation {

using replication::NumberedRecord;
using replication::Record;
using replication::StableState;
using storage::memory::MemoryFolder;

namespace {

// The last record that tells that those before it were durable has to stay, and may be a mark.
constexpr std::uint64_t safe_tail_bytes = storage::record_header_bytes;
constexpr std::uint64_t operations_max = 24;  // of a batch with a new segment and what is done beside it

void note_entries(const storage::StoredRecord& stored, std::map<Index, EntryPtr>& entries) {
  if (const EntryPtr* entry = stored.entry()) {
    entries[stored.index()] = *entry;
  } else if (stored.header.kind == storage::RecordKind::truncate) {
    entries.erase(entries.lower_bound(stored.index()), entries.end());
  } else if (stored.header.kind == storage::RecordKind::install) {
    entries.clear();
  }
}

}  // namespace

ByteDisk::ByteDisk(std::uint64_t seed, std::uint64_t segment_bytes, NodeId self)
    : random_(seed), files_(std::make_unique<MemoryFolder>()) {
  options_.segment_bytes = segment_bytes;
  options_.reserve = {
      .small_records = segment_bytes / 8, .one_step = segment_bytes / 4, .begun = segment_bytes / 4};
  if (random_.chance(0.5)) options_.retention.bytes = segment_bytes;  // keeps a checkpoint of each segment
  options_.retention.replay_bytes = 0;
  options_.reuses_segments = seed % 2 == 1;
  if (options_.reuses_segments) jobs_.keep_log_busy();
  options_.self = self;
  options_.has_others = true;
  options_.draw_id = [this] { return random_.next(); };
}

ByteDisk::~ByteDisk() = default;

// ---- starts

void ByteDisk::retain(const storage::Retention& retention) {
  options_.retention = retention;
  tells_free_bytes_ = true;
}

Result<void> ByteDisk::reset(Index decided, std::vector<Record> records) {
  if (auto removed = storage::remove_checkpoints_after(*files_->folder(), decided); !removed) return removed;
  const auto state = format(std::move(records)).and_then([this] { return look(); });
  if (!state) return std::unexpected(state.error());
  if (!has_file(".manifest")) return {};
  const auto folder = files_->folder();
  return storage::fit_archive_after_reset(*folder, storage::list_segments(*folder)->front().header.log,
                                          *state, random_.next());
}

Index ByteDisk::stored_cleaned_at() const {
  if (!has_file(".manifest")) return 0;
  const auto folder = files_->folder();
  const auto archive = storage::Archive::open(*folder, storage::list_segments(*folder)->front().header.log);
  return archive && (*archive)->manifest() ? (*archive)->manifest()->cleaned_at : 0;
}

Result<void> ByteDisk::format(std::vector<Record> records) {
  if (auto begun = begin(); !begun) return std::unexpected(std::move(begun.error()));
  Records numbered;
  for (Record& record : records) numbered.push_back({numbered.size() + 1, std::move(record)});
  hand_over(numbered);
  auto synced = sync(numbered.size());
  end_process();
  options_.may_create = false;
  return synced;
}

Result<StableState> ByteDisk::open() { return begin(); }

Result<StableState> ByteDisk::begin() {
  const auto free_bytes = [this]() -> std::optional<std::uint64_t> {
    if (!tells_free_bytes_ || !capacity_) return std::nullopt;
    return *capacity_ - std::min(*capacity_, used_bytes());
  };
  auto folder = std::make_unique<WatchedFolder>(
      files_->folder(), [this] { interrupt_read(); }, free_bytes);
  auto opened = storage::open_log(std::move(folder), options_, {});
  if (!opened) return std::unexpected(std::move(opened.error()));
  auto state = std::move(opened->state);
  const Index base = opened->report.base;
  log_ = std::make_unique<storage::LogFiles>(*std::move(opened), options_, jobs_, jobs_,
                                             storage::LogFiles::Events{});
  if (base > 0) log_->drop_before(base);
  return state;
}

Result<StableState> ByteDisk::look() const {
  const auto folder = files_->folder();
  if (auto forgotten = storage::forget_newest_segments(*folder); !forgotten)
    return std::unexpected(std::move(forgotten.error()));
  const auto segments = storage::list_segments(*folder);
  if (!segments) return std::unexpected(segments.error());
  if (segments->empty()) return failure(std::errc::no_such_file_or_directory, "there is no log");
  auto reading = storage::read_log(*folder, *segments, {});
  if (!reading && is_harmed_) reading = storage::read_log(*folder, *segments, {}, storage::OnDamage::go_on);
  if (!reading) return std::unexpected(std::move(reading.error()));
  return std::move(reading->state);
}

replication::SnapshotPtr ByteDisk::base_of(const StableState& found) const {
  if (!found.base()) return nullptr;
  const auto folder = files_->folder();
  const auto segments = storage::list_segments(*folder);
  if (!segments || segments->empty()) return nullptr;
  auto snapshot = storage::read_snapshot(*folder, segments->front().header.log, found.base()->index);
  return snapshot ? with_bytes(**snapshot) : nullptr;
}

Result<std::map<Index, EntryPtr>> ByteDisk::read_entries() const {
  std::map<Index, EntryPtr> entries;
  const auto visited = visit_records([&](const storage::SegmentHeader&, const storage::StoredRecord& stored) {
    note_entries(stored, entries);
  });
  if (!visited) return std::unexpected(visited.error());
  return entries;
}

Result<void> ByteDisk::visit_records(const VisitRecord& visit) const {
  const auto folder = files_->folder();
  const auto segments = storage::list_segments(*folder);
  if (!segments) return std::unexpected(segments.error());
  for (const storage::ListedSegment& segment : *segments) {
    const auto disk = folder->open(storage::segment_name(segment.header.number));
    if (!disk) return std::unexpected(disk.error());
    storage::FileWindow window(**disk);
    storage::RecordReader records(
        segment.header, segment.header.records_start(),
        [&](std::uint64_t position, std::size_t count) { return window.view(position, count); });
    for (;;) {
      const auto stored = records.next();
      if (!stored) return std::unexpected(stored.error());
      if (!*stored) break;
      visit(segment.header, **stored);
    }
  }
  return {};
}

// ---- a process

void ByteDisk::hand_over(const Records& records) {
  log_->expect(records);
  for (const NumberedRecord& record : records) {
    if (!storage::is_hint(record.record)) last_record_ = record.number;
    queue_.push_back(record);
    // A node names the checkpoint of a compaction, and has its state nowhere else.
    if (auto* compact = std::get_if<replication::CompactRecord>(&queue_.back().record))
      compact->base = without_state(compact->base);
  }
}

ByteDisk::Records ByteDisk::take(std::size_t count) {
  const auto end = queue_.begin() + static_cast<std::ptrdiff_t>(count);
  Records taken(std::make_move_iterator(queue_.begin()), std::make_move_iterator(end));
  queue_.erase(queue_.begin(), end);
  return taken;
}

Result<void> ByteDisk::sync(RecordNumber upto) {
  const auto behind = std::ranges::upper_bound(queue_, upto, {}, &NumberedRecord::number);
  Records records = take(static_cast<std::size_t>(behind - queue_.begin()));
  jobs_.pass_time();
  // A read may have let these records be written already. Then nothing is synced or vouched for now.
  const bool writes = !records.empty();
  const bool shows_earlier_ones = writes && misdirected_ == Misdirected::unnoticed;
  if (auto done = write_and_sync(std::move(records)); !done) return done;
  if (!log_->writer().is_all_durable()) {  // hints came last
    auto synced = log_->sync();
    has_failed_ = !synced;
    if (!synced) return std::unexpected(std::move(synced.error()));
  }
  if (shows_earlier_ones) misdirected_ = Misdirected::no;
  if (writes) note_misdirected();
  return random_.chance(0.3) && log_->writer().wants_mark() ? log_->writer().write_mark() : Result<void>();
}

Result<void> ByteDisk::wake_writer() {
  if (has_failed_) return {};
  auto done = log_->writer().write({});
  if (done && log_->writer().has_to_sync()) done = log_->sync().transform([](RecordNumber) {});
  has_failed_ = !done;
  return done;
}

// In one batch or in two, as they happen to come. After a failure nothing is written any more (S5).
Result<void> ByteDisk::write_and_sync(Records records) {
  if (has_failed_) return failure(std::errc::io_error, "the disk has failed before");
  has_failed_ = true;
  const std::size_t first = random_.chance(0.7) ? records.size() : random_.below(records.size() + 1);
  const auto border = records.begin() + static_cast<std::ptrdiff_t>(first);
  std::vector<Records> batches{Records(records.begin(), border), Records(border, records.end())};
  for (Records& batch : batches) {
    if (batch.empty()) continue;
    do_some_jobs();
    const auto shared = std::make_shared<const Records>(std::move(batch));
    if (auto written = log_->writer().write({&shared, 1}); !written) return written;
    read_before_sync(*shared);
    do_some_jobs();
    if (!log_->writer().has_to_sync()) continue;
    if (auto synced = log_->sync(); !synced) return std::unexpected(std::move(synced.error()));
  }
  do_some_jobs();
  has_failed_ = false;
  return {};
}

// A read that was queued before a truncation may run between the write of the new entries and their sync.
void ByteDisk::read_before_sync(const Records& written) {
  const bool truncates = std::ranges::any_of(written, [](const NumberedRecord& numbered) {
    return std::holds_alternative<replication::TruncateRecord>(numbered.record);
  });
  if (!truncates || is_harmed_ || misdirected_ != Misdirected::no) return;
  if (read_back(log_->map().last()).damaged.contains(log_->map().last()))
    throw Violation("S6: an entry that is not synced yet is reported as damaged");
}

void ByteDisk::do_some_jobs() {
  while (random_.chance(0.7) && jobs_.do_one()) {
  }
}

void ByteDisk::checkpoint(storage::EncodedCheckpoint checkpoint) {
  log_->checkpoints().hand_over(std::move(checkpoint), last_record_, {});
}

// One that finds no room is met again by who reads there.
void ByteDisk::repair(std::vector<replication::RepairedEntry> entries) {
  jobs_.add([this, entries = std::move(entries)] { (void)log_->add_to_repairs(entries); });
}

replication::SnapshotPtr ByteDisk::base_upto(Index limit) {
  const std::vector<Index> all = log_->checkpoints().all();
  const auto behind = std::ranges::upper_bound(all, limit);
  if (behind == all.begin()) return nullptr;
  const Index index = *std::prev(behind);
  auto named = log_->read_snapshot(index);
  while (named && !*named) named = log_->read_snapshot(index);
  if (!named) return nullptr;
  auto state = read_state(index, 0, (**named)->state_bytes());
  if (!state) return nullptr;
  return std::make_shared<const replication::Snapshot>(
      replication::Snapshot{.index = index, .ballot = (**named)->ballot, .state = *std::move(state)});
}

Result<Bytes> ByteDisk::read_state(Index index, std::uint64_t position, std::uint64_t count) {
  auto bytes = log_->read_state(index, position, count);
  while (bytes && !*bytes) bytes = log_->read_state(index, position, count);
  if (!bytes) return std::unexpected(std::move(bytes.error()));
  return **std::move(bytes);
}

void ByteDisk::close_state_files() {
  for (int i = 0; i < 2; ++i) log_->state_files().close_idle();
}

// Without room the installation's own write has to find some.
void ByteDisk::write_snapshot(const replication::SnapshotPtr& snapshot) {
  (void)log_->checkpoints().write_base(snapshot);
}

// ---- the archive

bool ByteDisk::may_cut() const {
  const storage::Retention& retention = options_.retention;
  return retention.age_ms > 0 || (retention.bytes > 0 && retention.bytes < 100 * limits::mib);
}

void ByteDisk::start_threads(const storage::CleanerEvents& events) {
  threads_ = std::make_unique<ArchiveThreads>(*log_, options_, events);
}

bool ByteDisk::clean() {
  const std::uint64_t steps = 1 + random_.below(8);
  if (!cleaner_operations_left_) return threads_->work(steps);
  const int limit = files_->operations() + *cleaner_operations_left_;
  files_->cut_power_at(limit);
  const bool has_more = threads_->work(steps);
  cleaner_operations_left_ = limit - files_->operations();
  has_lost_power_ = files_->operations() == limit;
  if (!has_lost_power_) files_->restart_process();
  return has_more;
}

void ByteDisk::read_parts(std::shared_ptr<storage::GroupPicker> picker, Index end) {
  const auto take_turn = threads_->begin_read(std::move(picker), end);
  may_interrupt_ = true;
  for (int turns_left = 1'000; !take_turn(); --turns_left) {
    if (turns_left == 0) throw Violation("RT10: a read does not end");
    interrupt_read();
  }
  may_interrupt_ = false;
}

void ByteDisk::interrupt_read() {
  if (!may_interrupt_ || !random_.chance(0.3)) return;
  may_interrupt_ = false;
  threads_->work(random_.below(100));
  // A write that fails would have to end the process in the middle of the read.
  const bool may_fail = capacity_ || fails_syncs_ || is_harmed_ || misdirected_ != Misdirected::no;
  if (!may_fail && !queue_.empty()) (void)write_and_sync(take(queue_.size()));
  may_interrupt_ = true;
}

// ---- crashes

void ByteDisk::crash(Crash kind) {
  if (std::exchange(has_lost_power_, false)) {
    cleaner_operations_left_.reset();
    end_process();
    if (random_.chance(0.7)) cut_power();
  } else if (kind == Crash::keep_all) {
    const Records rest = take(queue_.size());
    if (!rest.empty()) (void)write_and_sync(rest);
    end_process();
  } else if (kind == Crash::lose_all) {
    end_process();
    replace_files(files_->durable());
  } else {
    die_while_writing();
    while (random_.chance(0.25)) die_while_starting();
  }
}

void ByteDisk::stop() {
  const Records rest = take(queue_.size());
  if (!rest.empty()) (void)write_and_sync(rest);
  auto& writer = log_->writer();
  if (!has_failed_ && !writer.is_all_durable()) (void)log_->sync();
  if (!has_failed_ && writer.wants_mark()) (void)writer.write_mark();
  end_process();
}

void ByteDisk::die_while_writing() {
  files_->cut_power_at(files_->operations() + static_cast<int>(random_.below(operations_max)));
  (void)write_and_sync(take(random_.below(queue_.size() + 1)));
  if (random_.chance(0.5)) jobs_.do_all();
  end_process();
  if (random_.chance(0.7)) cut_power();
}

void ByteDisk::die_while_starting() {
  files_->cut_power_at(files_->operations() + static_cast<int>(random_.below(operations_max)));
  if (begin() && random_.chance(0.5)) jobs_.do_all();
  end_process();
  if (random_.chance(0.7)) cut_power();
}

void ByteDisk::end_process() {
  note_misdirected();
  if (misdirected_ == Misdirected::soon) misdirected_ = Misdirected::no;
  files_->misdirect_next_write(nullptr);
  threads_.reset();
  log_.reset();
  jobs_.drop_all();
  queue_.clear();
  last_record_ = 0;
  has_failed_ = false;
  fails_syncs_ = false;
  files_->fail_next_sync(false);
  files_->restart_process();
}

// ---- old copies

void ByteDisk::go_back_to(const storage::memory::Image& copy, bool is_noticed) {
  replace_files(is_noticed ? copy.as_copied() : copy);
}

// ---- damage

std::vector<std::string> ByteDisk::files_with(std::string_view suffix) const {
  std::vector<std::string> names = files_->folder()->list().value_or(std::vector<std::string>());
  std::erase_if(names, [suffix](const std::string& name) { return !name.ends_with(suffix); });
  return names;
}

bool ByteDisk::damage_file(std::string_view suffix) {
  const auto names = files_with(suffix);
  if (names.empty() || fails_syncs_ || is_about_to_be()) return false;
  is_harmed_ = true;
  const std::string name = random_.pick(names);
  const auto folder = files_->folder();
  storage::memory::Contents bytes = files_->written().at(name);
  if (bytes.empty() || random_.chance(0.2)) return folder->remove(name) && folder->sync();
  // Later bytes of a manifest's file may be spare.
  if (name.ends_with(".manifest")) bytes.resize(60);
  bytes[random_.below(bytes.size())] ^= std::byte{1};
  const storage::Piece piece(bytes);
  const auto disk = folder->open(name);
  return (*disk)->write(0, {&piece, 1}) && (*disk)->sync();
}

bool ByteDisk::flip_bytes() {
  const auto folder = files_->folder();
  const auto segments = storage::list_segments(*folder);
  if (!segments || segments->empty()) return false;
  const auto reading = storage::read_log(*folder, *segments, {});
  if (!reading || reading->opening || reading->told_to <= reading->segment.records_start() + safe_tail_bytes)
    return false;
  // The image would make a checkpoint readable again that break_base() has broken.
  if (reading->chosen_base) return false;
  storage::memory::Image image = files_->written();
  const std::string newest = storage::segment_name(reading->segment.number);
  const std::string name = random_.chance(0.5) ? newest : random_.pick(image).first;
  if (random_.chance(0.4)) return flip_in_an_entry(std::move(image), reading->told_to - safe_tail_bytes);
  auto& bytes = image.at(name);
  const std::uint64_t end =
      name == newest ? reading->told_to - reading->segment.start - safe_tail_bytes : bytes.size();
  if (end == 0) return false;
  if (random_.chance(0.5)) {
    bytes[random_.below(end)] ^= std::byte{1} << static_cast<int>(random_.below(8));
  } else {
    const std::uint64_t block = random_.below(end) / MemoryFolder::block_bytes * MemoryFolder::block_bytes;
    const std::uint64_t behind = std::min<std::uint64_t>(block + MemoryFolder::block_bytes, end);
    std::fill(bytes.begin() + static_cast<std::ptrdiff_t>(block),
              bytes.begin() + static_cast<std::ptrdiff_t>(behind), std::byte{0});
  }
  replace_files(image);
  is_harmed_ = true;
  return true;
}

// What a start may go on after wherever it is (S6): most other bytes of small records may have been a promise.
bool ByteDisk::flip_in_an_entry(storage::memory::Image image, std::uint64_t before) {
  return flip_in_one_of(places_of_entries(before), std::move(image));
}

bool ByteDisk::damage_entry(replication::LogEnd entry) {
  auto places = places_of_entries(UINT64_MAX);
  std::erase_if(places, [entry](const Place& place) { return place.entry != entry; });
  return flip_in_one_of(places, files_->written());
}

bool ByteDisk::flip_in_one_of(const std::vector<Place>& places, storage::memory::Image image) {
  if (places.empty()) return false;
  const auto& [name, from, end, entry] = random_.pick(places);
  image.at(name)[from + random_.below(end - from)] ^= std::byte{1} << static_cast<int>(random_.below(8));
  replace_files(image);
  is_harmed_ = true;
  return true;
}

// The body of each, up to that position of the log.
std::vector<ByteDisk::Place> ByteDisk::places_of_entries(std::uint64_t before) const {
  std::vector<Place> places;
  const auto visited =
      visit_records([&](const storage::SegmentHeader& segment, const storage::StoredRecord& stored) {
        if (stored.entry() == nullptr || stored.end() > before) return;
        const std::uint64_t at = stored.position - segment.start;
        const Place body{.name = storage::segment_name(segment.number),
                         .from = at + storage::record_header_bytes + storage::guarded_payload_bytes,
                         .end = at + stored.header.bytes(),
                         .entry = {(*stored.entry())->ballot, stored.index()}};
        if (body.from < body.end) places.push_back(body);
      });
  if (!visited) places.clear();
  return places;
}

void ByteDisk::misdirect_next_write() {
  if (misdirected_ != Misdirected::no) return;
  files_->misdirect_next_write([this](std::uint64_t count) { return random_.below(count); });
  misdirected_ = Misdirected::soon;
}

bool ByteDisk::break_base() { return break_checkpoint(log_->map().base().index); }

bool ByteDisk::break_checkpoint(Index index) {
  const std::string name = storage::checkpoint_name(index);
  const auto files = files_->written();
  const auto found = files.find(name);
  if (found == files.end()) return false;
  files_->give_up(name, found->second.size() - 1);  // of the state
  is_harmed_ = true;
  return true;
}

void ByteDisk::note_misdirected() {
  if (misdirected_ != Misdirected::soon || !files_->has_misdirected()) return;
  misdirected_ = Misdirected::unnoticed;
  is_harmed_ = true;
}

void ByteDisk::fail_next_sync(bool fails) {
  files_->fail_next_sync(fails);
  fails_syncs_ = fails;
}

void ByteDisk::do_all_jobs() {
  jobs_.pass_time();
  jobs_.do_all();
}

// Now and then with something left that is less than a segment.
void ByteDisk::fill_up(bool is_full) {
  const std::uint64_t left = random_.one_of<std::uint64_t>({0, 1'000, options_.segment_bytes / 2});
  capacity_ = is_full ? std::optional(used_bytes() + left) : std::nullopt;
  files_->set_capacity(capacity_);
}

std::uint64_t ByteDisk::used_bytes() const {
  const auto folder = files_->folder();
  std::uint64_t used = 0;
  for (const std::string& name : files_with("")) {
    if (const auto disk = folder->open(name)) used += (*disk)->size();
  }
  return used;
}

void ByteDisk::replace_files(const storage::memory::Image& image) {
  files_ = std::make_unique<MemoryFolder>(image);
  capacity_.reset();
}

void ByteDisk::cut_power() {
  const double kept = random_.one_of({0.0, 0.1, 0.5, 0.9});
  replace_files(files_->torn([&] { return random_.chance(kept); }));
}

}  // namespace bellwether::simulation

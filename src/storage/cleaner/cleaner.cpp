#include "storage/cleaner/cleaner.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "storage/checkpoint/state_file.hpp"
#include "storage/cleaner/packing_plan.hpp"
#include "storage/cleaner/table_choice.hpp"

namespace bellwether::storage {

namespace {

constexpr std::uint64_t borrow_every_ms = 5'000;
constexpr std::uint64_t files_checked_every_ms = 5'000;
// The core has so long to fetch a damaged entry whole, which is much cheaper than packing up to it.
constexpr std::uint64_t entry_repair_ms = 30'000;
// Beside appends, mostly dead segments wait so long for others to be packed with.
constexpr std::uint64_t packing_delay_ms_max = 30'000;
// A backoff doubles with each failure, from a second up to four minutes, or four seconds if the work is urgent.
constexpr unsigned doublings_max = 8;
constexpr unsigned urgent_doublings_max = 2;
// The log may grow by several segments while the cleaner is gentle.
constexpr std::uint64_t spare_segments = 16;

bool is_exempt(const state::LiveTable& table, PartitionId partition) {
  const state::LiveRange* range = table.find(partition);
  return range == nullptr || range->is_exempt;
}

}  // namespace

Cleaner::Cleaner(LogFiles& files, LogOptions options, CleanerEvents events,
                 std::function<void(Index)> make_checkpoint)
    : files_(files),
      archive_(files.archive()),
      options_(std::move(options)),
      events_(std::move(events)),
      make_checkpoint_(std::move(make_checkpoint)),
      source_(files, options_.segment_bytes / 64) {}

// Before a member has an archive, its base is its cut.
ManifestPtr Cleaner::manifest() const {
  if (ManifestPtr stored = archive_.manifest()) return stored;
  return std::make_shared<const Manifest>(manifest_after(view_.base));
}

// ---- inputs

void Cleaner::on_view(CleanerView view) {
  needs_sweep_ = needs_sweep_ || view.settled != view_.settled || view.is_full != view_.is_full;
  own_table_ = std::exchange(view.table, std::move(view_.table));
  if (view.awaited != view_.awaited || view.sender != view_.sender) {
    senders_cut_.reset();
    next_borrow_ms_ = 0;
    backoffs_.erase(archive_end);
  }
  if (view.settled != view_.settled || view.sender != view_.sender) sender_damage_ = {};
  view_ = std::move(view);
  find_lost_files();
  measure_space();
  choose_table();
  borrow_table();
  tell_base();
  if (const auto stored = archive_.manifest();
      stored && archive_.are_copies_equal() && view_.awaited > 0 && view_.awaited <= stored->end)
    events_.on_progress(stored->end);
}

// Old files are rarely read, so their loss would otherwise show only when the other copies may be gone, too (RT7).
void Cleaner::find_lost_files() {
  if (view_.now_ms < next_file_check_ms_) return;
  next_file_check_ms_ = view_.now_ms + files_checked_every_ms;
  const auto warn = [this](const std::string& name) {
    events_.on_warning(files_.folder().name() + "/" + name +
                       " was deleted or moved; keep other programs from removing this node's files");
  };
  if (archive_.find_lost_files()) needs_sweep_ = true;
  if (const auto name = archive_.find_lost_copy()) warn(*name);
  CheckpointKeeper& checkpoints = files_.checkpoints();
  for (const Index index : checkpoints.find_lost()) warn(checkpoint_name(index));
  // Reads would fail if the base passed the archive's end (RT4), so the archive is extended first.
  const Index successor = successor_of_lost_base();
  if (successor > 0 && successor <= manifest()->end) checkpoints.on_broken(files_.map().base().index);
}

// Returns the checkpoint that can replace the base's missing one, or 0.
Index Cleaner::successor_of_lost_base() const {
  const Index base = files_.map().base().index;
  if (base == 0 || std::ranges::binary_search(files_.checkpoints().all(), base)) return 0;
  const std::vector<Index> later = checkpoints_upto(view_.settled);
  return later.empty() ? 0 : later.front();
}

void Cleaner::measure_space() {
  files_.gauge().on_measured(meter_.measure(*manifest(), job_ ? job_->written_bytes() : 0, view_.now_ms));
}

// A member that takes no entries would never learn what has expired (RT12).
void Cleaner::borrow_table() {
  if (!view_.keeps_archive || view_.sender == nobody || (!view_.is_full && view_.awaited == 0)) return;
  if (view_.now_ms < next_borrow_ms_ && (view_.awaited == 0 || senders_cut_)) return;
  next_borrow_ms_ = view_.now_ms + borrow_every_ms;
  events_.send(view_.sender, FetchArchive{view_.settled, view_.settled});
}

void Cleaner::on_message(NodeId from, const Message& message) {
  if (const auto* fetch = std::get_if<FetchArchive>(&message)) {
    // A borrower does not need the old copies that this member keeps for its own state.
    const state::LiveTable& newest = borrowed_table_.index > own_table_.index ? borrowed_table_ : own_table_;
    return events_.send(from, server_.respond(*manifest(), newest, *fetch));
  }
  auto chunk = decode_chunk(std::get<Archived>(message).chunk);
  if (!chunk)
    return events_.on_warning(name_of(from) +
                              " has sent an unusable part of its archive: " + chunk.error().what);
  if (!chunk->table) {
    if (job_) job_->on_chunk(from, *std::move(chunk));
    return;
  }
  if (from != view_.sender) return;
  if (view_.awaited > 0) senders_cut_ = std::move(chunk->cut);
  if (chunk->table->index > borrowed_table_.index) borrowed_table_ = *std::move(chunk->table);
  choose_table();
}

void Cleaner::choose_table() {
  state::LiveTable table = table_to_clean_by(own_table_, borrowed_table_, is_low_on_space_ || view_.is_full);
  const bool has_changed = table.ranges != view_.table.ranges;
  if (!has_changed && table.index == view_.table.index) return;
  if (has_changed) last_stale_id_ = archive_.last_file_id();
  view_.table = std::move(table);
  needs_sweep_ = true;
}

// ---- choosing work

Pace Cleaner::slowest_pace() const {
  if (is_urgent()) return Pace::full_speed;
  const bool is_repair_awaited = !archive_.damage().empty() || damaged_entry_ != 0;
  return !scanned_ && has_space_to_spare_ && !is_repair_awaited ? Pace::gentle : Pace::background;
}

bool Cleaner::step(Pace pace) {
  if (job_) return continue_job(pace);
  if (!scanned_) {
    source_.close();
    return begin_work(pace);
  }
  const auto is_done = source_.scan(*scanned_, manifest()->end);
  if (is_done && !*is_done) return true;
  // A damaged segment counts as live, and is packed with the help of other members when its turn comes.
  unscannable_.insert(scanned_->header.number);
  survey_.on_scanned(scanned_->header.number);
  scanned_.reset();
  needs_sweep_ = true;
  return true;
}

bool Cleaner::begin_work(Pace pace) {
  if (view_.keeps_archive && !prepare_archive()) return false;
  begin_purge();
  const DiskLayout layout = survey();
  if (!view_.keeps_archive) return scan_old_segment(layout);

  const auto free = files_.folder().free_bytes();
  const std::uint64_t capacity = free.value_or(0) + layout.bytes();
  share_out_space(layout, capacity);
  follow_purge(layout);
  is_low_on_space_ = view_.is_full || (free && *free < 3 * options_.segment_bytes + capacity / 10);

  const CleaningRules rules(layout, options_.retention, options_.segment_bytes, is_low_on_space_);
  has_space_to_spare_ =
      !rules.is_pressed() && (!free || *free >= spare_segments * options_.segment_bytes + capacity / 10);
  // The caller chose the pace before the free space was measured, so it is checked again.
  return remove_dead_files(layout) || apply_cut(layout, rules) || begin_repair(layout) ||
         begin_extension(rules, std::max(pace, slowest_pace())) || begin_rewrite(rules.files_to_rewrite()) ||
         (purge_ && begin_rewrite(purge_->next_file(layout))) || scan_old_segment(layout);
}

// On a full disk the only dead bytes may be in the newest segment, which has to end before it can go (RT25).
void Cleaner::share_out_space(const DiskLayout& layout, std::uint64_t capacity) {
  if (!view_.is_full || !layout.space || !layout.segments.empty())
    return files_.leave_room_for_cleaner(capacity);
  const Extent newest = survey_.newest_segment({*manifest(), view_.table});
  const std::uint64_t worthwhile = files_.gauge().resumes_at_bytes();
  const bool is_stuck = files_.gauge().room(0) >= replication::Room::low &&
                        newest.dead_bytes >= worthwhile + newest.live_bytes();
  // While the log has little to copy, the cleaner can share the space that is left for a checkpoint. A stuck log may
  // borrow the rest, which comes back with the newest segment.
  const std::uint64_t unshared_bytes =
      options_.segment_bytes - std::min(options_.segment_bytes, files_.checkpoints().newest_bytes());
  files_.leave_room_for_cleaner(capacity, newest.live_bytes() + (is_stuck ? 0 : unshared_bytes));
  const bool makes_room =
      layout.space->used_bytes + worthwhile <= layout.space->message_bytes_max() + newest.dead_bytes;
  if (is_stuck || (makes_room && newest.dead_bytes >= worthwhile)) end_segment(newest.id);
}

void Cleaner::end_segment(std::uint64_t number) {
  files_.writer().end_early(number);
  events_.on_segment_end_due();
}

void Cleaner::begin_purge() {
  if (view_.purge <= (purge_ ? purge_->index() : purged_) ||
      view_.purge > std::min(view_.settled, view_.table.index))
    return;
  purge_.emplace(files_, view_.purge);
  files_.segment_pool().suspend();
  needs_sweep_ = true;
  next_sweep_ms_ = 0;
}

void Cleaner::follow_purge(const DiskLayout& layout) {
  if (!purge_) return;
  PurgeProgress progress{purge_->index(), purge_->left_bytes(layout), purge_->is_done(layout)};
  const std::uint64_t newest = files_.map().segments().back().header.number;
  if (const auto border = purge_->border()) {
    const std::vector<Index> checkpoints = files_.checkpoints().all();
    progress.needs_checkpoint =
        view_.settled >= *border && (checkpoints.empty() || checkpoints.back() < *border);
  } else {
    end_segment(newest);
    progress.problem = "the disk has no space for a new segment";
  }
  for (const auto& [id, backoff] : backoffs_) {
    if (is_backing_off(id)) progress.problem = backoff.cause;
  }
  if (progress.is_done) {
    purged_ = progress.index;
    purge_.reset();
    files_.segment_pool().resume();
  }
  events_.on_purge(std::move(progress));
}

// Nothing may rely on a manifest before both copies have it (RT6).
bool Cleaner::prepare_archive() {
  if (!archive_.manifest() || !archive_.are_copies_equal()) {
    if (is_backing_off(archive_end) || !commit(*manifest())) return false;
  }
  if (std::exchange(is_prepared_, true)) return true;
  archive_.remove_unlisted();
  files_.checkpoints().keep_some_for_the_base();
  return true;
}

DiskLayout Cleaner::survey() {
  const ManifestPtr current = manifest();
  const Survey::Terms terms{*current, view_.table, view_.settled, view_.is_full, view_.agreed_ms};
  if (needs_sweep_ && view_.now_ms >= next_sweep_ms_) {
    DiskReport report = survey_.sweep(terms);
    report.rewritten_bytes = rewritten_bytes_;
    events_.on_report(std::make_shared<const DiskReport>(std::move(report)));
    needs_sweep_ = survey_.expects_growth();
    next_sweep_ms_ = view_.now_ms + 1 + survey_.pause_ms() / (is_low_on_space_ ? 10 : 1);
  }
  DiskLayout layout = survey_.layout(terms);
  measure_space();
  layout.space = files_.gauge().space();
  for (Extent& file : layout.files) {
    file.is_backing_off = is_backing_off(file.id);
    // The estimate counts trimmed offsets inside a live batch, which no rewrite would free.
    if (view_.is_full && file.id > last_stale_id_ && !file.is_dead()) file.dead_bytes = 0;
  }
  // If the log cannot be packed for long, its dead bytes must count, or the flags would be no limit.
  const auto backoff = backoffs_.find(archive_end);
  for (Extent& segment : layout.segments)
    segment.is_backing_off = backoff != backoffs_.end() && backoff->second.failures > doublings_max;
  return layout;
}

bool Cleaner::remove_dead_files(const DiskLayout& layout) {
  if (std::ranges::none_of(layout.files, &Extent::is_dead)) return false;
  const ManifestPtr current = manifest();
  Manifest next = *current;
  next.files.clear();
  for (std::size_t at = 0; at < layout.files.size(); ++at) {
    if (!layout.files[at].is_dead()) next.files.push_back(current->files[at]);
  }
  next.cleaned_at = std::max(next.cleaned_at, view_.table.index);
  return commit(std::move(next));
}

bool Cleaner::apply_cut(const DiskLayout& layout, const CleaningRules& rules) {
  const ManifestPtr current = manifest();
  const auto [count, uncounted_bytes] = rules.choose_cut(view_.agreed_ms);
  // A member that has missed what the sender has dropped cannot keep older messages either (RT8).
  const bool follows_sender = senders_cut_ && senders_cut_->index > std::max(view_.settled, current->end);
  if (count == 0 && !follows_sender) return false;

  Manifest next = *current;
  if (follows_sender) next.cut.raise_to(*senders_cut_);
  for (std::size_t at = 0; at < std::min(count, layout.files.size()); ++at) {
    const PackedFile& file = current->files[at];
    // The table has to know the file's partitions, to tell which of them are exempt.
    if (layout.files[at].live_bytes() == layout.files[at].exempt_bytes || file.to > view_.table.index)
      continue;
    Cut cut{.index = file.to};
    const Usage usage = PackedReader(files_.folder(), file).usage().value_or(Usage());
    for (const UsageLine& line : usage.lines) {
      // The cut of a partition also applies to its abort list.
      if (!txn::is_abort_list(line.partition) && !is_exempt(view_.table, line.partition))
        cut.dropped.emplace_back(line.partition, line.next);
    }
    next.cut.raise_to(cut);
  }
  if (count > layout.files.size())
    cut_log(next, rules, std::span(layout.segments).first(count - layout.files.size()), uncounted_bytes);
  if (next.cut.index == current->cut.index && next.cut.dropped == current->cut.dropped) return false;
  next_sweep_ms_ = 0;
  last_stale_id_ = archive_.last_file_id();
  return commit(std::move(next));
}

// A cut in the log takes its offsets from a checkpoint, so it needs to read no segment.
void Cleaner::cut_log(Manifest& next, const CleaningRules& rules, std::span<const Extent> segments,
                      std::uint64_t uncounted_bytes) {
  Retention retention = options_.retention;
  if (retention.bytes > 0) retention.bytes += uncounted_bytes;
  const std::vector<Index> checkpoints = checkpoints_upto(view_.settled);
  Index index = files_.map().base_to_choose(checkpoints, retention, view_.agreed_ms);
  // The map has only the wrong times of such segments.
  const auto beyond = std::ranges::upper_bound(checkpoints, segments.back().to);
  if (segments.back().is_redated && beyond != checkpoints.begin())
    index = std::max(index, *std::prev(beyond));
  if (index <= std::max(next.cut.index, next.end)) {
    const Index border = segments.back().to;
    const auto nearest = std::ranges::lower_bound(checkpoints, border);
    const bool has_one = nearest != checkpoints.end() &&
                         (!segments.back().is_redated || *nearest == border) &&
                         files_.map().position_behind(*nearest) <=
                             files_.map().position_behind(border) + options_.segment_bytes;
    if (!has_one && rules.pays_for_checkpoint(segments.size(), files_.checkpoints().newest_bytes()))
      make_checkpoint_(border);
    return;
  }
  files_.checkpoints().hold(index);
  const auto checkpoint = open_checked(files_.folder(), files_.id(), index);
  if (!checkpoint) return files_.checkpoints().forget(index);

  Manifest emptied = manifest_after(checkpoint->snapshot());
  // A checkpoint has no offsets of copies, so those are cut only once they are in packed files.
  if (std::ranges::any_of(view_.table.ranges, &state::LiveRange::is_of_compaction)) {
    std::erase_if(emptied.cut.dropped,
                  [this](const auto& item) { return is_exempt(view_.table, item.first); });
    return next.cut.raise_to(emptied.cut);
  }
  // A topic that has been deleted since may have had compacted copies, to which an older state points (RT9).
  const bool has_deleted = std::ranges::any_of(
      emptied.cut.dropped, [this](const auto& item) { return view_.table.find(item.first) == nullptr; });
  emptied.cleaned_at = std::max(next.cleaned_at, has_deleted ? view_.table.index : index);
  next = std::move(emptied);
}

bool Cleaner::begin_repair(const DiskLayout& layout) {
  for (const auto& [id, what] : archive_.damage()) {
    const auto file = std::ranges::find(layout.files, id, &Extent::id);
    if (file == layout.files.end() || file->is_backing_off) continue;
    if (!backoffs_.contains(id)) events_.on_warning(what + "; the file is being repaired");
    return begin_rewrite({file, 1});
  }
  return false;
}

bool Cleaner::begin_rewrite(std::span<const Extent> files) {
  if (files.empty()) return false;
  job_ids_.clear();
  for (const Extent& file : files) job_ids_.push_back(file.id);
  job_.emplace(context_, files.front().from, files.back().to);
  return true;
}

bool Cleaner::begin_extension(const CleaningRules& rules, Pace pace) {
  const ManifestPtr current = manifest();
  // The sender's table and cut say what need not be copied for its snapshot.
  if (is_backing_off(archive_end) || (view_.awaited > current->end && !senders_cut_)) return false;
  // With little space, the segments that were just packed have to go before the next ones are.
  const bool is_base_due = base_due(*current) > 0;
  const std::optional<DiskSpace>& space = rules.layout().space;
  if (is_base_due && space && space->free_bytes < 3 * options_.segment_bytes) return false;
  const PackingTerms terms{
      .archive_end = current->end,
      .cut = current->cut.index,
      .base = index_of(view_.base),
      .awaited = view_.awaited,
      .checkpoints = checkpoints_upto(view_.settled),
      .checkpoint_bytes = files_.checkpoints().newest_bytes(),
      .position_after = [this](Index index) { return files_.map().position_behind(index); },
      .may_wait = pace == Pace::gentle && (!packs_by_ms_ || view_.now_ms < *packs_by_ms_),
      .has_last_attempt_failed = backoffs_.contains(archive_end),
      .lacks_next_segment = files_.gauge().is_spare_missing() && space &&
                            space->free_bytes > files_.checkpoints().newest_bytes(),
      .ends_before_checkpoint =
          !is_base_due && current->end <= view_.settled && files_.map().frees_a_segment(current->end),
      .purge_border = purge_ ? purge_->border().value_or(0) : 0};
  const PackingPlan plan = plan_packing(rules, terms);
  if (plan.waits_for_more && !packs_by_ms_) packs_by_ms_ = view_.now_ms + packing_delay_ms_max;
  if (plan.missing_checkpoint) make_checkpoint_(*plan.missing_checkpoint);
  if (plan.next_base > 0 && !files_.checkpoints().hold(plan.next_base)) return false;
  Index to = plan.to;
  if (to <= current->end) to = end_past_damage(plan.missing_checkpoint.has_value());
  if (to <= current->end && !is_low_on_space_) to = successor_of_lost_base();
  if (to <= current->end) return false;
  packs_by_ms_.reset();
  job_ids_ = {archive_end};
  job_.emplace(context_, current->end, to);
  return true;
}

// Other members may have a damaged entry only in their archives. The archive then has to pass the entry's segment
// (RT7), and reaches for a checkpoint so that the base can follow. Returns 0 if there is no such entry.
Index Cleaner::end_past_damage(bool awaits_replay) {
  if (damaged_entry_ == 0) {
    damaged_entry_ = archive_.take_damaged_entry();
    damaged_since_ms_ = view_.now_ms;
  }
  // A single node gains nothing by packing, unless the damage keeps a replay from making the base's checkpoint.
  if (view_.peers.empty() && !awaits_replay) damaged_since_ms_ = view_.now_ms;
  if (view_.now_ms < damaged_since_ms_ + entry_repair_ms) return 0;

  const auto found = files_.map().holding(damaged_entry_);
  if (found && !source_.can_read_entry(damaged_entry_)) {
    const std::vector<Index> checkpoints = checkpoints_upto(view_.settled);
    const auto next = std::ranges::lower_bound(checkpoints, found->place.live_end - 1);
    const Index end = next != checkpoints.end() ? *next : std::min(view_.settled, found->place.live_end - 1);
    if (end > manifest()->end) return end;
  }
  damaged_entry_ = 0;
  return 0;
}

bool Cleaner::scan_old_segment(const DiskLayout& layout) {
  const auto unknown = std::ranges::find_if(layout.segments, [this](const Extent& segment) {
    return !segment.is_known && !unscannable_.contains(segment.id);
  });
  if (unknown == layout.segments.end()) return false;
  for (const SegmentPlace& place : files_.map().segments()) {
    if (place.header.number == unknown->id) scanned_ = place;
  }
  return scanned_.has_value();
}

// ---- doing it

bool Cleaner::continue_job(Pace pace) {
  const Index before = job_->position();
  const bool is_repair = archive_.damage().contains(job_ids_.front());
  const auto state = job_->step(pace);
  if (state && *state != PackingJob::State::done) {
    if (view_.awaited > 0 && job_->position() > before) events_.on_progress(manifest()->end);
    return *state == PackingJob::State::working;
  }
  rewritten_bytes_ += job_->written_bytes();
  job_.reset();
  // A segment that is still open cannot be freed in small steps (file_removal.hpp).
  source_.close();
  needs_sweep_ = true;
  if (!state) {
    on_failure(job_ids_, state.error());
    return true;
  }
  if (is_repair) events_.on_notice(packed_name(job_ids_.front()) + " is repaired");
  for (const std::uint64_t id : job_ids_) backoffs_.erase(id);
  events_.on_progress(manifest()->end);
  tell_base();
  return true;
}

bool Cleaner::commit(Manifest next) {
  if (const auto committed = archive_.commit(std::move(next)); !committed) {
    on_failure(std::array{archive_end}, committed.error());
    return false;
  }
  needs_sweep_ = true;
  events_.on_progress(manifest()->end);
  tell_base();
  return true;
}

// The base follows the archive as far as that frees a segment (RT4).
void Cleaner::tell_base() {
  const ManifestPtr stored = archive_.manifest();
  if (!stored || !archive_.are_copies_equal() || holds_base(*stored)) return;
  if (const Index base = base_due(*stored); base > 0) events_.on_base_due(base);
}

Index Cleaner::base_due(const Manifest& stored) const {
  const std::vector<Index> passed = checkpoints_upto(std::min(stored.end, view_.settled));
  return !passed.empty() && files_.map().frees_a_segment(passed.back()) ? passed.back() : 0;
}

// A member or backup that catches up needs the entries after its snapshot. Under load it would otherwise need one
// snapshot after another (RT3). Low disk space and the node's flags come first.
bool Cleaner::holds_base(const Manifest& stored) const {
  const std::uint64_t bytes_max = options_.retention.bytes;
  return server_.has_recent_reader() && !is_urgent() && !purge_ &&
         stored.cut.index <= files_.map().base().index &&
         (bytes_max == 0 || files_.used_bytes(stored) <= bytes_max);
}

std::vector<Index> Cleaner::checkpoints_upto(Index last) const {
  std::vector<Index> checkpoints = files_.checkpoints().all();
  const Index base = files_.map().base().index;
  std::erase_if(checkpoints, [=](Index index) { return index <= base || index > last; });
  return checkpoints;
}

bool Cleaner::is_backing_off(std::uint64_t id) const {
  const auto backoff = backoffs_.find(id);
  if (backoff == backoffs_.end()) return false;
  const unsigned doublings =
      std::min(backoff->second.failures - 1, is_urgent() ? urgent_doublings_max : doublings_max);
  return view_.now_ms < backoff->second.since_ms + (std::uint64_t{1'000} << doublings);
}

void Cleaner::on_failure(std::span<const std::uint64_t> ids, const Error& error) {
  if (!backoffs_.contains(ids.front()))
    events_.on_warning("old messages cannot be archived for now: " + error.what);
  for (const std::uint64_t id : ids) backoffs_[id] = {view_.now_ms, backoffs_[id].failures + 1, error.what};
}

}  // namespace bellwether::storage

#include "storage/reading/partition_reader.hpp"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <queue>
#include <utility>
#include <variant>
#include <vector>

#include "protocol/limits.hpp"
#include "storage/reading/point_read.hpp"
#include "storage/reading/read_plan.hpp"

namespace bellwether::storage {
namespace {

// A few small batches may lie in many large entries. So a read that has a batch ends when it has read twice the bytes that it may
// return, within these bounds.
constexpr std::size_t read_bytes_per_answer_min = limits::mib;
constexpr std::size_t read_bytes_per_answer = 16 * limits::mib;
constexpr std::uint64_t read_bytes_per_turn = 4 * limits::mib;
// Finding a partition's entries counts as reading this many bytes.
constexpr std::uint64_t bytes_of_a_search = 4 * limits::kib;
// An entry that lies this near behind the one before it is read together with what follows.
constexpr std::uint64_t near_bytes = 4 * limits::kib;
constexpr std::size_t read_ahead_bytes = 128 * limits::kib;
constexpr std::size_t large_entry_bytes = 64 * limits::kib;
constexpr std::size_t messages_at_once_bytes = 256 * limits::kib;
// All partitions of a read together hold about this many points.
constexpr std::size_t points_at_once = 1024;
constexpr std::size_t points_of_a_partition_min = 8;

}  // namespace

// Each partition has a cursor at the next entry that it needs. The earliest of these entries is read, and its cursors then advance.
class PartitionReader::Read final : ReadPlan::Files {
 public:
  Read(PartitionReader& reader, std::shared_ptr<BatchPicker> picker, Index end)
      : map_(reader.map_),
        entries_(reader.entries_),
        finder_(reader.finder_),
        archive_(reader.archive_),
        usages_(reader.usages_),
        bounds_(reader.bounds_),
        picker_(std::move(picker)),
        end_(end) {}

  // Returns true when the read is over.
  bool take_turn() {
    const bool is_over = go_on();
    if (is_over) plan_.finish();
    return is_over;
  }

 private:
  struct Cursor {
    WantedPartition* want = nullptr;
    Index from = 0;  // earlier entries have nothing more for the partition
    bool has_begun = false;
    bool is_near = false;
    std::size_t segment = 0;        // that has the points
    std::vector<PartPoint> points;  // the next one last

    const PartPoint* point_in(Index index) const {
      return !points.empty() && points.back().index == index ? &points.back() : nullptr;
    }
    ReadPlan::Extent extent_of(const PartPoint& point) const {
      return {segment, point.position, point.position + point.bytes};
    }
  };
  struct Aim {
    Index index = 0;
    // A cursor that needs the whole entry has 0 here. So it comes first, and its read serves the others, too.
    std::uint64_t batch_position = 0;
    Cursor* cursor = nullptr;

    friend auto operator<=>(const Aim&, const Aim&) = default;
  };
  struct Loaded {
    EntryPtr entry;
    std::optional<Offset> offset;
    std::size_t kept_alive_bytes = 0;
    BatchPicker::Source source = BatchPicker::Source::disk;
  };

  bool go_on();
  void begin_at(const BaseMark& base);
  bool skip_by_timestamps();
  Result<bool> aim(Cursor& cursor);
  Result<void> pass_older_entries(Cursor& cursor);
  Result<void> aim_at_messages(Cursor& cursor);
  bool is_worth_sharing(const EntriesFrom& chunk) const;
  Result<bool> aim_at_partition(Cursor& cursor);
  void list(ReadPlan::Needs& needs) override;
  Bytes read(const ReadPlan::Extent& extent) override;
  void prefetch(const ReadPlan::Extent& extent) override;
  bool take_next_batch();
  bool leaves_next_entry();
  bool take_next_entry();
  Result<Loaded> load(Index index);
  EntryPtr load_listed(const Cursor& cursor);
  std::uint64_t read_bytes() const { return plan_.read_bytes() + unlisted_bytes_; }
  bool has_base_moved() const { return map_.base().index != base_.index; }

  const LogMap& map_;
  EntryReader& entries_;
  PartitionFinder& finder_;
  Archive& archive_;
  PackedUsages& usages_;
  FileBounds& bounds_;
  const std::shared_ptr<BatchPicker> picker_;
  const Index end_;
  BaseMark base_;
  // Only a read with a TimestampFilter has the next three.
  bool has_to_skip_ = false;
  std::optional<ArchiveSkip> archive_skip_;
  std::optional<SegmentSkip> segment_skip_;
  std::optional<ArchiveRead> archive_read_;
  std::vector<SegmentPlace> segments_;
  replication::BallotRuns ballots_;
  std::vector<Cursor> cursors_;
  std::vector<Cursor*> unaimed_;
  std::priority_queue<Aim, std::vector<Aim>, std::greater<>> aimed_;
  EntriesFrom messages_;              // of the topic `messages`
  std::size_t next_of_messages_ = 0;  // among those entries; messages_.offset is its offset
  bool shares_messages_ = false;
  ReadPlan plan_{*this, *picker_};
  std::uint64_t last_end_ = 0;  // of the record that was read last
  // These bytes were read without a partition's list.
  std::uint64_t unlisted_bytes_ = 0;
  std::uint64_t searches_ = 0;
};

void PartitionReader::read(std::shared_ptr<BatchPicker> picker, Index end, std::function<void()> done) {
  take_turn_soon(begin_read(std::move(picker), end), std::move(done));
}

std::function<bool()> PartitionReader::begin_read(std::shared_ptr<BatchPicker> picker, Index end) {
  return [read = std::make_shared<Read>(*this, std::move(picker), end)] { return read->take_turn(); };
}

void PartitionReader::take_turn_soon(std::function<bool()> read, std::function<void()> done) {
  entries_.run_soon([this, read = std::move(read), done = std::move(done)]() mutable {
    if (!read()) return take_turn_soon(std::move(read), std::move(done));
    read = nullptr;
    done();
  });
}

// Files may go while they are being read. So an error counts only if the base has stayed, and otherwise the read begins behind the new one.
bool PartitionReader::Read::go_on() {
  if (segments_.empty() || has_base_moved()) begin_at(map_.base());
  if (archive_skip_ && !archive_skip_->take_turn()) return false;
  if (archive_read_) {
    const ArchiveRead::Turn turn = archive_read_->take_turn();
    if (turn == ArchiveRead::Turn::outdated) begin_at(map_.base());
    if (turn != ArchiveRead::Turn::done) return false;
    archive_read_.reset();
  }
  finder_.begin_turn(segments_);
  const auto cost = [this] { return read_bytes() + searches_ * bytes_of_a_search; };
  for (const std::uint64_t until = cost() + read_bytes_per_turn; cost() < until;) {
    if (picker_->is_full()) return true;
    if (unaimed_.empty()) {
      if (has_to_skip_) {
        if (!skip_by_timestamps()) return false;
        continue;
      }
      if (aimed_.empty()) return true;
      if (!take_next_batch() && !leaves_next_entry() && !take_next_entry()) return false;
      continue;
    }
    WantedPartition& want = *unaimed_.back()->want;
    const Offset before = want.offset;
    const auto is_aimed = aim(*unaimed_.back());
    if (has_base_moved()) {
      // What the search has not found may be in the archive now.
      want.offset = before;
      return false;
    }
    if (is_aimed && !*is_aimed) return false;
    if (!is_aimed) picker_->give_up(want, is_aimed.error().what);
    unaimed_.pop_back();
  }
  return false;
}

void PartitionReader::Read::begin_at(const BaseMark& base) {
  base_ = base;
  plan_.finish();
  if (archive_read_) archive_read_->finish();
  archive_skip_.reset();
  segment_skip_.reset();
  segments_ = map_.segments();
  ballots_ = map_.ballots();
  aimed_ = {};
  messages_ = {};
  next_of_messages_ = 0;
  cursors_.clear();
  unaimed_.clear();
  // The archive reaches an entry before the base does, so the manifest is looked at second.
  const ManifestPtr manifest = archive_.manifest();
  const Index archived = manifest ? manifest->end : base.index;
  for (WantedPartition& want : picker_->wants()) {
    if (want.wants_more() && archived < base.index)
      picker_->give_up(want, "entries up to " + std::to_string(base.index) + " are not archived yet");
    if (!want.wants_more()) continue;
    Cursor& cursor = cursors_.emplace_back();
    cursor.want = &want;
    cursor.from = archived + 1;
  }
  for (Cursor& cursor : cursors_) unaimed_.push_back(&cursor);
  if (manifest) archive_read_.emplace(archive_, manifest, usages_, *picker_, end_);
  has_to_skip_ =
      std::ranges::any_of(cursors_, [](const Cursor& one) { return one.want->timestamps.is_set(); });
  if (manifest && has_to_skip_)
    archive_skip_.emplace(archive_.folder(), manifest, usages_, bounds_, *picker_);
}

// The cursors have found their next entries. Those with a filter move on from there, and then all are aimed again.
// Returns false if that takes another turn.
bool PartitionReader::Read::skip_by_timestamps() {
  if (!segment_skip_) {
    std::vector<SegmentSkip::Position> positions;
    for (; !aimed_.empty(); aimed_.pop()) {
      Cursor& cursor = *aimed_.top().cursor;
      cursor.from = aimed_.top().index;
      // A search remembers that the gaps after a read's first batch have no records (KA13).
      if (cursor.want->timestamps.is_set() && !cursor.want->has_batch)
        positions.push_back({cursor.want, &cursor.from});
    }
    segment_skip_.emplace(map_, entries_.indexes(), bounds_, segments_, std::move(positions));
  }
  if (!segment_skip_->take_turn()) return false;
  has_to_skip_ = false;
  for (Cursor& cursor : cursors_) {
    unaimed_.push_back(&cursor);
    WantedPartition& want = *cursor.want;
    if (want.partition != messages_part || !want.wants_more() || cursor.from >= end_) continue;
    // The topic `messages` is read by offsets. After an error, the read begins where it would without a filter.
    want.offset = std::clamp(entries_.offset_before(cursor.from).value_or(0), want.offset, want.until);
    messages_ = {};
    next_of_messages_ = 0;
  }
  return true;
}

// Returns false if that takes another turn.
Result<bool> PartitionReader::Read::aim(Cursor& cursor) {
  WantedPartition& want = *cursor.want;
  if (!want.wants_more()) return true;
  if (!std::exchange(cursor.has_begun, true) && want.since_ms > 0) {
    if (auto passed = pass_older_entries(cursor); !passed) return std::unexpected(std::move(passed.error()));
  }
  if (cursor.from >= end_) {
    want.offset = want.until;
    return true;
  }
  if (want.partition != messages_part) return aim_at_partition(cursor);
  return aim_at_messages(cursor).transform([] { return true; });
}

Result<void> PartitionReader::Read::pass_older_entries(Cursor& cursor) {
  WantedPartition& want = *cursor.want;
  ++searches_;
  const auto young = entries_.before_time(want.since_ms);
  if (!young) return std::unexpected(young.error());
  cursor.from = std::max(cursor.from, *young);
  if (want.partition != messages_part || cursor.from >= end_) return {};
  return entries_.offset_before(cursor.from).transform([&want](Offset offset) {
    want.offset = std::clamp(offset, want.offset, want.until);
  });
}

Result<void> PartitionReader::Read::aim_at_messages(Cursor& cursor) {
  WantedPartition& want = *cursor.want;
  want.offset = std::clamp(base_.next_offset, want.offset, want.until);
  while (want.wants_more()) {
    if (next_of_messages_ == messages_.entries.size()) {
      auto more = entries_.read_messages_now(want.offset, end_, messages_at_once_bytes);
      if (!more) return std::unexpected(std::move(more.error()));
      messages_ = *std::move(more);
      next_of_messages_ = 0;
      shares_messages_ = is_worth_sharing(messages_);
      for (const EntryPtr& entry : messages_.entries) unlisted_bytes_ += entry->encoded_bytes;
    }
    const Entry& entry = *messages_.entries[next_of_messages_];
    const Offset next = messages_.offset + entry.offset_count();
    if (next > want.offset && entry.message_count() > 0) {
      aimed_.push({messages_.first + next_of_messages_, 0, &cursor});
      break;
    }
    // The entry of a forced recovery takes offsets without any message (LG13).
    want.offset = std::clamp(next, want.offset, want.until);
    messages_.offset = next;
    ++next_of_messages_;
  }
  return {};
}

// A large read of a stretch that consists mostly of `messages` uses most of the buffers that it keeps alive, so its
// batches need no copy.
bool PartitionReader::Read::is_worth_sharing(const EntriesFrom& chunk) const {
  if (!picker_->limits().wants_runs || picker_->limits().bytes_max < SegmentFiles::piece_bytes) return false;
  std::size_t all = 0;
  std::size_t wanted = 0;
  for (const EntryPtr& entry : chunk.entries) {
    all += entry->encoded_bytes;
    const auto* batch = std::get_if<Batch>(&entry->content);
    if (batch == nullptr) continue;
    for (const Group& group : batch->groups) wanted += group.part == messages_part ? group.bytes : 0;
  }
  return 2 * wanted >= std::max(all, messages_at_once_bytes);
}

// Where the next listed entry does not go on at the offset, there is a gap of LG13, or the messages are in an entry that could not be
// read when its segment was indexed. So those entries are tried first, and no message is left out in silence.
Result<bool> PartitionReader::Read::aim_at_partition(Cursor& cursor) {
  WantedPartition& want = *cursor.want;
  std::vector<PartPoint>& points = cursor.points;
  while (!points.empty() && (points.back().index < cursor.from || points.back().next() <= want.offset))
    points.pop_back();
  if (points.empty()) {
    ++searches_;
    const PartQuery query{
        .part = want.partition,
        .offset = want.offset,
        .entries = {cursor.from, end_},
        .points_max = std::max(points_at_once / cursors_.size(), points_of_a_partition_min)};
    const auto found = finder_.find(segments_, query, cursor.is_near);
    if (!found) return std::unexpected(found.error());
    if (!*found) return false;
    cursor.is_near = true;
    cursor.segment = (*found)->segment;
    cursor.from = std::max(cursor.from, (*found)->passed + 1);
    points.assign((*found)->points.rbegin(), (*found)->points.rend());
  }
  Index next = points.empty() ? end_ : points.back().index;
  if (points.empty() || points.back().offset > want.offset)
    next = finder_.first_unread(segments_, {cursor.from, next}).value_or(next);
  if (next < end_) {
    const PartPoint* point = cursor.point_in(next);
    const bool is_batch = point != nullptr && point->kind != PartPoint::Kind::entry;
    aimed_.push({next, is_batch ? point->position : 0, &cursor});
  } else {
    want.offset = want.until;
  }
  return true;
}

void PartitionReader::Read::list(ReadPlan::Needs& needs) {
  for (const Cursor& cursor : cursors_) {
    needs.begin_partition(*cursor.want);
    auto point = cursor.points.rbegin();
    while (point != cursor.points.rend() && needs.add(cursor.extent_of(*point), point->offset, point->bytes))
      ++point;
  }
}

Bytes PartitionReader::Read::read(const ReadPlan::Extent& extent) {
  const SegmentHeader& segment = segments_[extent.file].header;
  return entries_.files().read(segment, extent.begin - segment.start, extent.bytes()).value_or(Bytes());
}

void PartitionReader::Read::prefetch(const ReadPlan::Extent& extent) {
  const SegmentHeader& segment = segments_[extent.file].header;
  entries_.files().prefetch(segment, extent.begin - segment.start, extent.bytes());
}

// Returns false if the whole entry has to be read. That way also reports damage, and finds its repair.
bool PartitionReader::Read::take_next_batch() {
  const auto [index, position, cursor] = aimed_.top();
  if (position == 0 || index <= ballots_.base().index) return false;
  const PartPoint& point = cursor->points.back();
  WantedPartition& want = *cursor->want;
  StoredBatch batch = batch_at(point, want.partition);
  if (picker_->admits(want, batch, point.bytes)) {
    Bytes bytes = plan_.load(cursor->extent_of(point));
    if (sum_of_batch(bytes, ballots_.at(index)) != point.sum) return false;
    if (picker_->limits().wants_bytes) batch.bytes = std::move(bytes);
    picker_->add(want, std::move(batch), point.bytes);
  }
  cursor->from = index;
  aimed_.pop();
  unaimed_.push_back(cursor);
  return true;
}

// Returns true if a large entry is left for the next read, because it exceeds a limit and would be read twice. Its size
// stands for that of the partition's batches only if this read has used most of what it has read so far.
bool PartitionReader::Read::leaves_next_entry() {
  const Cursor& cursor = *aimed_.top().cursor;
  const PartPoint* point = cursor.point_in(aimed_.top().index);
  if (point == nullptr || point->bytes < large_entry_bytes || 2 * picker_->bytes() < read_bytes())
    return false;
  if (picker_->fits(*cursor.want, point->bytes)) return false;
  aimed_.pop();
  return true;
}

// Returns false if the entry may have been dropped.
bool PartitionReader::Read::take_next_entry() {
  const Index index = aimed_.top().index;
  for (; !aimed_.empty() && aimed_.top().index == index; aimed_.pop())
    unaimed_.push_back(aimed_.top().cursor);
  const auto loaded = load(index);
  if (!loaded && has_base_moved()) return false;
  for (Cursor* const cursor : unaimed_) {
    cursor->from = index + 1;
    if (!loaded && cursor->want->wants_more()) picker_->give_up(*cursor->want, loaded.error().what);
  }
  if (loaded) picker_->take(index, *loaded->entry, loaded->offset, loaded->kept_alive_bytes, loaded->source);
  const std::size_t half =
      std::clamp(picker_->limits().bytes_max, read_bytes_per_answer_min / 2, read_bytes_per_answer / 2);
  if (read_bytes() >= 2 * half && plan_.is_used_up()) picker_->end_early();
  return true;
}

// The cursors that stood at the entry are in unaimed_.
Result<PartitionReader::Read::Loaded> PartitionReader::Read::load(Index index) {
  if (next_of_messages_ < messages_.entries.size() && messages_.first + next_of_messages_ == index) {
    const EntryPtr& entry = messages_.entries[next_of_messages_];
    if (shares_messages_)
      return Loaded{entry, messages_.offset, entry->encoded_bytes, BatchPicker::Source::cache};
    return Loaded{entry, messages_.offset, std::max(entry->encoded_bytes, SegmentFiles::piece_bytes)};
  }
  const auto listed = std::ranges::find_if(unaimed_, [index](const Cursor* cursor) {
    const PartPoint* point = cursor->point_in(index);
    return point != nullptr && point->kind == PartPoint::Kind::entry;
  });
  if (listed != unaimed_.end()) {
    // The plan decides about copies once it knows how much of its buffer the batches fill.
    if (EntryPtr entry = load_listed(**listed)) return Loaded{std::move(entry), std::nullopt, 0};
  }
  // This way asks the segment's repair, and reports the damage.
  unlisted_bytes_ += SegmentIndex::spacing_bytes;
  return entries_.read_now(index, index + 1, 0).transform([](const std::vector<EntryPtr>& read) {
    return Loaded{read.front(), std::nullopt,
                  std::max(read.front()->encoded_bytes, SegmentFiles::piece_bytes)};
  });
}

// Returns null if the entry is not whole at that place.
EntryPtr PartitionReader::Read::load_listed(const Cursor& cursor) {
  const PartPoint& point = cursor.points.back();
  const bool is_near =
      last_end_ != 0 && point.position >= last_end_ && point.position - last_end_ <= near_bytes;
  last_end_ = point.position + point.bytes;
  const Bytes record = plan_.load(cursor.extent_of(point), is_near ? read_ahead_bytes : 0);
  return entry_at(point, segments_[cursor.segment].header, record, point.position, ballots_);
}

}  // namespace bellwether::storage

#include "api/kafka/fetch/time_search.hpp"

#include <algorithm>
#include <asio/post.hpp>
#include <limits>
#include <memory>
#include <unordered_map>
#include <utility>

#include "api/kafka/limits.hpp"
#include "base/step_name.hpp"
#include "records/batch.hpp"
#include "records/unpacked.hpp"
#include "service/topic_service.hpp"

namespace bellwether::kafka {
namespace {

constexpr std::size_t searched_at_once_bytes = 4 * 1024 * 1024;
// Many searches end in the first batch, so the first read is small, and each further one four times larger.
constexpr std::size_t first_searched_bytes = 16 * 1024;
// A search remembers one bound for about this many bytes. A later search reads only the range that has its record.
constexpr std::size_t scanned_range_bytes = 256 * 1024;

// The state of the search in one partition.
struct TimeCursor {
  enum class Goal {
    first_match,
    // The last record's timestamp is a lower bound for the maximum, and usually rules out most records.
    last_record,
    // An earlier search has seen a greater timestamp than the last record's. That is a better lower bound, but
    // `greatest` has to follow if retention or compaction has removed the record.
    greatest_seen,
    greatest,
    done,
  };

  PartitionId partition{};
  service::PartitionBounds span;
  std::size_t query = 0;
  Goal goal = Goal::first_match;
  Offset offset = 0;
  std::int64_t wanted_ms = 0;
  std::size_t bytes_max = first_searched_bytes;
  TimeResult result = {};
  // The latest read began at this offset.
  std::optional<Offset> read_from = {};
  // The latest read had this filter.
  TimestampFilter filter = {};
  // The latest read began at an offset that an earlier search has passed.
  bool is_known = false;
  // The latest known range that has had a read without a filter ends here.
  Offset probed_until = 0;
  // The latest read has shown these ranges, and this greatest timestamp.
  std::vector<ScannedTimes::Range> ranges = {};
  std::int64_t greatest_ms = -1;
  // The last of `ranges` covers this many bytes.
  std::size_t range_bytes = 0;

  // Starts a read's first range, and ends each range that is large enough.
  void begin_batch(const StoredBatch& stored) {
    if (ranges.empty()) pass_omitted(stored.offset);
    if (ranges.empty() || range_bytes >= scanned_range_bytes) {
      ranges.push_back({offset, offset});
      range_bytes = 0;
    }
    range_bytes += stored.bytes.size();
    offset = std::max(offset, stored.offset);
  }

  // The read has no batch before `next`. Only here can the filter have omitted batches (KA13), so all
  // later gaps have no records. Batches that were omitted by their append times stay unknown.
  void pass_omitted(Offset next) {
    if (next <= offset) return;
    if (filter.unindexed_since_ms == 0) {
      ranges.push_back({offset, next, filter.is_set() ? filter.since_ms - 1 : -1});
      range_bytes = scanned_range_bytes;
    }
    offset = next;
  }

  // The next read begins at `next`.
  void end_read(Offset next) {
    if (ranges.empty()) return pass_omitted(next);
    offset = ranges.back().next = std::max(offset, next);
  }

  bool has_moved() const { return read_from && *read_from < offset; }
  bool has_read_unknown() const { return has_moved() && !is_known; }

  void finish(service::ReadError fault) {
    result.fault = fault;
    goal = Goal::done;
  }

  // `time_ms` is the timestamp of the records in [offset, next), or an upper bound if it is below wanted_ms.
  void visit(Offset next, std::int64_t time_ms) {
    if (time_ms >= wanted_ms) {
      result = {service::ReadError::none, static_cast<std::int64_t>(offset), time_ms};
      if (goal == Goal::greatest_seen) goal = Goal::greatest;
      if (goal == Goal::first_match ||
          (goal == Goal::greatest && time_ms == std::numeric_limits<std::int64_t>::max()))
        return finish(service::ReadError::none);
      if (goal == Goal::greatest) wanted_ms = time_ms + 1;
    }
    offset = ranges.back().next = next;
    ranges.back().bound_ms = std::max(ranges.back().bound_ms, time_ms);
    greatest_ms = std::max(greatest_ms, time_ms);
  }
};

// Returns a batch's maximum timestamp if it rules out, or applies to, all of the batch's records.
std::optional<std::int64_t> time_of_batch(const StoredBatch& stored, std::int64_t wanted_ms) {
  if (!stored.is_record_batch) return static_cast<std::int64_t>(stored.time_ms);
  const auto header = records::read_header(stored.bytes.span());
  if (!header) return records::no_time;
  if (header->has_one_time) return header->max_time_ms;
  // Some clients do not set the header's max timestamp, so it is trusted only where that saves decompression.
  const bool is_trusted =
      header->compression != records::Compression::none && header->max_time_ms >= header->base_time_ms;
  return is_trusted && header->max_time_ms < wanted_ms ? std::optional(header->max_time_ms) : std::nullopt;
}

// Returns the number of bytes that were decompressed.
std::size_t search_batch(const StoredBatch& stored, TimeCursor& cursor) {
  cursor.begin_batch(stored);
  if (const auto time_ms = time_of_batch(stored, cursor.wanted_ms)) {
    cursor.visit(stored.next(), *time_ms);
    return 0;
  }
  const records::Unpacked batch(stored.bytes, stored.count);
  auto at = batch.position_of(static_cast<std::uint32_t>(cursor.offset - stored.offset));
  for (; cursor.goal != TimeCursor::Goal::done && at < batch.count(); ++at) {
    cursor.offset = stored.offset + batch.offset_delta(at);
    cursor.visit(cursor.offset + 1, batch.message(at).time_ms);
  }
  // An unreadable batch may have been decompressed up to the limit.
  return batch.is_readable() ? batch.bytes() : records::unpacked_bytes_max;
}

// `read` has one partition for each cursor.
void search_read(const service::ReadResult& read, std::vector<TimeCursor>& cursors) {
  std::unordered_map<PartitionId, TimeCursor*> by_partition;
  for (TimeCursor& cursor : cursors) {
    cursor.read_from = cursor.offset;
    by_partition.emplace(cursor.partition, &cursor);
  }
  std::size_t decompressed_bytes = 0;
  for (const StoredBatch& stored : read.batches) {
    // Small batches may expand enormously. The rest is read again later, so other connections get the worker.
    if (decompressed_bytes >= records::unpacked_bytes_max) return;
    TimeCursor& cursor = *by_partition.at(stored.part);
    if (cursor.goal != TimeCursor::Goal::done) decompressed_bytes += search_batch(stored, cursor);
  }
  for (std::size_t at = 0; at < cursors.size(); ++at) {
    TimeCursor& cursor = cursors[at];
    const service::PartitionResult& partition = read.partitions[at];
    if (cursor.goal == TimeCursor::Goal::done) continue;
    if (partition.error == service::ReadError::dropped) {
      cursor.offset = partition.bounds.first;
    } else if (partition.error != service::ReadError::none) {
      cursor.finish(partition.error);
    } else {
      cursor.end_read(partition.next);
    }
  }
}

class TimeSearch : public std::enable_shared_from_this<TimeSearch> {
 public:
  using Done = std::function<void(std::vector<TimeResult>)>;

  TimeSearch(ContextPtr context, std::shared_ptr<ScannedTimes> scanned, Done done)
      : context_(std::move(context)), scanned_(std::move(scanned)), done_(std::move(done)) {}

  void start(std::span<const TimeQuery> queries) {
    results_.resize(queries.size());
    for (const TimeQuery& query : queries) {
      const bool begins_at_end = !query.time_ms && query.span.first < query.span.end_offset;
      cursors_.push_back(
          {.partition = query.partition,
           .span = query.span,
           .query = cursors_.size(),
           .goal = begins_at_end ? TimeCursor::Goal::last_record : TimeCursor::Goal::first_match,
           .offset = begins_at_end ? query.span.end_offset - 1 : query.span.first,
           .wanted_ms = query.time_ms.value_or(0)});
    }
    in_next_step(&TimeSearch::advance);
  }

 private:
  // Each step may visit thousands of partitions, so it is posted separately (CA1).
  void in_next_step(void (TimeSearch::*step)()) {
    asio::post(context_->executor(), step_.bind([self = shared_from_this(), step] {
      if (!self->context_->is_gone()) (self.get()->*step)();
    }));
  }

  void advance() {
    if (std::ranges::any_of(cursors_, &TimeCursor::has_read_unknown)) ++reads_of_unknown_;
    const std::int32_t epoch = topics_.leadership().epoch;
    scanned_->set_epoch(epoch);
    for (TimeCursor& cursor : cursors_) {
      if (epoch == epoch_) remember(cursor);
      cursor.ranges.clear();
      advance_cursor(cursor);
    }
    std::erase_if(cursors_, [](const TimeCursor& cursor) { return cursor.goal == TimeCursor::Goal::done; });
    if (cursors_.empty()) return done_(std::move(results_));
    in_next_step(&TimeSearch::read);
  }

  void advance_cursor(TimeCursor& cursor) {
    if (cursor.has_moved()) cursor.bytes_max = std::min(4 * cursor.bytes_max, searched_at_once_bytes);
    while (cursor.goal != TimeCursor::Goal::done) {
      if (cursor.goal != TimeCursor::Goal::last_record) aim(cursor);
      if (cursor.offset < cursor.span.end_offset) break;
      take_next_goal(cursor);
    }
    results_[cursor.query] = cursor.result;
  }

  void remember(TimeCursor& cursor) {
    for (const ScannedTimes::Range& range : cursor.ranges) scanned_->add(cursor.partition, range);
    const std::int64_t seen_ms = std::exchange(cursor.greatest_ms, -1);
    scanned_->set_greatest_seen(cursor.partition,
                                std::max(seen_ms, scanned_->greatest_seen(cursor.partition)));
  }

  // The cursor has reached the end of its partition.
  void take_next_goal(TimeCursor& cursor) {
    using Goal = TimeCursor::Goal;
    if (cursor.goal != Goal::last_record && cursor.goal != Goal::greatest_seen) {
      cursor.goal = Goal::done;
      return;
    }
    const std::int64_t last_ms = std::max<std::int64_t>(cursor.result.time_ms, 0);
    if (cursor.goal == Goal::greatest_seen) scanned_->set_greatest_seen(cursor.partition, -1);
    cursor.wanted_ms = std::max(last_ms, scanned_->greatest_seen(cursor.partition));
    cursor.goal = cursor.wanted_ms > last_ms ? Goal::greatest_seen : Goal::greatest;
    cursor.offset = cursor.probed_until = cursor.span.first;
  }

  // Moves the cursor past what earlier searches rule out, and chooses the filter of its next read.
  void aim(TimeCursor& cursor) const {
    const auto candidate = scanned_->first_candidate(cursor.partition, cursor.offset, cursor.wanted_ms);
    const bool has_skipped = std::exchange(cursor.offset, candidate.offset) < candidate.offset;
    cursor.is_known = candidate.known_until.has_value();
    // The range may be a gap that compaction has left, which only a read without a filter can tell from omitted
    // batches. So the first read of each known range has none.
    if (cursor.is_known && cursor.offset >= cursor.probed_until) {
      cursor.probed_until = *candidate.known_until;
      // The range is usually short, but a search for the maximum may need many ranges in a row.
      if (has_skipped || cursor.goal != TimeCursor::Goal::greatest) cursor.bytes_max = first_searched_bytes;
      cursor.filter = {};
      return;
    }
    // A long search also skips batches without indexed timestamps, by their append times. It then misses a record only
    // if the producer's clock was far ahead.
    const bool is_long = !cursor.is_known && reads_of_unknown_ >= limits::unindexed_reads_max;
    const std::int64_t appended_ms = is_long ? cursor.wanted_ms - limits::timestamp_ahead_ms_max : 0;
    cursor.filter = {cursor.wanted_ms, static_cast<std::uint64_t>(std::max<std::int64_t>(appended_ms, 0))};
  }

  void read() {
    std::vector<service::ReadPosition> partitions;
    for (const TimeCursor& cursor : cursors_)
      partitions.push_back({cursor.partition, cursor.offset, cursor.bytes_max,
                            service::Isolation::uncommitted, cursor.filter});
    const service::ReadLimits bounds{.bytes_max = searched_at_once_bytes,
                                     .is_gone = context_->requester().is_gone};
    auto done = step_.bind(
        [self = shared_from_this()](auto read) { read ? self->search(*std::move(read)) : self->fail(); });
    topics_.read(std::move(partitions), bounds, context_->grant(), std::move(done));
  }

  void search(service::ReadResult read) {
    Cost cost{.records = cursors_.size() + read.batches.size()};
    for (const StoredBatch& stored : read.batches) {
      if (stored.is_record_batch) cost += records::cost_to_unpack(stored.bytes.span());
    }
    auto work = [read = std::move(read), cursors = std::exchange(cursors_, {})]() mutable {
      search_read(read, cursors);
      return std::move(cursors);
    };
    auto done = [self = shared_from_this()](std::vector<TimeCursor> cursors) {
      self->cursors_ = std::move(cursors);
      self->in_next_step(&TimeSearch::advance);
    };
    context_->service().workers().run(cost, std::move(work), std::move(done), context_->requester());
  }

  // The permissions were checked before, so a failure means that this node is stopping.
  void fail() {
    for (TimeCursor& cursor : cursors_) cursor.finish(service::ReadError::unknown);
    advance();
  }

  const ContextPtr context_;
  const std::shared_ptr<ScannedTimes> scanned_;
  service::TopicService& topics_ = *context_->service().logs();
  // What the search finds is remembered only while this epoch lasts.
  const std::int32_t epoch_ = topics_.leadership().epoch;
  const Done done_;
  const StepName step_ = StepName::current();
  // The partitions that are still being searched.
  std::vector<TimeCursor> cursors_;
  std::vector<TimeResult> results_;
  // Reads of what earlier searches have passed do not count, so that those searches cannot make this one less exact.
  std::size_t reads_of_unknown_ = 0;
};

}  // namespace

void search_times(ContextPtr context, std::shared_ptr<ScannedTimes> scanned,
                  std::span<const TimeQuery> queries, std::function<void(std::vector<TimeResult>)> done) {
  std::make_shared<TimeSearch>(std::move(context), std::move(scanned), std::move(done))->start(queries);
}

}  // namespace bellwether::kafka

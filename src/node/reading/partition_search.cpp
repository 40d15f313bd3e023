#include "node/reading/partition_search.hpp"

#include <algorithm>
#include <asio/post.hpp>
#include <queue>
#include <utility>

namespace bellwether::node {
namespace {

// The unit is that of BatchPicker::work(). A turn takes about a millisecond.
constexpr std::uint64_t picking_work_per_turn = 100'000;
constexpr std::uint64_t work_of_aiming = 16;
// A caller that names more partitions than this has used up its own turn.
constexpr std::size_t partitions_searched_at_once_max = 2'000;

}  // namespace

PartitionSearch::PartitionSearch(asio::io_context& io, Engine& engine,
                                 std::vector<storage::WantedPartition> wants,
                                 const storage::BatchPicker::Limits& limits)
    : io_(io), engine_(engine), picker_(std::make_shared<storage::BatchPicker>(std::move(wants), limits)) {
  ends_.reserve(picker_->wants().size());
  starts_.reserve(picker_->wants().size());
  for (const storage::WantedPartition& want : picker_->wants()) {
    starts_.push_back(want.offset);
    ends_.push_back(want.until);
  }
}

void PartitionSearch::start(std::function<void(storage::BatchPicker&)> done) {
  done_ = std::move(done);
  if (ends_.size() > partitions_searched_at_once_max) return continuation()();
  go_on();
}

// The returned function may be called on any thread.
std::function<void()> PartitionSearch::continuation() {
  return [&io = io_, weak = weak_from_this()] {
    asio::post(io, [weak] {
      const auto self = weak.lock();
      if (!self) return;
      self->name_.begin();
      self->go_on();
    });
  };
}

// The cache may evict entries during a disk read, so the disk may be needed again. A read that already has
// batches ends instead.
void PartitionSearch::go_on() {
  if (std::exchange(has_read_disk_, false)) check_disk_read();
  if (!picker_->is_full() && aim_at_disk()) {
    picker_->end_early();
    const Index end = std::min(engine_.cache().first(), engine_.replica().decided() + 1);
    has_read_disk_ = !picker_->is_full();
    if (has_read_disk_) return engine_.store().read_parts(picker_, end, continuation());
  }
  if (!picker_->is_full() && !read_memory()) return continuation()();
  done_(*picker_);
}

// The caller compares the result with the decided state and the first offsets. That finds all that the cleaner has
// removed only if both are as new as the archive that was read (RT9, RT10).
void PartitionSearch::check_disk_read() {
  engine_.follow_archive();
  if (engine_.may_read_disk()) return;
  picker_->batches().clear();
  auto start = starts_.begin();
  for (storage::WantedPartition& want : picker_->wants()) {
    want.offset = *start++;
    picker_->give_up(want, "this member has to catch up before it can read older messages");
  }
}

// Returns true if a partition wants messages that precede those in the cache.
bool PartitionSearch::aim_at_disk() {
  bool needs_disk = false;
  auto end = ends_.begin();
  for (storage::WantedPartition& want : picker_->wants()) {
    want.until = *end++;
    if (!want.wants_more()) continue;
    want.until = std::min(want.until, engine_.cache().first_offset(want.partition).value_or(want.until));
    needs_disk = needs_disk || want.wants_more();
  }
  return needs_disk;
}

// Returns false if the search needs another turn.
bool PartitionSearch::read_memory() {
  using Aim = std::pair<Index, storage::WantedPartition*>;
  const EntryCache& cache = engine_.cache();
  std::priority_queue<Aim, std::vector<Aim>, std::greater<>> aimed;
  const auto aim = [&](storage::WantedPartition& want, Index from) {
    if (!want.wants_more()) return;
    if (const auto next = cache.next_entry(want.partition, want.offset, from))
      return aimed.emplace(*next, &want);
    want.offset = want.until;
  };
  auto end = ends_.begin();
  for (storage::WantedPartition& want : picker_->wants()) {
    want.until = *end++;
    aim(want, want.since_ms == 0 || !want.wants_more() ? 0 : cache.before_time(want.since_ms));
  }
  const std::uint64_t work_max = picker_->work() + picking_work_per_turn;
  for (std::uint64_t aims = 0; !aimed.empty() && !picker_->is_full();) {
    if (picker_->work() + aims * work_of_aiming >= work_max) {
      picker_->end_early();
      return picker_->is_full();
    }
    const Index index = aimed.top().first;
    const Entry& entry = *cache.at(index);
    picker_->take(index, entry, cache.offset_of(index), entry.encoded_bytes);
    for (; !picker_->is_full() && !aimed.empty() && aimed.top().first == index; ++aims) {
      storage::WantedPartition& want = *aimed.top().second;
      aimed.pop();
      aim(want, index + 1);
    }
  }
  return true;
}

}  // namespace bellwether::node

#include "node/reading/empty_ranges.hpp"

#include <algorithm>
#include <asio/post.hpp>
#include <utility>

#include "records/abort_filter.hpp"

namespace bellwether::node {
namespace {

// Partitions can only be read forwards, so the search goes back in windows of growing size.
class EmptyRangeSearch : public std::enable_shared_from_this<EmptyRangeSearch> {
 public:
  EmptyRangeSearch(asio::io_context& io, service::TopicService& topics, std::weak_ptr<void> alive,
                   ChangeTopicRequest trim, std::function<void(ChangeTopicRequest)> done)
      : io_(io), topics_(topics), alive_(std::move(alive)), trim_(std::move(trim)), done_(std::move(done)) {}

  void next_partition() {
    const state::Topic* topic = topics_.logs().find(trim_.id);
    const std::size_t count = topic == nullptr ? 0 : std::min(topic->partitions.size(), trim_.firsts.size());
    std::vector<OffsetRange>& ranges = trim_.empty_ranges;
    while (ranges.size() < count) {
      const state::Partition& partition = *topics_.logs().find(topic->partitions[ranges.size()]);
      const Offset first = std::min(trim_.firsts[ranges.size()], partition.last_stable_offset());
      ranges.push_back(first >= partition.committed_end() ? empty_tail_of(partition)
                                                          : OffsetRange{first, first});
      if (first <= partition.first || first >= partition.committed_end()) continue;
      partition_ = partition.id;
      return next_window();
    }
    ranges.resize(std::ranges::any_of(ranges, &OffsetRange::has_offsets) ? trim_.firsts.size() : 0);
    done_(std::move(trim_));
  }

 private:
  OffsetRange& range() { return trim_.empty_ranges.back(); }

  void later(void (EmptyRangeSearch::*step)()) {
    asio::post(io_, [self = shared_from_this(), step] {
      if (!self->alive_.expired()) (*self.*step)();
    });
  }

  void next_window() {
    const auto bounds = topics_.span(partition_, service::own_work);
    if (!bounds || range().first <= bounds->first) return later(&EmptyRangeSearch::next_partition);
    const state::OffsetGaps& gaps = topics_.logs().find(partition_)->gaps;
    // The first window has a marker and the message before it.
    const std::uint64_t reach = 2 + gaps.count(range().first, range().end);
    window_first_ = std::max(bounds->first, gaps.go_back(range().first, reach));
    next_ = messages_end_ = window_first_;
    read();
  }

  void read() {
    service::ReadLimits limits;
    limits.batches_max = std::min<std::uint64_t>(limits.batches_max, range().first - next_);
    topics_.read({{.partition = partition_, .offset = next_}}, limits, service::own_work,
                 [self = shared_from_this()](const auto& found) {
                   found ? self->on_read(*found) : self->later(&EmptyRangeSearch::next_partition);
                 });
  }

  void on_read(const service::ReadResult& found) {
    const service::PartitionResult& partition = found.partitions.front();
    if (partition.error != service::ReadError::none || partition.next <= next_)
      return later(&EmptyRangeSearch::next_partition);
    for (const StoredBatch& batch : found.batches) {
      if (batch.offset < range().first && records::has_messages(batch))
        messages_end_ = std::min(batch.next(), range().first);
    }
    next_ = partition.next;
    if (next_ < range().first) return later(&EmptyRangeSearch::read);
    range().first = messages_end_;
    later(messages_end_ > window_first_ ? &EmptyRangeSearch::next_partition : &EmptyRangeSearch::next_window);
  }

  asio::io_context& io_;
  service::TopicService& topics_;
  const std::weak_ptr<void> alive_;
  ChangeTopicRequest trim_;
  const std::function<void(ChangeTopicRequest)> done_;
  PartitionId partition_{};
  // The window ends where the empty range begins so far.
  Offset window_first_ = 0;
  Offset next_ = 0;
  Offset messages_end_ = 0;
};

}  // namespace

OffsetRange empty_tail_of(const state::Partition& partition) {
  return {partition.committed_end(),
          std::max(partition.committed_end(), partition.held_from.value_or(partition.next))};
}

void find_empty_ranges(asio::io_context& io, service::TopicService& topics, std::weak_ptr<void> alive,
                       ChangeTopicRequest trim, std::function<void(ChangeTopicRequest)> done) {
  std::make_shared<EmptyRangeSearch>(io, topics, std::move(alive), std::move(trim), std::move(done))
      ->next_partition();
}

}  // namespace bellwether::node

// node/report/topic_metrics.hpp: the metrics by topic and by consumer group, never by partition (docs/internals/logs.md, LG12).
// Bounds:  `series_by_name_max` topics, and as many pairs of a group and a topic.
// Threads: no state. A TopicCensus is a value, so its text may be made on any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/cost.hpp"
#include "metrics/exposition.hpp"
#include "state/consumer_groups.hpp"
#include "state/group_progress.hpp"
#include "state/topics_view.hpp"
#include "storage/cleaner/disk_report.hpp"

namespace bellwether::node {

// Each name is a series that Prometheus keeps, and a cluster may have 100,000 committed offsets.
constexpr std::size_t series_by_name_max = 1'000;

// A census records a member's topics and consumer groups at one moment.
class TopicCensus {
 public:
  using View = state::TopicsView::Viewer;

  struct Stored {
    bool is_cut_short = false;
    // Only the topic that grows fastest has a rate.
    std::uint64_t growth_bytes_per_second = 0;
  };

  // Visits each partition once, and no consumer group. `stored` is in the order of the topics' names.
  TopicCensus(const state::Topics& topics, state::ConsumerGroups groups, const View& view,
              std::vector<Stored> stored = {},
              std::shared_ptr<const storage::DiskReport> disk = std::make_shared<storage::DiskReport>());

  // Without the locks, the text has no series of waiting and running jobs.
  void set_locks(state::LockCounts locks) { locks_ = std::move(locks); }

  Cost cost() const;
  std::string text() const;

 private:
  using Topic = state::TopicsView::Topic;
  struct Lag {
    std::string_view group;
    std::string_view topic;
    std::uint64_t messages = 0;
    std::uint32_t members = 0;
  };

  std::vector<const Topic*> busiest_topics() const;
  using Measure = decltype(&state::TopicsView::Lags::of);
  std::vector<Lag> greatest_lags(Measure measure) const;
  void add_stored(metrics::Exposition& exposition, const std::vector<const Topic*>& busiest) const;
  void add_jobs(metrics::Exposition& exposition) const;

  state::TopicsView view_;
  state::ConsumerGroups groups_;
  state::LockCounts locks_;
  std::vector<Stored> stored_;
  std::shared_ptr<const storage::DiskReport> disk_;
};
using LogCensus = TopicCensus;

}  // namespace bellwether::node

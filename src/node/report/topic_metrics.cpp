#include "node/report/topic_metrics.hpp"

#include <algorithm>
#include <optional>
#include <tuple>
#include <utility>

#include "metrics/exposition.hpp"
#include "metrics/name_label.hpp"

namespace bellwether::node {
namespace {

// This label replaces the names that a token may not see. It is not a valid topic name.
constexpr std::string_view hidden_name = "(hidden)";

template <typename Item, typename IsBefore>
void keep_first_series(std::vector<Item>& items, IsBefore is_before) {
  const auto end = items.begin() + static_cast<std::ptrdiff_t>(std::min(items.size(), series_by_name_max));
  std::partial_sort(items.begin(), end, items.end(), is_before);
  items.erase(end, items.end());
}

struct JobSeries {
  std::string_view group;
  std::string_view topic;
  state::ShareJobs jobs;
  bool has_members = true;
};

metrics::Exposition::Labels labels_of(const JobSeries& series) {
  return {{"reader", metrics::label_of_name(series.group)}, {"log", std::string(series.topic)}};
}

std::vector<JobSeries> job_series_of(const state::TopicsView& view, const state::ConsumerGroups& groups,
                                     const state::LockCounts& locks) {
  std::optional<state::TopicsView::Lags> lags;
  const state::LostLetters lost_letters(groups, view);
  std::vector<JobSeries> series;
  // A token gets the sum of the jobs whose names it may not see, so that its alerts work, too.
  std::optional<JobSeries> hidden;
  groups.visit([&](const state::ConsumerGroup& group) {
    if (!group.is_share()) return;
    if (!lags) lags.emplace(view);
    auto by_topic = state::jobs_by_topic(group, *lags, locks);
    lost_letters.add_to(group, by_topic);
    for (const auto& [topic, jobs] : by_topic) {
      if (view.topics()[topic].may_be_named) {
        series.push_back({group.name(), view.topics()[topic].name, jobs, group.members() > 0});
        continue;
      }
      if (!hidden) hidden = JobSeries{hidden_name, hidden_name, {}};
      hidden->jobs += jobs;
    }
  });
  if (hidden) series.push_back(*hidden);
  keep_first_series(series, [](const JobSeries& left, const JobSeries& right) {
    return std::tie(right.has_members, right.jobs.skipped, right.jobs.waiting, left.group, left.topic) <
           std::tie(left.has_members, left.jobs.skipped, left.jobs.waiting, right.group, right.topic);
  });
  return series;
}

}  // namespace

TopicCensus::TopicCensus(const state::Topics& topics, state::ConsumerGroups groups, const View& view,
                         std::vector<Stored> stored, std::shared_ptr<const storage::DiskReport> disk)
    : view_(topics, view), groups_(std::move(groups)), stored_(std::move(stored)), disk_(std::move(disk)) {
  stored_.resize(view_.topics().size());
}

// A series takes as long to write as ten records take to look at.
Cost TopicCensus::cost() const {
  constexpr std::uint64_t series_of_topic = 7, series_of_offset = 2, records_of_series = 10;
  const std::uint64_t series =
      series_of_topic * view_.topics().size() +
      series_of_offset * std::max<std::uint64_t>(groups_.offset_count(), groups_.size());
  return {.records = view_.partition_count() + groups_.size() + records_of_series * series,
          .bytes = groups_.bytes()};
}

std::vector<const TopicCensus::Topic*> TopicCensus::busiest_topics() const {
  std::vector<const Topic*> named;
  for (const Topic& topic : view_.topics()) {
    if (topic.may_be_named) named.push_back(&topic);
  }
  keep_first_series(named, [](const Topic* left, const Topic* right) {
    return std::tie(right->messages, left->name) < std::tie(left->messages, right->name);
  });
  return named;
}

std::vector<TopicCensus::Lag> TopicCensus::greatest_lags(Measure measure) const {
  const state::TopicsView::Lags lags_by_topic(view_);
  const std::vector<Topic>& topics = view_.topics();
  std::vector<Lag> lags;
  // Alerts have to work for a token without rights, too. It gets the greatest of the lags whose names it may not see.
  std::optional<Lag> hidden;
  groups_.visit([&](const state::ConsumerGroup& group) {
    for (const auto& [topic, lag] : (lags_by_topic.*measure)(group)) {
      if (topics[topic].may_be_named) {
        lags.push_back({group.name(), topics[topic].name, lag, group.members()});
      } else if (!hidden || lag > hidden->messages) {
        hidden = Lag{hidden_name, hidden_name, lag, group.members()};
      }
    }
  });
  if (hidden) lags.push_back(*hidden);
  // Abandoned groups have the greatest lags, and must not crowd out the running ones.
  keep_first_series(lags, [](const Lag& left, const Lag& right) {
    return std::tuple(left.members == 0, right.messages, left.group, left.topic) <
           std::tuple(right.members == 0, left.messages, right.group, right.topic);
  });
  return lags;
}

void TopicCensus::add_stored(metrics::Exposition& exposition,
                             const std::vector<const Topic*>& busiest) const {
  const std::vector<Topic>& topics = view_.topics();
  std::vector<metrics::Exposition::Sample> live, on_disk, held_back, cut, fastest;
  for (const Topic* topic : busiest) {
    storage::DiskReport::Partition sum;
    for (const state::TopicsView::Partition& partition : view_.partitions_of(*topic)) {
      const auto found = disk_->partitions.find(partition.id);
      if (found == disk_->partitions.end()) continue;
      sum.live_bytes += found->second.live_bytes;
      sum.disk_bytes += found->second.disk_bytes;
    }
    live.push_back({{{"log", topic->name}}, static_cast<double>(sum.live_bytes)});
    on_disk.push_back({{{"log", topic->name}}, static_cast<double>(sum.disk_bytes)});
    held_back.push_back({{{"log", topic->name}}, static_cast<double>(topic->held_back)});
  }
  bool hides_one = false;
  for (std::size_t at = 0; at < topics.size() && cut.size() < series_by_name_max; ++at) {
    if (!stored_[at].is_cut_short || (!topics[at].may_be_named && std::exchange(hides_one, true))) continue;
    cut.push_back({{{"log", topics[at].may_be_named ? topics[at].name : std::string(hidden_name)}}, 1});
  }
  for (std::size_t at = 0; at < topics.size(); ++at) {
    if (const std::uint64_t rate = stored_[at].growth_bytes_per_second)
      fastest.push_back({{{"log", topics[at].may_be_named ? topics[at].name : std::string(hidden_name)}},
                         static_cast<double>(rate)});
  }
  exposition.gauges("bellwether_log_fastest_bytes_per_second",
                    "Rate of appends to the topic that grows fastest.", fastest);
  exposition.gauges("bellwether_log_live_bytes", "Bytes that each topic retains on this member.", live);
  exposition.gauges("bellwether_log_disk_bytes", "Live and dead bytes of each topic on this member.",
                    on_disk);
  exposition.gauges("bellwether_log_held_back_messages",
                    "Messages of each topic that open transactions keep from committed reads.", held_back);
  exposition.gauges("bellwether_log_retention_cut",
                    "1 for each topic whose retention the nodes' flags have cut short.", cut);
}

void TopicCensus::add_jobs(metrics::Exposition& exposition) const {
  using Samples = std::vector<metrics::Exposition::Sample>;
  using state::ShareJobs;
  const std::vector<JobSeries> series = job_series_of(view_, groups_, locks_);
  const auto samples_of = [&series](std::uint64_t ShareJobs::*count) {
    Samples samples;
    for (const JobSeries& each : series)
      samples.push_back({labels_of(each), static_cast<double>(each.jobs.*count)});
    return samples;
  };
  exposition.gauges("bellwether_queue_waiting_jobs",
                    "Records that wait for a worker of a share group; only at the leader.",
                    locks_ ? samples_of(&ShareJobs::waiting) : Samples());
  exposition.gauges("bellwether_queue_running_jobs",
                    "Records that the workers of a share group have locked; only at the leader.",
                    locks_ ? samples_of(&ShareJobs::running) : Samples());
  exposition.gauges("bellwether_queue_delayed_jobs",
                    "Records that the delay of a share group holds back; only at the leader.",
                    locks_ ? samples_of(&ShareJobs::delayed) : Samples());
  Samples ages, attempts;
  // A follower that is cut off would see each job grow old.
  if (locks_ && view_.queue_ages() != nullptr && view_.queue_ages()->has_all_groups) {
    for (const JobSeries& each : series) {
      ages.push_back({labels_of(each), static_cast<double>(each.jobs.oldest.age_ms) / 1000});
      attempts.push_back({labels_of(each), static_cast<double>(each.jobs.oldest.attempts)});
    }
  }
  exposition.gauges("bellwether_queue_oldest_job_seconds",
                    "Time for which the oldest unfinished job has been due; only at the leader.", ages);
  exposition.gauges("bellwether_queue_oldest_job_attempts",
                    "Attempts of the oldest unfinished job that have ended; only at the leader.", attempts);
  exposition.counters("bellwether_queue_dead_letters_total", "Failed records that got a dead letter.",
                      samples_of(&ShareJobs::dead_letters));
  exposition.counters("bellwether_queue_skipped_jobs_total", "Failed records that got no dead letter.",
                      samples_of(&ShareJobs::skipped));
  exposition.counters("bellwether_queue_lost_jobs_total",
                      "Records that were deleted unfinished, or as dead letters that no redrive had passed.",
                      samples_of(&ShareJobs::lost));
}

std::string TopicCensus::text() const {
  using Samples = std::vector<metrics::Exposition::Sample>;
  const std::vector<const Topic*> busiest = busiest_topics();
  const auto by_topic = [&](std::uint64_t Topic::*count) {
    Samples samples;
    for (const Topic* topic : busiest)
      samples.push_back({{{"log", topic->name}}, static_cast<double>(topic->*count)});
    return samples;
  };
  Samples behind;
  Samples members;
  for (const Lag& lag : greatest_lags(&state::TopicsView::Lags::of)) {
    const metrics::Exposition::Labels labels = {{"reader", metrics::label_of_name(lag.group)},
                                                {"log", std::string(lag.topic)}};
    behind.push_back({labels, static_cast<double>(lag.messages)});
    members.push_back({labels, static_cast<double>(lag.members)});
  }
  Samples lost;
  for (const Lag& lag : greatest_lags(&state::TopicsView::Lags::lost_by))
    lost.push_back({{{"reader", metrics::label_of_name(lag.group)}, {"log", std::string(lag.topic)}},
                    static_cast<double>(lag.messages)});

  metrics::Exposition exposition;
  exposition.gauge("bellwether_logs", "Topics of the cluster, including the topic messages.",
                   static_cast<double>(view_.topics().size()));
  exposition.gauges("bellwether_log_parts", "Partitions of each topic.", by_topic(&Topic::partitions));
  exposition.counters("bellwether_log_messages_total", "Messages appended to each topic since its creation.",
                      by_topic(&Topic::messages));
  exposition.counters("bellwether_log_message_bytes_total", "Stored bytes appended to each topic.",
                      by_topic(&Topic::bytes));
  exposition.gauges("bellwether_log_kept_messages", "Messages of each topic that this member still has.",
                    by_topic(&Topic::kept_messages));
  exposition.gauge("bellwether_readers", "Consumer groups of the cluster.",
                   static_cast<double>(groups_.size()));
  exposition.gauges("bellwether_reader_behind_messages", "The lag of a consumer group in a topic.", behind);
  exposition.gauges("bellwether_reader_members", "Active Kafka consumers of each group.", members);
  exposition.gauges("bellwether_reader_lost_messages", "Messages that were deleted before a group read them.",
                    lost);
  add_jobs(exposition);
  add_stored(exposition, busiest);
  return exposition.text();
}

}  // namespace bellwether::node

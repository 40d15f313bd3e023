#include "api/kafka/share/queue_watch.hpp"

#include <algorithm>
#include <asio/post.hpp>
#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <unordered_map>

#include "protocol/group_configs.hpp"
#include "records/abort_filter.hpp"
#include "service/group_members.hpp"
#include "service/store_service.hpp"
#include "service/topic_service.hpp"

namespace bellwether::kafka {

// A probe finds the oldest job of one group in one partition, and the end of the due jobs.
struct QueueProbe {
  PartitionId partition{};
  std::uint32_t delay_ms = 0;
  // This is the first record that is not done, which may be a marker or belong to an aborted transaction.
  Offset from = 0;
  Offset end = 0;
  // No job lies in [from, job). If the search has ended, the batch of this offset was appended at `job_ms`.
  Offset job = 0;
  std::optional<std::uint64_t> job_ms = {};
  // The batch at `due_end` was appended at `next_due_ms`, which is 0 if no such batch is known.
  Offset due_end = 0;
  std::uint64_t next_due_ms = 0;
  std::uint8_t attempts = 0;
  std::uint8_t reads = 0;
  bool reads_committed = false;
  // The job's transaction may be open, so the next survey has to look again.
  bool is_unstable = false;
  bool is_unreadable = false;
};

struct QueueSurvey {
  std::uint64_t now_ms = 0;
  bool has_all_groups = false;
  // A group's probes are in the order of the partitions' ids.
  std::map<std::string, std::vector<QueueProbe>, std::less<>> by_group = {};
  // The lookups take this order, in which the partitions' ids ascend for as long as possible.
  std::vector<QueueProbe*> order = {};
  std::size_t next = 0;
};

namespace {

constexpr std::chrono::seconds ages_refreshed_every{10};
constexpr std::size_t probes_of_round_max = 256;
// A long aborted transaction takes several surveys, so that it does not delay the other groups.
constexpr std::uint8_t reads_of_probe_max = 16;

bool is_surveyed(const state::ConsumerGroup& group, bool has_all_groups) {
  return group.is_share() && (has_all_groups || state::delay_of(group) > 0);
}

// Returns nullopt if the group has finished all records of the partition.
std::optional<QueueProbe> probe_of(const state::CommittedOffset& start,
                                   const state::TopicsView::Partition& partition,
                                   const ShareSettings& settings) {
  const auto window = state::ShareWindow::decode(start.text());
  if (window.lag(start.next, partition.gaps, partition.first, partition.committed_end) == 0)
    return std::nullopt;
  QueueProbe probe{.partition = partition.id,
                   .delay_ms = settings.delay_ms,
                   .from = start.next,
                   .end = partition.committed_end,
                   .reads_committed = settings.reads_committed};
  for (const auto& [record, length] : window.runs) {
    if (record.state != state::ShareRecord::State::done && probe.from + length > partition.first) {
      probe.attempts = record.attempts;
      break;
    }
    probe.from += length;
  }
  probe.job = probe.due_end = probe.from = std::max(probe.from, partition.first);
  return probe;
}

// A group that stands still needs no further lookups.
void reuse_lookups(const std::vector<QueueProbe>& known, QueueProbe& probe) {
  const auto last = std::ranges::lower_bound(known, probe.partition, {}, &QueueProbe::partition);
  if (last == known.end() || last->partition != probe.partition || last->from > probe.from) return;
  if (probe.from <= last->job && !last->is_unstable && last->reads_committed == probe.reads_committed) {
    probe.job = last->job;
    probe.job_ms = last->job_ms;
  }
  if (probe.from <= last->due_end && last->delay_ms == probe.delay_ms) {
    probe.due_end = last->due_end;
    probe.next_due_ms = last->next_due_ms;
  }
}

// A partition without a start has all its jobs waiting. Groups may have far more of these than starts, so only
// `unstarted_left` more get a probe.
std::vector<QueueProbe> probes_of(const state::ConsumerGroup& group, const state::TopicsView::Lags& lags,
                                  std::uint64_t& unstarted_left) {
  const ShareSettings settings(group.configs());
  std::vector<QueueProbe> probes;
  std::set<std::size_t> topics = lags.assigned_to(group);
  group.visit_places([&](const state::CommittedOffset& start) {
    const state::TopicsView::Partition* partition = lags.find(start.part);
    if (partition == nullptr) return;
    topics.insert(partition->topic);
    if (const auto probe = probe_of(start, *partition, settings)) probes.push_back(*probe);
  });
  for (const std::size_t topic : topics) {
    for (const auto& partition : lags.view().partitions_of(lags.view().topics()[topic])) {
      if (unstarted_left == 0) break;
      if (group.find(partition.id) != nullptr) continue;
      const auto probe = probe_of({partition.id, partition.first, nullptr}, partition, settings);
      if (!probe) continue;
      probes.push_back(*probe);
      --unstarted_left;
    }
  }
  std::ranges::sort(probes, {}, &QueueProbe::partition);
  return probes;
}

void plan_survey(const state::ConsumerGroups& groups, const state::TopicsView& topics,
                 const QueueSurvey* last, QueueSurvey& survey) {
  const state::TopicsView::Lags lags(topics);
  std::uint64_t unstarted_left = state::GroupLimits().places_max;
  std::unordered_map<PartitionId, std::size_t> turns_taken;
  std::vector<std::tuple<std::size_t, PartitionId, QueueProbe*>> turns;
  groups.visit([&](const state::ConsumerGroup& group) {
    if (!is_surveyed(group, survey.has_all_groups)) return;
    const bool is_known = last != nullptr && last->by_group.contains(group.name());
    for (QueueProbe& probe : survey.by_group[group.name()] = probes_of(group, lags, unstarted_left)) {
      if (is_known) reuse_lookups(last->by_group.at(group.name()), probe);
      turns.emplace_back(turns_taken[probe.partition]++, probe.partition, &probe);
    }
  });
  std::ranges::sort(turns);
  for (const auto& [turn, partition, probe] : turns) survey.order.push_back(probe);
}

bool needs_read(const QueueProbe& probe) {
  return !probe.job_ms && probe.job < probe.end && probe.reads < reads_of_probe_max;
}

// Returns false if the read has not served this probe.
bool take_read(const service::PartitionResult& result, const std::vector<const StoredBatch*>& batches,
               QueueProbe& probe) {
  const auto job =
      std::ranges::find_if(batches, [](const StoredBatch* batch) { return records::has_messages(*batch); });
  if (job != batches.end()) {
    probe.job = std::max(probe.job, (*job)->offset);
    probe.job_ms = (*job)->time_ms;
    return true;
  }
  const Offset next = result.error == service::ReadError::dropped ? result.bounds.first : result.next;
  if (next <= probe.job) return false;
  probe.job = next;
  ++probe.reads;
  return true;
}

state::QueueAge age_of(const QueueProbe& probe, std::uint64_t now_ms) {
  // The jobs of an unreadable partition count as due, so that its stall is reported.
  state::QueueAge age{probe.partition, probe.is_unreadable ? probe.end : probe.due_end};
  if (!probe.job_ms) return age;
  const std::uint64_t due_ms = *probe.job_ms + probe.delay_ms;
  // The markers before a job that is not due are no lag.
  if (due_ms > now_ms) return {probe.partition, probe.from};
  age.oldest = {now_ms - due_ms, probe.attempts};
  return age;
}

state::QueueAgesPtr ages_of(const QueueSurvey& survey) {
  auto ages = std::make_shared<state::QueueAges>();
  ages->has_all_groups = survey.has_all_groups;
  for (const auto& [group, probes] : survey.by_group) {
    for (const QueueProbe& probe : probes) ages->by_group[group].push_back(age_of(probe, survey.now_ms));
  }
  return ages;
}

}  // namespace

void QueueWatch::stop() {
  is_stopped_ = true;
  timer_.cancel();
}

template <typename Step>
void QueueWatch::in_next_step(Step step) {
  asio::post(timer_.get_executor(), lifetime_.guard([this, step = std::move(step)] {
    name_.begin();
    if (!is_stopped_) step();
  }));
}

// The pause is shorter than the interval, so that a new leader and a cluster's first queue need not wait.
void QueueWatch::look_later() {
  if (is_stopped_) return;
  timer_.expires_after(std::chrono::seconds(1));
  timer_.async_wait(lifetime_.guard([this](const std::error_code& error) {
    if (!error && !is_stopped_) look();
  }));
}

void QueueWatch::look() {
  const service::TopicService* topics = service_.logs();
  if (topics == nullptr || service_.store() == nullptr) return look_later();
  const bool leads = topics->leadership().is_here();
  const auto now = std::chrono::steady_clock::now();
  if (now < refresh_at_ && leads == ages_->has_all_groups) return look_later();
  name_.begin();
  const auto survey = std::make_shared<QueueSurvey>(QueueSurvey{topics->now_ms(), leads});
  state::ConsumerGroups groups = service_.store()->snapshot().readers();
  bool has_queues = false;
  groups.visit([&](const auto& group) { has_queues = has_queues || is_surveyed(group, leads); });
  if (!has_queues) return finish(survey);
  refresh_at_ = now + ages_refreshed_every;
  in_next_step([this, survey, groups = std::move(groups)] {
    const state::Topics& table = service_.logs()->logs();
    // A read tells if this member has dropped more than the topic has deleted.
    state::TopicsView view(table, {[](std::string_view) { return true; },
                                   [&table](PartitionId id) { return table.find(id)->first; },
                                   service::assigned_topics_at(service_)});
    const Cost cost{.records = groups.offset_count() + (1 + groups.size()) * view.partition_count(),
                    .bytes = groups.bytes()};
    auto plan = [survey, groups, view = std::move(view), last = last_] {
      plan_survey(groups, view, last.get(), *survey);
      return true;
    };
    service_.workers().run(cost, std::move(plan),
                           lifetime_.guard([this, survey](bool /*is_planned*/) { begin_round(survey); }));
  });
}

void QueueWatch::begin_round(const SurveyPtr& survey) {
  Round round;
  while (survey->next < survey->order.size() && round.size() < probes_of_round_max &&
         (round.empty() || round.back()->partition < survey->order[survey->next]->partition))
    round.push_back(survey->order[survey->next++]);
  in_next_step([this, survey, round] { round.empty() ? finish(survey) : find_jobs(survey, round); });
}

// Only a read tells a job from a marker or an aborted batch, which may be far older than any job (QU8).
void QueueWatch::find_jobs(const SurveyPtr& survey, const Round& round) {
  service::TopicService& topics = *service_.logs();
  Round reading;
  std::vector<service::ReadPosition> positions;
  for (QueueProbe* probe : round) {
    const auto bounds = needs_read(*probe) ? topics.span(probe->partition, service::own_work) : std::nullopt;
    if (!bounds) continue;
    const bool is_committed = probe->reads_committed && probe->job < bounds->last_stable_offset();
    probe->is_unstable = probe->is_unstable || (probe->reads_committed && !is_committed);
    // The first batch is usually the job, and a marker is usually followed by one.
    positions.push_back({probe->partition, probe->job, probe->reads < 2 ? std::size_t{1} : SIZE_MAX,
                         is_committed ? service::Isolation::committed : service::Isolation::uncommitted});
    reading.push_back(probe);
  }
  if (reading.empty()) return find_due_ends(survey, round);
  auto on_read = [this, survey, round, reading](const service::Reply<service::ReadResult>& read) {
    bool has_advanced = false;
    if (read) {
      std::unordered_map<PartitionId, std::vector<const StoredBatch*>> batches;
      for (const StoredBatch& batch : read->batches) batches[batch.part].push_back(&batch);
      for (std::size_t at = 0; at < reading.size(); ++at) {
        if (take_read(read->partitions[at], batches[reading[at]->partition], *reading[at]))
          has_advanced = true;
      }
    }
    in_next_step([this, survey, round, has_advanced] {
      has_advanced ? find_jobs(survey, round) : find_due_ends(survey, round);
    });
  };
  topics.read(std::move(positions), {.wait_until = std::chrono::steady_clock::now() + ages_refreshed_every},
              service::own_work, lifetime_.guard(std::move(on_read)));
}

// A delivery stops at the first batch that is younger than the delay (QU14), and so does the lag.
void QueueWatch::find_due_ends(const SurveyPtr& survey, Round round) {
  const std::uint64_t now_ms = survey->now_ms;
  std::erase_if(round, [now_ms](const QueueProbe* probe) {
    return probe->delay_ms == 0 || probe->due_end >= probe->end ||
           std::max(probe->job_ms.value_or(0), probe->next_due_ms) + probe->delay_ms > now_ms;
  });
  if (round.empty()) return begin_round(survey);
  std::vector<service::TimeLookup> lookups;
  for (const QueueProbe* probe : round)
    lookups.push_back({probe->partition, now_ms - probe->delay_ms + 1, std::max(probe->due_end, probe->job)});
  auto on_times = [this, survey, round](const service::Reply<std::vector<service::OffsetAndTime>>& times) {
    for (std::size_t at = 0; at < round.size(); ++at) {
      QueueProbe& probe = *round[at];
      probe.is_unreadable = !times || (*times)[at].error != service::ReadError::none;
      if (probe.is_unreadable) continue;
      probe.due_end = (*times)[at].offset;
      probe.next_due_ms = (*times)[at].time_ms.value_or(0);
    }
    begin_round(survey);
  };
  service_.logs()->find_times(std::move(lookups), service::own_work, lifetime_.guard(std::move(on_times)));
}

void QueueWatch::finish(const SurveyPtr& survey) {
  const Cost cost{.records = survey->order.size() + survey->by_group.size()};
  // Freeing the results of a large cluster takes milliseconds, so the worker does that, too.
  auto sum_up = [survey, last = std::exchange(last_, survey)]() mutable {
    last.reset();
    return ages_of(*survey);
  };
  service_.workers().run(cost, std::move(sum_up), lifetime_.guard([this](state::QueueAgesPtr ages) {
    ages_ = std::move(ages);
    look_later();
  }));
}

}  // namespace bellwether::kafka

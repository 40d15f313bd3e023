#include "node/reading/retention_runner.hpp"

#include <algorithm>
#include <memory>
#include <utility>

#include "node/reading/empty_ranges.hpp"
#include "protocol/group_configs.hpp"

namespace bellwether::node {
namespace {

// A topic is searched twenty times within its retention, but with pauses between these bounds.
constexpr std::uint64_t searches_per_retention = 20;
constexpr std::uint64_t search_pause_ms_min = 1'000;
constexpr std::uint64_t search_pause_ms_max = 60'000;
// A pass takes no further topic once it has this many partitions.
constexpr std::size_t partitions_per_look = 1'000;

}  // namespace

RetentionRunner::RetentionRunner(asio::io_context& io, service::TopicService& topics, const Engine& engine,
                                 FindHolds find_holds)
    : topics_(topics), engine_(engine), find_holds_(std::move(find_holds)), timer_(io) {
  look_later();
}

// A new leader's store may lack the last resets until a read of the latest store has succeeded.
RetentionRunner::FindHolds RetentionRunner::holds_in(service::StoreService& store) {
  return [&store](const state::Topic& topic, std::function<void(std::optional<Holds>)> done) {
    store.ask(
        service::StoreService::Freshness::latest, service::own_work, access::Right::token,
        [partitions = topic.partitions.size()](const state::Store& seen) {
          return Cost{.records = seen.readers().size() * partitions + seen.readers().offset_count()};
        },
        [name = topic.name, partitions = topic.partitions](const state::Store& seen) {
          return state::job_holds(seen.readers(), name, partitions);
        },
        [done = std::move(done)](std::expected<Holds, ErrorAnswer> holds) {
          done(holds ? std::optional(*std::move(holds)) : std::nullopt);
        });
  };
}

void RetentionRunner::look_later() {
  timer_.expires_after(looks_every);
  timer_.async_wait(lifetime_.guard([this](const std::error_code& error) {
    if (error) return;
    look(engine_.replica().agreed_ms());
    look_later();
  }));
}

void RetentionRunner::look(std::uint64_t now_ms) {
  if (!topics_.leadership().is_here()) return searched_.clear();
  const state::Topics& topics = topics_.logs();
  const state::Topics::ByName& all = topics.all();
  if (searched_.size() > 2 * all.size())
    std::erase_if(searched_, [&](const auto& searched) { return topics.find(searched.first) == nullptr; });
  // A search may end at once, and its trim may change the table. So the topics are chosen first.
  std::vector<state::Topic> due;
  std::size_t partitions = 0;
  auto next = all.upper_bound(last_name_);
  for (std::size_t left = all.size();
       left > 0 && in_flight_ + due.size() < topics_per_look && partitions < partitions_per_look;
       --left, ++next) {
    if (next == all.end()) next = all.begin();
    if (!is_due(next->second, now_ms)) continue;
    due.push_back(next->second);
    partitions += next->second.partitions.size();
    last_name_ = next->first;
  }
  for (const state::Topic& topic : due) search(topic, now_ms);
  trim_by_size();
  note_dropped_tails();
}

// The node's flags drop messages without a trim. So a trim that moves nothing notes the empty range (TX22).
void RetentionRunner::note_dropped_tails() {
  const state::Topics& topics = topics_.logs();
  std::vector<ChangeTopicRequest> requests;
  auto next = topics.all().upper_bound(last_noted_name_);
  for (std::size_t partitions = 0; next != topics.all().end() && partitions < partitions_per_look &&
                                   in_flight_ + requests.size() < 2 * topics_per_look;
       ++next) {
    const state::Topic& topic = next->second;
    ChangeTopicRequest request{.action = ChangeTopicRequest::Action::trim, .log = topic.name, .id = topic.id};
    for (const PartitionId id : topic.partitions) {
      const state::Partition& partition = *topics.find(id);
      const OffsetRange tail = empty_tail_of(partition);
      if (!tail.has_offsets() || tail.end <= partition.empty_range.end) continue;
      if (engine_.first_offset(id) <= std::max(tail.first, partition.empty_range.end)) continue;
      request.firsts.resize(topic.partitions.size());
      request.empty_ranges.resize(topic.partitions.size());
      request.empty_ranges[partition.number] = tail;
    }
    if (!request.firsts.empty()) requests.push_back(std::move(request));
    partitions += topic.partitions.size();
    last_noted_name_ = topic.name;
  }
  if (next == topics.all().end()) last_noted_name_.clear();
  for (ChangeTopicRequest& request : requests) submit(std::move(request));
}

// The cleaner's report may be older than the topic's setting, so it names the size for which it holds (RT19).
void RetentionRunner::trim_by_size() {
  const state::Topics& topics = topics_.logs();
  const auto& reported = engine_.disk_report().partitions;
  std::vector<ChangeTopicRequest> requests;
  auto next = topics.all().upper_bound(last_sized_name_);
  for (std::size_t left = topics.all().size(), partitions = 0;
       left > 0 && in_flight_ + requests.size() < 2 * topics_per_look && partitions < partitions_per_look;
       --left, ++next) {
    if (next == topics.all().end()) next = topics.all().begin();
    const state::Topic& topic = next->second;
    const TopicPolicy& policy = topic.policy;
    if (!policy.deletes || !policy.retain_bytes) continue;
    requests.push_back({.action = ChangeTopicRequest::Action::trim, .log = topic.name, .id = topic.id});
    for (const PartitionId partition : topic.partitions) {
      const auto found = reported.find(partition);
      const bool moves = found != reported.end() && found->second.retain_bytes >= *policy.retain_bytes &&
                         found->second.trim_to > topics.find(partition)->first;
      requests.back().firsts.push_back(moves ? found->second.trim_to : 0);
    }
    partitions += topic.partitions.size();
    last_sized_name_ = topic.name;
  }
  for (ChangeTopicRequest& request : requests) submit(std::move(request));
}

bool RetentionRunner::is_due(const state::Topic& topic, std::uint64_t now_ms) const {
  if (topic.retain_ms == 0 || topic.retain_ms >= now_ms || !topic.policy.deletes) return false;
  const auto searched = searched_.find(topic.id);
  if (searched == searched_.end() || searched->second.at_ms > now_ms) return true;
  return now_ms - searched->second.at_ms >=
         std::clamp(topic.retain_ms / searches_per_retention, search_pause_ms_min, search_pause_ms_max);
}

void RetentionRunner::search(const state::Topic& topic, std::uint64_t now_ms) {
  searched_[topic.id].at_ms = now_ms;
  const auto since = [partitions = topic.partitions](std::uint64_t time_ms) {
    std::vector<service::TimeLookup> all;
    for (const PartitionId partition : partitions) all.push_back({partition, time_ms});
    return all;
  };
  ++in_flight_;
  auto with_oldest = lifetime_.guard([this, topic, now_ms, since](const auto& oldest) {
    if (!oldest) return void(--in_flight_);
    const std::uint64_t young_ms = now_ms - topic.retain_ms;
    auto with_young = lifetime_.guard([this, topic, now_ms, young_ms, oldest = *oldest](auto young) {
      --in_flight_;
      if (!young) return;
      // A partition without an expired message is not trimmed. It may begin before the gap of a recovery,
      // where a consumer group may have its committed offset (LG13).
      for (std::size_t at = 0; at < oldest.size(); ++at) {
        if (oldest[at].time_ms.value_or(young_ms) >= young_ms) (*young)[at].offset = 0;
      }
      spare_jobs({topic, now_ms, oldest, *std::move(young)});
    });
    topics_.find_times(since(young_ms), service::own_work, std::move(with_young));
  });
  topics_.find_times(since(0), service::own_work, std::move(with_oldest));
}

// The groups are read last, so that the trim follows every reset and every new group as closely as possible (QU24).
void RetentionRunner::spare_jobs(Search search) {
  const bool has_expired = std::ranges::max(search.young, {}, &service::OffsetAndTime::offset).offset > 0;
  if (!has_expired || !keeps_unfinished(search.topic.configs)) {
    searched_[search.topic.id].hold.reset();
    return trim(search);
  }
  ++in_flight_;
  const auto found = std::make_shared<Search>(std::move(search));
  find_holds_(found->topic, lifetime_.guard([this, found](const std::optional<Holds>& holds) {
    --in_flight_;
    if (!holds) return;
    apply_holds(*found, *holds);
    trim(*found);
  }));
}

void RetentionRunner::apply_holds(Search& search, const Holds& holds) {
  std::optional<service::Vitals::Hold>& longest = searched_[search.topic.id].hold;
  longest.reset();
  for (std::size_t at = 0; at < holds.size(); ++at) {
    const state::JobHold& hold = holds[at];
    Offset& first = search.young[at].offset;
    if (hold.offset >= first) continue;
    first = hold.offset;
    // The age of a held message is known once it is the oldest. A start before the last markers holds no job.
    const state::Partition* partition = topics_.logs().find(search.topic.partitions[at]);
    const service::OffsetAndTime& oldest = search.oldest[at];
    if (partition == nullptr || hold.offset > oldest.offset || hold.offset >= partition->committed_end())
      continue;
    const std::uint64_t age_ms = search.now_ms - oldest.time_ms.value_or(search.now_ms);
    if (!longest || age_ms > longest->age_ms) longest = {hold.group, hold.is_for_letters, age_ms};
  }
}

std::optional<service::Vitals::Hold> RetentionRunner::hold_of(const state::Topic& topic) const {
  const auto searched = searched_.find(topic.id);
  if (searched == searched_.end() || topic.retain_ms == 0 || !topic.policy.deletes) return std::nullopt;
  return searched->second.hold;
}

// A partition whose oldest message here has not expired is not trimmed, because other members may have
// earlier messages whose age this member does not know. A trim that fails is retried after the next search.
void RetentionRunner::trim(const Search& search) {
  const state::Topic* const topic = topics_.logs().find(search.topic.id);
  if (topic == nullptr || topic->retain_ms != search.topic.retain_ms ||
      topic->configs != search.topic.configs || !topics_.leadership().is_here())
    return;
  ChangeTopicRequest request{.action = ChangeTopicRequest::Action::trim, .log = topic->name, .id = topic->id};
  for (std::size_t number = 0; number < search.young.size(); ++number) {
    const service::OffsetAndTime& young = search.young[number];
    const Offset first = topics_.start_offset(topic->partitions[number], service::own_work);
    const bool moves = young.error == service::ReadError::none && young.offset > first;
    request.firsts.push_back(moves ? young.offset : 0);
  }
  submit(std::move(request));
}

void RetentionRunner::submit(ChangeTopicRequest request) {
  if (std::ranges::max(request.firsts) == 0 && request.empty_ranges.empty()) return;
  // The trim would follow a change of the settings that is still in flight.
  const state::Topic* const topic = topics_.logs().find(request.id);
  const state::Topic* const changed = engine_.replica().tail_state().logs().find(request.id);
  if (topic == nullptr || changed == nullptr || changed->retain_ms != topic->retain_ms ||
      changed->configs != topic->configs || !topic->policy.deletes)
    return;
  ++in_flight_;
  topics_.change(std::move(request), service::own_work,
                 lifetime_.guard([this](const auto&) { --in_flight_; }));
}

}  // namespace bellwether::node

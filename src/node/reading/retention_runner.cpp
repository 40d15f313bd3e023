#include "node/reading/retention_runner.hpp"

#include <algorithm>
#include <utility>

#include "node/reading/empty_ranges.hpp"

namespace bellwether::node {
namespace {

// A topic is searched twenty times within its retention, but with pauses between these bounds.
constexpr std::uint64_t searches_per_retention = 20;
constexpr std::uint64_t search_pause_ms_min = 1'000;
constexpr std::uint64_t search_pause_ms_max = 60'000;
// A pass takes no further topic once it has this many partitions.
constexpr std::size_t partitions_per_look = 1'000;

}  // namespace

RetentionRunner::RetentionRunner(asio::io_context& io, service::TopicService& topics, const Engine& engine)
    : topics_(topics), engine_(engine), timer_(io) {
  look_later();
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
  if (!topics_.is_prepared() || !topics_.leadership().is_here()) return;
  const state::Topics& topics = topics_.logs();
  const state::Topics::ByName& all = topics.all();
  if (searched_ms_.size() > 2 * all.size())
    std::erase_if(searched_ms_, [&](const auto& searched) { return topics.find(searched.first) == nullptr; });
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
  if (!engine_.replica().decided_state().has_transaction_details()) return;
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
  const auto searched = searched_ms_.find(topic.id);
  if (searched == searched_ms_.end() || searched->second > now_ms) return true;
  return now_ms - searched->second >=
         std::clamp(topic.retain_ms / searches_per_retention, search_pause_ms_min, search_pause_ms_max);
}

void RetentionRunner::search(const state::Topic& topic, std::uint64_t now_ms) {
  searched_ms_[topic.id] = now_ms;
  const auto since = [partitions = topic.partitions](std::uint64_t time_ms) {
    std::vector<service::TimeLookup> all;
    for (const PartitionId partition : partitions) all.push_back({partition, time_ms});
    return all;
  };
  ++in_flight_;
  auto with_oldest = lifetime_.guard([this, id = topic.id, retain_ms = topic.retain_ms, since,
                                      young_ms = now_ms - topic.retain_ms](const auto& oldest) {
    if (!oldest) return void(--in_flight_);
    auto with_young = lifetime_.guard([this, id, retain_ms, young_ms, oldest = *oldest](auto young) {
      --in_flight_;
      if (!young) return;
      // A partition without an expired message is not trimmed. It may begin before the gap of a recovery,
      // where a consumer group may have its committed offset (LG13).
      for (std::size_t at = 0; at < oldest.size(); ++at) {
        if (oldest[at].time_ms.value_or(young_ms) >= young_ms) (*young)[at].offset = 0;
      }
      trim(id, retain_ms, *young);
    });
    topics_.find_times(since(young_ms), service::own_work, std::move(with_young));
  });
  topics_.find_times(since(0), service::own_work, std::move(with_oldest));
}

// A partition whose oldest message here has not expired is not trimmed, because other members may have
// earlier messages whose age this member does not know. A trim that fails is retried after the next search.
void RetentionRunner::trim(TopicId id, std::uint64_t retain_ms,
                           const std::vector<service::OffsetAndTime>& young) {
  const state::Topic* const topic = topics_.logs().find(id);
  if (topic == nullptr || topic->retain_ms != retain_ms || !topics_.leadership().is_here()) return;
  ChangeTopicRequest request{.action = ChangeTopicRequest::Action::trim, .log = topic->name, .id = id};
  for (std::size_t number = 0; number < young.size(); ++number) {
    const Offset first = topics_.start_offset(topic->partitions[number], service::own_work);
    const bool moves = young[number].error == service::ReadError::none && young[number].offset > first;
    request.firsts.push_back(moves ? young[number].offset : 0);
  }
  submit(std::move(request));
}

void RetentionRunner::submit(ChangeTopicRequest request) {
  if (std::ranges::max(request.firsts) == 0 && request.empty_ranges.empty()) return;
  // The trim would follow a change of the settings that is still in flight.
  const state::Topic* const topic = topics_.logs().find(request.id);
  const state::Topic* const changed = engine_.replica().tail_state().logs().find(request.id);
  if (topic == nullptr || changed == nullptr || changed->retain_ms != topic->retain_ms ||
      changed->policy != topic->policy || !topic->policy.deletes)
    return;
  ++in_flight_;
  topics_.change(std::move(request), service::own_work,
                 lifetime_.guard([this](const auto&) { --in_flight_; }));
}

}  // namespace bellwether::node

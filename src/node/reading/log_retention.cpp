#include "node/reading/log_retention.hpp"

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
constexpr std::size_t parts_per_look = 1'000;

}  // namespace

RetentionRunner::RetentionRunner(asio::io_context& io, service::TopicService& logs, const Engine& engine)
    : logs_(logs), engine_(engine), timer_(io) {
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
  if (!logs_.is_prepared() || !logs_.leadership().is_here()) return;
  const state::Topics::ByName& all = logs_.logs().all();
  if (searched_ms_.size() > 2 * all.size())
    std::erase_if(searched_ms_,
                  [this](const auto& searched) { return logs_.logs().find(searched.first) == nullptr; });
  // A search may end at once, and its trim may change the table. So the topics are chosen first.
  std::vector<state::Topic> due;
  std::size_t parts = 0;
  auto next = all.upper_bound(last_name_);
  for (std::size_t left = all.size();
       left > 0 && in_flight_ + due.size() < logs_per_look && parts < parts_per_look; --left, ++next) {
    if (next == all.end()) next = all.begin();
    if (!is_due(next->second, now_ms)) continue;
    due.push_back(next->second);
    parts += next->second.parts.size();
    last_name_ = next->first;
  }
  for (const state::Topic& log : due) search(log, now_ms);
  trim_by_size();
  note_dropped_tails();
}

// The node's flags drop messages without a trim. So a trim that moves nothing notes the empty range (TX22).
void RetentionRunner::note_dropped_tails() {
  if (!engine_.replica().decided_state().has_transaction_details()) return;
  const state::Topics& logs = logs_.logs();
  std::vector<ChangeTopicRequest> requests;
  auto next = logs.all().upper_bound(last_noted_name_);
  for (std::size_t parts = 0;
       next != logs.all().end() && parts < parts_per_look && in_flight_ + requests.size() < 2 * logs_per_look;
       ++next) {
    const state::Topic& log = next->second;
    ChangeTopicRequest request{.action = ChangeTopicRequest::Action::trim, .log = log.name, .id = log.id};
    for (const PartitionId id : log.parts) {
      const state::Partition& part = *logs.find(id);
      const OffsetRange tail = empty_tail_of(part);
      if (!tail.has_offsets() || engine_.first_offset(id) <= std::max(tail.first, part.empty_range.end) ||
          tail.end <= part.empty_range.end)
        continue;
      request.firsts.resize(log.parts.size());
      request.empty_ranges.resize(log.parts.size());
      request.empty_ranges[part.number] = tail;
    }
    if (!request.firsts.empty()) requests.push_back(std::move(request));
    parts += log.parts.size();
    last_noted_name_ = log.name;
  }
  if (next == logs.all().end()) last_noted_name_.clear();
  for (ChangeTopicRequest& request : requests) submit(std::move(request));
}

// The cleaner's report may be older than the topic's setting, so it names the size for which it holds (RT19).
void RetentionRunner::trim_by_size() {
  const state::Topics& logs = logs_.logs();
  const auto& reported = engine_.disk_report().partitions;
  std::vector<ChangeTopicRequest> requests;
  auto next = logs.all().upper_bound(last_sized_name_);
  for (std::size_t left = logs.all().size(), parts = 0;
       left > 0 && in_flight_ + requests.size() < 2 * logs_per_look && parts < parts_per_look;
       --left, ++next) {
    if (next == logs.all().end()) next = logs.all().begin();
    const state::Topic& log = next->second;
    const TopicPolicy& policy = log.policy;
    if (!policy.deletes || !policy.retain_bytes) continue;
    requests.push_back({.action = ChangeTopicRequest::Action::trim, .log = log.name, .id = log.id});
    for (const PartitionId part : log.parts) {
      const auto found = reported.find(part);
      const bool moves = found != reported.end() && found->second.retain_bytes >= *policy.retain_bytes &&
                         found->second.trim_to > logs.find(part)->first;
      requests.back().firsts.push_back(moves ? found->second.trim_to : 0);
    }
    parts += log.parts.size();
    last_sized_name_ = log.name;
  }
  for (ChangeTopicRequest& request : requests) submit(std::move(request));
}

bool RetentionRunner::is_due(const state::Topic& log, std::uint64_t now_ms) const {
  if (log.retain_ms == 0 || log.retain_ms >= now_ms || !log.policy.deletes) return false;
  const auto searched = searched_ms_.find(log.id);
  if (searched == searched_ms_.end() || searched->second > now_ms) return true;
  return now_ms - searched->second >=
         std::clamp(log.retain_ms / searches_per_retention, search_pause_ms_min, search_pause_ms_max);
}

void RetentionRunner::search(const state::Topic& log, std::uint64_t now_ms) {
  searched_ms_[log.id] = now_ms;
  const auto since = [parts = log.parts](std::uint64_t time_ms) {
    std::vector<service::TimeLookup> all;
    for (const PartitionId part : parts) all.push_back({part, time_ms});
    return all;
  };
  ++in_flight_;
  auto with_oldest = lifetime_.guard([this, id = log.id, retain_ms = log.retain_ms, since,
                                      young_ms = now_ms - log.retain_ms](const auto& oldest) {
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
    logs_.find_times(since(young_ms), service::own_work, std::move(with_young));
  });
  logs_.find_times(since(0), service::own_work, std::move(with_oldest));
}

// A partition whose oldest message here has not expired is not trimmed, because other members may have
// earlier messages whose age this member does not know. A trim that fails is retried after the next search.
void RetentionRunner::trim(TopicId id, std::uint64_t retain_ms, const std::vector<service::OffsetAndTime>& young) {
  const state::Topic* const log = logs_.logs().find(id);
  if (log == nullptr || log->retain_ms != retain_ms || !logs_.leadership().is_here()) return;
  ChangeTopicRequest request{.action = ChangeTopicRequest::Action::trim, .log = log->name, .id = id};
  for (std::size_t number = 0; number < young.size(); ++number) {
    const Offset first =
        logs_.span(log->parts[number], service::own_work).value_or(service::PartitionBounds{}).first;
    const bool moves = young[number].fault == service::ReadError::none && young[number].offset > first;
    request.firsts.push_back(moves ? young[number].offset : 0);
  }
  submit(std::move(request));
}

void RetentionRunner::submit(ChangeTopicRequest request) {
  if (std::ranges::max(request.firsts) == 0 && request.empty_ranges.empty()) return;
  // The trim would follow a change of the settings that is still in flight.
  const state::Topic* const log = logs_.logs().find(request.id);
  const state::Topic* const changed = engine_.replica().tail_state().logs().find(request.id);
  if (log == nullptr || changed == nullptr || changed->retain_ms != log->retain_ms ||
      changed->policy != log->policy || !log->policy.deletes)
    return;
  ++in_flight_;
  logs_.change(std::move(request), service::own_work, lifetime_.guard([this](const auto&) { --in_flight_; }));
}

}  // namespace bellwether::node

#include "node/reading/log_retention.hpp"

#include <algorithm>
#include <utility>

#include "base/wall_clock.hpp"

namespace bellwether::node {
namespace {

// A topic is searched twenty times within its retention, but with pauses between these bounds.
constexpr std::uint64_t searches_per_retention = 20;
constexpr std::uint64_t search_pause_ms_min = 1'000;
constexpr std::uint64_t search_pause_ms_max = 60'000;
// A pass takes no further topic once it has this many partitions.
constexpr std::size_t parts_per_look = 1'000;

}  // namespace

LogRetention::LogRetention(asio::io_context& io, service::LogService& logs) : logs_(logs), timer_(io) {
  look_later();
}

void LogRetention::look_later() {
  timer_.expires_after(looks_every);
  timer_.async_wait([this, alive = std::weak_ptr(alive_)](const std::error_code& error) {
    if (error || alive.expired()) return;
    look(wall_clock_ms());
    look_later();
  });
}

void LogRetention::look(std::uint64_t now_ms) {
  if (!logs_.is_prepared() || !logs_.leadership().is_here()) return;
  const state::Logs::ByName& all = logs_.logs().all();
  if (searched_ms_.size() > 2 * all.size())
    std::erase_if(searched_ms_,
                  [this](const auto& searched) { return logs_.logs().find(searched.first) == nullptr; });
  // A search may end at once, and its trim may change the table. So the topics are chosen first.
  std::vector<state::NamedLog> due;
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
  for (const state::NamedLog& log : due) search(log, now_ms);
}

bool LogRetention::is_due(const state::NamedLog& log, std::uint64_t now_ms) const {
  if (log.retain_ms == 0 || log.retain_ms >= now_ms) return false;
  const auto searched = searched_ms_.find(log.id);
  if (searched == searched_ms_.end() || searched->second > now_ms) return true;
  return now_ms - searched->second >=
         std::clamp(log.retain_ms / searches_per_retention, search_pause_ms_min, search_pause_ms_max);
}

void LogRetention::search(const state::NamedLog& log, std::uint64_t now_ms) {
  searched_ms_[log.id] = now_ms;
  const auto since = [parts = log.parts](std::uint64_t time_ms) {
    std::vector<service::PartSince> all;
    for (const PartId part : parts) all.push_back({part, time_ms});
    return all;
  };
  ++in_flight_;
  auto with_oldest = [this, alive = std::weak_ptr(alive_), id = log.id, retain_ms = log.retain_ms, since,
                      young_ms = now_ms - log.retain_ms](const auto& oldest) {
    if (alive.expired()) return;
    if (!oldest) return void(--in_flight_);
    auto with_young = [this, alive, id, retain_ms, young_ms, oldest = *oldest](auto young) {
      if (alive.expired()) return;
      --in_flight_;
      if (!young) return;
      // A partition without an expired message is not trimmed. It may begin before the gap of a recovery,
      // where a consumer group may have its committed offset (LG13).
      for (std::size_t at = 0; at < oldest.size(); ++at) {
        if (oldest[at].time_ms.value_or(young_ms) >= young_ms) (*young)[at].offset = 0;
      }
      trim(id, retain_ms, *young);
    };
    logs_.find_times(since(young_ms), service::own_work, std::move(with_young));
  };
  logs_.find_times(since(0), service::own_work, std::move(with_oldest));
}

// A partition whose oldest message here has not expired is not trimmed, because other members may have
// earlier messages whose age this member does not know. A trim that fails is retried after the next search.
void LogRetention::trim(LogId id, std::uint64_t retain_ms, const std::vector<service::PartTime>& young) {
  const state::NamedLog* const log = logs_.logs().find(id);
  if (log == nullptr || log->retain_ms != retain_ms || !logs_.leadership().is_here()) return;
  ChangeLogRequest request{.action = ChangeLogRequest::Action::trim, .log = log->name, .id = id};
  for (std::size_t number = 0; number < young.size(); ++number) {
    const Offset first =
        logs_.span(log->parts[number], service::own_work).value_or(service::PartSpan{}).first;
    const bool moves = young[number].fault == service::PartFault::none && young[number].offset > first;
    request.firsts.push_back(moves ? young[number].offset : 0);
  }
  if (std::ranges::max(request.firsts) == 0) return;
  ++in_flight_;
  logs_.change(std::move(request), service::own_work, [this, alive = std::weak_ptr(alive_)](const Packet&) {
    if (!alive.expired()) --in_flight_;
  });
}

}  // namespace bellwether::node

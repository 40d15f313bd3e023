#include "state/log_view.hpp"

#include <algorithm>
#include <utility>

namespace bellwether::state {

TopicsView::TopicsView(const Topics& logs, const Viewer& viewer) {
  logs_.reserve(logs.all().size());
  parts_.reserve(logs.named_parts() + 1);
  for (const auto& [name, named] : logs.all()) {
    Topic log{.name = name,
            .may_be_named = viewer.may_name(name),
            .first_part = parts_.size(),
            .parts = named.parts.size()};
    for (const PartitionId id : named.parts) {
      const state::Partition& part = *logs.find(id);
      const Offset first = std::min(viewer.first_kept(id), part.next);
      parts_.push_back(
          {id, logs_.size(), first, part.next, part.gaps, part.committed_end(), part.deleted_end(first)});
      log.messages += part.gaps.count(0, part.next);
      log.kept_messages += part.gaps.count(first, part.next);
      log.bytes += part.bytes;
      log.lag_max += parts_.back().kept_from(first);
      log.held_back += part.gaps.count(part.stable(), part.next);
    }
    logs_.push_back(std::move(log));
  }
}

std::uint64_t TopicsView::Partition::kept_from(Offset place) const {
  return gaps.count(std::max(place, first), committed_end);
}

TopicsView::Lags::Lags(const TopicsView& view) : view_(view) {
  for (const Partition& part : view.parts_) by_id_.emplace(part.id, &part);
}

std::map<std::size_t, std::uint64_t> TopicsView::Lags::of(const ConsumerGroup& reader) const {
  std::map<std::size_t, std::uint64_t> by_log;
  reader.visit_places([&](const CommittedOffset& place) {
    const auto found = by_id_.find(place.part);
    if (found == by_id_.end()) return;
    const Partition& part = *found->second;
    const auto behind = by_log.try_emplace(part.log, view_.logs_[part.log].lag_max).first;
    behind->second -= part.kept_from(part.first) - part.kept_from(place.next);
  });
  return by_log;
}

std::map<std::size_t, std::uint64_t> TopicsView::Lags::lost_by(const ConsumerGroup& reader) const {
  std::map<std::size_t, std::uint64_t> by_log;
  reader.visit_places([&](const CommittedOffset& place) {
    const auto found = by_id_.find(place.part);
    if (found == by_id_.end()) return;
    const Partition& part = *found->second;
    const std::uint64_t lost = part.gaps.count(place.next, part.deleted_end);
    if (lost > 0) by_log[part.log] += lost;
  });
  return by_log;
}

}  // namespace bellwether::state

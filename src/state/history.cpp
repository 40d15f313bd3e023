#include "state/history.hpp"

#include <algorithm>
#include <iterator>
#include <ranges>

namespace bellwether::state {
namespace {

constexpr std::size_t event_overhead_bytes = 160;  // about what an event takes in memory beside key and value
constexpr std::size_t block_events_max = 1'000;
constexpr std::uint64_t block_bytes_max = 4 * 1024 * 1024;

struct Size {
  std::uint64_t events = 0;
  std::uint64_t bytes = 0;
};

std::uint64_t bytes_of(const Event& event) {
  return event_overhead_bytes + event.after->key.size() + event.after->value.size();
}

std::uint64_t kept_bytes_of(const Event& event) {
  const std::size_t replaced = event.before ? event.before->value.size() : 0;
  return event_overhead_bytes + event.after->key.size() + std::max(event.after->value.size(), replaced);
}

}  // namespace

History::BlockOrder::Summary History::BlockOrder::summary_of(const Item& block) {
  return {.first = block->events.front().revision(),
          .last = block->events.back().revision(),
          .events = block->events.size(),
          .bytes = block->bytes,
          .kept_bytes = block->kept_bytes};
}

History::BlockOrder::Summary History::BlockOrder::join(const Summary& left, const Summary& right) {
  return {.first = std::min(left.first, right.first),
          .last = std::max(left.last, right.last),
          .events = left.events + right.events,
          .bytes = left.bytes + right.bytes,
          .kept_bytes = left.kept_bytes + right.kept_bytes};
}

void History::add(std::vector<Event> events) {
  const std::uint64_t before = blocks_.summary().kept_bytes;
  put_blocks(std::move(events));
  changed_bytes_ += blocks_.summary().kept_bytes - before;
}

void History::put_blocks(std::vector<Event> events) {
  const std::size_t count = events.size();
  for (std::size_t first = 0, end = 0; first < count; first = end) {
    Block block{.events = {}, .part = first};
    for (; end < count && end - first < block_events_max && block.kept_bytes < block_bytes_max; ++end) {
      block.bytes += bytes_of(events[end]);
      block.kept_bytes += kept_bytes_of(events[end]);
    }
    if (end - first == count) {
      block.events.swap(events);
    } else {
      const auto begin = std::make_move_iterator(events.begin());
      block.events.assign(begin + static_cast<std::ptrdiff_t>(first),
                          begin + static_cast<std::ptrdiff_t>(end));
    }
    blocks_.put(std::make_shared<const Block>(std::move(block)));
  }
}

void History::drop_upto(Revision revision) {
  std::vector<Event> rest;  // of the block that the revision stands in
  blocks_.prune([&](const BlockOrder::Summary& summary) { return summary.first <= revision; },
                [&](const BlockPtr& block) {
                  if (block->events.front().revision() > revision) return false;
                  std::ranges::copy_if(block->events, std::back_inserter(rest),
                                       [&](const Event& event) { return event.revision() > revision; });
                  return true;
                });
  put_blocks(std::move(rest));
}

// To free bytes takes less time than to copy them.
Cost History::cost_upto(Revision revision) const {
  if (revision >= blocks_.summary().last)
    return {.records = events(), .bytes = blocks_.summary().kept_bytes / 4};
  const BlockOrder::Key end{revision + 1, 0};
  const auto summary = blocks_.summary({.first = nullptr, .end = &end});
  return {.records = summary.events, .bytes = summary.kept_bytes / 4};
}

std::optional<Revision> History::compaction_due(const HistoryLimits& limits, Revision begun,
                                                Revision aged) const {
  Size left{events(), bytes()};
  if (left.events <= limits.events_max && left.bytes <= limits.bytes_max) return std::nullopt;
  // A compaction goes a little below the limit, so that not every entry needs one.
  const Size goal{limits.events_max - std::min(limits.events_max / 8, events_dropped_at_once / 2),
                  limits.bytes_max - limits.bytes_max / 64};
  Revision upto = begun;
  // This is the size of the history after `begun`.
  std::optional<Size> first;
  const auto drops = [&](Revision next) {
    if (!first) first = left;
    if (first->bytes > limits.room_bytes && left.bytes > limits.room_bytes - limits.room_bytes / 64)
      return true;
    const bool was_over = first->events > limits.events_max || first->bytes > limits.bytes_max;
    return was_over && (left.events > goal.events || left.bytes > goal.bytes) && next <= aged &&
           first->events - left.events < events_dropped_at_once;
  };
  blocks_.visit(
      {}, [](const BlockOrder::Summary&) { return true; },
      [&](const BlockPtr& block) {
        if (block->events.back().revision() <= upto) {
          left = {left.events - block->events.size(), left.bytes - block->bytes};
          return true;
        }
        return std::ranges::all_of(block->events, [&](const Event& event) {
          if (event.revision() > upto && !drops(event.revision())) return false;
          upto = std::max(upto, event.revision());
          left = {left.events - 1, left.bytes - bytes_of(event)};
          return true;
        });
      });
  return upto > begun ? std::optional(upto) : std::nullopt;
}

void History::undo(KeyTree& keys, Revision revision) const {
  std::vector<const Event*> events;
  visit_after(revision, [&](const Event& event) {
    events.push_back(&event);
    return true;
  });
  for (const Event* event : events | std::views::reverse) {
    if (event->before) {
      keys.put(event->before);
    } else {
      keys.erase(event->after->key);
    }
  }
}

}  // namespace bellwether::state

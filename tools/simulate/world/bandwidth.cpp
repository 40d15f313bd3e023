#include "world/bandwidth.hpp"

#include <algorithm>
#include <limits>
#include <utility>

namespace bellwether::simulation {
namespace {

constexpr Ticks bandwidth_slice = unit / 2;
constexpr std::uint64_t bandwidth_packet_bytes = 5;
constexpr std::uint64_t slices_between_reports = 8;
constexpr std::uint64_t passing_bytes_max = 256;
constexpr std::uint64_t stuck_after_reports = 5;
constexpr std::uint64_t replaced_after_reports = 35;

}  // namespace

void Bandwidth::send(Direction direction, Message message, std::uint64_t bytes) {
  sent_to_[direction.second] += bytes;
  const bool is_limited =
      bytes_per_tick.contains(direction.first) || bytes_per_tick.contains(direction.second);
  if ((bytes == 0 || !is_limited) && !queues_.contains(direction))
    return events_.on_carried(direction, std::move(message));
  queues_[direction].push_back({std::move(message), bytes});
  carry_soon();
}

void Bandwidth::disconnect(NodeId member) {
  std::erase_if(queues_, [member](const auto& queue) {
    return queue.first.first == member || queue.first.second == member;
  });
}

void Bandwidth::carry_soon() {
  if ((!queues_.empty() || !stuck_.empty()) && !std::exchange(carries_soon_, true))
    timeline_.after(bandwidth_slice, [this] { carry(); });
}

bool Bandwidth::is_blocked(Direction direction) const {
  return with_wrong_mtu.contains(direction) && queues_.contains(direction) &&
         queues_.at(direction).front().bytes_left > passing_bytes_max;
}

void Bandwidth::follow_blocked() {
  for (const auto& [direction, reports] : std::map(stuck_)) {
    if (reports == stuck_after_reports) events_.on_stuck(direction, true);
    if (reports == replaced_after_reports) {
      queues_.erase(direction);
      events_.on_replaced(direction);
    }
    if (is_blocked(direction)) continue;
    stuck_.erase(direction);
    events_.on_stuck(direction, false);
  }
}

// The connections take turns, one packet each, until the links have done their work for this slice of time.
void Bandwidth::carry() {
  using Budgets = std::map<NodeId, std::uint64_t>;
  Budgets sending;
  for (const auto& [id, rate] : bytes_per_tick) sending[id] = rate * bandwidth_slice;
  Budgets receiving = sending;
  const auto budget_in = [](Budgets& budgets, NodeId id) -> std::uint64_t& {
    return budgets.try_emplace(id, std::numeric_limits<std::uint64_t>::max()).first->second;
  };
  for (bool has_moved = true; std::exchange(has_moved, false);) {
    for (auto& [direction, queue] : queues_) {
      if (queue.empty() || is_blocked(direction)) continue;
      std::uint64_t& out = budget_in(sending, direction.first);
      std::uint64_t& in = budget_in(receiving, direction.second);
      const std::uint64_t bytes = std::min(
          {queue.front().bytes_left, out, in, std::max(bandwidth_packet_bytes, std::min(out, in) / 8)});
      out -= bytes;
      in -= bytes;
      queue.front().bytes_left -= bytes;
      has_moved = has_moved || bytes > 0;
      for (; !queue.empty() && queue.front().bytes_left == 0; queue.pop_front())
        events_.on_carried(direction, std::move(queue.front().message));
    }
  }
  std::erase_if(queues_, [](const auto& queue) { return queue.second.empty(); });
  if (++slices_ % slices_between_reports == 0) {
    for (const auto& [direction, queue] : queues_) {
      if (is_blocked(direction)) {
        ++stuck_[direction];
      } else {
        events_.on_partly_carried(direction);
      }
    }
    follow_blocked();
  }
  carries_soon_ = false;
  carry_soon();
}

}  // namespace bellwether::simulation

#include "timers/timer_index.hpp"

#include <queue>
#include <span>

#include "base/checksum.hpp"

namespace bellwether::timers {
namespace {

bool fires_before(const Timer& one, const Timer& other) {
  return one.due_ms != other.due_ms ? one.due_ms < other.due_ms : one.offset < other.offset;
}

}  // namespace

IdHash IdHash::of(std::string_view id, std::uint64_t seed) {
  constexpr std::uint64_t odd_multiplier = 0x9e37'79b9'7f4a'7c15;
  const auto bytes = std::as_bytes(std::span(id));
  return {Checksum::of(bytes, seed), Checksum::of(bytes, (seed + 1) * odd_multiplier)};
}

std::size_t TimerIndex::slot_of(const IdHash& id) const {
  const std::size_t mask = slots_.size() - 1;
  std::size_t slot = id.low & mask;
  while (slots_[slot] != no_item && heap_[slots_[slot]].timer.id != id) slot = (slot + 1) & mask;
  return slot;
}

const Timer* TimerIndex::find(const IdHash& id) const {
  const std::uint32_t position = slots_[slot_of(id)];
  return position == no_item ? nullptr : &heap_[position].timer;
}

// The next timer is always a child of one that was visited, so the heap itself stays as it is.
void TimerIndex::visit_in_order(const std::function<bool(const Timer&)>& visit) const {
  const auto is_later = [this](std::size_t one, std::size_t other) {
    return fires_before(heap_[other].timer, heap_[one].timer);
  };
  std::priority_queue<std::size_t, std::vector<std::size_t>, decltype(is_later)> candidates(is_later);
  if (!heap_.empty()) candidates.push(0);
  while (!candidates.empty()) {
    const std::size_t position = candidates.top();
    candidates.pop();
    if (!visit(heap_[position].timer)) return;
    for (const std::size_t child : {2 * position + 1, 2 * position + 2}) {
      if (child < heap_.size()) candidates.push(child);
    }
  }
}

void TimerIndex::put(const Timer& timer) {
  if (2 * heap_.size() >= slots_.size()) resize_table(2 * slots_.size());
  const std::size_t slot = slot_of(timer.id);
  const std::size_t position = slots_[slot] == no_item ? heap_.size() : slots_[slot];
  if (position == heap_.size()) heap_.emplace_back();
  settle(position, {timer, static_cast<std::uint32_t>(slot)});
}

void TimerIndex::erase(const IdHash& id) {
  const std::size_t slot = slot_of(id);
  const std::size_t position = slots_[slot];
  if (position == no_item) return;
  free_slot(slot);
  const Item last = heap_.back();
  heap_.pop_back();
  if (position < heap_.size()) settle(position, last);
  if (slots_.size() > slots_min && 16 * heap_.size() < slots_.size()) resize_table(slots_.size() / 2);
}

// Later items move back into the gap, because a search ends at the first free slot (Knuth, volume 3, algorithm 6.4 R).
void TimerIndex::free_slot(std::size_t slot) {
  const std::size_t mask = slots_.size() - 1;
  for (std::size_t next = (slot + 1) & mask; slots_[next] != no_item; next = (next + 1) & mask) {
    Item& item = heap_[slots_[next]];
    if (((next - item.timer.id.low) & mask) < ((next - slot) & mask)) continue;
    slots_[slot] = slots_[next];
    item.slot = static_cast<std::uint32_t>(slot);
    slot = next;
  }
  slots_[slot] = no_item;
}

void TimerIndex::resize_table(std::size_t slots) {
  slots_ = std::vector<std::uint32_t>(slots, no_item);
  std::uint32_t position = 0;
  for (Item& item : heap_) {
    std::size_t slot = item.timer.id.low & (slots - 1);
    while (slots_[slot] != no_item) slot = (slot + 1) & (slots - 1);
    item.slot = static_cast<std::uint32_t>(slot);
    slots_[slot] = position++;
  }
}

void TimerIndex::place(std::size_t position, const Item& item) {
  heap_[position] = item;
  slots_[item.slot] = static_cast<std::uint32_t>(position);
}

void TimerIndex::settle(std::size_t position, Item item) {
  while (position > 0 && fires_before(item.timer, heap_[(position - 1) / 2].timer)) {
    place(position, heap_[(position - 1) / 2]);
    position = (position - 1) / 2;
  }
  for (std::size_t child = 2 * position + 1; child < heap_.size(); child = 2 * position + 1) {
    if (child + 1 < heap_.size() && fires_before(heap_[child + 1].timer, heap_[child].timer)) ++child;
    if (!fires_before(heap_[child].timer, item.timer)) break;
    place(position, heap_[child]);
    position = child;
  }
  place(position, item);
}

}  // namespace bellwether::timers

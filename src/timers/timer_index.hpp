// timers/timer_index.hpp: the pending timers of one topic, by id and in the order in which they fire (TM3, TM4). The items form
// a binary heap, and a hash table with linear probing leads from an id to its item.
// Bounds:  48 to 56 bytes for each timer while the index grows.
// Cost:    logarithmic, except that a change may rebuild the hash table.
// Threads: one at a time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <string_view>
#include <vector>

#include "protocol/ids.hpp"

namespace bellwether::timers {

// The seed is secret, so that no client can choose an id that replaces the timer of another id.
struct IdHash {
  std::uint64_t high = 0;
  std::uint64_t low = 0;

  static IdHash of(std::string_view id, std::uint64_t seed);
  friend bool operator==(const IdHash&, const IdHash&) = default;
};

struct Timer {
  static constexpr std::uint64_t due_ms_max = (std::uint64_t{1} << 42) - 1;
  static constexpr std::uint64_t bytes_max = (std::uint64_t{1} << 22) - 1;

  IdHash id;
  Offset offset = 0;
  std::uint64_t due_ms : 42 = 0;
  // The record takes about this much memory once it is parsed.
  std::uint64_t bytes : 22 = 0;
};

class TimerIndex {
 public:
  std::size_t size() const { return heap_.size(); }
  std::size_t memory_bytes() const { return heap_.size() * sizeof(Item) + slots_.size() * sizeof(slots_[0]); }
  // These two return null if there is no such timer. A pointer is valid until the next change.
  const Timer* find(const IdHash& id) const;
  const Timer* earliest() const { return heap_.empty() ? nullptr : &heap_.front().timer; }
  // Calls `visit` by time and then by offset, until it returns false.
  void visit_in_order(const std::function<bool(const Timer&)>& visit) const;

  // Replaces the timer with the same id, if there is one.
  void put(const Timer& timer);
  void erase(const IdHash& id);

 private:
  struct Item {
    Timer timer;
    std::uint32_t slot = 0;
  };
  static constexpr std::uint32_t no_item = UINT32_MAX;
  static constexpr std::size_t slots_min = 16;

  // Returns the slot of the id's item, or the free slot where that would go.
  std::size_t slot_of(const IdHash& id) const;
  void free_slot(std::size_t slot);
  void resize_table(std::size_t slots);
  void place(std::size_t position, const Item& item);
  // Puts the item into the heap, in which `position` is vacant.
  void settle(std::size_t position, Item item);

  // A vector would need twice the memory while it grows.
  std::deque<Item> heap_;
  // Each slot has a position in the heap, or `no_item`. The size is a power of two.
  std::vector<std::uint32_t> slots_ = std::vector<std::uint32_t>(slots_min, no_item);
};

}  // namespace bellwether::timers

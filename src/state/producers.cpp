#include "state/producers.hpp"

#include <algorithm>
#include <functional>
#include <utility>

#include "base/assert.hpp"

namespace bellwether::state {

void Producers::add(ProducerId id, Index index, std::string owner) {
  Producer fresh;
  fresh.owner = std::move(owner);
  fresh.last_activity = index;
  if (table_.emplace(id, std::move(fresh)).second) note_activity(id, index);
  while (table_.size() > limits_.producers_max) drop_least_active();
}

bool Producers::place(ProducerId id, const PlacedGroup& group) {
  const auto found = table_.find(id);
  if (found == table_.end() || group.sequence != found->second.last_sequence + 1) return false;
  Producer& producer = found->second;
  producer.last_sequence = group.sequence;
  producer.last_activity = group.index;
  producer.groups.push_back(group);
  ++remembered_;
  // A look at the oldest group's sequence would take fewer instructions, but more time: that group has left the processor's cache.
  if (producer.groups.size() > limits_.groups_per_producer_max) {
    producer.groups.pop_front();
    --remembered_;
  }
  if (!producer.queued_at) queue(id, producer);
  while (remembered_ > limits_.groups_max && !by_oldest_.empty()) forget_longest_superseded();
  return true;
}

bool Producers::knows(ProducerId id, const ClientName& client) const {
  const auto found = table_.find(id);
  return found != table_.end() && (!client || found->second.owner == *client);
}

bool Producers::has_owners() const {
  return std::ranges::any_of(table_, [](const auto& known) { return !known.second.owner.empty(); });
}

Sequence Producers::last_sequence(ProducerId id) const {
  const auto found = table_.find(id);
  BELLWETHER_ASSERT(found != table_.end());
  return found->second.last_sequence;
}

Index Producers::last_activity(ProducerId id) const {
  const auto found = table_.find(id);
  BELLWETHER_ASSERT(found != table_.end());
  return found->second.last_activity;
}

const PlacedGroup* Producers::find(ProducerId id, Sequence sequence) const {
  const auto found = table_.find(id);
  if (found == table_.end() || found->second.groups.empty()) return nullptr;
  const auto& groups = found->second.groups;
  if (sequence < groups.front().sequence || sequence > groups.back().sequence) return nullptr;
  return &groups[sequence - groups.front().sequence];
}

void Producers::note_activity(ProducerId id, Index index) {
  by_activity_.emplace_back(index, id);
  std::ranges::push_heap(by_activity_, std::greater());
}

void Producers::drop_least_active() {
  auto least = table_.end();
  for (;;) {
    std::ranges::pop_heap(by_activity_, std::greater());
    const auto [noted, id] = by_activity_.back();
    by_activity_.pop_back();
    least = table_.find(id);
    if (least->second.last_activity == noted) break;
    note_activity(id, least->second.last_activity);
  }
  remembered_ -= least->second.groups.size();
  if (least->second.queued_at) by_oldest_.erase({*least->second.queued_at, least->first});
  table_.erase(least);
}

void Producers::queue(ProducerId id, Producer& producer) {
  if (producer.groups.size() < 2) return;  // the newest is none that was superseded
  producer.queued_at = producer.groups[1].position();
  by_oldest_.emplace(*producer.queued_at, id);
}

// Or finds out that its own producer's bound has forgotten the one at the front, which every group does once at most.
void Producers::forget_longest_superseded() {
  const auto [position, id] = *by_oldest_.begin();
  by_oldest_.erase(by_oldest_.begin());
  Producer& producer = table_.find(id)->second;
  producer.queued_at.reset();
  if (producer.groups.size() > 1 && producer.groups[1].position() == position) {
    producer.groups.pop_front();
    --remembered_;
  }
  queue(id, producer);
}

}  // namespace bellwether::state

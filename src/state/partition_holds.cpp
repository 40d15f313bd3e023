#include "state/partition_holds.hpp"

#include <algorithm>
#include <cstddef>
#include <limits>

namespace bellwether::state {
namespace {

constexpr std::size_t holds_per_array_max = 64;
constexpr PartitionHolds::Key greatest_key{PartitionId{std::numeric_limits<std::uint32_t>::max()},
                                           std::numeric_limits<Offset>::max()};

}  // namespace

const PartitionHolds::ByLastKey::Item* PartitionHolds::array_for(const Key& key) const {
  const ByLastKey::Item* found = nullptr;
  arrays_.visit({.first = &key}, [&found](const ByLastKey::Item& item) {
    found = &item;
    return false;
  });
  return found;
}

void PartitionHolds::put(const Key& key, std::uint64_t producer) {
  const ByLastKey::Item* array = array_for(key);
  if (array == nullptr) return arrays_.put({greatest_key, SharedValue(std::vector<Hold>{{key, producer}})});
  std::vector<Hold> first_half;
  arrays_.update(Key(array->last), [&](ByLastKey::Item& item) {
    std::vector<Hold>& holds = item.holds.own();
    auto place = std::ranges::lower_bound(holds, key, {}, &Hold::key);
    if (place == holds.end() || place->key != key) place = holds.insert(place, {key});
    place->producer = producer;
    if (holds.size() < holds_per_array_max) return;
    const auto middle = holds.begin() + holds_per_array_max / 2;
    first_half.assign(holds.begin(), middle);
    holds.erase(holds.begin(), middle);
  });
  if (first_half.empty()) return;
  const Key last = first_half.back().key;
  arrays_.put({last, SharedValue(std::move(first_half))});
}

bool PartitionHolds::erase(const Key& key) {
  const ByLastKey::Item* array = array_for(key);
  if (array == nullptr) return false;
  const auto found = std::ranges::lower_bound(*array->holds, key, {}, &Hold::key);
  if (found == array->holds->end() || found->key != key) return false;
  const Key last = array->last;
  if (array->holds->size() == 1) {
    arrays_.erase(last);
    return true;
  }
  arrays_.update(last, [at = found - array->holds->begin()](ByLastKey::Item& item) {
    std::vector<Hold>& holds = item.holds.own();
    holds.erase(holds.begin() + at);
  });
  return true;
}

void PartitionHolds::visit(PartitionId partition,
                           const std::function<bool(std::uint64_t, Offset)>& visit) const {
  const Key first{partition, 0};
  arrays_.visit({.first = &first}, [&](const ByLastKey::Item& item) {
    return std::all_of(std::ranges::lower_bound(*item.holds, first, {}, &Hold::key), item.holds->end(),
                       [&](const Hold& hold) {
                         return hold.key.first == partition && visit(hold.producer, hold.key.second);
                       });
  });
}

}  // namespace bellwether::state

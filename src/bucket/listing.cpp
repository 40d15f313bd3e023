#include "bucket/listing.hpp"

#include <algorithm>
#include <map>

namespace bellwether::bucket {
namespace {

constexpr std::ptrdiff_t later_series_min = 2;

const ObjectId& id_of(const ListedObject& object) { return object.name.id; }

}  // namespace

void ChainFigures::add(const ObjectName& name, std::uint64_t object_bytes) {
  ++objects;
  bytes += object_bytes;
  if (first_run_bytes > 0 || !name.is_restore_point()) return;
  first_run_bytes = bytes;
  first_point_ms = name.time_ms;
}

bool can_continue(const ObjectName& name, Index base) {
  return name.ending == Ending::chunk ? name.last < base : name.ending != Ending::snapshot;
}

Listing::Listing(std::vector<ListedObject> objects) : objects_(std::move(objects)) {
  std::ranges::sort(objects_, {}, id_of);
  link();
}

void Listing::mark_lost(const std::set<ObjectId>& ids) {
  for (ListedObject& object : objects_) {
    object = {object.name, object.bytes, object.is_lost || ids.contains(object.name.id)};
  }
  link();
}

// A chain may have 60,000 objects, which is too deep for recursion. Names that form a cycle are not whole.
void Listing::link() {
  std::vector<bool> is_seen(objects_.size());
  std::vector<std::size_t> path;
  for (const ListedObject& start : objects_) {
    const ListedObject* parent = &start;
    for (; parent != nullptr; parent = parent_of(*parent)) {
      const auto position = static_cast<std::size_t>(parent - objects_.data());
      if (is_seen[position]) break;
      is_seen[position] = true;
      path.push_back(position);
    }
    for (; !path.empty(); path.pop_back()) {
      ListedObject& object = objects_[path.back()];
      object.is_whole =
          !object.is_lost && (parent != nullptr ? parent->is_whole : object.name.parent == no_parent);
      if (parent != nullptr) object.chain = parent->chain;
      object.chain.add(object.name, object.bytes);
      parent = &object;
    }
  }
}

const ListedObject* Listing::find(const ObjectId& id) const {
  const auto found = std::ranges::lower_bound(objects_, id, {}, id_of);
  return found != objects_.end() && found->name.id == id ? &*found : nullptr;
}

const ListedObject* Listing::parent_of(const ListedObject& object) const {
  const ListedObject* parent = find(object.name.parent);
  return parent != nullptr && parent->name.series == object.name.series ? parent : nullptr;
}

std::uint64_t Listing::newest_series() const {
  std::uint64_t newest = 0;
  for (const ListedObject& object : objects_) newest = std::max(newest, object.name.series);
  return newest;
}

Listing::Objects Listing::best_of_each_series(const Filter& filter) const {
  // An empty object that ends a run has the rank of its parent.
  const auto order = [](const ListedObject* object) {
    return std::tuple(object->name.rank(), object->name.series, object->chain.objects);
  };
  std::map<std::uint64_t, const ListedObject*> by_series;
  for (const ListedObject& object : objects_) {
    if (!filter(object)) continue;
    const ListedObject*& chosen = by_series[object.name.series];
    if (chosen == nullptr || order(&object) > order(chosen)) chosen = &object;
  }
  Objects found;
  for (const auto& [series, object] : by_series) found.push_back(object);
  std::ranges::sort(found, std::greater(), order);
  return found;
}

const ListedObject* Listing::best(const Filter& filter) const {
  const Objects found = best_of_each_series(filter);
  return found.empty() ? nullptr : found.front();
}

const ListedObject* Listing::to_continue(std::uint64_t series, Index base) const {
  return best([&](const ListedObject& object) {
    return object.name.series == series && object.is_whole && can_continue(object.name, base);
  });
}

Listing::Objects Listing::chain_of(const ListedObject& object) const {
  Objects chain{&object};
  while (chain.size() < object.chain.objects) chain.push_back(parent_of(*chain.back()));
  std::ranges::reverse(chain);
  return chain;
}

std::vector<ObjectName> Listing::expired(std::uint64_t now_ms, std::uint64_t history_ms) const {
  const Objects points = best_of_each_series(&ListedObject::is_restorable);
  std::map<std::uint64_t, std::uint64_t> latest_ms;
  for (const ListedObject& object : objects_)
    latest_ms[object.name.series] = std::max(latest_ms[object.name.series], object.name.time_ms);
  std::set<std::uint64_t> doomed;
  for (const auto& latest : latest_ms) {
    const auto is_later = [&](const ListedObject* point) { return point->name.series > latest.first; };
    if (latest.second >= now_ms - std::min(now_ms, history_ms)) continue;
    if (std::ranges::count_if(points, is_later) < later_series_min) continue;
    if (latest.first != points.front()->name.series) doomed.insert(latest.first);
  }
  Objects objects;
  for (const ListedObject& object : objects_) {
    if (doomed.contains(object.name.series)) objects.push_back(&object);
  }
  std::ranges::sort(objects, {}, [](const ListedObject* object) { return object->chain.objects; });
  std::vector<ObjectName> names(objects.size());
  std::ranges::transform(objects, names.begin(), &ListedObject::name);
  return names;
}

}  // namespace bellwether::bucket

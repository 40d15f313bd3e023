#include "api/etcd/past.hpp"

#include <algorithm>
#include <string_view>

#include "api/etcd/costs.hpp"

namespace bellwether::etcd {
namespace {

// Returns the revision of the last change within the range, or `revision` if there was none behind it.
Revision last_change(const state::Store& store, Revision revision, const KeyRange& range) {
  if (revision >= store.revision()) return revision;
  return std::max(revision, store.keys().summary_of_range(range).newest);
}

// Calls `visit` with the first event of each key of the range that has changed behind `revision`, up to the revision `later`.
template <typename Visit>
void visit_first_changes(const state::Store& store, Revision revision, Revision later, const KeyRange& range,
                         const Visit& visit) {
  const Revision last = std::min(later, last_change(store, revision, range));
  if (last == revision) return;
  store.history().visit_after(revision, [&](const state::Event& event) {
    if (event.revision() > last) return false;
    if (range.has(event.after->key) && (!event.before || event.before->modified <= revision)) visit(event);
    return true;
  });
}

}  // namespace

Cost cost_of_past(const state::Store& store, Revision revision, const KeyRange& range) {
  // To take a change back makes up to a dozen new nodes of the tree.
  constexpr Cost of_change{.records = 8};
  Cost cost;
  const Revision last = last_change(store, revision, range);
  if (last == revision) return cost;
  store.history().visit_after(revision, [&](const state::Event& event) {
    if (event.revision() > last) return false;
    ++cost.records;
    if (range.has(event.after->key))
      cost += of_change + (event.before ? cost_of_showing(*event.before) : Cost{});
    return !is_counted_out(cost);
  });
  return cost;
}

void take_back(const state::Store& store, Revision revision, Revision later, const KeyRange& range,
               state::KeyTree& keys) {
  visit_first_changes(store, revision, later, range, [&](const state::Event& event) {
    event.before ? keys.put(event.before) : keys.erase(event.after->key);
  });
}

state::KeyTree keys_at(const state::Store& store, Revision revision, const KeyRange& range) {
  state::KeyTree keys = store.keys();
  take_back(store, revision, store.revision(), range, keys);
  return keys;
}

// Each event since then has added a key, or has removed one, or neither.
std::uint64_t count_at(const state::Store& store, Revision revision, const KeyRange& range) {
  const auto now = store.keys().summary_of_range(range);
  std::uint64_t count = now.keys;
  if (now.newest <= revision) return count;
  store.history().visit_after(revision, [&](const state::Event& event) {
    if (range.has(event.after->key)) {
      if (event.before && !event.before->is_deleted()) ++count;
      if (!event.after->is_deleted()) --count;
    }
    return event.revision() <= now.newest;
  });
  return count;
}

std::vector<KeyRecordPtr> put_at(const state::Store& store, Revision revision, const KeyRange& range) {
  std::vector<KeyRecordPtr> records;
  const auto add = [&](const KeyRecordPtr& record) {
    if (record && record->modified == revision && !record->is_deleted()) records.push_back(record);
    return true;
  };
  const std::string_view first = range.first;
  const std::string_view end = range.end;
  store.keys().visit(
      {.first = &first, .end = end.empty() ? nullptr : &end},
      [&](const state::KeyOrder::Summary& summary) { return summary.newest >= revision; }, add);
  visit_first_changes(store, revision, store.revision(), range,
                      [&](const state::Event& event) { add(event.before); });
  std::ranges::sort(records, {}, &KeyRecord::key);
  return records;
}

}  // namespace bellwether::etcd

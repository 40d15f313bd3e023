#include "api/catalog/edit.hpp"

#include <algorithm>

namespace bellwether::catalog {
namespace {

std::map<std::string, Record> records_of_all(const std::vector<Instance>& instances) {
  std::map<std::string, Record> all;
  for (const Instance& instance : instances) all.merge(records_of(instance));
  return all;
}

bool has_session(const std::vector<Instance>& instances, const SessionId& session) {
  return std::ranges::any_of(instances, [&](const Instance& instance) {
    return std::ranges::find(instance.states, session, &CheckState::session) != instance.states.end();
  });
}

}  // namespace

Edit::Edit(const Change& change, const state::Store& store)
    : was_(records_of_all(change.before)),
      is_(records_of_all(change.after)),
      new_sessions_(change.new_sessions) {
  // An instance that an earlier release has registered lacks some of the records.
  std::erase_if(was_, [&](const auto& record) { return store.keys().present(record.first) == nullptr; });

  for (const Instance& instance : change.before)
    add(command::Check{was_.find(key_of(instance.place()))->first, instance.modified});
  for (const Instance& instance : change.after) {
    const auto place = is_.find(key_of(instance.place()));
    if (!was_.contains(place->first)) add(command::Check{place->first, 0});
  }
  const std::size_t conditions = transaction_.operations.size();
  if (change.after.empty()) note_leaving(change.before.front(), store);
  for (const auto& [key, record] : was_) {
    const auto after = is_.find(key);
    // A put leaves a key with the session that holds it. So a record with another holder is deleted first.
    if (after == is_.end() || after->second.holder != record.holder) add(command::Delete{one_key(key)});
  }
  for (const auto& [key, record] : is_) {
    const auto before = was_.find(key);
    if (before != was_.end() && before->second == record) continue;
    if (record.holder == no_session) {
      add(command::Put{key, record.value, record.flags});
    } else {
      add(command::Acquire{key, record.value, 0, record.holder});
    }
  }
  changes_something_ = transaction_.operations.size() > conditions;
  for (const Instance& instance : change.before) {
    for (const CheckState& state : instance.states) {
      if (state.session != no_session && !has_session(change.after, state.session))
        spare_sessions_.push_back(state.session);
    }
  }
}

// The mark keeps a second deregistration at this member from the instances of others. It goes with the last of them.
void Edit::note_leaving(const Instance& instance, const state::Store& store) {
  const std::string& id = instance.service.id;
  if (id.empty() || is_external(instance.member)) return;
  if (places_of_service(store, id).size() == 1) return add(command::Delete{range_of_leavings(id)});
  is_[key_of_leaving(instance.member, id)] = {};
}

}  // namespace bellwether::catalog

#include "api/catalog/silent_members.hpp"

#include <algorithm>

#include "api/catalog/hosts.hpp"
#include "api/catalog/members.hpp"

namespace bellwether::catalog {
namespace {

// Without its member a service needs an address of its own, and a check that says it works.
bool outlives_its_member(const Instance& instance) {
  return instance.has_own_check() && !instance.service.address.empty() &&
         instance.health() != Health::critical;
}

// Nobody can reach such an instance. A restore leaves them behind, because it gives every member a new id.
bool has_lost_its_address(const Instance& instance, const Roll& roll) {
  return instance.service.address.empty() && !is_external(instance.member) &&
         !roll.members.contains(instance.member);
}

bool has_another_member(const Instance& instance, const Roll& roll) {
  return !roll.members.contains(instance.member) &&
         std::ranges::any_of(instance.service.also_at,
                             [&](NodeId other) { return roll.members.contains(other); });
}

}  // namespace

bool ends_with_its_node(const Session& session) { return session.ttl_ms == 0 && session.has_health_check; }

bool leads_majority(const StatusAnswer& status) {
  const auto voters = std::ranges::count(status.members, true, &MemberStatus::vote);
  const auto heard =
      std::ranges::count_if(status.members, [](const auto& one) { return one.vote && one.reachable; });
  return status.role == MemberRole::leader && 2 * heard > voters;
}

Roll roll_of(const StatusAnswer& status, std::chrono::milliseconds led_for, const std::set<NodeId>& fellows) {
  Roll roll;
  roll.removed = fellows;
  for (const MemberStatus& member : status.members) {
    roll.members.insert(member.id);
    roll.removed.erase(member.id);
    const auto silence = std::min(std::chrono::milliseconds(member.unreachable_ms), led_for);
    if (member.reachable) roll.heard.insert(member.id);
    if (silence >= Members::silent_after) roll.failed.insert(member.id);
    if (silence >= dead_after) roll.dead.insert(member.id);
  }
  return roll;
}

Cost size_of_chores(const state::Store& store) {
  return size_of(store, range_of_all()) + Cost{.records = store.sessions().size()};
}

Chores chores_in(const state::Store& store, const Roll& roll) {
  Chores chores;
  // A cluster without services gets no writes that nobody has asked for.
  const bool has_catalogue = size_of(store, range_of_all()).records > 0;
  for (const NodeId member : roll.failed) {
    if (has_catalogue && !is_marked_failed(store, member)) chores.to_mark_failed.push_back(member);
  }
  for (const NodeId member : members_marked_failed(store)) {
    if (roll.heard.contains(member) || !roll.members.contains(member)) chores.to_unmark.push_back(member);
  }
  std::set<NodeId> living_hosts;
  visit_hosts(store, [&](const Host& host) {
    (host.is_alive() ? living_hosts : chores.critical_hosts).insert(host.id);
  });
  store.sessions().visit_sessions([&](const Session& session) {
    if (!ends_with_its_node(session) || chores.to_end.size() == Chores::of_a_kind_max) return;
    const bool has_lost_host = is_external(session.node) && !living_hosts.contains(session.node);
    if (has_lost_host || roll.dead.contains(session.node) || roll.removed.contains(session.node))
      chores.to_end.push_back(session.id);
  });
  KeyRange all = range_of_all();
  take_instances(store, all, [&](const Instance& instance) {
    if (has_another_member(instance, roll)) {
      chores.to_hand_over.push_back(instance.place());
    } else if (has_lost_its_address(instance, roll) ||
               (roll.removed.contains(instance.member) && !outlives_its_member(instance))) {
      chores.to_remove.push_back(instance.place());
    }
    return chores.to_remove.size() + chores.to_hand_over.size() < Chores::of_a_kind_max;
  });
  return chores;
}

}  // namespace bellwether::catalog

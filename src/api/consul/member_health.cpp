#include "api/consul/member_health.hpp"

#include <algorithm>
#include <chrono>

#include "api/catalog/members.hpp"
#include "api/consul/json_text.hpp"
#include "api/consul/service_json.hpp"

namespace bellwether::consul {

using catalog::Health;
using catalog::Instance;

// The leader cannot store the mark of a failed member on a full disk, so this member's own view counts, too. Without a
// leader that view only counts in a member's favour, because this member may be the one that is cut off.
MemberHealth::MemberHealth(const state::Store& store, const Nodes& nodes, bool with_output)
    : checks_(store, with_output) {
  for (const MemberStatus& member : nodes.all()) {
    members_.push_back(member.id);
    const bool is_silent = nodes.has_leader() &&
                           std::chrono::milliseconds(member.unreachable_ms) >= catalog::Members::silent_after;
    if (nodes.hears(member) || (!is_silent && !catalog::is_marked_failed(store, member.id)))
      alive_.push_back(member.id);
  }
}

Health MemberHealth::of(NodeId member) const {
  return std::ranges::find(alive_, member) != alive_.end() ? Health::passing : Health::critical;
}

bool MemberHealth::fails_with(NodeId member, const Instance& instance) const {
  return !catalog::is_external(member) && of(member) == Health::critical && !instance.has_own_check();
}

Health MemberHealth::allowed_by(NodeId member, const Instance& instance) const {
  return fails_with(member, instance) ? Health::critical : checks_.of(member).health();
}

NodeId MemberHealth::deciding_member(const Instance& instance) const {
  const auto is_member = [this](NodeId node) { return std::ranges::count(members_, node) > 0; };
  NodeId best = instance.member;
  for (const NodeId other : instance.service.also_at) {
    if (is_member(other) && allowed_by(other, instance) < allowed_by(best, instance)) best = other;
  }
  return best;
}

Health MemberHealth::of(const Instance& instance) const {
  return std::max(instance.health(), allowed_by(deciding_member(instance), instance));
}

// Clients take the worst of this list for the instance's health. So it lacks a failed serfHealth that does not count.
std::string MemberHealth::checks_json(const Instance& instance, bool with_serf_health) const {
  JsonList checks;
  const NodeId member = deciding_member(instance);
  const Health serf_health = of(member);
  if (with_serf_health && (serf_health == Health::passing || fails_with(member, instance)))
    checks.add(member_check_json(member, serf_health));
  for (const Instance* owner : {&checks_.of(member), &instance}) {
    const std::string node = owner->member == instance.member ? name_of_node(instance) : name_of_node(member);
    for (std::size_t i = 0; i < owner->states.size(); ++i) checks.add(check_json(*owner, i, node));
  }
  return checks.take();
}

std::vector<std::string> MemberHealth::problems_of(const Instance& instance) const {
  std::vector<std::string> problems;
  const NodeId member = deciding_member(instance);
  if (fails_with(member, instance))
    problems.emplace_back("its member is silent, and it has no check of its own");
  for (const Instance* owner : {&checks_.of(member), &instance}) {
    for (const catalog::CheckState& state : owner->states) {
      if (state.finding.health != Health::passing) problems.push_back(state.finding.output);
    }
  }
  return problems;
}

}  // namespace bellwether::consul

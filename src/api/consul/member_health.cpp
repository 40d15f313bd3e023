#include "api/consul/member_health.hpp"

#include <algorithm>
#include <chrono>

#include "api/catalog/members.hpp"
#include "api/consul/json_text.hpp"
#include "api/consul/service_json.hpp"

namespace bellwether::consul {

using catalog::Health;
using catalog::Instance;

// A leader of an earlier release neither sets the mark nor takes it away, so this member's own ears count, too. Without a leader
// they only count in a member's favour: it may be this one that is cut off.
MemberHealth::MemberHealth(const state::Store& store, const Nodes& nodes, bool with_output)
    : checks_(store, with_output) {
  for (const MemberStatus& member : nodes.all()) {
    const bool is_silent = nodes.has_leader() &&
                           std::chrono::milliseconds(member.unreachable_ms) >= catalog::Members::silent_after;
    if (nodes.hears(member) || (!is_silent && !catalog::is_marked_failed(store, member.id)))
      alive_.push_back(member.id);
  }
}

Health MemberHealth::of(NodeId member) const {
  return std::ranges::find(alive_, member) != alive_.end() ? Health::passing : Health::critical;
}

bool MemberHealth::fails_with_member(const Instance& instance) const {
  return !catalog::is_external(instance.member) && of(instance.member) == Health::critical &&
         !instance.has_own_check();
}

Health MemberHealth::of(const Instance& instance) const {
  if (fails_with_member(instance)) return Health::critical;
  return std::max(instance.health(), checks_.of(instance.member).health());
}

// Clients take the worst of this list for the instance's health. So it lacks a failed serfHealth that does not count.
std::string MemberHealth::checks_json(const Instance& instance, bool with_serf_health) const {
  JsonList checks;
  const Health serf_health = of(instance.member);
  if (with_serf_health && (serf_health == Health::passing || fails_with_member(instance)))
    checks.add(member_check_json(instance.member, serf_health));
  for (const Instance* owner : {&checks_.of(instance.member), &instance}) {
    for (std::size_t i = 0; i < owner->states.size(); ++i)
      checks.add(check_json(*owner, i, name_of_node(instance)));
  }
  return checks.take();
}

std::vector<std::string> MemberHealth::problems_of(const Instance& instance) const {
  std::vector<std::string> problems;
  if (fails_with_member(instance))
    problems.emplace_back("its member is silent, and it has no check of its own");
  for (const Instance* owner : {&checks_.of(instance.member), &instance}) {
    for (const catalog::CheckState& state : owner->states) {
      if (state.finding.health != Health::passing) problems.push_back(state.finding.output);
    }
  }
  return problems;
}

}  // namespace bellwether::consul

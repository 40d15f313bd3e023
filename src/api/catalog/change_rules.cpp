#include "api/catalog/change_rules.hpp"

#include <algorithm>
#include <limits>

#include "service/token_audit.hpp"

namespace bellwether::catalog {
namespace {

constexpr std::size_t audited_services_max = 8;

bool is_member_node(NodeId node) { return !is_external(node) && node != own_host_id; }

const Instance* instance_at(const std::vector<Instance>& instances, const Instance& other) {
  const auto found = std::ranges::find_if(instances, [&other](const Instance& instance) {
    return instance.member == other.member && instance.service.id == other.service.id &&
           instance.service.name == other.service.name;
  });
  return found == instances.end() ? nullptr : &*found;
}

// The registration of an external service repeats its node, which other teams may share.
bool is_unchanged_node(const Instance& instance, const std::vector<Instance>& others) {
  const Instance* other = instance.service.name.empty() ? instance_at(others, instance) : nullptr;
  return other != nullptr && other->service == instance.service &&
         std::ranges::equal(other->states, instance.states, {}, &CheckState::finding, &CheckState::finding);
}

std::string subject_of(const Instance& instance) {
  const Service& defined = instance.service;
  const std::string node = defined.external_node.empty() ? name_of_member(instance.member)
                                                         : service::audited_name(defined.external_node);
  if (defined.name.empty()) return (is_external(instance.member) ? "the node " : "the checks of ") + node;
  return "the service " + service::audited_name(defined.name) +
         (defined.id == defined.name ? "" : " (" + service::audited_name(defined.id) + ")") + " at " + node;
}

}  // namespace

bool is_confined(const service::GrantPtr& grant) {
  return service::refuse(grant, service::OfService{}).has_value();
}

Cost cost_of_check(const service::GrantPtr& grant, const state::Store& store,
                   const std::vector<Place>& places) {
  if (!is_confined(grant)) return {};
  Cost cost;
  for (const Place& place : places) {
    if (!place.name.empty() || is_member_node(place.member)) continue;
    cost += place.member == own_host_id
                ? size_of(store, range_of_all())
                : Cost{.records = count_services_at_external_node(store, place.member)};
  }
  return cost;
}

std::optional<ErrorAnswer> refuse_change(const service::GrantPtr& grant, const state::Store& store,
                                         const Change& change) {
  if (!is_confined(grant)) return std::nullopt;
  for (const auto* side : {&change.before, &change.after}) {
    for (const Instance& instance : *side) {
      if (is_unchanged_node(instance, side == &change.before ? change.after : change.before)) continue;
      if (auto denial = refuse_place(grant, store, instance.place())) return denial;
    }
  }
  return std::nullopt;
}

std::optional<ErrorAnswer> refuse_place(const service::GrantPtr& grant, const state::Store& store,
                                        const Place& place) {
  return place.name.empty() ? refuse_node(grant, store, place.member)
                            : service::refuse(grant, service::OfService{place.name});
}

std::optional<ErrorAnswer> refuse_node(const service::GrantPtr& grant, const state::Store& store,
                                       NodeId node) {
  if (!is_confined(grant)) return std::nullopt;
  if (is_member_node(node)) {
    const std::string name = name_of_member(node);
    return service::refuse(grant,
                           service::OfMemberCheck{name, service::OfMemberCheck::Action::report_or_remove});
  }
  std::optional<ErrorAnswer> denial;
  const auto is_covered = [&](const Place& place) {
    if (!place.name.empty()) denial = service::refuse(grant, service::OfService{place.name});
    return !denial;
  };
  if (node == own_host_id) {
    // An agent's catalog has only the services of its host.
    KeyRange rest = range_of_all();
    take_instances(store, rest, [&](const Instance& instance) { return is_covered(instance.place()); });
    return denial;
  }
  const auto places = places_at_external_node(store, node, std::numeric_limits<std::size_t>::max());
  return std::ranges::all_of(places, is_covered) ? std::nullopt : denial;
}

std::optional<ErrorAnswer> refuse_new_node_check(const service::GrantPtr& grant, NodeId node) {
  if (!is_member_node(node)) return std::nullopt;
  const std::string name = name_of_member(node);
  return service::refuse(grant, service::OfMemberCheck{name, service::OfMemberCheck::Action::add});
}

std::string describe(const Change& change) {
  std::string text;
  std::size_t count = 0;
  const auto add = [&](std::string_view verb, const Instance& instance) {
    if (++count <= audited_services_max)
      text.append(count == 1 ? "" : ", ").append(verb).append(subject_of(instance));
  };
  for (const Instance& instance : change.after) {
    const Instance* former = instance_at(change.before, instance);
    if (former == nullptr || former->service != instance.service)
      add(former == nullptr ? "registered " : "changed ", instance);
  }
  for (const Instance& instance : change.before) {
    if (instance_at(change.after, instance) == nullptr) add("deregistered ", instance);
  }
  return count <= audited_services_max
             ? text
             : text + " and " + std::to_string(count - audited_services_max) + " more";
}

}  // namespace bellwether::catalog

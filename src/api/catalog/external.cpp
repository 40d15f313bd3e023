#include "api/catalog/external.hpp"

#include <map>
#include <set>
#include <string>
#include <utility>

#include "protocol/error_answer.hpp"

namespace bellwether::catalog {
namespace {

void redefine(Instance& instance, NodeId node, Service service) {
  service.checks = std::move(instance.service.checks);
  instance.service = std::move(service);
  instance.member = node;
}

std::unexpected<ErrorAnswer> too_many(ErrorCode code, std::size_t limit, const std::string& what) {
  return std::unexpected(refusal(code, "there are " + std::to_string(limit) + " " + what + " already",
                                 "deregister those that are not needed"));
}

}  // namespace

std::vector<Place> places_of_external(const state::Store& store, const Registry::External& external) {
  const NodeId node = external_id_of(external.node.external_node);
  std::set<std::string_view> ids;
  if (external.service) ids.insert(external.service->id);
  for (const auto& check : external.checks) ids.insert(check.service_id);
  std::vector<Place> places{{{}, node, {}}};
  for (const std::string_view id : ids) {
    if (auto place = place_of_external_service(store, node, id)) places.push_back(*std::move(place));
  }
  return places;
}

Registry::Planned plan_external(const state::Store& store, const std::vector<Instance>& found,
                                const Registry::External& external) {
  const NodeId node = external_id_of(external.node.external_node);
  std::map<std::string, Instance> by_id;
  for (const Instance& instance : found) by_id[instance.service.id] = instance;

  const bool is_new = !by_id.contains("");
  if (is_new && size_of(store, range_of_external_nodes()).records >= Registry::external_nodes_max)
    return too_many(ErrorCode::busy, Registry::external_nodes_max, "external nodes");
  // A node keeps the first spelling of its name, because each of its services has a copy.
  const std::string name = (is_new ? external.node : by_id[""].service).external_node;
  if (is_new || !external.skips_node_update) redefine(by_id[""], node, external.node);

  if (external.service) {
    if (!by_id.contains(external.service->id) && count_services(store) >= Registry::services_max)
      return too_many(ErrorCode::busy, Registry::services_max, "services");
    redefine(by_id[external.service->id], node, *external.service);
  }

  for (const auto& [service_id, added] : external.checks) {
    if (!by_id.contains(service_id))
      return std::unexpected(refusal(ErrorCode::refused, name + " has no service with the id " + service_id,
                                     "register the service before or with its check"));
    if (const auto owner = place_of_external_check(store, node, added.check.id);
        owner && owner->id != service_id)
      return std::unexpected(refusal(ErrorCode::refused,
                                     name + " has another check with the id " + added.check.id,
                                     "give each check a CheckID of its own"));
    Instance& instance = by_id[service_id];
    // Without the time, a repeated registration writes nothing.
    Finding finding = added.finding.value_or(Finding());
    finding.time_ms = 0;
    instance.put_check(added.check, {.finding = std::move(finding)});
    if (instance.states.size() > Registry::checks_max)
      return too_many(ErrorCode::refused, Registry::checks_max, "checks of this service or node");
  }

  Change change{found, {}};
  for (auto& [id, instance] : by_id) {
    instance.service.external_node = name;
    change.after.push_back(std::move(instance));
  }
  return std::optional(std::move(change));
}

}  // namespace bellwether::catalog

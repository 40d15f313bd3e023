// The problems of registered services.
#include "api/consul/member_health.hpp"
#include "api/problems/rules.hpp"

namespace bellwether::problems {
namespace {

struct Instances {
  std::uint64_t all = 0;
  std::uint64_t critical = 0;
  std::string first_id;
  NodeId first_member = nobody;
  std::string first_output;
};

// Maintenance is intended, and a new check is critical only because it has not run yet.
bool is_excused(const catalog::Instance& instance) {
  for (std::size_t at = 0; at < instance.states.size(); ++at) {
    const catalog::Check& check = instance.service.checks[at];
    if (check.kind == catalog::Check::Kind::maintenance) return true;
    if (check.is_run_by_members() && instance.states[at].finding.output.empty()) return true;
  }
  return false;
}

}  // namespace

void check_services(const state::Store& store, const consul::Nodes& nodes, Report& report) {
  constexpr std::size_t shown_bytes = 200;
  if (!report.query().topic.empty() || !report.query().group.empty()) return;
  const consul::MemberHealth health(store, nodes, true);
  const catalog::NodeRecords node_records(store, true);
  std::map<std::string, Instances> services;
  std::map<std::string, std::size_t> uses_of_id;
  KeyRange all = catalog::range_of_all();
  catalog::take_instances(store, all, [&](const catalog::Instance& instance) {
    ++uses_of_id[instance.service.id];
    if (instance.service.name.empty() || is_excused(instance) || is_excused(node_records.of(instance.member)))
      return true;
    Instances& instances = services[instance.service.name];
    ++instances.all;
    if (health.of(instance) != catalog::Health::critical || instances.critical++ > 0) return true;
    instances.first_id = instance.service.id;
    instances.first_member = instance.member;
    const std::vector<std::string> outputs = health.problems_of(instance);
    if (!outputs.empty() && service::may_see_outputs(report.query().grant))
      instances.first_output = outputs.front().substr(0, shown_bytes);
    return true;
  });
  for (const auto& [name, instances] : services) {
    if (instances.critical == 0) continue;
    const MemberStatus* owner = nodes.find(instances.first_member);
    // Members may use the same id. The command would then remove the instance of whichever member is asked.
    const bool has_command = owner != nullptr && uses_of_id.at(instances.first_id) == 1;
    report.add({.kind = Kind::critical_service,
                .is_critical = instances.critical == instances.all,
                .summary = "the service " + name + " is critical in " + std::to_string(instances.critical) +
                           " of " + plural(instances.all, "instance") +
                           (instances.first_output.empty() ? "" : ": " + instances.first_output),
                .advice = "Repair the instance " + instances.first_id +
                          (owner != nullptr ? " of the member at " + owner->address : "") +
                          ". If it is gone for good" +
                          (has_command ? ":" : ", deregister it where it was registered."),
                .command = has_command ? command_on("deregister", instances.first_id, "--force") : "",
                .service = name});
  }
}

}  // namespace bellwether::problems

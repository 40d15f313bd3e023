// The problems of registered services.
#include <algorithm>
#include <utility>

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

// Returns true if the check is critical only because it is new. A finding has a session or a revision of its own.
bool is_pending(const catalog::Instance& instance, std::size_t at, const History& history, Time now) {
  const catalog::Check& check = instance.service.checks[at];
  const catalog::CheckState& state = instance.states[at];
  if (check.is_run_by_members()) return state.finding.output.empty();
  if (check.kind != catalog::Check::Kind::ttl || state.session != SessionId{} ||
      state.modified != instance.modified)
    return false;
  const auto seen = history.registrations.find(instance.modified);
  return seen == history.registrations.end() ||
         std::cmp_less(time_between(seen->second, now).count(), check.every_ms);
}

// Maintenance is intended. A new check excuses an instance unless another check has failed.
bool is_excused(const catalog::Instance& instance, const History& history, Time now) {
  bool has_pending = false;
  bool has_failed = false;
  for (std::size_t at = 0; at < instance.states.size(); ++at) {
    if (instance.service.checks[at].kind == catalog::Check::Kind::maintenance) return true;
    if (instance.states[at].finding.health != catalog::Health::critical) continue;
    (is_pending(instance, at, history, now) ? has_pending : has_failed) = true;
  }
  return has_pending && !has_failed;
}

}  // namespace

void follow_services(const state::Store& store, const History& before, Time now, History& next) {
  KeyRange all = catalog::range_of_all();
  catalog::take_instances(store, all, [&](const catalog::Instance& instance) {
    if (std::ranges::count(instance.service.checks, catalog::Check::Kind::ttl, &catalog::Check::kind) == 0)
      return true;
    const auto seen = before.registrations.find(instance.modified);
    next.registrations[instance.modified] = seen == before.registrations.end() ? now : seen->second;
    return true;
  });
}

void check_services(const state::Store& store, const consul::Nodes& nodes, const History& history, Time now,
                    Report& report) {
  constexpr std::size_t shown_bytes = 200;
  if (!report.query().topic.empty() || !report.query().group.empty()) return;
  const consul::MemberHealth health(store, nodes, true);
  const catalog::NodeRecords node_records(store, true);
  std::map<std::string, Instances> services;
  std::map<std::string, std::size_t> uses_of_id;
  KeyRange all = catalog::range_of_all();
  catalog::take_instances(store, all, [&](const catalog::Instance& instance) {
    ++uses_of_id[instance.service.id];
    if (instance.service.name.empty() || is_excused(instance, history, now) ||
        is_excused(node_records.of(instance.member), history, now))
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
                          (has_command ? ", delete its registration and its checks:"
                                       : ", deregister it where it was registered."),
                .command = has_command ? command_on("deregister", instances.first_id, "--force") : "",
                .service = name,
                .inspect = command_on("services", name)});
  }
}

}  // namespace bellwether::problems

// The problems of registered services, and of the hosts of agents.
#include <algorithm>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "api/catalog/hosts.hpp"
#include "api/consul/member_health.hpp"
#include "api/problems/rules.hpp"
#include "base/printable.hpp"

namespace bellwether::problems {
namespace {

// More critical hosts than this probably have one cause, and make one problem.
constexpr std::size_t hosts_listed_max = 5;
// No host can have this name.
constexpr const char* many_hosts = "(many)";

struct Instances {
  std::uint64_t all = 0;
  std::uint64_t critical = 0;
  std::string first_id;
  NodeId first_member = nobody;
  std::string first_output;
  // The first critical instance is on this host.
  std::string first_host;
  // This list has the host of each instance that is on a critical one. Those instances do not count as `critical`.
  std::vector<NodeId> stranded;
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

// An agent's checks are stored as external ones, with their kind as the type (AG9).
bool is_maintenance(const catalog::Check& check) {
  return check.kind == catalog::Check::Kind::maintenance || check.external_type == "maintenance";
}

// Maintenance is intended. A new check excuses an instance unless another check has failed.
bool is_excused(const catalog::Instance& instance, const History& history, Time now) {
  bool has_pending = false;
  bool has_failed = false;
  for (std::size_t at = 0; at < instance.states.size(); ++at) {
    if (is_maintenance(instance.service.checks[at])) return true;
    if (instance.states[at].finding.health != catalog::Health::critical) continue;
    (is_pending(instance, at, history, now) ? has_pending : has_failed) = true;
  }
  return has_pending && !has_failed;
}

bool is_critical_host(const catalog::Instance& record) {
  const auto at = record.place_of_host_check();
  return at && record.states[*at].finding.health == catalog::Health::critical;
}

Problem problem_of_host(const state::Store& store, const catalog::Host& host, bool is_critical) {
  return {.kind = Kind::critical_host,
          .is_critical = is_critical,
          .summary = "the host " + host.name + " at " + host.address + " is critical with its " +
                     plural(catalog::count_services_at_external_node(store, host.id), "service") +
                     ", because its agent does not reach the cluster",
          .advice =
              "Start its agent, or ask the agent's /readyz for the cause. If the host is gone for good, "
              "delete it and its services from the catalog:",
          .command = command_on("hosts", host.name, "--remove"),
          .inspect = command_on("hosts", host.name),
          .subject = host.name};
}

// The agent removes the former name itself, unless its token or its state file did not allow that.
Problem problem_of_renamed(const state::Store& store, const catalog::Host& host, const std::string& living,
                           bool is_critical) {
  Problem problem = problem_of_host(store, host, is_critical);
  problem.advice =
      "The living host " + living +
      " has the same address. If that is the new name of this host, delete the former one from the catalog:";
  return problem;
}

Problem problem_of_rival(const catalog::Host& host, const std::string& rival) {
  return {.kind = Kind::critical_host,
          .summary = "the agent at " + printable(rival) + " is refused, because the agent at " +
                     host.address + " uses the name " + host.name,
          .advice =
              "The services of the refused agent are not in the catalog. Give one of the two another "
              "--node-name.",
          .inspect = command_on("hosts", host.name),
          .subject = host.name};
}

Problem problem_of_hosts(const std::vector<catalog::Host>& critical, std::size_t all) {
  std::string names;
  for (std::size_t at = 0; at < hosts_listed_max; ++at) names += critical[at].name + ", ";
  return {.kind = Kind::critical_host,
          .is_critical = true,
          .summary = std::to_string(critical.size()) + " of " + plural(all, "host") +
                     " are critical with their services: " + names + "and " +
                     std::to_string(critical.size() - hosts_listed_max) + " more",
          .advice =
              "Look for a common cause, such as the network, or an expired or revoked token. An agent's "
              "/readyz names it. bellwetherctl hosts NAME --remove deletes a host that is gone for good.",
          .inspect = "bellwetherctl hosts",
          .subject = many_hosts};
}

// The `needed` hosts have left a service without any instance. Their problems are critical, and so precede the service's.
void check_hosts(const state::Store& store, const catalog::NodeRecords& records,
                 const std::set<NodeId>& needed, const History& history, Time now, Report& report) {
  std::size_t all = 0;
  std::vector<catalog::Host> critical;
  std::map<std::string, std::string> living_by_address;
  std::size_t rivals = 0;
  catalog::visit_hosts(store, [&](const catalog::Host& host) {
    ++all;
    if (host.is_alive()) living_by_address.emplace(host.address, host.name);
    if (const std::string rival = catalog::rival_of(store, host);
        !rival.empty() && rivals++ < hosts_listed_max)
      report.add(problem_of_rival(host, rival));
    if (host.is_alive() || is_excused(records.of(host.id), history, now)) return;
    // The report only notes what a silence hides.
    if (report.is_silenced(Kind::critical_host, host.name, {}))
      return report.add(problem_of_host(store, host, false));
    critical.push_back(host);
  });
  std::ranges::sort(critical, {}, &catalog::Host::name);
  if (critical.size() > hosts_listed_max) return report.add(problem_of_hosts(critical, all));
  for (const catalog::Host& host : critical) {
    const auto living = living_by_address.find(host.address);
    report.add(living == living_by_address.end()
                   ? problem_of_host(store, host, needed.contains(host.id))
                   : problem_of_renamed(store, host, living->second, needed.contains(host.id)));
  }
}

// A failed host has a problem of its own. Its services are named only if they have no instance elsewhere.
Problem problem_of_stranded(const std::string& name) {
  return {.kind = Kind::critical_service,
          .is_critical = true,
          .summary = "the service " + name + " runs only on critical hosts",
          .advice = "Bring one of those hosts back, or start the service on another.",
          .service = name,
          .inspect = command_on("services", name)};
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
    const catalog::Instance& node = node_records.of(instance.member);
    if (is_critical_host(node)) {
      instances.stranded.push_back(instance.member);
      return true;
    }
    if (health.of(instance) != catalog::Health::critical || instances.critical++ > 0) return true;
    instances.first_id = instance.service.id;
    instances.first_member = instance.member;
    if (node.place_of_host_check()) instances.first_host = node.service.external_node;
    const std::vector<std::string> outputs = health.problems_of(instance);
    if (!outputs.empty() && service::may_see_outputs(report.query().grant))
      instances.first_output = outputs.front().substr(0, shown_bytes);
    return true;
  });
  std::set<NodeId> needed_hosts;
  for (const auto& [name, instances] : services) {
    if (instances.stranded.size() == instances.all) {
      report.add(problem_of_stranded(name));
      needed_hosts.insert(instances.stranded.begin(), instances.stranded.end());
    }
    if (instances.critical == 0) continue;
    const std::uint64_t failing = instances.critical + instances.stranded.size();
    const MemberStatus* owner = nodes.find(instances.first_member);
    // Members may use the same id. The command would then remove the instance of whichever member is asked.
    const bool has_command = owner != nullptr && uses_of_id.at(instances.first_id) == 1;
    report.add({.kind = Kind::critical_service,
                .is_critical = failing == instances.all,
                .summary = "the service " + name + " is critical in " + std::to_string(failing) + " of " +
                           plural(instances.all, "instance") +
                           (instances.first_output.empty() ? "" : ": " + instances.first_output),
                .advice = "Repair the instance " + instances.first_id +
                          (owner != nullptr ? " of the member at " + owner->address : "") +
                          (instances.first_host.empty() ? "" : " on the host " + instances.first_host) +
                          ". If it is gone for good" +
                          (has_command ? ", delete its registration and its checks:"
                                       : ", deregister it where it was registered."),
                .command = has_command ? command_on("deregister", instances.first_id, "--force") : "",
                .service = name,
                .inspect = command_on("services", name)});
  }
  check_hosts(store, node_records, needed_hosts, history, now, report);
}

}  // namespace bellwether::problems

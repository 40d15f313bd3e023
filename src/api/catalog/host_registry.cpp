// The calls of the Registry that agents use (docs/internals/agent.md, AG9).
#include <utility>

#include "api/catalog/hosts.hpp"
#include "api/catalog/registry.hpp"
#include "protocol/error_answer.hpp"
#include "state/tables.hpp"

namespace bellwether::catalog {
namespace {

// An older leader would not end the sessions of a failed host. The releases that know this level also know hosts.
constexpr std::uint32_t level_with_hosts = state::jobs_level;
// Only another writer that keeps changing the host can use up so many steps.
constexpr std::size_t host_steps_max = 1'000;
constexpr std::size_t measured_services_max = 64;

}  // namespace

void Registry::look_up_host(const std::string& name, const std::string& address,
                            const service::GrantPtr& grant, Done failed, OnHost use) {
  const NodeId node = external_id_of(name);
  auto go_on = [address, failed = std::move(failed), use = std::move(use)](const auto& host) {
    if (!host) return failed(tl::unexpected(host.error()));
    if (auto taken = *host ? refuse_other_address(**host, address) : std::nullopt)
      return failed(tl::unexpected(*std::move(taken)));
    use(*host);
  };
  service_.store()->ask(
      service::StoreService::Freshness::latest, grant, service::OfHost{name},
      [node](const state::Store& store) { return size_of(store, range_of_node(node)); },
      [node](const state::Store& store) { return find_host(store, node); }, std::move(go_on));
}

void Registry::announce_host(HostState state, Cost size, const service::GrantPtr& grant, Done done) {
  if (auto denial = service::refuse(grant, service::OfHost{state.name}))
    return done(tl::unexpected(*std::move(denial)));
  if (const auto outdated = service_.store()->member_below(level_with_hosts)) {
    return done(tl::unexpected(
        refusal(ErrorCode::version,
                "node " + std::to_string(number(*outdated)) + " runs an older release, without agents",
                "upgrade all members first")));
  }
  auto pass = [this, name = state.name, address = state.address, done](const auto& is_equal) {
    if (!is_equal) return done(is_equal);
    look_up_host(name, address, service::own_work, done, [this, done](const std::optional<Host>& host) {
      host ? revive_host(*host, done) : done(false);
    });
  };
  service_.workers().run(
      size, [state = std::move(state)]() mutable { return instances_of(std::move(state)); },
      [this, size, pass = std::move(pass)](std::vector<Instance> wanted) {
        store_host(std::move(wanted), size, pass);
      });
}

void Registry::store_host(std::vector<Instance> instances, Cost size, Done done) {
  const auto wanted = std::make_shared<std::vector<Instance>>(std::move(instances));
  const NodeId node = wanted->front().member;
  Task task;
  task.places = [node](const state::Store& store) { return places_of_host(store, node); };
  task.plan = [wanted](const state::Store& store, std::vector<Instance> found) {
    return plan_host(store, std::move(found), *wanted);
  };
  task.brought = size;
  task.has_many_places = [node](const state::Store& store) {
    return count_services_at_external_node(store, node) > measured_services_max;
  };
  // Freeing a large host takes milliseconds, too.
  auto finish = [this, wanted, size, done = std::move(done)](const auto& is_equal) {
    service_.workers().run(
        size, [wanted] { return std::exchange(*wanted, {}).size(); }, [](std::size_t /*count*/) {});
    done(is_equal);
  };
  change_until_equal(std::make_shared<const Task>(std::move(task)), std::move(finish), host_steps_max);
}

void Registry::change_until_equal(const std::shared_ptr<const Task>& task, Done done,
                                  std::size_t steps_left) {
  if (steps_left == 0)
    return done(
        tl::unexpected(refusal(ErrorCode::busy, "other clients keep changing this host", "try again soon")));
  auto go_on = [this, task, done = std::move(done), steps_left](const auto& has_changed) {
    if (!has_changed || !*has_changed) return done(has_changed);
    change_until_equal(task, done, steps_left - 1);
  };
  attempt(task, std::move(go_on), tries_max);
}

void Registry::revive_host(const Host& host, Done done) {
  auto write = [this, host, done = std::move(done)](const auto& session) {
    if (!session) return done(tl::unexpected(session.error()));
    if (*session == host.session) return done(true);
    auto check = std::make_shared<const Check>(host_check(host.address));
    write_state({{}, host.id, {}}, std::move(check),
                {.finding = {Health::passing, "Agent alive and reachable"}, .session = *session}, done);
  };
  keep_session(host.session, host_ttl_ms, std::move(write));
}

void Registry::renew_host(const std::string& name, const std::string& address, const service::GrantPtr& grant,
                          Done done) {
  OnHost renew = [this, done](const std::optional<Host>& host) {
    if (!host || !host->is_alive()) return done(false);
    service_.store()->renew(host->session, service::own_work, done);
  };
  look_up_host(name, address, grant, std::move(done), std::move(renew));
}

void Registry::remove_host(const std::string& name, const std::string& address,
                           const service::GrantPtr& grant, Done done) {
  OnHost remove = [this, done](const std::optional<Host>& host) {
    host ? remove_external_node(host->id, service::own_work, done) : done(false);
  };
  look_up_host(name, address, grant, std::move(done), std::move(remove));
}

}  // namespace bellwether::catalog

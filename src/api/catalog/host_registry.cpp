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

bool has_many_services(const state::Store& store, NodeId node) {
  return count_services_at_external_node(store, node) > measured_services_max;
}

Registry::Done with_fingerprint(std::shared_ptr<const std::uint64_t> fingerprint,
                                Registry::OnFingerprint done) {
  return [fingerprint = std::move(fingerprint), done = std::move(done)](const auto& is_alive) {
    done(is_alive.map([&](bool lives) { return lives ? std::optional(*fingerprint) : std::nullopt; }));
  };
}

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

void Registry::announce_host(HostState state, Cost size, const service::GrantPtr& grant, OnFingerprint done) {
  if (auto denial = service::refuse(grant, service::OfHost{state.name}))
    return done(tl::unexpected(*std::move(denial)));
  if (const auto outdated = service_.store()->member_below(level_with_hosts)) {
    return done(tl::unexpected(
        refusal(ErrorCode::version,
                "node " + std::to_string(number(*outdated)) + " runs an older release, without agents",
                "upgrade all members first")));
  }
  const auto fingerprint = std::make_shared<std::uint64_t>();
  auto pass = [this, name = state.name, address = state.address,
               tell = with_fingerprint(fingerprint, std::move(done))](const auto& is_equal) {
    if (!is_equal) return tell(is_equal);
    look_up_host(name, address, service::own_work, tell, [this, tell](const std::optional<Host>& host) {
      host ? revive_host(*host, tell) : tell(false);
    });
  };
  service_.workers().run(
      size, [state = std::move(state)]() mutable { return instances_of(std::move(state)); },
      [this, size, fingerprint, pass = std::move(pass)](std::vector<Instance> wanted) {
        store_host(std::move(wanted), size, fingerprint, pass);
      });
}

void Registry::store_host(std::vector<Instance> instances, Cost size,
                          const std::shared_ptr<std::uint64_t>& fingerprint, Done done) {
  const auto wanted = std::make_shared<std::vector<Instance>>(std::move(instances));
  const NodeId node = wanted->front().member;
  Task task;
  task.places = [node](const state::Store& store) { return places_of_host(store, node); };
  task.brought = size;
  task.has_many_places = [node](const state::Store& store) { return has_many_services(store, node); };
  Task in_full_store = task;
  task.plan = [wanted, node, fingerprint](const state::Store& store, std::vector<Instance> found) {
    *fingerprint = fingerprint_of_host(store, node);
    return plan_host(store, std::move(found), *wanted);
  };
  in_full_store.plan = [wanted](const state::Store& /*store*/, std::vector<Instance> found) {
    return plan_host_in_full_store(std::move(found), *wanted);
  };
  // Freeing a large host takes milliseconds, too.
  auto finish = [this, wanted, size, done = std::move(done)](const auto& is_equal) {
    service_.workers().run(
        size, [wanted] { return std::exchange(*wanted, {}).size(); }, [](std::size_t /*count*/) {});
    done(is_equal);
  };
  auto fall_back = [this, removals = std::make_shared<const Task>(std::move(in_full_store)),
                    finish = std::move(finish)](const tl::expected<bool, ErrorAnswer>& is_equal) {
    if (is_equal || is_equal.error().code != ErrorCode::store_full) return finish(is_equal);
    change_until_equal(
        removals, [finish, is_equal](const auto& /*removed*/) { finish(is_equal); }, host_steps_max);
  };
  change_until_equal(std::make_shared<const Task>(std::move(task)), std::move(fall_back), host_steps_max);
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
                          OnFingerprint done) {
  const auto fingerprint = std::make_shared<std::uint64_t>();
  const Done tell = with_fingerprint(fingerprint, std::move(done));
  OnHost renew = [this, fingerprint, tell](const std::optional<Host>& host) {
    if (!host || !host->is_alive()) return tell(false);
    const NodeId node = host->id;
    service_.store()->ask(
        service::StoreService::Freshness::present, service::own_work, access::Right::token,
        [node](const state::Store& store) {
          return Cost{.records = 1 + checks_max * count_services_at_external_node(store, node)};
        },
        [node](const state::Store& store) { return fingerprint_of_host(store, node); },
        [this, session = host->session, fingerprint, tell](const auto& present) {
          *fingerprint = present.value_or(0);
          service_.store()->renew(session, service::own_work, tell);
        });
  };
  look_up_host(name, address, grant, tell, std::move(renew));
}

void Registry::remove_host(const std::string& name, const std::string& address,
                           const service::GrantPtr& grant, Done done) {
  OnHost remove = [this, done](const std::optional<Host>& host) {
    host ? remove_external_node(host->id, service::own_work, done) : done(false);
  };
  look_up_host(name, address, grant, std::move(done), std::move(remove));
}

}  // namespace bellwether::catalog

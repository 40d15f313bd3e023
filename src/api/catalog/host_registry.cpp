// The calls of the Registry that agents use (docs/internals/agent.md, AG9).
#include <utility>

#include "api/catalog/hosts.hpp"
#include "api/catalog/registry.hpp"
#include "api/catalog/silent_members.hpp"
#include "protocol/error_answer.hpp"

namespace bellwether::catalog {
namespace {

// Only another writer that keeps changing the host can use up so many steps.
constexpr std::size_t host_steps_max = 1'000;
constexpr std::size_t measured_services_max = 64;

bool has_many_services(const state::Store& store, NodeId node) {
  return count_services_at_external_node(store, node) > measured_services_max;
}

Registry::Done with_fingerprint(std::shared_ptr<const std::uint64_t> fingerprint,
                                Registry::OnFingerprint done) {
  return [fingerprint = std::move(fingerprint), done = std::move(done)](const auto& is_alive) {
    done(is_alive.transform([&](bool lives) { return lives ? std::optional(*fingerprint) : std::nullopt; }));
  };
}

}  // namespace

void Registry::look_up_host(const std::string& name, const std::string& address,
                            const service::GrantPtr& grant, Done failed, OnHost use) {
  const NodeId node = external_id_of(name);
  auto go_on = [address, failed = std::move(failed), use = std::move(use)](const auto& host) {
    if (!host) return failed(std::unexpected(host.error()));
    if (auto taken = *host ? refuse_other_address(**host, address) : std::nullopt)
      return failed(std::unexpected(*std::move(taken)));
    use(*host);
  };
  service_.store()->ask(
      service::StoreService::Freshness::latest, grant, service::OfHost{name},
      [node](const state::Store& store) { return size_of(store, range_of_node(node)); },
      [node](const state::Store& store) { return find_host(store, node); }, std::move(go_on));
}

void Registry::announce_host(HostState state, Cost size, const service::Actor& actor, OnFingerprint done) {
  if (auto denial = service::refuse(actor.grant, service::OfHost{state.name}))
    return done(std::unexpected(*std::move(denial)));
  const auto fingerprint = std::make_shared<std::uint64_t>();
  auto pass = [this, name = state.name, address = state.address,
               tell = noting_rival(state.name, state.address,
                                   with_fingerprint(fingerprint, std::move(done)))](const auto& is_equal) {
    if (!is_equal) return tell(is_equal);
    look_up_host(name, address, service::own_work, tell, [this, tell](const std::optional<Host>& host) {
      host ? revive_host(*host, tell) : tell(false);
    });
  };
  auto store = [this, former_address = state.former_address, size, actor, fingerprint,
                pass = std::move(pass)](std::vector<Instance> wanted) {
    store_host(std::move(wanted), former_address, size, actor, fingerprint, pass);
  };
  service_.workers().run(
      size, [state = std::move(state)]() mutable { return instances_of(std::move(state)); },
      std::move(store));
}

void Registry::store_host(std::vector<Instance> instances, const std::string& former_address, Cost size,
                          const service::Actor& actor, const std::shared_ptr<std::uint64_t>& fingerprint,
                          Done done) {
  const auto wanted = std::make_shared<std::vector<Instance>>(std::move(instances));
  const NodeId node = wanted->front().member;
  Task task;
  task.actor = actor;
  task.permission = Permission::host;
  task.places = [node](const state::Store& store) { return places_of_host(store, node); };
  task.brought = size;
  task.has_many_places = [node](const state::Store& store) { return has_many_services(store, node); };
  Task in_full_store = task;
  task.plan = [wanted, former_address, node, fingerprint](const state::Store& store,
                                                          std::vector<Instance> found) {
    *fingerprint = fingerprint_of_host(store, node);
    return plan_host(store, std::move(found), *wanted, former_address);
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
                    finish = std::move(finish)](const std::expected<bool, ErrorAnswer>& is_equal) {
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
        std::unexpected(refusal(ErrorCode::busy, "other clients keep changing this host", "try again soon")));
  auto go_on = [this, task, done = std::move(done), steps_left](const auto& has_changed) {
    if (!has_changed || !*has_changed) return done(has_changed);
    change_until_equal(task, done, steps_left - 1);
  };
  attempt(task, std::move(go_on), tries_max);
}

void Registry::revive_host(const Host& host, Done done) {
  // An agent that has got the name at last is no rival any more.
  const state::Store store = service_.store()->snapshot();
  const KeyRecord* rival = store.keys().present(key_of_rival(host.id));
  if (rival != nullptr && rival->value == host.address)
    service_.store()->run(command::End{rival->holder}, service::own_work, [](const auto&) {});
  auto write = [this, host, done = std::move(done)](const auto& session) {
    if (!session) return done(std::unexpected(session.error()));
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

void Registry::remove_host(const std::string& name, const std::string& address, const service::Actor& actor,
                           Done done) {
  OnHost remove = [this, actor, done](const std::optional<Host>& host) {
    if (!host) return done(false);
    remove_node(host->id, actor, Permission::host, done);
  };
  look_up_host(name, address, actor.grant, std::move(done), std::move(remove));
}

void Registry::end_sessions_of_host(const std::string& name, const std::string& address,
                                    const service::GrantPtr& grant, Done done) {
  OnHost end = [this, node = external_id_of(name), done](const std::optional<Host>& /*host*/) {
    end_bound_sessions(node, done);
  };
  look_up_host(name, address, grant, noting_rival(name, address, std::move(done)), std::move(end));
}

// Each step ends a few sessions, and the last one finds none.
void Registry::end_bound_sessions(NodeId host, Done done) {
  auto look = [host](const state::Store& store) {
    std::vector<SessionId> bound;
    store.sessions().visit_sessions([&](const Session& session) {
      if (session.node == host && ends_with_its_node(session) && bound.size() < Chores::of_a_kind_max)
        bound.push_back(session.id);
    });
    return bound;
  };
  auto end = [this, host, done = std::move(done)](const auto& bound) {
    if (!bound) return done(std::unexpected(bound.error()));
    if (bound->empty()) return done(true);
    struct Step {
      std::size_t in_flight = 0;
      std::optional<ErrorAnswer> error = {};
    };
    const auto step = std::make_shared<Step>(Step{bound->size()});
    for (const SessionId& session : *bound) {
      service_.store()->run(command::End{session}, service::own_work,
                            [this, host, done, step](const auto& outcome) {
                              if (!outcome) step->error = outcome.error();
                              if (--step->in_flight > 0) return;
                              if (step->error) return done(std::unexpected(*step->error));
                              end_bound_sessions(host, done);
                            });
    }
  };
  service_.store()->ask(
      service::StoreService::Freshness::latest, service::own_work, access::Right::token,
      [](const state::Store& store) { return Cost{.records = store.sessions().size()}; }, std::move(look),
      std::move(end));
}

Registry::Done Registry::noting_rival(const std::string& name, const std::string& address, Done done) {
  return [this, host = external_id_of(name), address, done = std::move(done)](const auto& result) {
    if (!result && result.error().code == ErrorCode::id_in_use) note_rival(host, address);
    done(result);
  };
}

// The refused agent retries every few seconds, and so renews the session that holds the record. The record is
// only a hint for operators, so a failure to write it is ignored.
void Registry::note_rival(NodeId host, const std::string& address) {
  const state::Store store = service_.store()->snapshot();
  const std::string key = key_of_rival(host);
  const KeyRecord* known = store.keys().present(key);
  if (known != nullptr && known->value != address) return;
  const SessionId holder = known == nullptr ? no_session : known->holder;
  keep_session(holder, host_ttl_ms, [this, key, address, holder](const auto& session) {
    if (!session || *session == holder) return;
    service_.store()->run(command::Transaction{{command::Acquire{key, address, 0, *session}}},
                          service::own_work, [](const auto&) {});
  });
}

}  // namespace bellwether::catalog

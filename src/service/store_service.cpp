#include "service/store_service.hpp"

#include <algorithm>
#include <span>
#include <string>

#include "service/key_shares.hpp"

namespace bellwether::service {

void StoreService::read_for(const GrantPtr& grant, const Need& need, Freshness freshness, OnStore done) {
  if (auto refusal = refuse(grant, need)) return done(std::unexpected(*std::move(refusal)));
  read(freshness, std::move(done));
}

// The owner of a session never changes, so this member's own store is enough unless it lacks one of the
// sessions.
void StoreService::check_ownership(Freshness freshness, const GrantPtr& grant,
                                   const std::vector<SessionId>& used, const Requester& requester,
                                   OnChecked done) {
  struct Ownership {
    bool is_sure = false;
    std::optional<ErrorAnswer> refusal;
  };
  auto size = [grant, used](const state::Store& store) {
    return cost_of_use(*grant, store.sessions(), used);
  };
  auto look = [grant, used, freshness](const state::Store& store) {
    const auto is_known = [&](const SessionId& id) { return store.sessions().find(id) != nullptr; };
    return Ownership{freshness == Freshness::latest || std::ranges::all_of(used, is_known),
                     refuse_use(*grant, store.sessions(), used)};
  };
  auto tell = [this, grant, used, requester, done = std::move(done)](const auto& ownership) {
    if (!ownership) return done(ownership.error());
    ownership->is_sure ? done(ownership->refusal)
                       : check_ownership(Freshness::latest, grant, used, requester, done);
  };
  ask(freshness, own_work, access::Right::token, std::move(size), std::move(look), std::move(tell),
      requester);
}

void StoreService::remove_group(std::string name, const GrantPtr& grant, OnOutcome done,
                                const TraceParent& trace) {
  read(Freshness::latest,
       [this, name = std::move(name), grant, trace, done = std::move(done)](const auto& store) {
         if (!store) return done(std::unexpected(store.error()));
         const auto refusal =
             refuse_partitions(grant, access::Right::view, partitions_read_by(store->readers().find(name)),
                               std::bind_front(&StoreService::topic_of, this));
         refusal ? done(std::unexpected(*refusal)) : run(command::DeleteGroup{name}, done, trace);
       });
}

void StoreService::configure_group(const command::ConfigureGroup& change, const GrantPtr& grant,
                                   OnOutcome done, const TraceParent& trace) {
  read(Freshness::latest, [this, name = std::string(change.group), edits = std::string(change.edits), grant,
                           trace, done = std::move(done)](const auto& store) {
    if (!store) return done(std::unexpected(store.error()));
    auto refusal =
        refuse_partitions(grant, access::Right::view, partitions_read_by(store->readers().find(name)),
                          std::bind_front(&StoreService::topic_of, this));
    const std::string_view configs = store->readers().configs_of(name);
    if (!refusal) refusal = refuse_group_configs(grant, configs, edits);
    if (refusal) return done(std::unexpected(*refusal));
    const std::string checked = with_checked_configs(*grant, configs, edits);
    run(command::ConfigureGroup{name, checked}, done, trace);
  });
}

void StoreService::run(const command::Command& command, const GrantPtr& grant, OnOutcome done,
                       const Requester& requester) {
  ++commands_received_;
  if (!grant) return run(command, std::move(done), requester.trace);
  if (auto refusal = refuse_command(grant, command)) return done(std::unexpected(*std::move(refusal)));
  if (const auto* open = std::get_if<command::Open>(&command)) {
    command::Open owned{open->session, grant->bearer()};
    owned.session.owner = grant->name();
    return run(owned, std::move(done), requester.trace);
  }
  if (const auto* removal = std::get_if<command::DeleteGroup>(&command))
    return remove_group(std::string(removal->group), grant, std::move(done), requester.trace);
  if (const auto* change = std::get_if<command::ConfigureGroup>(&command))
    return configure_group(*change, grant, std::move(done), requester.trace);
  if (auto refusal = refuse_partitions(grant, access::Right::view, partitions_named_by(command),
                                       std::bind_front(&StoreService::topic_of, this)))
    return done(std::unexpected(*std::move(refusal)));
  auto reserved = shares() == nullptr ? nullptr : shares()->reserve(grant.get(), command);
  if (!reserved) return done(std::unexpected(std::move(reserved.error())));
  done = holding(*std::move(reserved), std::move(done));
  const std::vector<SessionId> used = sessions_used(*grant, command);
  if (used.empty()) return run(command, std::move(done), requester.trace);
  // The command views the caller's strings, which may be gone when the store responds.
  const auto bytes = std::make_shared<std::string>();
  command::write(*bytes, command);
  auto go_on = [this, bytes, trace = requester.trace,
                done = std::move(done)](const std::optional<ErrorAnswer>& refusal) {
    const auto kept = refusal ? std::nullopt : command::read(std::as_bytes(std::span(*bytes)), 1);
    kept ? run(kept->front(), done, trace) : done(std::unexpected(refusal.value_or(ErrorAnswer())));
  };
  // Clients choose the ids of leases, so the id of an expired lease may belong to another name by now.
  const Freshness freshness = std::ranges::any_of(used, is_lease) ? Freshness::latest : Freshness::present;
  check_ownership(freshness, grant, used, requester, std::move(go_on));
}

// The owner may renew a session or lease with any token that can see it.
void StoreService::renew(const SessionId& session, const GrantPtr& grant, OnRenewed done,
                         const Requester& requester) {
  if (!grant) return renew(session, std::move(done));
  if (auto refusal = refuse(grant, Deed::see_sessions)) return done(std::unexpected(*std::move(refusal)));
  check_ownership(Freshness::present, grant, {session}, requester,
                  [this, session, done = std::move(done)](const std::optional<ErrorAnswer>& refusal) {
                    refusal ? done(std::unexpected(*refusal)) : renew(session, done);
                  });
}

void StoreService::ask_time_left(const SessionId& session, const GrantPtr& grant, OnTimeLeft done) {
  if (auto refusal = refuse(grant, Deed::see_sessions)) return done(std::unexpected(*std::move(refusal)));
  ask_time_left(session, std::move(done));
}

// Every token may watch the catalog and the sessions, because a watch by itself reveals nothing of them.
Subscription StoreService::watch(KeyRange range, const GrantPtr& grant, std::function<void()> changed) {
  const bool is_of_cluster = range.first < "\1" && !range.has("\1");
  if (!is_of_cluster && refuse(grant, &range)) return nullptr;
  return watch(std::move(range), std::move(changed));
}

}  // namespace bellwether::service

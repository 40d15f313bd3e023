#include "api/catalog/registry.hpp"

#include <algorithm>
#include <ranges>
#include <utility>

#include "api/catalog/change_rules.hpp"
#include "api/catalog/external.hpp"
#include "api/catalog/members.hpp"
#include "api/catalog/origin.hpp"
#include "base/random_name.hpp"
#include "protocol/command.hpp"
#include "protocol/error_answer.hpp"
#include "service/audit.hpp"
#include "state/tables.hpp"

namespace bellwether::catalog {
namespace {

using Freshness = service::StoreService::Freshness;
using service::Actor;
using service::Deed;
using service::own_work;

std::unexpected<ErrorAnswer> refused(ErrorCode code, std::string message, std::string hint) {
  return std::unexpected(refusal(code, std::move(message), std::move(hint)));
}

// Clients name a check by its id alone, so no two at one member have the same.
bool is_taken(const state::Store& store, const Instance& instance, const std::string& check_id) {
  return std::ranges::any_of(places_of_check(store, check_id), [&](const Place& place) {
    return place.member == instance.member && place.id != instance.service.id;
  });
}

// A check that `former` had already keeps its health. A new TTL check with a status comes with its session, or whoever watches
// would see it critical until its first report (SV4).
std::expected<void, ErrorAnswer> put_checks(Instance& instance, const Instance& former,
                                            const state::Store& store,
                                            const std::vector<Registry::NewCheck>& checks, NodeId self,
                                            std::vector<Session>& new_sessions) {
  for (const auto& [check, finding] : checks) {
    if (is_taken(store, instance, check.id))
      return refused(ErrorCode::refused, "another service has a check with the id " + check.id,
                     "give each check a CheckID of its own");
    CheckState state;
    const auto at = former.place_of_check(check.id);
    // The status of an external check is a part of its definition.
    if (at && former.service.checks[*at].kind == check.kind && check.kind != Check::Kind::external) {
      state = former.states[*at];
    } else if (finding) {
      state.finding = *finding;
      if (check.kind == Check::Kind::ttl)
        state.session = new_sessions.emplace_back(session_of_check(check.every_ms, self)).id;
    }
    instance.put_check(check, std::move(state));
    if (instance.states.size() > Registry::checks_max)
      return refused(ErrorCode::refused,
                     "a service has at most " + std::to_string(Registry::checks_max) + " checks",
                     "deregister those that are not needed");
  }
  return {};
}

// Returns true if a request at this member may mean the instance of another one. If this member has had such an
// instance, the request may be a retry that meant the former one. But a program behind a load balancer leaves former
// instances at all members (SV9).
bool may_mean(const state::Store& store, const Place& other, NodeId self, Origin origin) {
  if (!had_service(store, self, other.id)) return true;
  return origin != Origin::none && origin == stored_origin(store, other) &&
         store.keys().present(key_of_leaving(self, other.id)) == nullptr;
}

// Returns the place at this member, or else the only one in the cluster, or the only one from this origin.
std::vector<Place> chosen(const state::Store& store, std::vector<Place> places, NodeId self, Origin origin,
                          bool is_forced) {
  const auto here = std::ranges::find(places, self, &Place::member);
  if (here != places.end()) return {*here};
  if (places.size() > 1 && origin != Origin::none && !is_forced)
    std::erase_if(places, [&](const Place& place) { return stored_origin(store, place) != origin; });
  if (places.size() != 1 || (!is_forced && !may_mean(store, places.front(), self, origin))) places.clear();
  return places;
}

Cost size_at(const state::Store& store, const std::vector<Place>& places) {
  Cost cost;
  for (const Place& place : places) cost += size_of(store, range_of(place));
  return cost;
}

std::vector<Instance> instances_at(const state::Store& store, const std::vector<Place>& places) {
  std::vector<Instance> instances;
  for (const Place& place : places) {
    if (auto instance = find(store, place)) instances.push_back(*std::move(instance));
  }
  return instances;
}

Registry::Planned plan_to_add(const state::Store& store, std::vector<Instance> with_same_id,
                              const Members& members, const Service& service, Origin origin,
                              const std::vector<Registry::NewCheck>& checks, bool replaces_checks) {
  Change change;
  Instance next;
  next.member = members.self;
  next.service = service;
  next.origin = origin;
  std::vector<Instance> superseded;
  for (Instance& known : with_same_id) {
    if (!replaces(next, known, members)) {
      if (std::ranges::count(known.service.also_at, members.self) > 0) superseded.push_back(std::move(known));
      continue;
    }
    inherit_members(next, known, members);
    for (std::size_t i = 0; i < known.states.size(); ++i)
      next.put_check(known.service.checks[i], known.states[i]);
    change.before.push_back(std::move(known));
  }
  if (change.before.empty() && count_services(store) >= Registry::services_max)
    return refused(ErrorCode::busy,
                   "there are " + std::to_string(Registry::services_max) + " services already",
                   "deregister those that are gone");
  const Instance former = next;
  // A program cannot replace the checks that an agent's files give its service.
  for (std::size_t i = next.states.size(); replaces_checks && i-- > 0;) {
    if (next.service.checks[i].source != Source::file) next.remove_check(i);
  }
  if (auto put = put_checks(next, former, store, checks, members.self, change.new_sessions); !put)
    return std::unexpected(put.error());
  change.after.push_back(std::move(next));
  // This member has another instance with the id now, so it no longer stands for the one that it has received
  // before.
  for (Instance& other : superseded) {
    change.before.push_back(other);
    std::erase(other.service.also_at, members.self);
    change.after.push_back(std::move(other));
  }
  return std::optional(std::move(change));
}

// Returns the instance without what the files have defined. `former_checks` is null unless they have had this
// service.
Instance without_files(Instance instance, const std::vector<std::string>* former_checks) {
  for (std::size_t i = instance.states.size(); i-- > 0;) {
    const Check& check = instance.service.checks[i];
    const bool was_listed = former_checks != nullptr && std::ranges::count(*former_checks, check.id) > 0;
    if (check.source == Source::file || (check.source == Source::unknown && was_listed))
      instance.remove_check(i);
  }
  const Source source = instance.service.source;
  if (source == Source::unknown && former_checks != nullptr) instance.service.source = Source::file;
  return instance;
}

Registry::Planned plan_to_redefine(std::vector<Instance> found, NodeId self,
                                   const std::vector<Registry::Definition>& wanted,
                                   const Registry::CheckIds& former) {
  std::map<std::string, const Instance*> known;
  std::map<std::string, Instance> kept;
  for (const Instance& instance : found) {
    const auto listed = former.find(instance.service.id);
    known[instance.service.id] = &instance;
    kept[instance.service.id] = without_files(instance, listed == former.end() ? nullptr : &listed->second);
  }
  Change change;
  for (const auto& [service, checks] : wanted) {
    const Instance rest = std::move(kept[service.id]);
    kept.erase(service.id);
    const bool is_of_program = known.contains(service.id) && rest.service.source != Source::file;
    const bool adds_to_service = service.name.empty() && !service.id.empty();
    if (adds_to_service && !is_of_program) continue;
    Instance& next = change.after.emplace_back();
    next.member = self;
    next.service = adds_to_service ? rest.service : service;
    next.service.checks.clear();
    const Instance& before = known.contains(service.id) ? *known.at(service.id) : rest;
    // The empty store lets a check move from one service to another.
    if (auto put = put_checks(next, before, state::Store(), checks, self, change.new_sessions); !put)
      return std::unexpected(put.error());
    for (std::size_t i = 0; i < rest.states.size(); ++i) {
      if (!next.place_of_check(rest.service.checks[i].id))
        next.put_check(rest.service.checks[i], rest.states[i]);
    }
  }
  for (auto& [id, rest] : kept) {
    const bool is_empty_host = id.empty() && rest.states.empty();
    if (rest.service.source != Source::file && !is_empty_host) change.after.push_back(std::move(rest));
  }
  if (found.empty() && change.after.empty()) return std::nullopt;
  change.before = std::move(found);
  return std::optional(std::move(change));
}

// If no member can take the instance, it forgets them all, and then shares the fate of its own member (SV6).
Registry::Planned plan_to_hand_over(const state::Store& store, std::vector<Instance> found,
                                    const std::set<NodeId>& members) {
  if (found.empty()) return std::nullopt;
  Instance next = found.front();
  std::vector<NodeId>& others = next.service.also_at;
  std::erase_if(others, [&](NodeId member) {
    const auto is_taken_there = [&](const Check& check) {
      return std::ranges::count(places_of_check(store, check.id), member, &Place::member) > 0;
    };
    return !members.contains(member) || has_service(store, member, next.service.id) ||
           std::ranges::any_of(next.service.checks, is_taken_there);
  });
  if (!others.empty()) {
    next.member = others.back();
    others.pop_back();
  }
  return Change{std::move(found), {std::move(next)}};
}

Registry::Planned plan_to_remove(const state::Store&, std::vector<Instance> found) {
  if (found.empty()) return std::nullopt;
  return Change{std::move(found), {}};
}

Source source_of_calls(NodeId self) { return self == own_host_id ? Source::program : Source::unknown; }

std::vector<Place> as_list(const std::optional<Place>& place) {
  return place ? std::vector{*place} : std::vector<Place>();
}

// A report on a TTL check needs to know this much of the store.
struct Reported {
  Place place;
  std::shared_ptr<const Check> check;
  CheckState state;
  // A check that was registered anew with another TTL needs another session.
  bool has_fitting_session = false;
  std::optional<ErrorAnswer> denial = {};
};

std::optional<Reported> reported_in(const state::Store& store, std::vector<Instance> found,
                                    const std::string& check_id) {
  const auto at = found.empty() ? std::nullopt : found.front().place_of_check(check_id);
  if (!at) return std::nullopt;
  Instance& instance = found.front();
  auto check = std::make_shared<const Check>(std::move(instance.service.checks[*at]));
  if (check->kind != Check::Kind::ttl) return std::nullopt;
  const Session* session = store.sessions().find(instance.states[*at].session);
  const bool fits = session != nullptr && session->ttl_ms == check->every_ms;
  return Reported{instance.place(), std::move(check), std::move(instance.states[*at]), fits};
}

}  // namespace

Session session_of_check(std::uint64_t ttl_ms, NodeId self) {
  Session session;
  session.id = session_id_of(random_number(), random_number());
  session.name = check_session_name;
  session.ttl_ms = ttl_ms;
  session.deletes_keys = true;
  session.has_health_check = false;
  session.node = self;
  return session;
}

void Registry::change(Task task, Done done) {
  attempt(std::make_shared<const Task>(std::move(task)), std::move(done), tries_max);
}

void Registry::attempt(const std::shared_ptr<const Task>& task, Done done, int tries) {
  struct Decision {
    // The edit is null if what should be changed is not there.
    std::shared_ptr<const Edit> edit;
    std::string audit = {};
  };
  using Edited = std::expected<Decision, ErrorAnswer>;
  const service::GrantPtr& grant = task->permission == Permission::host ? own_work : task->actor.grant;
  auto size = [task, grant](const state::Store& store) {
    if (task->has_many_places && task->has_many_places(store)) return Cost{.records = services_max};
    const std::vector<Place> places = task->places(store);
    return size_at(store, places) + cost_of_check(grant, store, places) + task->brought;
  };
  auto look = [task, grant](const state::Store& store) -> Edited {
    const Planned planned = task->plan(store, instances_at(store, task->places(store)));
    if (!planned) return std::unexpected(planned.error());
    if (!*planned) return Decision();
    if (auto denial = refuse_change(grant, store, **planned)) return std::unexpected(*std::move(denial));
    return Decision{std::make_shared<const Edit>(**planned, store),
                    task->actor.grant ? describe(**planned) : ""};
  };
  auto go_on = [this, task, done = std::move(done), tries](const std::expected<Edited, ErrorAnswer>& seen) {
    if (!seen || !*seen) return done(std::unexpected(seen ? seen->error() : seen.error()));
    const std::shared_ptr<const Edit>& edit = (*seen)->edit;
    if (!edit || !edit->changes_something()) return done(edit != nullptr);
    auto on_outcome = [this, task, done, tries, edit, what = (*seen)->audit](const auto& outcome) {
      service::audit_change(service_.audit_trail(), task->actor, service::audit_of(what, outcome));
      if (!outcome) return done(std::unexpected(outcome.error()));
      // Each of these sessions would end by itself after its TTL, which may be a day.
      const auto end = [this](const SessionId& session) {
        service_.store()->run(command::End{session}, own_work, [](const auto&) {});
      };
      if (outcome->verdict == Outcome::Verdict::done) {
        for (const SessionId& session : edit->spare_sessions()) end(session);
        return done(true);
      }
      for (const Session& session : edit->new_sessions()) end(session.id);
      if (tries > 1) return attempt(task, done, tries - 1);
      done(refused(ErrorCode::busy, "other clients keep changing this service", "try again soon"));
    };
    write_edit(edit, 0, std::move(on_outcome));
  };
  service_.store()->ask(Freshness::latest, grant, Deed::change_services, std::move(size), std::move(look),
                        std::move(go_on));
}

void Registry::write_edit(const std::shared_ptr<const Edit>& edit, std::size_t opened,
                          service::StoreService::OnOutcome done) {
  if (opened == edit->new_sessions().size())
    return service_.store()->run(edit->transaction(), own_work, std::move(done));
  auto go_on = [this, edit, opened, done = std::move(done)](const auto& outcome) {
    outcome ? write_edit(edit, opened + 1, done) : done(outcome);
  };
  service_.store()->run(command::Open{edit->new_sessions()[opened]}, own_work, std::move(go_on));
}

Registry::Places Registry::place_of_service(std::string id, std::string_view client, bool is_forced) const {
  const Members members = members_of(service_);
  return [id = std::move(id), is_forced, self = members.self,
          origin = origin_of(client, members)](const state::Store& store) {
    return chosen(store, places_of_service(store, id), self, origin, is_forced);
  };
}

Registry::Places Registry::place_of_check(std::string id, std::string_view client) const {
  const Members members = members_of(service_);
  return [id = std::move(id), self = members.self,
          origin = origin_of(client, members)](const state::Store& store) {
    return chosen(store, places_of_check(store, id), self, origin, false);
  };
}

Registry::Places Registry::just(Place place) {
  return [place = std::move(place)](const state::Store&) { return std::vector{place}; };
}

void Registry::add(Service service, std::vector<NewCheck> checks, Replaces replaces, Cost size,
                   std::string_view client, const Actor& actor, Done done) {
  for (const NewCheck& check : checks | std::views::take(checks_max))
    done = after_first_report(check, std::move(done));
  auto places = [id = service.id](const state::Store& store) { return places_of_service(store, id); };
  Members members = members_of(service_);
  service.source = source_of_calls(members.self);
  for (NewCheck& added : checks) added.check.source = service.source;
  const Origin origin = origin_of(service, client, members);
  auto plan = [members = std::move(members), origin, service = std::move(service), checks = std::move(checks),
               replaces](const state::Store& store, std::vector<Instance> found) -> Planned {
    const auto is_other = [&](const Instance& each) {
      return each.member == members.self &&
             (each.service.address != service.address || each.service.port != service.port);
    };
    if (!replaces.address && std::ranges::any_of(found, is_other)) {
      return std::unexpected(refusal(ErrorCode::id_in_use,
                                     "an instance with another address or port has this id",
                                     "Give each instance an id of its own"));
    }
    return plan_to_add(store, std::move(found), members, service, origin, checks, replaces.checks);
  };
  change({actor, std::move(places), std::move(plan), size}, std::move(done));
}

void Registry::remove(std::string service_id, bool is_forced, std::string_view client, const Actor& actor,
                      Done done) {
  // Behind NAT, another host may have the same origin and id. A repeated request must not remove its instance.
  auto plan = [is_forced, self = self()](const state::Store& store, std::vector<Instance> found) {
    if (!is_forced && !found.empty() && had_other_endpoint(store, self, found.front().place())) found.clear();
    return plan_to_remove(store, std::move(found));
  };
  change({actor, place_of_service(std::move(service_id), client, is_forced), std::move(plan)},
         std::move(done));
}

void Registry::redefine(std::vector<Definition> wanted, CheckIds former, Cost size, Done done) {
  for (auto& [service, checks] : wanted) {
    if (!service.name.empty()) service.source = Source::file;
    for (NewCheck& defined : checks) defined.check.source = Source::file;
  }
  auto places = [](const state::Store& store) {
    std::vector<Place> all;
    KeyRange rest = range_of_all();
    take_instances(store, rest, [&](const Instance& instance) {
      all.push_back(instance.place());
      return true;
    });
    return all;
  };
  auto plan = [wanted = std::move(wanted), former = std::move(former), self = self()](
                  const state::Store&, std::vector<Instance> found) {
    return plan_to_redefine(std::move(found), self, wanted, former);
  };
  Task task{Actor(), std::move(places), std::move(plan), size};
  task.has_many_places = [](const state::Store& /*store*/) { return true; };
  change(std::move(task), std::move(done));
}

void Registry::remove_at(const Place& place, Done done) {
  change({Actor(), just(place), plan_to_remove}, std::move(done));
}

void Registry::hand_over(const Place& place, std::set<NodeId> members, Done done) {
  auto plan = [members = std::move(members)](const state::Store& store, std::vector<Instance> found) {
    return plan_to_hand_over(store, std::move(found), members);
  };
  change({Actor(), just(place), std::move(plan)}, std::move(done));
}

void Registry::add_check(std::string service_id, NewCheck check, Cost size, const Actor& actor, Done done) {
  const bool is_of_member = service_id.empty();
  if (auto denial = is_of_member ? refuse_new_node_check(actor.grant, self()) : std::nullopt)
    return done(std::unexpected(*std::move(denial)));
  done = after_first_report(check, std::move(done));
  Places places =
      is_of_member ? just({{}, self(), {}}) : place_of_service(std::move(service_id), check.check.client);
  if (check.check.source == Source::unknown) check.check.source = source_of_calls(self());
  std::vector<NewCheck> checks;
  checks.push_back(std::move(check));
  auto plan = [is_of_member, self = self(), checks = std::move(checks)](
                  const state::Store& store, std::vector<Instance> found) -> Planned {
    if (found.empty() && !is_of_member) return std::nullopt;
    Instance next;
    next.member = self;
    if (!found.empty()) next = found.front();
    std::vector<Session> new_sessions;
    if (auto put = put_checks(next, Instance(next), store, checks, self, new_sessions); !put)
      return std::unexpected(put.error());
    return Change{std::move(found), {std::move(next)}, std::move(new_sessions)};
  };
  change({actor, std::move(places), std::move(plan), size}, std::move(done));
}

void Registry::remove_check(const std::string& check_id, std::string_view client, const Actor& actor,
                            Done done) {
  remove_check_at(place_of_check(check_id, client), check_id, actor, std::move(done));
}

void Registry::remove_own_check(const std::string& check_id, const Actor& actor, Done done) {
  remove_check_at(just({{}, self(), {}}), check_id, actor, std::move(done));
}

void Registry::remove_check_at(Places places, const std::string& check_id, const Actor& actor, Done done) {
  auto plan = [id = check_id](const state::Store&, const std::vector<Instance>& found) -> Planned {
    const auto at = found.empty() ? std::nullopt : found.front().place_of_check(id);
    if (!at) return std::nullopt;
    Change change{found, found};
    Instance& next = change.after.front();
    next.remove_check(*at);
    if (next.service.name.empty() && next.states.empty() && !is_external(next.member)) change.after.clear();
    return std::optional(std::move(change));
  };
  change({actor, std::move(places), std::move(plan)}, std::move(done));
}

void Registry::add_external(External external, Cost size, const Actor& actor, Done done) {
  const auto shared = std::make_shared<const External>(std::move(external));
  auto places = [shared](const state::Store& store) { return places_of_external(store, *shared); };
  auto plan = [shared](const state::Store& store, const std::vector<Instance>& found) {
    return plan_external(store, found, *shared);
  };
  change({.actor = actor, .places = places, .plan = plan, .brought = size}, std::move(done));
}

void Registry::remove_external_service(NodeId node, const std::string& id, const Actor& actor, Done done) {
  auto places = [=](const state::Store& store) {
    return as_list(place_of_external_service(store, node, id));
  };
  change({actor, std::move(places), plan_to_remove}, std::move(done));
}

void Registry::remove_external_check(NodeId node, const std::string& id, const Actor& actor, Done done) {
  auto places = [=](const state::Store& store) { return as_list(place_of_external_check(store, node, id)); };
  remove_check_at(std::move(places), id, actor, std::move(done));
}

void Registry::remove_external_node(NodeId node, const Actor& actor, Done done) {
  remove_node(node, actor, Permission::services, std::move(done));
}

// Small transactions remove the services, and the last one the node. The removal repeats until it finds
// nothing, so it also removes a service that was registered between a read and its transaction.
void Registry::remove_node(NodeId node, const Actor& actor, Permission permission, Done done) {
  auto places = [node](const state::Store& store) {
    constexpr std::size_t services_at_once = 16;
    std::vector<Place> next = places_at_external_node(store, node, services_at_once);
    if (next.size() < services_at_once) next.push_back({{}, node, {}});
    return next;
  };
  // Each step checks all services of the node, so that a refused removal has removed nothing.
  const service::GrantPtr& grant = permission == Permission::host ? own_work : actor.grant;
  auto plan = [node, grant](const state::Store& store, std::vector<Instance> found) -> Planned {
    if (auto denial = refuse_node(grant, store, node)) return std::unexpected(*std::move(denial));
    return plan_to_remove(store, std::move(found));
  };
  Task task{.actor = actor, .places = places, .plan = plan, .permission = permission};
  if (is_confined(grant)) task.has_many_places = [](const state::Store& /*store*/) { return true; };
  change(std::move(task), [this, node, actor, permission, done = std::move(done)](const auto& removed) {
    if (!removed || !*removed) return done(removed);
    remove_node(node, actor, permission, done);
  });
}

Registry::Done Registry::after_first_report(const NewCheck& check, Done done) {
  if (check.check.kind != Check::Kind::ttl || !check.finding) return done;
  return [this, id = check.check.id, client = check.check.client, finding = *check.finding,
          done = std::move(done)](const auto& is_added) {
    if (!is_added || !*is_added) return done(is_added);
    // Another client may have removed the check already, but it was added.
    report(id, finding, client, Actor(),
           [done](const auto& is_done) { is_done ? done(true) : done(is_done); });
  };
}

void Registry::report(const std::string& check_id, Finding finding, std::string_view client,
                      const Actor& actor, Done done) {
  const Places places = place_of_check(check_id, client);
  auto size = [places, grant = actor.grant](const state::Store& store) {
    const std::vector<Place> found = places(store);
    return size_at(store, found) + cost_of_check(grant, store, found);
  };
  auto look = [places, check_id, grant = actor.grant](const state::Store& store) {
    auto reported = reported_in(store, instances_at(store, places(store)), check_id);
    if (reported) reported->denial = refuse_place(grant, store, reported->place);
    return reported;
  };
  auto go_on = [this, finding = std::move(finding), done = std::move(done)](const auto& seen) {
    if (!seen) return done(std::unexpected(seen.error()));
    if (!*seen) return done(false);
    const Reported& known = **seen;
    if (known.denial) return done(std::unexpected(*known.denial));
    // A full store refuses the writes that restore the whole TTL. The shortened session (SV10) then keeps the status.
    if (!known.has_fitting_session && known.state.session != no_session &&
        known.state.finding.health == finding.health)
      service_.store()->renew(known.state.session, own_work, [](const auto&) {});
    auto write = [this, known, finding, done](const auto& session) {
      if (!session) return done(std::unexpected(session.error()));
      if (*session == known.state.session && !is_news(known.state.finding, finding)) {
        unwritten_outputs_.note(known.place.member, known.check->id, known.state.finding, finding.output);
        return done(true);
      }
      unwritten_outputs_.forget(known.place.member, known.check->id);
      write_state(known.place, known.check, {.finding = finding, .session = *session}, done);
    };
    keep_session(known.has_fitting_session ? known.state.session : no_session, known.check->every_ms,
                 std::move(write));
  };
  service_.store()->ask(Freshness::latest, actor.grant, Deed::change_services, std::move(size),
                        std::move(look), std::move(go_on));
}

void Registry::keep_session(const SessionId& session, std::uint64_t ttl_ms, OnSession done) {
  if (session != no_session) {
    return service_.store()->renew(session, own_work,
                                   [this, session, ttl_ms, done = std::move(done)](const auto& lives) {
                                     if (!lives) return done(std::unexpected(lives.error()));
                                     if (*lives) return done(session);
                                     keep_session(no_session, ttl_ms, done);
                                   });
  }
  const Session opened = session_of_check(ttl_ms, self());
  service_.store()->run(command::Open{opened}, own_work,
                        [id = opened.id, done = std::move(done)](const auto& outcome) {
                          if (!outcome) return done(std::unexpected(outcome.error()));
                          done(id);
                        });
}

void Registry::note(const Place& place, std::shared_ptr<const Check> check, Finding finding, Done done) {
  write_state(place, std::move(check), {.finding = std::move(finding)}, std::move(done));
}

void Registry::write_state(const Place& place, std::shared_ptr<const Check> check, CheckState state,
                           Done done) {
  auto plan = [check = std::move(check), state = std::move(state)](
                  const state::Store&, const std::vector<Instance>& found) -> Planned {
    const auto at = found.empty() ? std::nullopt : found.front().place_of_check(check->id);
    if (!at || found.front().service.checks[*at] != *check) return std::nullopt;
    Change change{found, found};
    change.after.front().states[*at] = state;
    return std::optional(std::move(change));
  };
  change({Actor(), just(place), std::move(plan)}, std::move(done));
}

NodeId Registry::self() const { return members_of(service_).self; }

}  // namespace bellwether::catalog

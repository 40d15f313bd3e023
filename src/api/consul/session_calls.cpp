#include "api/consul/session_calls.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "api/catalog/catalog.hpp"
#include "api/catalog/hosts.hpp"
#include "api/consul/json_fields.hpp"
#include "api/consul/json_text.hpp"
#include "api/consul/kv_answers.hpp"
#include "api/consul/kv_query.hpp"
#include "api/consul/nodes.hpp"
#include "api/consul/reading.hpp"
#include "api/consul/registration.hpp"
#include "base/percent.hpp"
#include "base/random_name.hpp"
#include "settings/amount.hpp"

namespace bellwether::consul {
namespace {

using Json = nlohmann::json;
using Freshness = service::StoreService::Freshness;
using http::Method;
using std::chrono::milliseconds;

constexpr std::string_view sessions_path = "/v1/session/";
constexpr milliseconds ttl_max = std::chrono::hours(24);
// Consul ends a session when its TTL has passed twice since the last renewal, and programs count on that: Patroni asks for half of the
// time for which it takes its lock for safe. The leader adds a quarter to the time that the store has (SE6): 1.6 * 1.25 = 2.
constexpr std::uint64_t stored_ttl_percent = 160;
constexpr milliseconds usual_lock_delay = std::chrono::seconds(15);
constexpr milliseconds lock_delay_max = std::chrono::seconds(60);
// The leader ends lock delays once in a heartbeat. Patroni asks for 1 ms, which means none, and tries to get its lock only once before
// it pauses for seconds: at the moment when the last holder's session ends.
constexpr milliseconds lock_delay_min{100};

// "15s", or a number of nanoseconds as Go counts them. Such a small one that it cannot be meant that way counts seconds.
std::optional<milliseconds> lock_delay_in(const Json& object) {
  const Json* value = field_of(object, "LockDelay");
  if (value == nullptr) return usual_lock_delay;
  if (value->is_string()) return milliseconds_in(value->get<std::string>());
  if (!value->is_number_unsigned()) return std::nullopt;
  const auto number = value->get<std::uint64_t>();
  constexpr std::uint64_t seconds_below = 1'000;
  if (number < seconds_below) return std::chrono::seconds(number);
  constexpr std::uint64_t nanoseconds_per_ms = 1'000'000;
  return milliseconds(number / nanoseconds_per_ms);
}

// A TTL that was dropped for its type would leave a lock that is never freed.
std::optional<http::Response> refuse_wrong_types(const Json& object) {
  for (const std::string name :
       {"Name", "Node", "TTL", "Behavior", "Checks", "NodeChecks", "ServiceChecks"}) {
    const Json* value = field_of(object, name);
    const bool is_list = name.ends_with("Checks");
    if (value != nullptr && (is_list ? !value->is_array() : !value->is_string()))
      return refuse(400,
                    "Request decode failed: " + name + (is_list ? " is not a list" : " is not a string"));
  }
  return std::nullopt;
}

// Which checks the session names. Only the health of its node is built.
std::variant<bool, http::Response> health_check_in(const Json& object) {
  bool has_list = false;
  bool is_named = false;
  for (const char* name : {"Checks", "NodeChecks", "ServiceChecks"}) {
    const Json* checks = field_of(object, name);
    if (checks == nullptr) continue;
    has_list = true;
    for (const Json& check : *checks) {
      if (check != catalog::host_check_id)
        return refuse(501, "a session can name the check serfHealth alone; others are not supported");
      is_named = true;
    }
  }
  return is_named || !has_list;
}

// A session stores only the hash of its host's name, and may outlive the host.
std::string node_name_of(const state::Store& store, const Session& session) {
  if (!catalog::is_external(session.node)) return name_of_node(session.node);
  const auto host = catalog::find_host(store, session.node);
  return host ? host->name : "removed-host";
}

std::string session_json(const state::Store& store, const Session& session) {
  const std::string_view checks = session.has_health_check ? "[\"serfHealth\"]" : "[]";
  JsonWriter writer;
  writer.open_object().word("ID", to_string(session.id)).text("Name", session.name);
  writer.text("Node", node_name_of(store, session)).number("LockDelay", session.lock_delay_ms * 1'000'000);
  writer.word("Behavior", session.deletes_keys ? "delete" : "release").text("TTL", session.ttl);
  writer.raw("Checks", checks).raw("NodeChecks", checks).raw("ServiceChecks", "null");
  writer.number("CreateIndex", session.created).number("ModifyIndex", session.created).close_object();
  return text_of(writer);
}

http::Response not_found(std::string_view id) {
  return refuse(404, "Session id '" + std::string(id) + "' not found");
}

http::Response missing_node() { return refuse(500, "Missing node registration"); }

// `list`, `node/NODE` or `info/ID`.
class SessionQuestion : public Question {
 public:
  explicit SessionQuestion(std::string_view call) : call_(call) {}

  service::Need need() const override { return service::Deed::see_sessions; }
  std::vector<KeyRange> ranges(const state::Store&) const override { return {one_key("")}; }
  Revision index(const state::Store& store) const override { return store.sessions_index(); }
  Cost size(const state::Store& store) const override {
    const std::size_t count = call_.starts_with(info) ? 1 : store.sessions().size();
    return {.records = count, .bytes = count * session_overhead_bytes};
  }
  Answer answer(const state::Store& store) const override {
    std::vector<const Session*> found = find(store.sessions());
    const std::size_t kept_bytes = found.size() * sizeof(void*);
    auto fill = [store, found = std::move(found), told = std::size_t{0}](Piece& piece) mutable {
      while (told < found.size() && !piece.is_full()) piece.add(session_json(store, *found[told++]));
      return told < found.size();
    };
    Answer answer = list_answer(std::move(fill));
    answer.kept_bytes = kept_bytes;
    return answer;
  }

 private:
  static constexpr std::string_view info = "info/";

  std::vector<const Session*> find(const state::Sessions& sessions) const {
    std::vector<const Session*> found;
    const auto add = [&](const Session& session) {
      if (session.name != check_session_name && !is_lease(session.id)) found.push_back(&session);
    };
    if (call_.starts_with(info)) {
      const auto id = session_id_in(std::string_view(call_).substr(info.size()));
      if (const Session* session = id ? sessions.find(*id) : nullptr) add(*session);
      return found;
    }
    const std::string node = percent_decoded(call_.substr(call_.find('/') + 1));
    const NodeId host = catalog::external_id_of(node);
    sessions.visit_sessions([&](const Session& session) {
      if (call_ == "list" || session.node == host || http::is_same_word(node, name_of_node(session.node)))
        add(session);
    });
    return found;
  }

  const std::string call_;
};

}  // namespace

Subscription SessionCalls::answer(const http::Request& request, const http::Target& target,
                                  asio::any_io_executor executor, Reply done) {
  const std::string_view call = target.path.substr(sessions_path.size());
  const std::string_view verb = call.substr(0, call.find('/'));
  const std::string_view id = call.size() > verb.size() ? call.substr(verb.size() + 1) : std::string_view();
  const bool changes = verb == "create" || verb == "renew" || verb == "destroy";
  const bool reads = verb == "info" || verb == "list" || verb == "node";
  const bool is_get = request.method == Method::get || request.method == Method::head;
  if (!changes && !reads) {
    done(refuse(404, "there is no call " + std::string(target.path)));
  } else if (changes ? request.method != Method::put : !is_get) {
    http::Response refusal = refuse(405, std::string("this call takes ") + (changes ? "PUT" : "GET"));
    refusal.allowed = changes ? "PUT" : "GET, HEAD";
    done(std::move(refusal));
  } else if (reads) {
    return list(target, request.grant, std::move(executor), std::move(done));
  } else if (verb == "create") {
    create(request, std::move(done));
  } else if (verb == "renew") {
    renew(id, request.grant, std::move(done));
  } else {
    destroy(id, request, std::move(done));
  }
  return nullptr;
}

std::variant<Session, http::Response> SessionCalls::read_session(std::string_view body, const Nodes& nodes,
                                                                 milliseconds ttl_min) {
  Json object;
  if (auto refusal = parse_body(body.empty() ? "{}" : body, object)) return *std::move(refusal);
  if (!object.is_object()) return refuse(400, "Request decode failed: the body is not a JSON object");
  if (auto refusal = refuse_wrong_types(object)) return *std::move(refusal);
  Session session;
  session.id = session_id_of(random_number(), random_number());
  session.name = text_of(object, "Name").substr(0, 1024);
  if (session.name.starts_with('\0')) return refuse(400, "Invalid Name: it begins with a NUL");
  const std::string node = text_of(object, "Node");
  const auto member = node.empty() ? nodes.self() : nodes.named(node);
  if (!member && is_name_of_member(node)) return missing_node();
  session.node = member.value_or(catalog::external_id_of(node));
  session.ttl = text_of(object, "TTL");
  // Half a millisecond is a TTL that is too short, and zero is none.
  if (!session.ttl.empty() && settings::read_duration(session.ttl) != std::chrono::nanoseconds(0)) {
    const auto ttl = milliseconds_in(session.ttl);
    if (!ttl || *ttl < ttl_min || *ttl > ttl_max) {
      // Consul's status: Patroni reads the text behind this one alone, and takes the shortest TTL then.
      return refuse(500, "Invalid Session TTL '" + session.ttl + "', must be between [" +
                             std::to_string(ttl_min.count() / 1000) + "s=24h0m0s]");
    }
    session.ttl_ms = static_cast<std::uint64_t>(ttl->count()) * stored_ttl_percent / 100;
  }
  const auto lock_delay = lock_delay_in(object);
  if (!lock_delay) return refuse(400, "Invalid LockDelay: write it as 15s");
  if (*lock_delay >= lock_delay_min)
    session.lock_delay_ms = static_cast<std::uint64_t>(std::min(*lock_delay, lock_delay_max).count());
  const std::string behavior = text_of(object, "Behavior");
  if (!behavior.empty() && behavior != "release" && behavior != "delete")
    return refuse(400, "Invalid Behavior setting '" + behavior + "': it is release or delete");
  session.deletes_keys = behavior == "delete";
  auto checks = health_check_in(object);
  if (auto* refusal = std::get_if<http::Response>(&checks)) return std::move(*refusal);
  session.has_health_check = std::get<bool>(checks);
  return session;
}

void SessionCalls::create(const http::Request& request, Reply done) {
  read_body(
      service_.workers(), request,
      [nodes = Nodes(service_), ttl_min = ttl_min_](std::string_view body) {
        return read_session(body, nodes, ttl_min);
      },
      [this, grant = request.grant, trace = request.trace, done = std::move(done)](auto read) {
        if (auto* refusal = std::get_if<http::Response>(&read)) return done(std::move(*refusal));
        auto& session = std::get<Session>(read);
        catalog::is_external(session.node) ? open_at_host(std::move(session), grant, trace, done)
                                           : open(std::move(session), grant, trace, done);
      });
}

// If the host fails between this look and the command, the leader ends the session soon after (AG10).
void SessionCalls::open_at_host(Session session, const service::GrantPtr& grant, const TraceParent& trace,
                                Reply done) {
  const NodeId node = session.node;
  auto go_on = [this, session = std::move(session), grant, trace, done = std::move(done)](const auto& host) {
    if (!host) return done(answer_error(host.error(), grant));
    if (!*host) return done(missing_node());
    if (session.has_health_check && !(*host)->is_alive())
      return done(refuse(500, "Check 'serfHealth' is in critical state"));
    open(session, grant, trace, done);
  };
  service_.store()->ask(
      Freshness::latest, grant, service::Deed::hold_sessions,
      [node](const state::Store& store) { return catalog::size_of(store, catalog::range_of_node(node)); },
      [node](const state::Store& store) { return catalog::find_host(store, node); }, std::move(go_on));
}

void SessionCalls::open(Session session, const service::GrantPtr& grant, const TraceParent& trace,
                        Reply done) {
  auto tell = [id = session.id, grant, done = std::move(done)](const auto& outcome) {
    if (!outcome) return done(answer_error(outcome.error(), grant));
    if (outcome->verdict != Outcome::Verdict::done) return done(refuse(403, "Permission denied"));
    done(json_response("{\"ID\":\"" + to_string(id) + "\"}"));
  };
  service_.store()->run(command::Open{std::move(session)}, grant, std::move(tell), {.trace = trace});
}

void SessionCalls::renew(std::string_view text, const service::GrantPtr& grant, Reply done) {
  const auto id = session_id_in(text);
  if (!id || is_lease(*id)) return done(not_found(text));
  service_.store()->renew(*id, grant, [this, id = *id, grant, done = std::move(done)](const auto& is_alive) {
    if (!is_alive) return done(answer_error(is_alive.error(), grant));
    *is_alive ? show(id, Freshness::present, grant, done) : done(not_found(to_string(id)));
  });
}

// A session never changes, so this member's own store will do. Only one that was opened a moment ago may be missing there.
void SessionCalls::show(const SessionId& id, Freshness freshness, const service::GrantPtr& grant,
                        Reply done) {
  auto look = [id](const state::Store& store) {
    const Session* session = store.sessions().find(id);
    return session == nullptr ? std::string() : session_json(store, *session);
  };
  auto tell = [this, id, freshness, grant, done = std::move(done)](const auto& json) {
    if (!json) return done(answer_error(json.error(), grant));
    if (!json->empty()) return done(json_response("[" + *json + "]"));
    freshness == Freshness::latest ? done(not_found(to_string(id)))
                                   : show(id, Freshness::latest, grant, done);
  };
  service_.store()->ask(freshness, grant, service::Deed::see_sessions, service::StoreService::glance, look,
                        std::move(tell));
}

// A session that is gone is destroyed: programs end theirs twice.
void SessionCalls::destroy(std::string_view text, const http::Request& request, Reply done) {
  const auto id = session_id_in(text);
  if (!id || is_lease(*id)) return done(json_response("true"));
  auto tell = [grant = request.grant, done = std::move(done)](const auto& outcome) {
    done(outcome ? json_response("true") : answer_error(outcome.error(), grant));
  };
  service_.store()->run(command::End{*id}, request.grant, std::move(tell), {.trace = request.trace});
}

Subscription SessionCalls::list(const http::Target& target, const service::GrantPtr& grant,
                                asio::any_io_executor executor, Reply done) {
  auto waiting = read_waiting(target.query);
  if (auto* refusal = std::get_if<http::Response>(&waiting)) return done(std::move(*refusal)), nullptr;
  if (!parameter(target.query, "filter").empty()) return done(refuse_filter()), nullptr;
  return start_reading(service_, std::make_shared<SessionQuestion>(target.path.substr(sessions_path.size())),
                       grant, std::get<Waiting>(waiting), std::move(executor), std::move(done));
}

}  // namespace bellwether::consul

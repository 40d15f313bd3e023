#include "api/consul/front_end.hpp"

#include <algorithm>
#include <variant>

#include "api/consul/catalog_calls.hpp"
#include "api/consul/json_fields.hpp"
#include "api/consul/json_text.hpp"
#include "api/consul/kv_answers.hpp"
#include "api/consul/nodes.hpp"
#include "api/consul/not_built.hpp"
#include "api/consul/overview.hpp"
#include "api/consul/reading.hpp"
#include "api/consul/txn.hpp"
#include "api/http/query_names.hpp"
#include "service/client_addresses.hpp"
#include "service/store_service.hpp"

namespace bellwether::consul {
namespace {

using http::Method;

constexpr std::string_view keys_path = "/v1/kv/";
constexpr std::string_view txn_path = "/v1/txn";
constexpr std::string_view leader_path = "/v1/status/leader";
constexpr std::string_view peers_path = "/v1/status/peers";
constexpr std::string_view self_path = "/v1/agent/self";
constexpr std::string_view datacenters_path = "/v1/catalog/datacenters";

bool is_read(Method method) { return method == Method::get || method == Method::head; }

http::Response not_for(std::string_view methods) {
  http::Response response = refuse(405, "this call takes " + std::string(methods));
  response.allowed = methods;
  return response;
}

// Returns what a call needs whatever its body says, so that no body is parsed in vain. The store judges the keys and the sessions.
service::Need need_of(Method method, std::string_view path) {
  using service::Deed;
  if (path.starts_with("/v1/session/destroy/")) return Deed::end_sessions;
  if (SessionCalls::has(path)) return is_read(method) ? Deed::see_sessions : Deed::hold_sessions;
  if (path == txn_path) return Deed::transact;
  return AgentCalls::has(path) ? service::Need(Deed::change_services) : access::Right::token;
}

http::Response answer_txn_error(ErrorAnswer error, const service::GrantPtr& grant) {
  if (grant && error.code == ErrorCode::refused)
    error.message = "the token of " + grant->name() + " lacks a permission for one of the transaction's keys";
  return answer_error(error, grant);
}

void run_txn(service::Service& node, const std::shared_ptr<const Txn>& txn, const service::Actor& actor,
             const TraceParent& trace, const Reply& done) {
  using Freshness = service::StoreService::Freshness;
  service::StoreService& service = *node.store();
  const service::GrantPtr& grant = actor.grant;
  if (txn->only_reads()) {
    return service.ask(
        Freshness::latest, grant, &txn->command(),
        [txn](const state::Store& store) { return txn->size_in(store); },
        [txn](const state::Store& store) { return txn->answer_from(store); },
        [grant, done](auto answer) {
          done(answer ? *std::move(answer) : answer_txn_error(answer.error(), grant));
        });
  }
  auto tell = [&service, txn, grant, done,
               audit = service::KeyAudit(node, actor, txn->command())](auto outcome) {
    audit.on_outcome(outcome);
    if (!outcome) return done(answer_error(outcome.error(), grant));
    const Cost cost = txn->size_of_answer(*outcome);
    auto make = [txn, outcome = *std::move(outcome)]() mutable { return txn->answer(std::move(outcome)); };
    service.workers().run(cost, std::move(make), done);
  };
  // This member's own copy is good enough to judge what a write costs. The tree sums up each range without visiting its keys, in at
  // most half a millisecond for all operations. Writes should not stand behind long reads for that.
  service.ask(
      Freshness::present, grant, &txn->command(), service::StoreService::glance,
      [txn](const state::Store& store) { return txn->check_cost(store.keys()); },
      [&service, txn, grant, trace, done, tell = std::move(tell)](auto refusal) {
        if (!refusal) return done(answer_txn_error(refusal.error(), grant));
        if (*refusal) return done(**std::move(refusal));
        service.run(txn->command(), grant, tell, {.trace = trace});
      });
}

service::ShownAddresses addresses_for(service::Service& service, const http::Request& request) {
  return service.addresses_for({request.client, std::string(request.header("host"))});
}

}  // namespace

bool FrontEnd::has(std::string_view path) const {
  return path.starts_with(keys_path) || SessionCalls::has(path) || path == txn_path || path == leader_path ||
         path == peers_path || path.starts_with("/v1/agent/") || path.starts_with("/v1/catalog/") ||
         path.starts_with("/v1/health/") || is_overview(path) || HostCalls::has(path) ||
         is_call_not_built(path);
}

Subscription FrontEnd::answer(const http::Request& request, asio::any_io_executor executor,
                              OnResponse on_response) {
  const http::Target target = http::target_of(request);
  names_.begin(request.method, target);
  Reply done =
      reply_to(service_, http::query_value(target.query, "pretty").has_value(), std::move(on_response));
  if (auto refusal = refuse_not_built(request, target, service_.datacenter()))
    return done(*std::move(refusal)), nullptr;
  if (auto known = answer_at_once(request, target.path)) {
    done(is_read(request.method) ? *std::move(known) : not_for("GET, HEAD"));
    return nullptr;
  }
  if (const auto why = service::refuse(request.grant, need_of(request.method, target.path)))
    return done(answer_error(*why, request.grant)), nullptr;
  if (service_.store() == nullptr) {
    return done(refuse(500, "No cluster leader: this node has not joined a cluster yet")), nullptr;
  }
  if (HostCalls::has(target.path)) return hosts_.answer(request, target, std::move(done)), nullptr;
  if (SessionCalls::has(target.path))
    return sessions_.answer(request, target, std::move(executor), std::move(done));
  if (target.path.starts_with(keys_path))
    return answer_keys(request, target, std::move(executor), std::move(done));
  if (target.path == txn_path) return answer_txn(request, std::move(done)), nullptr;
  if (AgentCalls::has(target.path)) return agent_.answer(request, target, std::move(done)), nullptr;
  if (!is_read(request.method)) return done(not_for("GET, HEAD")), nullptr;
  if (is_overview(target.path))
    return answer_overview(service_, target, request.grant, std::move(done)), nullptr;
  return answer_from_catalog(service_, agent_.unwritten_outputs(), target, request.grant, std::move(executor),
                             std::move(done));
}

// Some of Consul's clients take 401 for a server without access control. They search the text for "Permission denied",
// so a reason may follow it.
void FrontEnd::reword(const http::Request&, http::Refusal& refusal) const {
  refusal.challenge.clear();
  refusal.type = "text/plain; charset=utf-8";
  refusal.body = refusal.why.message + "\n";
  // Consul's clients retry only after a 500, and would give up a lock after a 503.
  refusal.status = refusal.status == 503 ? 500 : 403;
  // Bellwether's own clients ask another member after these words.
  if (refusal.why.code == ErrorCode::no_leader) refusal.body.insert(0, "No cluster leader: ");
  if (refusal.status == 500) return;
  refusal.body = refusal.is_about_jwt ? "Permission denied: " + refusal.body : "Permission denied";
}

// Returns the answer to a call that needs no store, or nullopt for any other call.
std::optional<http::Response> FrontEnd::answer_at_once(const http::Request& request, std::string_view path) {
  if (path == leader_path) return leader(request);
  if (path == peers_path) return peers(request);
  if (path == self_path) return self();
  if (path == datacenters_path) return json_response("[" + json_string(service_.datacenter()) + "]");
  return std::nullopt;
}

Subscription FrontEnd::answer_keys(const http::Request& request, const http::Target& target,
                                   asio::any_io_executor executor, Reply done) {
  auto read = read_kv_query(target.path, target.query);
  if (auto* refusal = std::get_if<http::Response>(&read)) return done(std::move(*refusal)), nullptr;
  auto& query = std::get<KvQuery>(read);
  const bool may_lack_key = request.method != Method::put && (query.recurse || query.keys || query.lines);
  if (query.key.empty() && !may_lack_key) return done(refuse(400, "Missing key name")), nullptr;
  if (query.key.size() > key_bytes_max) return done(refuse(414, "a key has at most 8192 bytes")), nullptr;
  if (is_read(request.method)) {
    const Waiting waiting = query.waiting;
    return start_reading(service_, question_of(std::move(query)), request.grant, waiting, std::move(executor),
                         std::move(done));
  }
  if (request.method == Method::put) {
    put(request, query, std::move(done));
  } else if (request.method == Method::remove) {
    write(command::Delete{query.recurse ? keys_with_prefix(query.key) : one_key(query.key),
                          query.recurse ? std::nullopt : query.cas},
          request, std::move(done));
  } else {
    done(not_for("GET, HEAD, PUT, DELETE"));
  }
  return nullptr;
}

void FrontEnd::put(const http::Request& request, const KvQuery& query, Reply done) {
  const std::string_view value = request.body();
  if (value.size() > value_bytes_max) {
    return done(refuse(413, "Request body(" + std::to_string(value.size()) + " bytes) too large, max size: " +
                                std::to_string(value_bytes_max) + " bytes"));
  }
  const SessionId session = query.acquire.value_or(query.release.value_or(no_session));
  command::Operation operation = command::Put{query.key, value, query.flags, query.cas};
  if (query.acquire) operation = command::Acquire{query.key, value, query.flags, session};
  if (query.release) operation = command::Release{query.key, value, query.flags, session};
  write(std::move(operation), request, std::move(done), session);
}

void FrontEnd::write(command::Operation operation, const http::Request& request, Reply done,
                     SessionId session) {
  command::Transaction transaction;
  transaction.operations.push_back(std::move(operation));
  auto tell = [session, grant = request.grant, done = std::move(done),
               audit = service::KeyAudit(service_, actor_of(request), transaction)](const auto& outcome) {
    audit.on_outcome(outcome);
    if (!outcome) return done(answer_error(outcome.error(), grant));
    const bool is_done = outcome->verdict == Outcome::Verdict::done;
    if (!is_done && outcome->failures.front().why == FailedOperation::Why::session_gone)
      return done(refuse(500, "invalid session \"" + to_string(session) + "\""));
    done(json_response(is_done ? "true" : "false"));
  };
  service_.store()->run(std::move(transaction), request.grant, std::move(tell), {.trace = request.trace});
}

void FrontEnd::answer_txn(const http::Request& request, Reply done) {
  if (request.method != Method::put) return done(not_for("PUT"));
  auto go_on = [this, actor = actor_of(request), trace = request.trace,
                done = std::move(done)](std::variant<Txn, http::Response> read) {
    if (auto* refusal = std::get_if<http::Response>(&read)) return done(std::move(*refusal));
    run_txn(service_, std::make_shared<const Txn>(std::move(std::get<Txn>(read))), actor, trace, done);
  };
  read_body(service_.workers(), request, &Txn::read, std::move(go_on));
}

http::Response FrontEnd::leader(const http::Request& request) {
  const Packet answer = service_.leader();
  const auto* known = std::get_if<LeaderAnswer>(&answer);
  const bool is_known = known != nullptr && known->leader;
  return json_response(
      json_string(is_known ? addresses_for(service_, request).of(known->leader->address) : std::string()));
}

// Bellwether's clients and the dashboard rely on this list having the order of the members in the status.
http::Response FrontEnd::peers(const http::Request& request) {
  const Packet answer = service_.members();
  const service::ShownAddresses shown = addresses_for(service_, request);
  JsonList addresses;
  if (const auto* members = std::get_if<MembersAnswer>(&answer)) {
    for (const MemberStatus& member : members->members) addresses.add(json_string(shown.of(member.address)));
  }
  return json_response(addresses.take());
}

// Go's client reads a map of maps, and `consul lock` begins with this call. Patroni looks here for the shortest TTL, in nanoseconds.
http::Response FrontEnd::self() {
  const Nodes nodes(service_);
  const bool is_member = nodes.self() != catalog::own_host_id;
  JsonWriter writer;
  writer.open_object()
      .open_object("Config")
      .word("Datacenter", nodes.datacenter())
      .word("PrimaryDatacenter", nodes.datacenter());
  writer.text("NodeName", nodes.name_of(nodes.self())).word("NodeID", nodes.uuid_of(nodes.self()));
  writer.word("Revision", "bellwether").flag("Server", is_member);
  writer.number("SessionTTLMin",
                static_cast<std::uint64_t>(std::chrono::nanoseconds(sessions_.ttl_min()).count()));
  writer.word("Version", "1.15.0").close_object();
  writer.raw("Member", nodes.member_json_of(nodes.self()));
  const MemberStatus* member = nodes.find(nodes.self());
  const auto leading = std::ranges::find(nodes.all(), true, &MemberStatus::leads);
  writer.open_object("Stats")
      .open_object("consul")
      .word("server", is_member ? "true" : "false")
      .word("known_datacenters", "1");
  writer.word("leader", member != nullptr && member->leads ? "true" : "false");
  writer.text("leader_addr", leading == nodes.all().end() ? "" : leading->address)
      .close_object()
      .close_object();
  // A Nomad client warns about each of these settings that it does not find. The port -1 means "disabled".
  writer.open_object("DebugConfig")
      .flag("ConnectEnabled", false)
      .raw("GRPCPort", "-1")
      .raw("GRPCTLSPort", "-1");
  writer.raw("DNSPort", dns_ ? std::to_string(dns_->port) : "-1").open_list("DNSAddrs");
  for (const char* scheme : {"tcp://", "udp://"}) {
    if (dns_) writer.item(scheme + transport::to_string(*dns_));
  }
  writer.close_list().close_object().raw("Meta", "{}").close_object();
  return json_response(text_of(writer));
}

}  // namespace bellwether::consul

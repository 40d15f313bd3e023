#include "api/consul/overview.hpp"

#include <algorithm>
#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "api/catalog/catalog.hpp"
#include "api/catalog/hosts.hpp"
#include "api/consul/json_text.hpp"
#include "api/consul/kv_answers.hpp"
#include "api/consul/member_health.hpp"
#include "api/consul/service_json.hpp"
#include "api/http/query_names.hpp"
#include "protocol/key_range.hpp"
#include "service/store_service.hpp"

namespace bellwether::consul {
namespace {

constexpr std::string_view services_path = "/v1/services";
constexpr std::string_view hosts_path = "/v1/hosts";
constexpr std::string_view locks_path = "/v1/locks";
constexpr std::string_view leases_path = "/v1/leases";
constexpr std::size_t usual_limit = 1'000;
constexpr std::size_t shown_bytes_max = 200;

Answer counted(std::string_view name, std::size_t count, Fill fill) {
  return long_answer("{\"count\":" + std::to_string(count) + ",\"" + std::string(name) + "\":[",
                     std::move(fill), "]}");
}

// HOST:PORT, or what there is of it.
std::string address_of(const catalog::Instance& instance, const Nodes& nodes) {
  const catalog::Service& service = instance.service;
  const std::string host = service.address.empty() ? nodes.host_of(instance.member) : service.address;
  return service.port == 0 ? host : host + ":" + std::to_string(service.port);
}

std::string service_at_a_glance(const catalog::Instance& instance, const Nodes& nodes,
                                const MemberHealth& health, bool with_output) {
  JsonWriter writer;
  writer.open_object().text("name", instance.service.name).text("id", instance.service.id);
  writer.number("member", number(catalog::is_external(instance.member) ? nobody : instance.member))
      .text("address", address_of(instance, nodes));
  if (nodes.is_host(instance.member)) writer.text("node", instance.service.external_node);
  writer.word("health", name_of(health.of(instance))).open_list("problems");
  for (const std::string& problem : health.problems_of(instance)) {
    if (with_output) writer.item(problem.substr(0, shown_bytes_max));
  }
  writer.close_list().close_object();
  return text_of(writer);
}

Answer services(const state::Store& store, const Nodes& nodes, std::size_t limit, bool with_output) {
  auto fill = [store, nodes, health = MemberHealth(store, nodes, with_output), left = limit, with_output,
               rest = catalog::range_of_all()](Piece& piece) mutable {
    if (left == 0) return false;
    const bool has_more = catalog::take_instances(store, rest, [&](const catalog::Instance& instance) {
      if (instance.service.name.empty()) return true;  // the checks of a member itself
      piece.add(service_at_a_glance(instance, nodes, health, with_output));
      return --left > 0 && !piece.is_full();
    });
    return has_more && left > 0;
  };
  return counted("services", catalog::count_services(store), std::move(fill));
}

// Critical hosts come first, so that a limit does not hide them.
Answer hosts(const state::Store& store, std::size_t limit, const service::GrantPtr& /*grant*/) {
  std::vector<catalog::Host> all;
  catalog::visit_hosts(store, [&](const catalog::Host& host) { all.push_back(host); });
  std::ranges::sort(all, {}, [](const catalog::Host& host) {
    return std::pair<bool, std::string_view>(host.is_alive(), host.name);
  });
  const std::size_t count = all.size();
  all.resize(std::min(count, limit));
  std::size_t kept_bytes = 0;
  for (const catalog::Host& host : all) kept_bytes += sizeof host + host.name.size() + host.address.size();
  auto fill = [store, all = std::move(all), told = std::size_t{0}](Piece& piece) mutable {
    for (; told < all.size() && !piece.is_full(); ++told) {
      const catalog::Host& host = all[told];
      JsonWriter writer;
      writer.open_object().text("name", host.name).text("address", host.address);
      writer.word("health", host.is_alive() ? "passing" : "critical");
      writer.number("services", catalog::count_services_at_external_node(store, host.id));
      if (const std::string rival = catalog::rival_of(store, host); !rival.empty())
        writer.text("refused_address", rival);
      piece.add(text_of(writer.close_object()));
    }
    return told < all.size();
  };
  Answer answer = counted("hosts", count, std::move(fill));
  answer.kept_bytes = kept_bytes;
  return answer;
}

std::string lock_at_a_glance(const state::Store& store, const std::string& key) {
  const KeyRecord* record = store.keys().present(key);
  JsonWriter writer;
  writer.open_object().text("key", key).text("value", record->value.substr(0, shown_bytes_max));
  writer.word("session", to_string(record->holder)).text("name", store.sessions().find(record->holder)->name);
  return text_of(writer.close_object());
}

Answer locks(const state::Store& store, std::size_t limit, const service::GrantPtr& grant) {
  std::size_t count = 0;
  std::vector<const std::string*> keys;
  store.sessions().visit_all_held([&](const SessionId&, const std::string& key) {
    const bool may_see = !is_own_key(key) && service::may_see_key(grant, key) &&
                         !(key.ends_with('/') && is_lock_barrier(*store.keys().present(key)));
    if (may_see && count++ < limit) keys.push_back(&key);
  });
  const std::size_t kept_bytes = keys.size() * sizeof(void*);
  auto fill = [store, keys = std::move(keys), told = std::size_t{0}](Piece& piece) mutable {
    while (told < keys.size() && !piece.is_full()) piece.add(lock_at_a_glance(store, *keys[told++]));
    return told < keys.size();
  };
  Answer answer = counted("locks", count, std::move(fill));
  answer.kept_bytes = kept_bytes;
  return answer;
}

// Returns the first few keys of the lease that the token may read.
std::vector<std::string_view> shown_keys_of(const state::Store& store, const Session& lease,
                                            const service::GrantPtr& grant) {
  constexpr std::size_t shown_keys = 5;
  std::vector<std::string_view> keys;
  store.sessions().visit_held_while(lease.id, [&](const std::string& key) {
    if (service::may_see_key(grant, key)) keys.emplace_back(key);
    return keys.size() < shown_keys;
  });
  return keys;
}

Answer leases(const state::Store& store, std::size_t limit, const service::GrantPtr& grant) {
  std::size_t count = 0;
  std::vector<const Session*> shown;
  store.sessions().visit_leases([&](const Session& lease) {
    const bool may_see = service::may_see_key(grant, "") || !shown_keys_of(store, lease, grant).empty();
    if (may_see && count++ < limit) shown.push_back(&lease);
  });
  const std::size_t kept_bytes = shown.size() * sizeof(void*);
  auto fill = [store, grant, shown = std::move(shown), told = std::size_t{0}](Piece& piece) mutable {
    for (; told < shown.size() && !piece.is_full(); ++told) {
      JsonWriter writer;
      // The id is a string, because JavaScript would round a number of 63 bits.
      writer.open_object()
          .word("id", std::to_string(shown[told]->id.low))
          .number("ttl_ms", shown[told]->ttl_ms)
          .open_list("keys");
      for (const std::string_view key : shown_keys_of(store, *shown[told], grant)) writer.item(key);
      piece.add(text_of(writer.close_list().close_object()));
    }
    return told < shown.size();
  };
  Answer answer = counted("leases", count, std::move(fill));
  answer.kept_bytes = kept_bytes;
  return answer;
}

}  // namespace

bool is_overview(std::string_view path) {
  return path == services_path || path == hosts_path || path == locks_path || path == leases_path;
}

void answer_overview(service::Service& service, const http::Target& target, const service::GrantPtr& grant,
                     Reply done) {
  using Freshness = service::StoreService::Freshness;
  const auto typed_limit = http::query_value(target.query, "limit");
  const auto most = typed_limit ? http::number_of(*typed_limit) : usual_limit;
  if (!most) return done(refuse(400, "limit is not a whole number"));
  const bool is_of_services = target.path == services_path;
  const bool is_of_hosts = target.path == hosts_path;
  const auto other_list = target.path == leases_path ? leases : locks;
  // Nobody counts the locks, but there are no more of them than keys.
  const auto size = [is_of_services, is_of_hosts](const state::Store& store) {
    if (is_of_hosts) return catalog::size_of(store, catalog::range_of_members());
    return catalog::size_of(store, is_of_services ? catalog::range_of_all() : keys_with_prefix("")) +
           Cost{.records = store.sessions().size()};
  };
  auto look = [is_of_services, list = is_of_hosts ? hosts : other_list, limit = *most, nodes = Nodes(service),
               grant](const state::Store& store) {
    Answer answer = is_of_services
                        ? services(store, nodes.with_external(store), limit, service::may_see_outputs(grant))
                        : list(store, limit, grant);
    if (answer.rest) answer.source = store;
    return answer;
  };
  service.store()->ask(http::has_flag(target.query, "stale") ? Freshness::stale : Freshness::latest, grant,
                       access::Right::token, size, std::move(look), [done = std::move(done)](auto answer) {
                         done(answer ? *std::move(answer) : answer_error(answer.error()));
                       });
}

}  // namespace bellwether::consul

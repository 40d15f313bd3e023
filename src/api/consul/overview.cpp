#include "api/consul/overview.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstddef>
#include <map>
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
#include "transport/url.hpp"

namespace bellwether::consul {
namespace {

constexpr std::string_view services_path = "/v1/services";
constexpr std::string_view hosts_path = "/v1/hosts";
constexpr std::string_view locks_path = "/v1/locks";
constexpr std::string_view leases_path = "/v1/leases";
constexpr std::size_t usual_limit = 1'000;
constexpr std::size_t shown_bytes_max = 200;

struct ListTerms {
  std::size_t limit = 0;
  service::GrantPtr grant;
  bool has_etcd_locks = false;
  // JSON cannot hold a key that is not UTF-8, unless it is percent-encoded.
  bool encodes_keys = false;

  std::string shown(std::string_view key) const {
    return encodes_keys ? transport::percent_encoded(key) : std::string(key);
  }
};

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
Answer hosts(const state::Store& store, const ListTerms& terms) {
  std::vector<catalog::Host> all;
  catalog::visit_hosts(store, [&](const catalog::Host& host) { all.push_back(host); });
  std::ranges::sort(all, {}, [](const catalog::Host& host) {
    return std::pair<bool, std::string_view>(host.is_alive(), host.name);
  });
  const std::size_t count = all.size();
  all.resize(std::min(count, terms.limit));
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

struct ListedLock {
  const KeyRecord* holder = nullptr;
  // Only the contenders for a lock of etcd's have keys.
  std::size_t waiting = 0;
};

std::string lock_at_a_glance(const state::Store& store, const ListedLock& lock, const ListTerms& terms) {
  const KeyRecord& record = *lock.holder;
  JsonWriter writer;
  writer.open_object()
      .text("key", terms.shown(record.key))
      .text("value", record.value.substr(0, shown_bytes_max));
  if (record.holder != no_session) {
    writer.word("session", to_string(record.holder)).text("name", store.sessions().find(record.holder)->name);
  } else {
    writer.word("lease", std::to_string(session_of(record.lease).low)).number("waiting", lock.waiting);
  }
  return text_of(writer.close_object());
}

// Each contender for etcd's lock NAME attaches the key NAME/LEASE to its lease, and the oldest key holds the lock.
std::map<std::string_view, ListedLock> etcd_locks(const state::Store& store, const service::GrantPtr& grant) {
  std::map<std::string_view, ListedLock> by_name;
  store.sessions().visit_leases([&](const Session& lease) {
    std::array<char, 1 + (2 * sizeof lease.id.low)> text{'/'};
    const std::string_view suffix(text.data(),
                                  std::to_chars(&text[1], text.data() + text.size(), lease.id.low, 16).ptr);
    store.sessions().visit_held(lease.id, [&](const std::string& key) {
      if (!key.ends_with(suffix) || is_own_key(key) || !service::may_see_key(grant, key)) return;
      const KeyRecord* record = store.keys().present(key);
      ListedLock& lock = by_name[std::string_view(key).substr(0, key.size() - suffix.size())];
      if (lock.holder != nullptr) ++lock.waiting;
      if (lock.holder == nullptr || record->created < lock.holder->created) lock.holder = record;
    });
  });
  return by_name;
}

Answer locks(const state::Store& store, const ListTerms& terms) {
  std::size_t count = 0;
  std::vector<ListedLock> listed;
  store.sessions().visit_all_held([&](const SessionId&, const std::string& key) {
    const bool may_see = !is_own_key(key) && service::may_see_key(terms.grant, key) &&
                         !(key.ends_with('/') && is_lock_barrier(*store.keys().present(key)));
    if (may_see && count++ < terms.limit) listed.push_back({store.keys().present(key)});
  });
  if (terms.has_etcd_locks) {
    for (const auto& [name, lock] : etcd_locks(store, terms.grant)) {
      if (count++ < terms.limit) listed.push_back(lock);
    }
  }
  const std::size_t kept_bytes = listed.size() * sizeof(ListedLock);
  auto fill = [store, terms, listed = std::move(listed), told = std::size_t{0}](Piece& piece) mutable {
    while (told < listed.size() && !piece.is_full())
      piece.add(lock_at_a_glance(store, listed[told++], terms));
    return told < listed.size();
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

Answer leases(const state::Store& store, const ListTerms& terms) {
  std::size_t count = 0;
  std::vector<const Session*> shown;
  store.sessions().visit_leases([&](const Session& lease) {
    const bool may_see =
        service::may_see_key(terms.grant, "") || !shown_keys_of(store, lease, terms.grant).empty();
    if (may_see && count++ < terms.limit) shown.push_back(&lease);
  });
  const std::size_t kept_bytes = shown.size() * sizeof(void*);
  auto fill = [store, terms, shown = std::move(shown), told = std::size_t{0}](Piece& piece) mutable {
    for (; told < shown.size() && !piece.is_full(); ++told) {
      JsonWriter writer;
      // The id is a string, because JavaScript would round a number of 63 bits.
      writer.open_object()
          .word("id", std::to_string(shown[told]->id.low))
          .number("ttl_ms", shown[told]->ttl_ms)
          .open_list("keys");
      for (const std::string_view key : shown_keys_of(store, *shown[told], terms.grant))
        writer.item(terms.shown(key));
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
  const ListTerms terms{*most, grant, http::has_flag(target.query, "etcd"),
                        http::has_flag(target.query, "encoded")};
  auto look = [is_of_services, list = is_of_hosts ? hosts : other_list, terms,
               nodes = Nodes(service)](const state::Store& store) {
    Answer answer = is_of_services ? services(store, nodes.with_external(store), terms.limit,
                                              service::may_see_outputs(terms.grant))
                                   : list(store, terms);
    if (answer.rest) answer.source = store;
    return answer;
  };
  service.store()->ask(http::has_flag(target.query, "stale") ? Freshness::stale : Freshness::latest, grant,
                       access::Right::token, size, std::move(look), [done = std::move(done)](auto answer) {
                         done(answer ? *std::move(answer) : answer_error(answer.error()));
                       });
}

}  // namespace bellwether::consul

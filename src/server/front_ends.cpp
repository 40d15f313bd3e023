#include "server/front_ends.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "api/catalog/catalog.hpp"
#include "api/catalog/checker.hpp"
#include "api/catalog/registry.hpp"
#include "api/consul/front_end.hpp"
#include "api/dns/http_front_end.hpp"
#include "api/dns/server.hpp"
#include "api/etcd/json_gateway.hpp"
#include "api/etcd/service.hpp"
#include "api/grpc/server.hpp"
#include "api/http/front_ends.hpp"
#include "api/http/server.hpp"
#include "api/kafka/server.hpp"
#include "api/native/calls.hpp"
#include "api/problems/monitor.hpp"
#include "api/registry/front_end.hpp"
#include "api/registry/usage_meter.hpp"
#include "api/syslog/server.hpp"
#include "node/leader_queries.hpp"

namespace bellwether::server {
namespace {

std::optional<node::Address> dns_address(const node::Options& options) {
  if (options.dns_from.empty()) return std::nullopt;
  return node::Address{options.bind, options.dns_port.value_or(options.port)};
}

syslog::Settings syslog_settings(const node::Options& options) {
  syslog::Settings settings{.topic = options.syslog_log, .udp = {.stores = options.syslog_udp}};
  if (options.keyring) settings.udp.senders = options.syslog_from;
  return settings;
}

node::OtherLimits limits_in_use(service::Service& service, std::uint64_t store_bytes_max) {
  return [&service, store_bytes_max, meter = registry::UsageMeter()](const state::Store& store) mutable {
    const registry::Usage schemas = meter.measure(store, service.workers());
    std::vector<node::LimitUse> uses = {
        {"services", "services", catalog::count_services(store), catalog::Registry::services_max,
         "deregister unused services"},
        {"schema_bytes", "schemas", schemas.bytes, registry::registry_bytes_max(store_bytes_max),
         "delete unused versions permanently, or raise --store-bytes on every member"},
        {"schema_ids", "schema ids", schemas.ids, registry::ids_max,
         "delete unused versions permanently, and then call DELETE /schemas?unused=true"},
        {.label = "subject_versions",
         .noun = "versions of a schema subject",
         .used = schemas.longest_subject.versions,
         .max = registry::subject_versions_max,
         .advice = "permanently delete unused versions of the subject that the member's log names",
         .largest_user = schemas.longest_subject.name}};
    // The store's own warning begins only when registrations are already refused. A cluster without schemas needs no
    // earlier one.
    if (schemas.ids > 0) {
      uses.push_back({"schema_store_bytes", "a store that accepts new schemas", store.bytes(),
                      registry::filled_store_bytes_max(store_bytes_max),
                      "delete keys, or raise --store-bytes on every member"});
    }
    return uses;
  };
}

void tell_dns_metrics(const dns::Server& dns, metrics::Exposition& exposition) {
  std::vector<metrics::Exposition::Sample> samples;
  for (const auto& [code, count] : dns.response_counts())
    samples.push_back({{{"code", name_of(code)}}, static_cast<double>(count)});
  exposition.counters("bellwether_dns_responses_total", "DNS responses by their code.", samples);
}

}  // namespace

node::Program::Languages make_languages(const node::Options& options, service::Service& service,
                                        const asio::any_io_executor& executor) {
  auto checker =
      std::make_shared<catalog::Checker>(service, executor, transport::reach_named(options.check_hosts));
  checker->start();
  auto problems = std::make_shared<problems::Monitor>(service, executor);
  problems->start();
  auto consul = std::make_shared<consul::FrontEnd>(service, options.session_ttl_min, dns_address(options));
  const dns::Settings dns_settings{options.dns_domain, options.dns_ttl, options.dns_from,
                                   options.keyring && !options.dns_from_is_given};
  const auto dns = std::make_shared<dns::Server>(service, executor, dns_settings);
  const etcd::Service::Options etcd_options{options.keyring, options.store_bytes};
  auto etcd = std::make_shared<etcd::Service>(service, executor, etcd_options);
  auto gateway = std::make_shared<etcd::JsonGateway>(service, etcd);
  const registry::FrontEnd::Options registry_options{.store_bytes_max = options.store_bytes};
  auto schemas = std::make_shared<registry::FrontEnd>(service, executor, registry_options);
  std::vector<std::shared_ptr<http::FrontEnd>> all{std::move(consul), std::move(gateway),
                                                   std::make_shared<dns::HttpFrontEnd>(dns), schemas};
  auto front_ends = std::make_shared<http::FrontEnds>(std::move(all));
  auto count_call = [&service](std::string_view method, std::string_view code) {
    service.on_grpc_call(method, code);
  };
  const transport::ConnectionLimits limits;
  const kafka::Server::Options kafka_options{options.keyring, limits, options.inside,
                                             options.initial_rebalance_delay,
                                             options.consumer_session_timeout};
  const auto syslog = std::make_shared<syslog::Server>(service, executor, syslog_settings(options));
  return {.http = std::make_shared<http::Server>(http::native_routes(), service, limits,
                                                 std::move(front_ends), options.keyring, std::move(schemas),
                                                 node::make_leader_queries(service, executor)),
          .http2 = std::make_shared<grpc::Server>(std::move(etcd), limits, std::move(count_call)),
          .syslog = syslog,
          .kafka = std::make_shared<kafka::Server>(service, executor, kafka_options),
          .dns = dns,
          .open_dns_udp = std::bind_front(&dns::Server::open_udp, dns),
          .open_syslog_udp = std::bind_front(&syslog::Server::open_udp, syslog),
          .companion = std::move(checker),
          .limits_in_use = limits_in_use(service, options.store_bytes),
          .dns_notes = [dns] { return dns->notes(); },
          .tell_metrics =
              [dns, problems](auto& exposition) {
                tell_dns_metrics(*dns, exposition);
                problems->tell_metrics(exposition);
              }};
}

}  // namespace bellwether::server

// bellwether-node: a node of a cluster, or with --agent the agent of a host. Exit status: see node/report/exit_status.hpp.
#include <malloc.h>

#include <csignal>
#include <cstdlib>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "agent/options.hpp"
#include "agent/program.hpp"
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
#include "api/problems/monitor.hpp"
#include "api/syslog/server.hpp"
#include "node/descriptors.hpp"
#include "node/dev_mode.hpp"
#include "node/options/options.hpp"
#include "node/program.hpp"
#include "node/report/log.hpp"
#include "node/start_files.hpp"

namespace {

const char* environment(const char* name) { return std::getenv(name); }

// glibc keeps small freed blocks in "fastbins", and merges all of them at the next large request (mallopt(3), M_MXFAST). That would
// gather in one step the work that the freeing of a store has spread over many turns (docs/internals/calm.md, CA5).
void merge_freed_memory_at_once() {
#ifdef M_MXFAST
  mallopt(M_MXFAST, 0);
#endif
}

std::optional<bellwether::node::Address> dns_address(const bellwether::node::Options& options) {
  if (options.dns_from.empty()) return std::nullopt;
  return bellwether::node::Address{options.bind, options.dns_port.value_or(options.port)};
}

bellwether::syslog::Settings syslog_settings(const bellwether::node::Options& options) {
  bellwether::syslog::Settings settings{.topic = options.syslog_log, .udp = {.stores = options.syslog_udp}};
  if (options.keyring) settings.udp.senders = options.syslog_from;
  return settings;
}

bellwether::node::LimitUse services_in_use(const bellwether::state::Store& store) {
  return {"services", "services", bellwether::catalog::count_services(store),
          bellwether::catalog::Registry::services_max, "deregister unused services"};
}

void tell_dns_metrics(const bellwether::dns::Server& dns, bellwether::metrics::Exposition& exposition) {
  std::vector<bellwether::metrics::Exposition::Sample> samples;
  for (const auto& [code, count] : dns.response_counts())
    samples.push_back({{{"code", name_of(code)}}, static_cast<double>(count)});
  exposition.counters("bellwether_dns_responses_total", "DNS responses by their code.", samples);
}

int refuse_to_start(const bellwether::Error& error) {
  return bellwether::settings::print_exit(
      {bellwether::node::exit_status::failed, "bellwether-node: " + error.what + "\n"});
}

int run(const bellwether::node::Options& options) {
  namespace log = bellwether::node::log;
  // This check comes first, because the wrong user must not create the log file either.
  if (const auto owned = bellwether::node::check_user(options); !owned) return refuse_to_start(owned.error());
  if (const auto unused = bellwether::agent::refuse_directory_of_agent(options.data_directory); !unused)
    return refuse_to_start(unused.error());
  if (const auto started = log::start({options.log_level, options.log_json, options.log_file}); !started)
    return refuse_to_start(started.error());
  for (const std::string& warning : options.warnings) log::warn(warning);
  int status = 0;
  bool is_over = false;
  while (!is_over) {
    using bellwether::node::Program;
    auto make_languages = [&options](bellwether::service::Service& service,
                                     const asio::any_io_executor& executor) -> Program::Languages {
      auto checker = std::make_shared<bellwether::catalog::Checker>(
          service, executor, bellwether::transport::reach_named(options.check_hosts));
      checker->start();
      auto problems = std::make_shared<bellwether::problems::Monitor>(service, executor);
      problems->start();
      auto consul = std::make_shared<bellwether::consul::FrontEnd>(service, options.session_ttl_min,
                                                                   dns_address(options));
      const bellwether::dns::Settings dns_settings{options.dns_domain, options.dns_ttl, options.dns_from,
                                                   options.keyring && !options.dns_from_is_given};
      const auto dns = std::make_shared<bellwether::dns::Server>(service, executor, dns_settings);
      const bellwether::etcd::Service::Options etcd_options{options.keyring, options.store_bytes};
      auto etcd = std::make_shared<bellwether::etcd::Service>(service, executor, etcd_options);
      auto gateway = std::make_shared<bellwether::etcd::JsonGateway>(service, etcd);
      std::vector<std::shared_ptr<bellwether::http::FrontEnd>> all{
          std::move(consul), std::move(gateway), std::make_shared<bellwether::dns::HttpFrontEnd>(dns)};
      auto front_ends = std::make_shared<bellwether::http::FrontEnds>(std::move(all));
      auto count_call = [&service](std::string_view method, std::string_view code) {
        service.on_grpc_call(method, code);
      };
      const bellwether::transport::ConnectionLimits limits;
      const bellwether::kafka::Server::Options kafka_options{options.keyring, limits, options.inside,
                                                             options.initial_rebalance_delay,
                                                             options.consumer_session_timeout};
      const auto syslog =
          std::make_shared<bellwether::syslog::Server>(service, executor, syslog_settings(options));
      return {
          std::make_shared<bellwether::http::Server>(service, limits, std::move(front_ends), options.keyring),
          std::make_shared<bellwether::grpc::Server>(std::move(etcd), limits, std::move(count_call)),
          syslog,
          std::make_shared<bellwether::kafka::Server>(service, executor, kafka_options),
          dns,
          std::bind_front(&bellwether::dns::Server::open_udp, dns),
          std::bind_front(&bellwether::syslog::Server::open_udp, syslog),
          std::move(checker),
          services_in_use,
          [dns] { return dns->notes(); },
          [dns, problems](auto& exposition) {
            tell_dns_metrics(*dns, exposition);
            problems->tell_metrics(exposition);
          }};
    };
    Program program(options, make_languages, &environment);
    status = program.run();
    is_over = !program.is_to_join_anew();
  }
  log::stop();
  return status;
}

int run_agent(const std::vector<std::string>& given, const bellwether::settings::Environment& variables) {
  const auto options = bellwether::agent::parse_options(given, variables);
  if (const auto* early = std::get_if<bellwether::settings::Exit>(&options))
    return bellwether::settings::print_exit(*early);
  return bellwether::agent::run(std::get<bellwether::agent::Options>(options));
}

}  // namespace

int main(int count, char** arguments) {
  merge_freed_memory_at_once();
  bellwether::node::raise_descriptor_limit();
  std::signal(SIGPIPE, SIG_IGN);  // a closed stdout or socket is an error where it is written, not the end
  // A shell's background job inherits it ignored; one that comes before this node listens would be lost.
  std::signal(SIGINT, SIG_DFL);
  const std::vector<std::string> given(arguments + 1, arguments + count);
  const bellwether::settings::Environment variables = bellwether::settings::environment_of_process();
  if (bellwether::agent::is_asked_for(given, variables)) return run_agent(given, variables);
  auto options = bellwether::node::parse_options(given, variables);
  if (const auto* early = std::get_if<bellwether::node::EarlyExit>(&options))
    return bellwether::settings::print_exit(*early);
  auto& parsed = std::get<bellwether::node::Options>(options);
  bellwether::storage::ScratchDirectory temporary;
  if (const auto made = bellwether::node::use_temporary_data(parsed, temporary); !made)
    return refuse_to_start(made.error());
  return run(parsed);
}

#include "ctl/services/service_options.hpp"

#include <algorithm>
#include <string_view>
#include <vector>

#include "ctl/common_flags.hpp"
#include "settings/readers.hpp"

namespace bellwether::ctl {
namespace {

constexpr std::chrono::days check_period_max{365};

settings::Reader into_check_time(std::optional<std::chrono::milliseconds>& to,
                                 std::chrono::milliseconds least) {
  return settings::into_duration(to, std::chrono::seconds(1), least, check_period_max);
}

// An empty id or address would silently become the default, and so name another instance.
settings::Reader into_filled_text(std::string& to) {
  return {[&to](std::string_view text) -> Result<void> {
    if (text.empty())
      return failure(std::errc::invalid_argument, "it is empty, perhaps because a variable is unset");
    to = text;
    return {};
  }};
}

settings::Reader into_service_host(std::string& to) {
  return {[&to](std::string_view text) -> Result<void> {
    const bool has_port = std::ranges::count(text, ':') == 1 || text.find("]:") != std::string_view::npos;
    if (has_port) return failure(std::errc::invalid_argument, "it takes the host alone, and --port the port");
    return into_filled_text(to).take(text);
  }};
}

settings::Reader into_meta(ServiceOptions& service) {
  return {[&service](std::string_view text) -> Result<void> {
    const auto sign = text.find('=');
    if (sign == 0 || sign == std::string_view::npos)
      return failure(std::errc::invalid_argument, "write it as NAME=VALUE");
    service.meta[std::string(text.substr(0, sign))] = text.substr(sign + 1);
    return {};
  }};
}

std::vector<settings::Flag> instance_flags(ServiceOptions& service) {
  return {
      {.names = "NAME",
       .help = "the name by which others find the service",
       .reader = into_filled_text(service.name),
       .is_required = true},
      {.names = "--id",
       .value = "ID",
       .help = "distinguishes instances at one member, and lets one change its address (default: the name)",
       .reader = into_filled_text(service.id)},
      {.names = "--address",
       .value = "HOST",
       .help = "where the service runs (default: the host of the member that is asked)",
       .reader = into_service_host(service.address)},
      {.names = "--port",
       .value = "N",
       .help = "the port of the service",
       .reader = settings::into_whole_number(service.port, 1)},
      {.names = "--tag",
       .value = "TAG",
       .help = "a tag; may be given several times",
       .reader = settings::into_texts(service.tags),
       .may_repeat = true},
      {.names = "--meta",
       .value = "NAME=VALUE",
       .help = "metadata of the service; may be given several times",
       .reader = into_meta(service),
       .may_repeat = true}};
}

std::vector<settings::Flag> check_flags(ServiceOptions& service) {
  using namespace std::chrono_literals;
  return {{.names = "--http",
           .value = "URL",
           .help = "a check that passes while the URL answers with 2xx; may be given several times",
           .reader = settings::into_texts(service.http_checks),
           .may_repeat = true},
          {.names = "--tcp",
           .value = "HOST:PORT",
           .help = "a check that passes while the port takes connections; may be given several times",
           .reader = settings::into_texts(service.tcp_checks),
           .may_repeat = true},
          {.names = "--interval",
           .value = "DURATION",
           .usual = "10s",
           .help = "how often --http and --tcp are checked",
           .reader = into_check_time(service.interval, 1s)},
          {.names = "--check-timeout",
           .value = "DURATION",
           .help = "how long --http and --tcp may take (default: 10s, or a shorter interval)",
           .reader = into_check_time(service.check_timeout, 1ms)},
          {.names = "--ttl",
           .value = "DURATION",
           .help = "a check that fails unless this command is repeated within that time",
           .reader = into_check_time(service.ttl, 1s)},
          {.names = "--status",
           .value = "STATUS",
           .usual = "passing",
           .help = "with --ttl: what this call reports",
           .reader = settings::into_choice(service.status, {"passing", "warning", "critical"}),
           .needs = "--ttl"},
          {.names = "--deregister-after",
           .value = "DURATION",
           .help = "remove the service when a check has been critical for so long",
           .reader = into_check_time(service.deregister_after, 1min)}};
}

}  // namespace

settings::Command define_register(Options& options) {
  auto defined =
      talking(Command::register_service, "register a service with its checks, or update it", options);
  for (const auto& flags : {instance_flags(options.service), check_flags(options.service)})
    defined.flags.insert(defined.flags.end(), flags.begin(), flags.end());
  defined.footer =
      "The member that is asked runs the checks:\n"
      "  bellwetherctl register web --port 8080 --http http://127.0.0.1:8080/health";
  return defined;
}

settings::Command define_deregister(Options& options) {
  auto defined = talking(Command::deregister_service, "remove a service with its checks", options);
  defined.flags.push_back({.names = "ID",
                           .help = "the id of the instance, as bellwetherctl services shows it",
                           .reader = into_filled_text(options.service.id),
                           .is_required = true});
  defined.flags.push_back({.names = "--force",
                           .help = "remove it even if it was registered at another member",
                           .reader = settings::into_switch(options.force)});
  return defined;
}

settings::Command define_hosts(Options& options) {
  auto defined = talking(Command::hosts, "list the hosts of agents, or remove a dead one", options);
  defined.flags.push_back(
      {.names = "NAME", .help = "only this host", .reader = into_filled_text(options.key)});
  defined.flags.push_back(
      {.names = "--remove",
       .help = "remove this critical host with its services; it returns if its agent does",
       .reader = settings::into_switch(options.removes_host)});
  return defined;
}

std::string mistake_in(const ServiceOptions& service) {
  if (!service.http_checks.empty() || !service.tcp_checks.empty()) return {};
  if (service.interval || service.check_timeout)
    return "--interval and --check-timeout need a check: --http URL or --tcp HOST:PORT";
  if (service.deregister_after && !service.ttl)
    return "--deregister-after needs a check: --http URL, --tcp HOST:PORT or --ttl DURATION";
  return {};
}

}  // namespace bellwether::ctl

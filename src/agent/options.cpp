#include "agent/options.hpp"

#include <algorithm>
#include <optional>
#include <utility>

#include "agent/tokens.hpp"
#include "api/consul/host_calls.hpp"
#include "base/version.hpp"
#include "node/options/data_flag.hpp"
#include "node/options/no_env_flag.hpp"
#include "node/report/exit_status.hpp"
#include "settings/address.hpp"
#include "settings/config_file.hpp"
#include "settings/credentials.hpp"
#include "settings/plain_text.hpp"
#include "settings/readers.hpp"

namespace bellwether::agent {
namespace {

// The flags write into this struct.
struct GivenFlags {
  Options options;
  node::DataFlag data;
  node::NoEnvFlag no_env;
  std::optional<std::uint16_t> port;
  std::string bind;
  std::string config_file;
  bool is_agent = false;
  bool is_quiet = false;
};

void define_host(std::vector<settings::Flag>& flags, GivenFlags& given) {
  Options& options = given.options;
  flags.push_back({.names = "--agent",
                   .help = "run as the agent of this host, and not as a member",
                   .reader = settings::into_switch(given.is_agent)});
  flags.push_back(settings::members_flag(options.seeds, "any live member; may be given several times"));
  flags.push_back(given.data.flag());
  flags.push_back({.names = "--node-name",
                   .value = "NAME",
                   .help = "the name of this host in the catalog (default: the machine's name)",
                   .reader = settings::into_text(options.node_name)});
  flags.push_back(
      {.names = "--advertise",
       .value = "HOST",
       .help = "the address of this host in the catalog (default: its address towards the cluster)",
       .reader = settings::into_address(options.advertise)});
  flags.push_back({.names = "--config-dir",
                   .value = "DIR",
                   .help = "register the services in Consul's *.json files there; SIGHUP reads them again",
                   .reader = settings::into_path(options.config_directory)});
  flags.push_back({.names = "--check-hosts",
                   .value = "HOSTS",
                   .usual = "local",
                   .help =
                       "the hosts that health checks may reach: own (the host that registered the check), "
                       "local (any if that host is this one), any or none",
                   .reader = settings::into_choice(options.check_hosts, {"local", "own", "any", "none"})});
  flags.push_back({.names = "--leave-on-terminate",
                   .help = "SIGTERM removes the host from the catalog, as SIGINT does",
                   .reader = settings::into_switch(options.leave_on_terminate)});
  flags.push_back({.names = "--validate",
                   .help = "check the configuration, the tokens and the service files, and exit with 0 or 2",
                   .reader = settings::into_switch(options.only_validates),
                   .is_for_command_line_only = true});
}

void define_access(std::vector<settings::Flag>& flags, GivenFlags& given) {
  flags.push_back({.names = "--bind",
                   .value = "ADDR",
                   .usual = "127.0.0.1",
                   .help = "the address to listen on, without TLS",
                   .reader = settings::into_address(given.bind)});
  flags.push_back({.names = "--myport",
                   .value = "N",
                   .usual = "8500",
                   .help = "the port for Consul's API",
                   .reader = settings::into_whole_number(given.port, 1)});
  flags.push_back({.names = "--dns-port",
                   .value = "N",
                   .usual = "8600",
                   .help = "the port for DNS; 0 turns DNS off",
                   .reader = settings::into_whole_number(given.options.dns_port)});
  // An agent must not hold the cluster's secret.
  for (settings::Flag& flag : settings::login_flags()) {
    flag.excludes.clear();
    if (flag.names == "--token") {
      flag.help = "the agent's own token, with the permission host=PREFIX";
      flag.reader.take = [take = flag.reader.take, &file = given.options.token_file](std::string_view named) {
        return take(named).and_then([&] { return settings::into_path(file).take(named); });
      };
    }
    if (flag.names != "--secret") flags.push_back(std::move(flag));
  }
  const auto take_default_token = [&options = given.options](std::string_view named) {
    return settings::path_from(named, "token").and_then([&](const std::string& path) {
      options.default_token_file = path;
      return read_token_file(path).transform(
          [&](const std::string& token) { options.default_token = token; });
    });
  };
  flags.push_back({.names = "--default-token",
                   .value = "FILE",
                   .help = "the token for calls that bring none",
                   .reader = {take_default_token},
                   .is_never_empty = true,
                   .needs = "--token"});
}

void define_diagnostics(std::vector<settings::Flag>& flags, GivenFlags& given) {
  Options& options = given.options;
  flags.push_back({.names = "--log-level",
                   .value = "LEVEL",
                   .usual = "info",
                   .help = "the lowest level of diagnostics to write",
                   .reader = settings::into_choice(options.log_level, {"debug", "info", "warn", "error"})});
  flags.push_back({.names = "--log-format",
                   .value = "FORMAT",
                   .usual = "text",
                   .help = "the format of diagnostics",
                   .reader = settings::into_choice(options.log_format, {"text", "json"})});
  flags.push_back({.names = "--log-file",
                   .value = "FILE",
                   .help = "write diagnostics to this file instead of stderr; SIGHUP reopens it",
                   .reader = settings::into_path(options.log_file)});
  flags.push_back({.names = "--quiet",
                   .help = "has no effect, because an agent prints no messages",
                   .reader = settings::into_switch(given.is_quiet)});
  flags.push_back({.names = "--config",
                   .value = "FILE",
                   .help = "read flags from this file, one NAME = VALUE per line",
                   .reader = settings::into_path(given.config_file)});
  flags.push_back(given.no_env.flag());
}

settings::Command define_command(GivenFlags& given) {
  settings::Command agent{
      .name = "bellwether-node --agent",
      .what =
          "A light agent: serves Consul's API and DNS on this host, and stores none of the cluster's data.",
      .footer =
          "Every flag can come from the environment or the --config file, as for a member.\n\n"
          "  bellwether-node --agent --clusterip 10.0.0.1 --token host.token --default-token apps.token",
      .version = std::string("bellwether-node ") + version_with_commit(),
      .config_flag = "--config"};
  define_host(agent.flags, given);
  define_access(agent.flags, given);
  define_diagnostics(agent.flags, given);
  return agent;
}

// Returns what the command line says about the flag, or else its variable.
std::optional<std::string> value_before_file(const settings::Arguments& typed,
                                             const settings::Environment& environment,
                                             const std::string& name) {
  const auto& flags = typed.command->flags;
  const auto at =
      static_cast<std::size_t>(std::ranges::find(flags, name, &settings::Flag::names) - flags.begin());
  if (!typed.values[at].empty()) return typed.values[at].back();
  const auto variable = environment.find(settings::variable_of(name));
  if (variable == environment.end() || settings::trimmed(variable->second).empty()) return std::nullopt;
  return variable->second;
}

// A pipe can be read only once, so it is left to the program that reads all flags.
std::optional<std::string> agent_line_in(const std::string& named) {
  std::string path;
  std::error_code unreadable;
  if (!settings::into_path(path).take(named) || !std::filesystem::is_regular_file(path, unreadable))
    return std::nullopt;
  std::optional<std::string> value;
  for (const settings::FileLine& line :
       settings::read_config_file(path).value_or(std::vector<settings::FileLine>())) {
    if (settings::is_same_name("agent", line.name)) value = line.value.value_or("true");
  }
  return value;
}

Result<void> derive_addresses(GivenFlags& given) {
  Options& options = given.options;
  options.listen.port = given.port.value_or(Options::usual_port);
  if (!given.bind.empty()) {
    const auto bound = settings::read_address(given.bind, {"", options.listen.port});
    if (!bound) return failure(bound.error().code, "--bind: " + bound.error().what);
    if (given.port && bound->port != *given.port)
      return failure(std::errc::invalid_argument, "--bind and --myport name two ports: leave one out");
    options.listen = {bound->host == "*" ? "0.0.0.0" : bound->host, bound->port};
  }
  if (options.listen.port == options.dns_port)
    return failure(std::errc::invalid_argument, "--myport and --dns-port need different ports");
  if (options.advertise.empty()) return {};
  const auto advertised = settings::read_address(options.advertise, {"", options.listen.port});
  if (!advertised || settings::is_wildcard(advertised->host))
    return failure(std::errc::invalid_argument,
                   "--advertise has to name an address that other hosts can reach");
  options.advertise = advertised->host;
  return {};
}

Result<void> derive_options(GivenFlags& given, const settings::Environment& environment) {
  Options& options = given.options;
  if (auto derived = derive_addresses(given); !derived) return derived;
  if (options.seeds.empty()) options.seeds = {settings::usual_member};
  if (options.node_name.empty()) options.node_name = settings::name_of_machine();
  if (const std::string why = consul::why_no_host_name(options.node_name); !why.empty())
    return failure(std::errc::invalid_argument, why + "; choose another name with --node-name");
  node::Options as_member;
  as_member.port = options.listen.port;
  if (auto applied = given.data.apply(environment, as_member); !applied) return applied;
  options.data_directory = as_member.data_directory;
  options.warnings.insert(options.warnings.end(), as_member.warnings.begin(), as_member.warnings.end());
  return {};
}

void note_config_file(GivenFlags& given, const Result<settings::Arguments>& typed,
                      const settings::Environment& environment) {
  Options& options = given.options;
  options.is_config_directory_fixed = typed && value_before_file(*typed, environment, "--config-dir");
  if (!settings::can_be_read_again(given.config_file)) return;
  options.config_file = given.config_file;
  options.config_lines = read_config_lines(given.config_file).value_or(ConfigLines());
}

}  // namespace

settings::Exit with_advice_on_agent_flags(settings::Exit exit) {
  for (const std::string_view lead : {"unknown name '", "unknown flag --"}) {
    const std::size_t at = exit.text.find(lead);
    if (exit.status == 0 || at == std::string::npos) continue;
    const std::size_t first = at + lead.size();
    const std::string name = exit.text.substr(first, exit.text.find_first_of("' ;.,", first) - first);
    GivenFlags given;
    const auto is_named = [&](const settings::Flag& flag) {
      return settings::is_same_name(flag.names, name);
    };
    if (std::ranges::none_of(define_command(given).flags, is_named)) continue;
    const bool is_in_file = lead.ends_with('\'');
    exit.text.resize(first + name.size() + (is_in_file ? 1 : 0));
    exit.text += std::string(", which is a flag of the agent. For an agent, add ") +
                 (is_in_file ? "the line agent = true" : "--agent") + "; see --help\n";
    break;
  }
  return exit;
}

bool is_asked_for(const std::vector<std::string>& arguments, const settings::Environment& environment) {
  GivenFlags given;
  const settings::Command agent = define_command(given);
  const auto typed = settings::parse_arguments(agent, arguments);
  if (!typed) return std::ranges::count(arguments, "--agent") > 0;
  const settings::Environment usable = given.no_env.apply(agent, arguments, environment);
  auto value = value_before_file(*typed, usable, "--agent");
  if (const auto file = value_before_file(*typed, usable, "--config"); file && !value)
    value = agent_line_in(*file);
  return value && settings::into_switch(given.is_agent).take(*value) && given.is_agent;
}

std::variant<Options, settings::Exit> parse_options(const std::vector<std::string>& arguments,
                                                    const settings::Environment& environment) {
  GivenFlags given;
  const settings::Command agent = define_command(given);
  const settings::Environment usable = given.no_env.apply(agent, arguments, environment);
  settings::Outcome outcome = settings::read_settings(agent, arguments, usable);
  if (outcome.exit) return *std::move(outcome.exit);
  given.options.warnings = std::move(outcome.warnings);
  given.options.has_token = outcome.given.contains("--token");
  note_config_file(given, settings::parse_arguments(agent, arguments), usable);
  if (const auto derived = derive_options(given, usable); !derived)
    return settings::Exit{node::exit_status::usage,
                          agent.name + ": " + derived.error().what + "; see --help\n"};
  return std::move(given.options);
}

}  // namespace bellwether::agent

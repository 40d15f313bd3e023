#include "node/options/options.hpp"

#include <strings.h>

#include <optional>
#include <utility>

#include "access/secure_heap.hpp"
#include "base/version.hpp"
#include "login/providers.hpp"
#include "node/options/bucket_flags.hpp"
#include "node/options/data_flag.hpp"
#include "node/options/dev_variable.hpp"
#include "node/options/dns_name_readers.hpp"
#include "node/options/help_sections.hpp"
#include "node/options/list_readers.hpp"
#include "node/options/no_env_flag.hpp"
#include "node/options/prefix_limit_flag.hpp"
#include "protocol/limits.hpp"
#include "settings/credentials.hpp"
#include "settings/plain_text.hpp"
#include "settings/readers.hpp"
#include "state/tables.hpp"
#include "storage/log_store.hpp"

namespace bellwether::node {
namespace {

using std::chrono::days;
using std::chrono::milliseconds;
using std::chrono::nanoseconds;
using std::chrono::seconds;

constexpr days retain_age_max{365 * 100};
constexpr std::uint64_t store_bytes_min = limits::mib;
constexpr std::uint64_t store_bytes_max = 2048 * limits::mib;
constexpr std::uint64_t retain_bytes_min = storage::LogOptions::usual_segment_bytes;

// As the user gave it, before anything is derived from it.
struct Raw {
  Options options;
  BucketFlags bucket;
  NoEnvFlag no_env;
  std::vector<std::string> clusterip;
  std::optional<std::uint16_t> port;
  std::string bind;
  std::string advertise;
  DataFlag data;
  std::optional<std::uint64_t> retain_bytes;
  std::optional<std::uint64_t> replay_bytes;
  std::optional<nanoseconds> retain_age;
  std::string log_format = "text";
  std::optional<milliseconds> join_timeout;
  std::optional<milliseconds> rebalance_delay;
  milliseconds evict_after{};
  bool prints_messages = false;
};

struct UsageError {
  std::string text;
};

settings::Reader into_closed(Raw& raw) {
  return {[&raw](std::string_view named) {
    if (auto taken = settings::into_path(raw.options.secret_file).take(named); !taken) return taken;
    return settings::into_keyring(raw.options.keyring).take(named);
  }};
}

settings::Reader into_rack(std::string& to) {
  return {[&to](std::string_view text) -> Result<void> {
    constexpr std::size_t rack_bytes_max = 255;
    if (text.size() > rack_bytes_max)
      return failure(std::errc::invalid_argument, "the name of a rack may have 255 bytes");
    to = text;
    return {};
  }};
}

settings::Reader into_collector(std::optional<tracing::Collector>& to) {
  return {[&to](std::string_view text) -> Result<void> {
    return tracing::read_collector(text).transform(
        [&to](const tracing::Collector& collector) { to = collector; });
  }};
}

// The agent's own flags are read instead of these if --agent is on, unless only a pipe says so.
Result<void> refuse_agent(std::string_view text) {
  bool is_on = false;
  if (auto taken = settings::into_switch(is_on).take(text); !taken || !is_on) return taken;
  return failure(std::errc::invalid_argument, "give --agent on the command line");
}

void define_joining(std::vector<settings::Flag>& flags, Raw& raw) {
  flags.push_back({.names = "--myport",
                   .value = "N",
                   .usual = "8001",
                   .help = "the port to listen on; with --dev, 0 picks a free one",
                   .reader = settings::into_whole_number(raw.port)});
  flags.push_back(
      {.names = "--dev",
       .help = "run alone with temporary data, for an application's tests; prints \"ready HOST:PORT\"",
       .reader = settings::into_switch(raw.options.is_dev),
       .excludes = {"--clusterip", "--data-dir", "--learner", "--rejoin", "--bucket"},
       .is_for_command_line_only = true});
  flags.push_back(
      settings::members_flag(raw.clusterip, "any live member to join through; may be given several times"));
  flags.push_back({.names = "--makeMasterOnError",
                   .help = "start a new cluster if no member can be reached",
                   .reader = settings::into_switch(raw.options.make_master_on_error)});
  flags.push_back(
      {.names = "--agent",
       .help = "run as a light agent for Consul's clients, and not as a member; see --agent --help",
       .reader = {refuse_agent}});
  flags.push_back(raw.no_env.flag());
  flags.push_back({.names = "--bind",
                   .value = "ADDR",
                   .usual = "127.0.0.1",
                   .help = "the address to listen on",
                   .reader = settings::into_address(raw.bind)});
  flags.push_back({.names = "--advertise",
                   .value = "HOST[:PORT]",
                   .help = "the address that others should use; needed with a wildcard --bind (default: the "
                           "bound address)",
                   .reader = settings::into_address(raw.advertise)});
  flags.push_back({.names = "--advertise-outside",
                   .value = "HOST[:PORT]",
                   .help = "the address for clients that cannot reach --advertise, such as a "
                           "container's published port",
                   .reader = settings::into_address(raw.options.advertise_outside)});
  flags.push_back({.names = "--inside",
                   .value = "NETWORK",
                   .help = "clients in this network, such as 10.1.0.0/16, still get --advertise",
                   .reader = into_networks(raw.options.inside),
                   .may_repeat = true,
                   .needs = "--advertise-outside"});
  flags.push_back(
      {.names = "--rack",
       .value = "NAME",
       .help = "the rack or zone of this node; Kafka consumers with the same client.rack read here",
       .reader = into_rack(raw.options.rack)});
  flags.push_back({.names = "--join-timeout",
                   .value = "SECONDS",
                   .usual = "3",
                   .help = "how long to look for a member before giving up",
                   .reader = settings::into_duration(raw.join_timeout, seconds(1), seconds(0), days(1))});
}

void check_access_files(const Options& options) {
  if (!options.certificate_files.empty()) {
    const auto certificate = settings::read_certificate(options.certificate_files);
    if (!certificate) throw UsageError{certificate.error().what};
  }
  if (options.logins_file.empty()) return;
  if (const auto logins = login::read_logins(options.logins_file); !logins)
    throw UsageError{"--logins: " + logins.error().what};
}

void define_access(std::vector<settings::Flag>& flags, Raw& raw) {
  flags.push_back(
      {.names = "--secret",
       .value = "FILE",
       .help = "turn on TLS and authentication; use the same file, from bellwetherctl secret, on every node",
       .reader = into_closed(raw),
       .is_never_empty = true});
  flags.push_back({.names = "--allow-open",
                   .help = "also accept connections without TLS, while you secure a running cluster",
                   .reader = settings::into_switch(raw.options.allow_open),
                   .needs = "--secret"});
  flags.push_back({.names = "--logins",
                   .value = "FILE",
                   .help = "also accept JWTs from the OpenID Connect providers in this file",
                   .reader = settings::into_path(raw.options.logins_file),
                   .needs = "--secret"});
  flags.push_back({.names = "--certificate",
                   .value = "FILE",
                   .help = "a certificate from your own CA, with its chain and key; give it twice if the key "
                           "is in a separate file",
                   .reader = settings::into_paths(raw.options.certificate_files),
                   .may_repeat = true,
                   .needs = "--secret"});
  flags.push_back({.names = "--syslog-from",
                   .value = "NETWORK",
                   .help = "accept unauthenticated syslog from this network, such as 10.1.0.0/16",
                   .reader = into_networks(raw.options.syslog_from),
                   .may_repeat = true,
                   .needs = "--secret"});
  flags.push_back({.names = "--syslog-topic",
                   .value = "NAME",
                   .usual = "messages",
                   .help = "the topic for syslog messages that this node receives",
                   .reader = settings::into_log(raw.options.syslog_log),
                   .stored_name = "--syslog-log"});
  flags.push_back({.names = "--syslog-udp",
                   .help = "also store syslog that arrives by UDP; with --secret, only from --syslog-from",
                   .reader = settings::into_switch(raw.options.syslog_udp)});
  flags.push_back({.names = "--name",
                   .value = "HOST",
                   .help = "the node's display name, which clients may also use as its host name (default: "
                           "the machine's name)",
                   .reader = into_names(raw.options.names),
                   .may_repeat = true});
}

void define_membership(std::vector<settings::Flag>& flags, Raw& raw) {
  flags.push_back(raw.data.flag());
  flags.push_back({.names = "--retain-bytes",
                   .value = "SIZE",
                   .help = "keep this much of all topics together, such as 10G, and delete older segments of "
                           "64M (default: keep all)",
                   .reader = settings::into_size(raw.retain_bytes)});
  flags.push_back(
      {.names = "--retain-age",
       .value = "DURATION",
       .help = "delete segments whose messages are all older than this, such as 7d (default: keep all)",
       .reader = settings::into_duration(raw.retain_age, std::nullopt, nanoseconds(0), nanoseconds::max())});
  flags.push_back({.names = "--replay-bytes",
                   .value = "SIZE",
                   .help = "keep expired data in this much of the newest log, for backups (default: 1G)",
                   .reader = settings::into_size(raw.replay_bytes)});
  flags.push_back({.names = "--no-new-topics",
                   .help = "do not create topics automatically; set it on every member",
                   .reader = settings::into_switch(raw.options.no_new_logs),
                   .stored_name = "--no-new-logs"});
  flags.push_back(
      {.names = "--default-partitions",
       .value = "N",
       .usual = "1",
       .help = "the partition count of a topic that is created without one; set it on every member",
       .reader = settings::into_whole_number(raw.options.default_partitions, 1, limits::log_parts_max)});
  flags.push_back(
      {.names = "--default-retention",
       .value = "DURATION",
       .help = "the retention of a topic that is created without one, such as 7d; set it on every member",
       .reader = settings::into_duration(raw.options.default_retention, std::nullopt, std::chrono::seconds(1),
                                         retain_age_max)});
  flags.push_back({.names = "--default-retention-bytes",
                   .value = "SIZE",
                   .help = "the same by the size of each partition, such as 10G",
                   .reader = settings::into_size(raw.options.default_retention_bytes, 1, INT64_MAX)});
  flags.push_back(prefix_limit_flag(raw.options.prefix_limits));
  flags.push_back({.names = "--store-bytes",
                   .value = "SIZE",
                   .usual = "64M",
                   .help = "the capacity of the key-value store, at most 2G; set it on every member",
                   .reader = settings::into_size(raw.options.store_bytes, store_bytes_min, store_bytes_max)});
  flags.push_back({.names = "--session-ttl-min",
                   .value = "DURATION",
                   .usual = "10s",
                   .help = "the minimum TTL of a session",
                   .reader = settings::into_duration(raw.options.session_ttl_min, std::nullopt,
                                                     milliseconds(100), std::chrono::hours(24))});
  flags.push_back({.names = "--consumer-session-timeout",
                   .value = "DURATION",
                   .usual = "45s",
                   .help = "how long a silent consumer with group.protocol=consumer keeps its partitions; "
                           "set it on every member",
                   .reader = settings::into_duration(raw.options.consumer_session_timeout, std::nullopt,
                                                     std::chrono::seconds(3), std::chrono::minutes(30))});
  flags.push_back({.names = "--rebalance-delay",
                   .value = "DURATION",
                   .usual = "1s",
                   .help = "how long an empty consumer group waits for more members before it assigns "
                           "partitions; set it on every member",
                   .reader = settings::into_duration(raw.rebalance_delay, milliseconds(1), milliseconds(0),
                                                     std::chrono::minutes(5))});
  flags.push_back(
      {.names = "--check-hosts",
       .value = "HOSTS",
       .usual = "own",
       .help =
           "the hosts that health checks may reach: own (the host that registered the service), any or none",
       .reader = settings::into_choice(raw.options.check_hosts, {"own", "any", "none"})});
  flags.push_back({.names = "--priority",
                   .value = "N",
                   .usual = "0",
                   .help = "the member with the highest priority leads; the higher id breaks a tie",
                   .reader = settings::into_whole_number(raw.options.priority)});
  flags.push_back({.names = "--heartbeat",
                   .value = "MS",
                   .usual = "100",
                   .help = "the heartbeat interval",
                   .reader = settings::into_duration(raw.options.heartbeat, milliseconds(1), milliseconds(10),
                                                     seconds(60))});
  flags.push_back({.names = "--learner",
                   .help = "join as a permanent non-voting member",
                   .reader = settings::into_switch(raw.options.stays_learner)});
  flags.push_back({.names = "--rejoin",
                   .help = "if the data directory is damaged or the node was removed, set the data aside and "
                           "join as a new member",
                   .reader = settings::into_switch(raw.options.rejoin)});
  flags.push_back(
      {.names = "--evict-after",
       .value = "SECONDS",
       .help = "as leader, remove a member that has been unreachable for this long (default: never)",
       .reader = settings::into_duration(raw.evict_after, seconds(1), seconds(0), days(365))});
  flags.push_back(
      {.names = "--spread-consumers",
       .value = "WHEN",
       .usual = "never",
       .help =
           "as leader, send Kafka consumers to followers: never, auto (while the uplink is full) or always",
       .reader = settings::into_choice(raw.options.spread_consumers, {"auto", "always", "never"})});
  flags.push_back({.names = "--no-pacing",
                   .help = "as leader, do not slow producers down for a voter that falls behind",
                   .reader = settings::into_switch(raw.options.no_pacing)});
  flags.push_back({.names = "--leave-on-terminate",
                   .help = "leave the cluster at SIGTERM and SIGINT, instead of staying a member",
                   .reader = settings::into_switch(raw.options.leave_on_terminate)});
}

void define_dns(std::vector<settings::Flag>& flags, Raw& raw) {
  flags.push_back({.names = "--datacenter",
                   .value = "NAME",
                   .usual = "dc1",
                   .help = "the datacenter in DNS names and in Consul's API",
                   .reader = into_datacenter(raw.options.datacenter)});
  flags.push_back({.names = "--dns-from",
                   .value = "NETWORK",
                   .help = "answer DNS queries only from this network (default: loopback and private "
                           "addresses; with --secret, nobody)",
                   .reader = into_networks(raw.options.dns_from),
                   .may_repeat = true});
  flags.push_back({.names = "--dns-port",
                   .value = "N",
                   .help = "also answer DNS on this port, such as 8600 or 53",
                   .reader = settings::into_whole_number(raw.options.dns_port, 1)});
  flags.push_back({.names = "--dns-domain",
                   .value = "NAME",
                   .usual = "consul",
                   .help = "the DNS zone of services and nodes",
                   .reader = into_domain(raw.options.dns_domain)});
  flags.push_back({.names = "--dns-ttl",
                   .value = "SECONDS",
                   .usual = "0",
                   .help = "how long resolvers may cache a DNS answer",
                   .reader = settings::into_duration(raw.options.dns_ttl, seconds(1), seconds(0), days(1))});
}

void define_diagnostics(std::vector<settings::Flag>& flags, Raw& raw) {
  flags.push_back({.names = "--quiet",
                   .help = "do not print messages to stdout",
                   .reader = settings::into_switch(raw.options.quiet)});
  flags.push_back({.names = "--print-messages",
                   .help = "print messages to stdout even with --secret or --dev",
                   .reader = settings::into_switch(raw.prints_messages)});
  flags.push_back(
      {.names = "--log-level",
       .value = "LEVEL",
       .usual = "info",
       .help = "the lowest level of diagnostics to write",
       .reader = settings::into_choice(raw.options.log_level, {"debug", "info", "warn", "error"})});
  flags.push_back({.names = "--log-format",
                   .value = "FORMAT",
                   .usual = "text",
                   .help = "the format of diagnostics",
                   .reader = settings::into_choice(raw.log_format, {"text", "json"})});
  flags.push_back({.names = "--log-file",
                   .value = "FILE",
                   .help = "write diagnostics to this file instead of stderr; SIGHUP reopens it",
                   .reader = settings::into_path(raw.options.log_file)});
  flags.push_back({.names = "--traces",
                   .value = "URL",
                   .help = "export spans of requests with a traceparent to this OTLP/HTTP collector, such as "
                           "http://localhost:4318; set it on every member",
                   .reader = into_collector(raw.options.traces)});
  flags.push_back({.names = "--traces-headers",
                   .value = "FILE",
                   .help = "headers for the collector, one NAME: VALUE per line",
                   .reader = settings::into_path(raw.options.traces_headers_file),
                   .needs = "--traces"});
  flags.push_back({.names = "--config",
                   .value = "FILE",
                   .help = "read flags from this file, one NAME = VALUE per line",
                   .reader = settings::into_path(raw.options.config_file)});
}

settings::Command define(Raw& raw) {
  settings::Command node{
      .name = "bellwether-node",
      .what = "A Bellwether server: speaks the Kafka, etcd, Consul, HTTP and syslog protocols on one port.",
      .footer =
          "Every flag can come from the environment (BELLWETHER_MYPORT=8002) or the --config file\n"
          "(myport = 8002); flags override the environment, which overrides the file. --dev cannot\n"
          "come from the file, and BELLWETHER_DEV is ignored at a node that has data or a cluster.\n\n"
          "  bellwether-node --makeMasterOnError                               first node, port 8001\n"
          "  bellwether-node --myport 8002 --clusterip 127.0.0.1:8001          join through any live member",
      .version = std::string("bellwether-node ") + version_with_commit() + " (level " +
                 std::to_string(state::newest_level) + ")",
      .config_flag = "--config",
      .sections = help_sections()};
  define_joining(node.flags, raw);
  define_access(node.flags, raw);
  define_membership(node.flags, raw);
  define_dns(node.flags, raw);
  raw.bucket.define(node.flags, raw.options);
  define_diagnostics(node.flags, raw);
  return node;
}

// ---- from what was given to what it means
Address checked_address(const std::string& flag, const std::string& text, const Address& missing) {
  auto address = settings::read_address(text, missing);
  if (!address) throw UsageError{flag + ": " + address.error().what};
  return *std::move(address);
}

void derive_dev(Raw& raw) {
  auto& options = raw.options;
  options.initial_rebalance_delay =
      raw.rebalance_delay.value_or(options.is_dev ? milliseconds(0) : options.initial_rebalance_delay);
  if (raw.port != 0) return;
  if (!options.is_dev)
    throw UsageError{"--myport 0 requires --dev, because a member has to keep its address"};
  options.free_port = std::make_shared<transport::FreePort>();
  raw.port = options.free_port->number();
  if (raw.port == 0) throw UsageError{"--myport 0: no port is free"};
}

// --bind 0.0.0.0:8002 says the port, too.
void derive_bound_address(Raw& raw) {
  auto& options = raw.options;
  options.port = raw.port.value_or(settings::usual_port);
  if (raw.bind.empty()) return;
  const Address bound = checked_address("--bind", raw.bind, {"", options.port});
  if (raw.port && bound.port != *raw.port)
    throw UsageError{"--bind " + raw.bind + " and --myport " + std::to_string(*raw.port) +
                     " name two ports: leave one out"};
  options.bind = bound.host == "*" ? "0.0.0.0" : bound.host;
  options.port = bound.port;
}

// Returns HOST:PORT for an address that others connect to.
std::string advertised(const std::string& flag, const std::string& text, std::uint16_t own_port) {
  const Address address = checked_address(flag, text, {"", own_port});
  if (settings::is_wildcard(address.host)) {
    throw UsageError{flag + " " + text +
                     " means every address, and others cannot connect to that: name this machine"};
  }
  std::string whole = transport::to_string(address);
  if (whole.size() > limits::address_bytes_max) throw UsageError{flag + ": the address is too long"};
  return whole;
}

void derive_own_address(Raw& raw) {
  auto& options = raw.options;
  // This suits a container whose port is published under the same number.
  if (options.is_dev && settings::is_wildcard(options.bind) && raw.advertise.empty())
    raw.advertise = "127.0.0.1";
  if (settings::is_wildcard(options.bind) && raw.advertise.empty()) {
    throw UsageError{"--bind " + options.bind +
                     " listens on every address: --advertise HOST has to say which one others use"};
  }
  const std::string bound = transport::to_string(Address{options.bind, options.port});
  options.advertise = advertised("--advertise", raw.advertise.empty() ? bound : raw.advertise, options.port);
  if (!options.advertise_outside.empty())
    options.advertise_outside = advertised("--advertise-outside", options.advertise_outside, options.port);
}

// Each loopback address may have a node of its own on the same port.
bool listens_at(const Options& options, const std::string& loopback) {
  const auto numeric = [](const std::string& host) {
    return ::strcasecmp(host.c_str(), "localhost") == 0 ? "127.0.0.1" : host;
  };
  return settings::is_wildcard(options.bind) || numeric(options.bind) == numeric(loopback);
}

void derive_seeds(Raw& raw) {
  auto& options = raw.options;
  options.seeds_are_given = !raw.clusterip.empty();
  if (!options.seeds_are_given) raw.clusterip = {"127.0.0.1:8001"};
  const bool is_local = is_loopback(checked_address("--advertise", options.advertise, {}).host);
  for (const auto& text : raw.clusterip) {
    auto seed = checked_address("--clusterip", text, {});
    const bool is_own = text == options.advertise || (seed.port == options.port && is_loopback(seed.host) &&
                                                      is_local && listens_at(options, seed.host));
    if (!is_own) options.seeds.push_back(std::move(seed));
  }
}

void derive_retention(Raw& raw) {
  if (raw.replay_bytes) raw.options.retention.replay_bytes = *raw.replay_bytes;
  if (raw.retain_bytes) {
    if (*raw.retain_bytes < retain_bytes_min) {
      throw UsageError{
          "--retain-bytes: at least 64M stay, as the log is dropped in segments of that size; write 64M or "
          "more"};
    }
    raw.options.retention.bytes = *raw.retain_bytes;
  }
  if (raw.retain_age) {
    if (raw.retain_age->count() == 0) throw UsageError{"--retain-age 0: nothing would stay"};
    if (*raw.retain_age > retain_age_max) throw UsageError{"--retain-age is more than 100 years"};
    raw.options.retention.age_ms =
        static_cast<std::uint64_t>(std::chrono::duration_cast<milliseconds>(*raw.retain_age).count());
  }
}

void derive_traces(Options& options) {
  if (!options.traces || options.traces_headers_file.empty()) return;
  auto headers = tracing::read_headers_file(options.traces_headers_file);
  if (!headers) throw UsageError{"--traces-headers: " + headers.error().what};
  options.traces->headers = *std::move(headers);
  if (auto warning = settings::warning_about_readers(options.traces_headers_file); !warning.empty())
    options.warnings.push_back(std::move(warning));
}

void derive_dns(Options& options) {
  options.dns_from_is_given = !options.dns_from.empty();
  if (options.dns_from_is_given) return;
  if (options.is_closed()) {
    if (options.dns_port)
      throw UsageError{"--dns-port: a node with --secret answers no DNS until --dns-from names the clients"};
    return;
  }
  for (const char* network :
       {"127.0.0.0/8", "10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "::1", "fc00::/7"})
    options.dns_from.push_back(*transport::Network::read(network));
}

// Returns the port as it was given, which may be 0.
std::uint16_t given_port(const Raw& raw) {
  if (raw.port || raw.bind.empty()) return raw.port.value_or(settings::usual_port);
  return checked_address("--bind", raw.bind, {"", settings::usual_port}).port;
}

Options derive(Raw raw, const settings::Environment& environment) {
  derive_dev(raw);
  derive_bound_address(raw);
  derive_own_address(raw);
  if (!raw.options.is_dev) derive_seeds(raw);
  derive_retention(raw);
  derive_traces(raw.options);
  derive_dns(raw.options);
  auto& options = raw.options;
  options.join_timeout_is_given = raw.join_timeout.has_value();
  options.join_timeout = raw.join_timeout.value_or(options.join_timeout);
  options.evict_rounds =
      static_cast<std::uint64_t>((raw.evict_after + options.heartbeat - milliseconds(1)) / options.heartbeat);
  check_access_files(options);
  if (auto warning = settings::warning_about_readers(options.secret_file); !warning.empty())
    options.warnings.push_back(std::move(warning));
  if (options.keyring && !access::lock_secure_heap()) {
    options.warnings.emplace_back(
        "the cluster's keys may be written to swap space, because this process may not lock 1 MiB of memory "
        "for them. Raise its limit: ulimit -l 2048, or LimitMEMLOCK=2M for a service");
  }
  options.quiet = options.quiet || ((options.is_dev || options.keyring) && !raw.prints_messages);
  options.log_json = raw.log_format == "json";
  if (const auto applied = raw.data.apply(environment, options); !applied)
    throw UsageError{applied.error().what};
  return options;
}

}  // namespace

std::variant<Options, EarlyExit> parse_options(const std::vector<std::string>& arguments,
                                               const settings::Environment& all_variables) try {
  Raw raw;
  const settings::Command node = define(raw);
  const settings::Environment environment = raw.no_env.apply(node, arguments, all_variables);
  settings::Outcome outcome = settings::read_settings(node, arguments, environment);
  if (outcome.exit) return *std::move(outcome.exit);
  raw.options.warnings = std::move(outcome.warnings);
  if (const auto applied = raw.bucket.apply(environment, raw.options); !applied)
    throw UsageError{applied.error().what};
  const auto usual_data = usual_data_directory(given_port(raw));
  if (const auto applied = apply_dev_variable(environment, outcome.given, usual_data, raw.options); !applied)
    throw UsageError{applied.error().what};
  return derive(std::move(raw), environment);
} catch (const UsageError& error) {
  return EarlyExit{2, "bellwether-node: " + error.text + "; see --help\n"};
}

}  // namespace bellwether::node

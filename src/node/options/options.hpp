// node/options/options.hpp: everything that a user can tell a node, from flags, from the environment and from a file
// (a flag beats the environment, which beats the file).
// Errors: a usage error becomes one line and exit status 2.
#pragma once

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "access/keyring.hpp"
#include "bucket/settings.hpp"
#include "protocol/limits.hpp"
#include "protocol/share_rule.hpp"
#include "settings/address.hpp"
#include "settings/command_line.hpp"
#include "settings/environment.hpp"
#include "storage/retention.hpp"
#include "tracing/collector.hpp"
#include "transport/free_port.hpp"
#include "transport/network.hpp"

namespace bellwether::node {

using settings::Address;
using settings::is_loopback;

struct Options {
  // The node stays alone, and main() replaces the data directory with a temporary one.
  bool is_dev = false;
  std::uint16_t port = 8001;
  // This object holds the port of --myport 0.
  std::shared_ptr<const transport::FreePort> free_port;
  std::vector<Address> seeds;    // members to join through, this node's own address left out
  bool seeds_are_given = false;  // by the user, in some way
  bool make_master_on_error = false;
  std::string bind = "127.0.0.1";
  std::string advertise;  // HOST:PORT that others use
  // Clients outside are told this address, if it is not empty (docs/published-ports.md).
  std::string advertise_outside;
  std::string rack;
  std::string spread_consumers = "never";
  std::vector<transport::Network> inside;
  std::chrono::milliseconds join_timeout{3000};
  bool join_timeout_is_given = false;
  std::filesystem::path data_directory;
  bool data_directory_is_given = false;  // else the default, which belongs to the working directory
  storage::Retention retention;
  std::uint64_t store_bytes = 64 * limits::mib;  // of the key-value store
  std::chrono::milliseconds session_ttl_min{10'000};
  // Kafka waits for 3 s. Every lone consumer pays this at its start, and one that comes too late costs only a second rebalance.
  std::chrono::milliseconds initial_rebalance_delay{1'000};
  std::chrono::milliseconds consumer_session_timeout{45'000};
  // The hosts that the checks of services may reach, by their name in transport/reach.hpp.
  std::string check_hosts = "own";
  std::string datacenter = "dc1";
  // The domain is in lower case, without a final dot.
  std::string dns_domain = "consul";
  std::chrono::seconds dns_ttl{0};
  std::optional<std::uint16_t> dns_port;
  // The node answers DNS queries from these networks. A secured node has none by default.
  std::vector<transport::Network> dns_from;
  bool dns_from_is_given = false;
  // Null: the node was started without a secret, and is open to everybody who reaches it.
  std::shared_ptr<access::Keyring> keyring;
  std::string secret_file;  // the keyring is from it; read again while the node runs
  // The node accepts JWTs from the identity providers in this file, and rereads it while it runs.
  std::string logins_file;
  bool allow_open = false;  // also takes connections without TLS, which may do everything
  std::vector<std::string> certificate_files;
  std::vector<transport::Network> syslog_from;  // these hosts send syslog without a login
  std::string syslog_log;                       // gets what comes by syslog; empty: `messages`
  bool syslog_udp = false;
  std::vector<std::string> names;  // others by which clients know this node
  bool no_new_logs = false;
  bool no_pacing = false;
  std::uint32_t default_partitions = 1;
  // With 0, new topics keep everything.
  std::chrono::milliseconds default_retention{0};
  std::uint64_t default_retention_bytes = 0;
  // These are sorted by prefix.
  std::vector<PrefixLimit> prefix_limits;
  std::uint32_t priority = 0;
  std::chrono::milliseconds heartbeat{100};
  std::uint64_t evict_rounds = 0;  // heartbeat rounds of silence; 0: never
  bool stays_learner = false;
  bool quiet = false;
  bool leave_on_terminate = false;
  bool rejoin = false;  // what is damaged is set aside, and the node joins as a new member
  // Without a bucket the node makes no continuous backup.
  std::shared_ptr<const bucket::Settings> bucket;
  std::chrono::milliseconds bucket_history = std::chrono::days(7);
  std::uint64_t bucket_verify_bytes = 1024UL * 1024 * 1024;
  // The node makes spans only if it has a collector.
  std::optional<tracing::Collector> traces;
  std::string traces_headers_file;
  std::string config_file;
  std::string log_level = "info";
  bool log_json = false;
  std::string log_file;               // empty: stderr
  std::vector<std::string> warnings;  // about what was given and has no effect

  // Returns true if the node serves only those who log in.
  bool is_closed() const { return keyring != nullptr && !allow_open; }
};

using EarlyExit = settings::Exit;  // --help, --version, a usage error

using EnvironmentLookup = const char* (*)(const char* name);

// `arguments` without the program's name.
std::variant<Options, EarlyExit> parse_options(const std::vector<std::string>& arguments,
                                               const settings::Environment& environment);

}  // namespace bellwether::node

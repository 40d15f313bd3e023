// agent/options.hpp: the flags of bellwether-node --agent. An agent has a command line of its own, so that a member
// never reads a variable such as BELLWETHER_TOKEN, which is meant for clients.
// Threads: one.
#pragma once

#include <cstdint>
#include <filesystem>
#include <string>
#include <variant>
#include <vector>

#include "settings/command_line.hpp"
#include "transport/address.hpp"

namespace bellwether::agent {

struct Options {
  static constexpr std::uint16_t usual_port = 8500;
  static constexpr std::uint16_t usual_dns_port = 8600;

  std::vector<std::string> seeds;
  transport::HostAndPort listen{"127.0.0.1", usual_port};
  // The port 0 turns DNS off.
  std::uint16_t dns_port = usual_dns_port;
  std::string node_name;
  // If this is empty, the agent uses its address towards the cluster.
  std::string advertise;
  std::filesystem::path data_directory;
  std::string config_directory;
  bool has_token = false;
  std::string default_token_file;
  // This is what that file held at the start.
  std::string default_token;
  std::string check_hosts = "own";
  bool leave_on_terminate = false;
  std::string log_level = "info";
  std::string log_format = "text";
  std::string log_file;
  std::vector<std::string> warnings;
};

// Returns true if the command line, the environment or the configuration file turns --agent on.
bool is_asked_for(const std::vector<std::string>& arguments, const settings::Environment& environment);
// The whole process uses the token of --token from then on.
std::variant<Options, settings::Exit> parse_options(const std::vector<std::string>& arguments,
                                                    const settings::Environment& environment);

}  // namespace bellwether::agent

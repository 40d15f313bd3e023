// agent/options.hpp: the flags of bellwether-node --agent. An agent has a command line of its own, so that a member
// never reads a variable such as BELLWETHER_TOKEN, which is meant for clients.
// Threads: one.
#pragma once

#include <cstdint>
#include <filesystem>
#include <string>
#include <variant>
#include <vector>

#include "agent/config_changes.hpp"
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
  // This is true if the command line or a variable sets the directory, and so overrides the configuration
  // file.
  bool is_config_directory_fixed = false;
  // The path is empty unless the configuration file can be read again.
  std::string config_file;
  ConfigLines config_lines;
  bool only_validates = false;
  bool has_token = false;
  std::string token_file;
  std::string default_token_file;
  // This is what that file held at the start.
  std::string default_token;
  std::string check_hosts = "local";
  bool leave_on_terminate = false;
  std::string log_level = "info";
  std::string log_format = "text";
  std::string log_file;
  std::vector<std::string> warnings;
};

// Returns true if the command line, the environment or the configuration file turns --agent on.
bool is_asked_for(const std::vector<std::string>& arguments, const settings::Environment& environment);
// Returns a member's complaint about its flags, with advice if the unknown name in it is a flag of the agent.
settings::Exit with_advice_on_agent_flags(settings::Exit exit);
// The whole process uses the token of --token from then on.
std::variant<Options, settings::Exit> parse_options(const std::vector<std::string>& arguments,
                                                    const settings::Environment& environment);

}  // namespace bellwether::agent

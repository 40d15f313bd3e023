// agent/state_file.hpp: agent.json, the one file that survives a restart of the agent (docs/internals/agent.md, AG2).
//
// It is sealed JSON of format 1 (storage/directory/sealed_json.hpp). Services and findings are the catalog's records,
// in base64.
// Errors:  `what` names the file and the remedy.
// Threads: any.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "api/catalog/catalog.hpp"
#include "base/result.hpp"

namespace bellwether::agent {

constexpr const char* state_file_name = "agent.json";

// The agent remembers these beside its services.
struct Notes {
  // The members' addresses count only as long as --clusterip names the same seeds.
  std::vector<std::string> seeds;
  std::vector<std::string> members;
  std::string datacenter = "dc1";
  std::uint64_t session_ttl_min_ms = 10'000;
  std::string address;
  // The ids of the services that --config-dir has defined, each with the ids of its checks there.
  std::map<std::string, std::vector<std::string>> from_files;
  // The cluster has last accepted the host under this name.
  std::string announced_name;
  // The host has had these names, and the agent has still to remove them from the catalog.
  std::vector<std::string> former_names;
  // The sessions of an earlier boot have still to be ended (AG15).
  bool has_rebooted = false;

  friend bool operator==(const Notes&, const Notes&) = default;
};

struct SavedState {
  Notes notes;
  std::string boot_id;
  std::vector<catalog::Instance> instances;
  // A TTL check fails at this time since the boot, unless it gets a report. One that has failed is missing here.
  std::map<std::string, std::uint64_t> deadlines_ms;
};

std::string encode_state(const SavedState& state);
Result<SavedState> decode_state(std::string_view text);
// Makes all checks critical, because no program has survived a reboot. Maintenance keeps its reason.
void forget_statuses(SavedState& state);
// Takes the state into the present boot, whose id is empty if it is unknown. Statuses count only if the boot
// is certainly the same, and sessions are ended only if it certainly is not.
void enter_boot(SavedState& state, const std::string& boot_id);
// Returns the kernel's random id of this boot, or an empty string.
std::string read_boot_id();

}  // namespace bellwether::agent

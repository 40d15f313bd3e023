// node/joining/founding_note.hpp: the file `founded`, which a node writes when it creates a cluster. The node may be a member
// that has lost its disk, so the new cluster gives way if an older one claims its address soon (consensus.md F5).
#pragma once

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>

#include "base/result.hpp"
#include "node/joining/recovered_elsewhere.hpp"
#include "state/members.hpp"

namespace bellwether::node {

struct FoundingNote {
  static constexpr const char* file_name = "founded";
  // Machines return from an outage within this time. A later claim more likely comes from a forgotten node.
  static constexpr std::chrono::hours gives_way_within{24};

  std::string cluster;
  std::uint64_t founded_ms = 0;
  // The node has stopped because `claimant` has a member at this address, unless the address is empty.
  std::string claimed_address = {};
  Successor claimant = {};

  friend bool operator==(const FoundingNote&, const FoundingNote&) = default;
};

// Returns nullopt if the file is missing, damaged or of another cluster.
std::optional<FoundingNote> read_founding_note(const std::filesystem::path& directory,
                                               const std::string& cluster);
Result<void> write_founding_note(const std::filesystem::path& directory, const FoundingNote& note);
// Adds to the note that `claimant` has a member at `address`, so that every later start knows it.
Result<void> store_claim(const std::filesystem::path& directory, const FoundingNote& note,
                         const std::string& address, const Successor& claimant);

// Returns true if the status comes from a voter of a lasting cluster. A newcomer passes through the cluster's former members while it
// copies the log, and dials their addresses. After a restore, those may belong to the running original.
bool may_claim(const StatusAnswer& status);
bool has_member_at(const StatusAnswer& status, const std::string& address);

// Returns true if the founder, whose cluster has `members`, must stop for another cluster that claims its address.
bool must_give_way(const FoundingNote& note, const state::Members& members, const StatusAnswer& claimant,
                   std::uint64_t now_ms);

}  // namespace bellwether::node

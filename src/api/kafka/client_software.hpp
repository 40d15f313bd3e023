// api/kafka/client_software.hpp: decides which clients get which workaround. Each one is named after what the client
// does, and client_software.cpp has its bounds. Most follow from the name and version in ApiVersions (KIP-511).
// Threads: no state.
#pragma once

#include <cstdint>
#include <string_view>

namespace bellwether::kafka {

struct ClientSoftware {
  // The producer can wait for a discarded coordinator until one of its connections closes (awaited_offsets.hpp).
  bool waits_for_discarded_coordinator = false;
  // The consumer sends ListOffsets to the follower that it reads from, and retries there forever (KA17).
  bool lists_offsets_at_follower = false;
  // The consumer takes a Fetch response that lacks some partitions, even without a fetch session (KA17).
  bool accepts_omitted_partitions = false;
  // The client was seen to return to the leader promptly when its follower dies (KA20).
  bool returns_from_follower = false;
  // The client ignores a preferred replica that Metadata does not list for the partition.
  bool needs_listed_replica = false;
  // The client keeps its connection to a broker when Metadata gives that broker another address (KA2).
  bool keeps_connection_to_moved_broker = false;
  // The client waits for a dead broker that is listed: as its share worker's leader, or to list the groups (KA2).
  bool waits_for_listed_brokers = false;
  // A group with `client.rack` rebalances when a replica that has a rack is no longer listed, and again when it is (KA2).
  bool rebalances_without_rack = false;

  static ClientSoftware named(std::string_view name, std::string_view version);
};

// Returns true if a client with this version of Metadata may keep dialling a dead broker for as long as it is listed.
bool keeps_dialling_listed_brokers(std::int16_t metadata_version);

}  // namespace bellwether::kafka

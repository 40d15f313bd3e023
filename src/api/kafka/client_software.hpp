// api/kafka/client_software.hpp: what the name and version in ApiVersions say about a client (KIP-511).
// Threads: no state.
#pragma once

#include <string_view>

namespace bellwether::kafka {

struct ClientSoftware {
  bool is_librdkafka = false;
  // The client was seen to return to the leader promptly when its follower dies (KA20).
  bool returns_from_follower = false;
  // The client ignores a preferred replica that Metadata does not list for the partition.
  bool needs_listed_replica = false;

  static ClientSoftware named(std::string_view name, std::string_view version);
};

}  // namespace bellwether::kafka

// service/client_addresses.hpp: the members' addresses for a client behind a published port or a tunnel
// (docs/published-ports.md).
// Threads: the I/O thread.
#pragma once

#include <map>
#include <string>

namespace bellwether::service {

struct ClientOrigin {
  std::string ip;
  // This is the unchecked value of HTTP's Host or gRPC's :authority.
  std::string dialled;
};

struct ShownAddresses {
  // The keys are the advertised addresses that this client cannot use.
  std::map<std::string, std::string> replaced = {};
  // The client has dialled this address of its own machine, which is shown for no member. It is empty otherwise.
  std::string tunnel = {};

  std::string of(const std::string& advertised) const {
    const auto found = replaced.find(advertised);
    return found == replaced.end() ? advertised : found->second;
  }
};

}  // namespace bellwether::service

// service/client_addresses.hpp: the members' addresses for a client behind a published port or a tunnel
// (docs/published-ports.md).
// Threads: the I/O thread.
#pragma once

#include <map>
#include <string>

#include "service/service.hpp"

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

// A Service may implement this interface, too. The defaults show every client the advertised addresses.
class ClientAddresses {
 public:
  virtual ~ClientAddresses() = default;

  virtual ShownAddresses shown_to(const ClientOrigin&) { return {}; }
  // Kafka's clients do not say what they have dialled, so a node with --dev learns it from requests for /readyz.
  virtual void on_readiness_probe(const ClientOrigin&) {}
  // Returns what the last such request from this IP address has dialled, or an empty string.
  virtual std::string mapped_address(const std::string& /*ip*/) const { return {}; }
};

inline ClientAddresses& client_addresses_of(Service& service) {
  static ClientAddresses advertised_only;
  auto* own = dynamic_cast<ClientAddresses*>(&service);
  return own != nullptr ? *own : advertised_only;
}

}  // namespace bellwether::service

// node/options/published_addresses.hpp: the rules of service/client_addresses.hpp.
// Threads: the I/O thread. No I/O.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <vector>

#include "node/options/options.hpp"
#include "service/client_addresses.hpp"
#include "transport/network.hpp"

namespace bellwether::node {

class PublishedAddresses {
 public:
  struct OfMember {
    std::string advertised;
    // This is the member's --advertise-outside, or empty.
    std::string outside = {};
  };

  static constexpr std::size_t probes_max = 256;

  explicit PublishedAddresses(const Options& options);

  service::ShownAddresses shown_to(const service::ClientOrigin& client,
                                   const std::vector<OfMember>& members) const;
  void on_readiness_probe(const service::ClientOrigin& client);
  std::string mapped_address(const std::string& ip) const;

 private:
  bool is_outside(const service::ClientOrigin& client, const std::vector<OfMember>& members) const;

  const std::uint16_t port_;
  const std::string advertised_;
  const std::vector<transport::Network> inside_;
  const bool learns_from_probes_;
  // The list has the last probe from each IP address, the oldest first.
  std::deque<service::ClientOrigin> probes_;
};

}  // namespace bellwether::node

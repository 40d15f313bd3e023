// api/dns/answer.hpp: the response of a zone to a query (docs/internals/dns.md).
// Threads: any.
#pragma once

#include <functional>
#include <random>

#include "api/dns/message.hpp"
#include "api/dns/zone.hpp"

namespace bellwether::dns {

using Random = std::minstd_rand;
// Returns the known addresses of the host's name, in wire format. It gets only hosts of the zone, and never a
// name from a query, so a node is no open resolver.
using AddressesOfName = std::function<std::vector<std::string>(const Host&)>;

// Adds the records to the response, and returns its code. The query has no error.
Rcode answer(const Zone& zone, const Query& query, const AddressesOfName& addresses_of_name, Random& random,
             Response& response);

}  // namespace bellwether::dns

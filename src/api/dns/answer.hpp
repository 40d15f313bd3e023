// api/dns/answer.hpp: the response of a zone to a query (docs/internals/dns.md).
// Threads: any.
#pragma once

#include <random>

#include "api/dns/message.hpp"
#include "api/dns/zone.hpp"

namespace bellwether::dns {

// Adds the records to the response, and returns its code. The query has no error.
Rcode answer(const Zone& zone, const Query& query, std::mt19937& random, Response& response);

}  // namespace bellwether::dns

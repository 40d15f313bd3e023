// api/dns/limits.hpp: what a DNS client may use. docs/internals/limits.md says what happens at each limit.
#pragma once

#include <chrono>
#include <cstddef>

namespace bellwether::dns {

constexpr std::size_t query_bytes_max = 2'303;
// A query needs at most an SOA for IXFR, an OPT and a signature. More records would only cost time.
constexpr int query_records_max = 3;
constexpr std::size_t plain_udp_bytes_max = 512;
constexpr std::size_t edns_udp_bytes_max = 8'192;
constexpr std::size_t tcp_bytes_max = 65'535;
constexpr std::chrono::seconds exchange_within{10};
constexpr std::size_t tags_max = 128;
// One response resolves so many host names. The limit also ends a loop of CNAME records.
constexpr int aliases_max = 4;
constexpr std::size_t additional_records_max = 8;
constexpr std::chrono::milliseconds zone_lag_max{200};

}  // namespace bellwether::dns

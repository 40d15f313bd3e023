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
// One response follows so many names inside the zone. The limit also ends a loop of CNAME records.
constexpr int aliases_max = 4;
constexpr std::size_t additional_records_max = 8;
constexpr std::chrono::milliseconds zone_lag_max{200};

constexpr std::size_t cached_hosts_max = 16'384;
constexpr std::size_t host_addresses_max = 32;
constexpr std::size_t response_hosts_max = 64;
// Each lookup has a thread, and the links between members must still get theirs.
constexpr std::size_t fast_lookups_max = 128;
constexpr std::size_t first_lookups_max = 64;
constexpr std::size_t slow_lookups_max = 32;
constexpr std::chrono::milliseconds slow_lookup_from{1'000};
// Starting a thread takes time, so a query's other lookups start as earlier ones end.
constexpr std::size_t lookups_per_query_max = 16;
// A query has a host's addresses refreshed after the first of these times, and waits for that after the second.
constexpr std::chrono::milliseconds refreshed_after{1'000};
constexpr std::chrono::milliseconds outdated_after{1'500};
// A query waits for the shorter of these times if it has any address to offer.
constexpr std::chrono::milliseconds refresh_within{250};
constexpr std::chrono::milliseconds lookup_within{2'000};

// Unbound stops asking a server that is more than 400 ms slower than the fastest one.
constexpr std::chrono::milliseconds leaderless_delay{500};
constexpr std::size_t waiting_queries_max = 1'024;
constexpr std::size_t named_clients_max = 20;

}  // namespace bellwether::dns

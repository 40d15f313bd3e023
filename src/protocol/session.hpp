// protocol/session.hpp: a promise of a client to renew in time, with keys that depend on it (docs/internals/store.md, SE1). Clients of
// Consul call it a session and lock keys for it, those of etcd call it a lease and attach keys to it.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "protocol/ids.hpp"

namespace bellwether {

struct SessionId {  // 128 random bits; 0: no session
  std::uint64_t high = 0;
  std::uint64_t low = 0;

  friend auto operator<=>(const SessionId&, const SessionId&) = default;
};

constexpr SessionId no_session{};

// A lease is a session whose id has a zero upper half; etcd's own 63-bit id is the lower one. A UUID of version 4 has a digit
// in its upper half that is never zero.
using LeaseId = std::uint64_t;
constexpr LeaseId no_lease = 0;
constexpr LeaseId lease_id_max = 0x7fff'ffff'ffff'ffff;
constexpr SessionId session_of(LeaseId lease) { return {0, lease}; }
constexpr bool is_lease(const SessionId& id) { return id.high == 0 && id.low != 0; }
constexpr std::uint64_t lease_ttl_ms_min = 1'000;
constexpr std::uint64_t lease_ttl_ms_max = 9'000'000'000'000;

constexpr std::size_t session_overhead_bytes = 600;  // that the limit of the store counts for each session

// Makes a UUID of version 4 out of random bits.
SessionId session_id_of(std::uint64_t random_high, std::uint64_t random_low);
std::string to_string(const SessionId& id);  // as a UUID: 8f1c6c52-…
std::optional<SessionId> session_id_in(std::string_view text);

// A lock that an append depends on: it is stored only if that session holds the key (LO5).
struct HeldLock {
  std::string key;
  SessionId session;

  friend bool operator==(const HeldLock&, const HeldLock&) = default;
};

struct Session {
  SessionId id;
  std::string name = {};
  std::string owner = {};    // the name that the client has shown; empty: none
  std::string ttl = {};      // as the client has written it; empty: the session lives until somebody ends it
  std::uint64_t ttl_ms = 0;  // 0: likewise
  std::uint64_t lock_delay_ms = 0;  // for so long nobody acquires the keys that it held at its end
  bool deletes_keys = false;        // at its end, instead of letting go of them
  bool has_health_check = true;     // as the client has asked for, to be told so
  NodeId node = nobody;             // the member that has opened it
  // The store had this revision after the session was opened. A lease does not raise the revision.
  Revision created = 0;
  std::uint64_t number = 0;  // how many sessions were opened before it, and this one; the store counts them

  friend bool operator==(const Session&, const Session&) = default;
};

}  // namespace bellwether

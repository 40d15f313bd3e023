// transport/recent_logins.hpp: the principals that have connected to a secured node recently: programs by the secret of their token,
// and addresses that connect without TLS. An operator who rotates the secret or turns on authentication sees who would be locked out.
// Threads: the I/O thread.
#pragma once

#include <chrono>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "access/grant.hpp"
#include "access/mark.hpp"
#include "access/missing_credential.hpp"

namespace bellwether::transport {

class RecentLogins {
 public:
  using Clock = std::chrono::steady_clock;
  // A principal is remembered for that long after its last connection has ended.
  static constexpr std::chrono::hours kept{1};
  static constexpr std::size_t principals_max = 1'000;
  static constexpr std::size_t refused_max = 20;

  struct Principal {
    std::optional<access::Mark> secret;    // none: it speaks without TLS
    std::string name;                      // of the program, or an address
    std::optional<std::uint64_t> ends_ms;  // when its token does
    std::string rights = {};               // as Grant::rights()
    std::string email = {};

    // A login has its key's fingerprint as `secret`. It has no end, or each refresh would be another principal (LI11).
    static Principal of(const access::Grant& grant) {
      return {grant.signer(), grant.name(), grant.is_login() ? std::nullopt : grant.ends_ms(), grant.rights(),
              grant.email()};
    }
    bool is_login() const { return secret && access::is_login_name(name); }
    auto operator<=>(const Principal&) const = default;
  };

  void came(const Principal& principal, Clock::time_point now);
  void went(const Principal& principal, Clock::time_point now);
  std::vector<Principal> all(Clock::time_point now) const;

  // Counts a refusal of the client that the text describes. Returns true if the client is new and has displaced
  // no other, so at most refused_max times an hour.
  bool refuse(const std::string& client, const access::MissingCredential& lacks, Clock::time_point now);
  // Describes each client that was refused within the last hour. A failed check may name a person and their groups.
  std::vector<std::string> refused(Clock::time_point now, bool with_failed_checks = true) const;

 private:
  struct Stay {
    std::size_t connections = 0;
    Clock::time_point last;  // that one of them began or ended
    bool is_over(Clock::time_point now) const { return connections == 0 && now - last > kept; }
  };
  std::map<Principal, Stay> principals_;
  struct Refusals {
    std::uint64_t count = 0;
    Clock::time_point last;
    std::string reason;
  };
  // The key is the client, the credential that it lacks, and its login. Only the latest failed check is kept, or a few invented
  // JWTs would displace all other clients.
  using RefusedClient = std::tuple<std::string, std::string_view, std::string>;
  std::map<RefusedClient, Refusals> refused_;
};

}  // namespace bellwether::transport

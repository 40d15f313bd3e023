// service/key_shares.hpp: keeps the keys of one prefix from filling the key-value store, which would stop every lock (SH6).
// Errors:  `store_full` if the prefix has used up its share, and `busy` if its requests in flight may do so.
// Cost:    linear in the command's operations. Near the store's limit, each of them also costs a lookup.
// Threads: the I/O thread. A reservation may outlive this object.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string_view>
#include <vector>

#include "access/grant.hpp"
#include "protocol/command.hpp"
#include "service/prefix_shares.hpp"
#include "state/store.hpp"

namespace bellwether::service {

class KeyShares {
 public:
  struct Cluster {
    std::function<const state::Store&()> store;
    std::function<std::size_t()> members;
    std::uint64_t store_bytes_max = 0;
  };

  explicit KeyShares(Cluster cluster);

  // A null grant has no limit.
  Reply<Reservation> reserve(const access::Grant* grant, const command::Command& command);
  std::vector<UsedUpShare> used_up() const;

 private:
  struct InFlight;
  class Claim;

  bool is_far_from_limit(std::uint64_t more) const;
  ShareUse use_of(std::string_view prefix) const;
  ErrorAnswer refuse(std::string_view prefix, const ShareUse& use, std::uint64_t more);

  const Cluster cluster_;
  const std::shared_ptr<InFlight> in_flight_;
  RefusedHolders refused_;
};

}  // namespace bellwether::service

// service/topic_shares.hpp: keeps the topics of one prefix from taking all of the cluster's topics or partitions (SH5).
// Errors:  `log_limit` if the prefix has used up its share, and `busy` if its requests in flight may do so.
// Cost:    one lookup for a topic that exists. Near a limit, a new topic or partition costs a walk over the prefix's topics.
// Threads: the I/O thread. A reservation may outlive this object.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string_view>
#include <vector>

#include "access/grant.hpp"
#include "protocol/topic_change.hpp"
#include "service/prefix_shares.hpp"
#include "state/topics.hpp"

namespace bellwether::service {

class TopicShares {
 public:
  struct Cluster {
    // Returns the newest table that this member knows, whether committed or not.
    std::function<const state::Topics&()> topics;
    std::function<std::size_t()> members;
    std::uint32_t default_partitions = 1;
  };

  explicit TopicShares(Cluster cluster);

  // A null grant has no limit.
  Reply<Reservation> reserve(const access::Grant* grant, const ChangeTopicRequest& change);
  // An append creates its topic if that does not exist.
  Reply<Reservation> reserve(const access::Grant* grant, const Destination& to);
  std::vector<UsedUpShare> used_up() const;

 private:
  struct InFlight;
  struct Uses {
    ShareUse topics;
    ShareUse partitions;
  };

  Reply<Reservation> reserve(const access::Grant& grant, std::string_view name, std::uint64_t partitions);
  bool is_far_from_limits(std::uint64_t more_partitions) const;
  Uses uses_of(std::string_view prefix) const;
  ErrorAnswer refuse(UsedUpShare::Of of, std::string_view prefix, const ShareUse& use, std::uint64_t more);

  const Cluster cluster_;
  const std::shared_ptr<InFlight> in_flight_;
  RefusedHolders refused_;
};

}  // namespace bellwether::service

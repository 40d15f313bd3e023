// node/links/uplink_facts.hpp: what Uplink has last measured, for the choice of the members that serve consumers (KA20).
// Threads: values.
#pragma once

#include <cstdint>
#include <optional>
#include <set>

#include "service/topic_service.hpp"

namespace bellwether::node {

struct UplinkFacts {
  std::optional<service::TopicService::Spreading> spreading;
  std::uint64_t full_rate = 0;
  // These voters are near, stable and not behind.
  std::set<NodeId> healthy;
};

}  // namespace bellwether::node

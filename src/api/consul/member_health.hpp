// api/consul/member_health.hpp: the checks of the members themselves, and what they mean for the services that were registered there
// (docs/internals/services.md, SV5).
// Threads: a value.
#pragma once

#include <string>
#include <vector>

#include "api/catalog/catalog.hpp"
#include "api/consul/nodes.hpp"
#include "state/store.hpp"

namespace bellwether::consul {

class MemberHealth {
 public:
  // `with_output`: what the checks have said is shown, too.
  MemberHealth(const state::Store& store, const Nodes& nodes, bool with_output);

  // Returns the health of the check `serfHealth`.
  catalog::Health of(NodeId member) const;
  // These three count the instance's own checks, and those of its member that apply to it.
  catalog::Health of(const catalog::Instance& instance) const;
  std::string checks_json(const catalog::Instance& instance, bool with_serf_health = true) const;
  std::vector<std::string> problems_of(const catalog::Instance& instance) const;

 private:
  // A service that has a check of its own does not depend on its member being alive.
  bool fails_with(NodeId member, const catalog::Instance& instance) const;
  // Returns the health that this member alone would allow the instance.
  catalog::Health allowed_by(NodeId member, const catalog::Instance& instance) const;
  // Returns the member whose health counts, which is the healthiest of those that have received the
  // registration (SV9).
  NodeId deciding_member(const catalog::Instance& instance) const;

  std::vector<NodeId> members_;
  std::vector<NodeId> alive_;
  // The checks that clients have put on the members.
  catalog::NodeRecords checks_;
};

}  // namespace bellwether::consul

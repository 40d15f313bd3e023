#include "node/joining/join_plan.hpp"

#include <algorithm>
#include <vector>

#include "node/report/refusals.hpp"
#include "transport/address.hpp"

namespace bellwether::node {
namespace {

void add_contacts(const storage::Contacts& contacts, const std::string& own_address,
                  std::vector<std::string>& seeds) {
  for (const auto& [id, address] : contacts) {
    const bool is_known = address == own_address || std::ranges::find(seeds, address) != seeds.end();
    if (!is_known) seeds.push_back(address);
  }
}

}  // namespace

JoinPlan plan_to_join(const Options& options, const std::string& token,
                      const std::optional<storage::Identity>& identity,
                      const std::optional<storage::Rejoin>& rejoin) {
  JoinPlan plan;
  plan.request.token = token;
  plan.request.level = state::newest_level;
  plan.request.address = options.advertise;
  plan.request.priority = options.priority;
  plan.request.stays_learner = options.stays_learner;
  plan.search.timeout = options.join_timeout;
  for (const auto& seed : options.seeds) plan.search.seeds.push_back(transport::to_string(seed));
  if (rejoin) {
    plan.request.cluster = rejoin->cluster;
    if (rejoin->old != nobody) plan.request.replaces = rejoin->old;
    add_contacts(rejoin->contacts, options.advertise, plan.search.seeds);
  } else if (identity) {
    plan.request.cluster = identity->cluster;
    add_contacts(identity->contacts, options.advertise, plan.search.seeds);
  }
  return plan;
}

std::string whom_it_waits_for(const storage::Identity& identity) {
  return "a member of its cluster, which it left as " + name_of(identity.id) +
         " while these remained: " + names_of(identity.contacts);
}

std::string names_of(const storage::Contacts& contacts) {
  std::vector<LeaderInfo> members;
  for (const auto& [id, address] : contacts) members.push_back({id, address});
  return names_of(members);
}

}  // namespace bellwether::node

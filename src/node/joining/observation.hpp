// node/joining/observation.hpp: turns a member's directory, its flags and the responses to its inquiry into the input of
// start_table.hpp.
// Threads: any; no state.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "node/joining/founding_note.hpp"
#include "node/joining/inquiry.hpp"
#include "node/joining/recovered_elsewhere.hpp"
#include "node/joining/start_table.hpp"
#include "node/joining/verdicts.hpp"

namespace bellwether::node {

struct StartingMember {
  std::string cluster;
  std::vector<std::string> former;
  // The directory comes from `bellwetherctl restore`, and its node has never served.
  bool is_freshly_restored = false;
  Verdicts verdicts;
  // The default of --clusterip does not count.
  std::vector<std::string> clusterip;
  bool rejoins = false;
};

struct Surroundings {
  // The caller adds the state of the search, the claim and the nodes that are deciding.
  start_table::Observation seen;
  // These are the members of foreign clusters at --clusterip. Those of used clusters come first.
  std::vector<Inquiry::Finding> foreign;
  std::vector<Successor> successors;
};

Surroundings observe(const StartingMember& member, const std::vector<Inquiry::Finding>& findings);

struct Founder {
  FoundingNote note;
  state::Members members;
  std::string address;
  // With --allow-open, a node without the secret may respond, so only a stored claim counts.
  bool allows_open = false;
};

// Returns the cluster whose claim to the founder's address is stored, or shows in one of the responses (F5).
std::optional<Successor> claimant_of(const Founder& founder, const std::vector<Inquiry::Finding>& unrelated,
                                     std::uint64_t now_ms);

// Returns the cluster that a refusal is stored against, or an empty value if there is none.
Successor cause_of_refusal(const std::vector<Successor>& successors,
                           const std::vector<Inquiry::Finding>& foreign);

start_table::Count counted(std::size_t number);
start_table::Count count_clusters(const std::vector<Inquiry::Finding>& findings);

}  // namespace bellwether::node

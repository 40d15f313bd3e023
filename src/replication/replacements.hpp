// replication/replacements.hpp: tells a voter that was replaced from one that is only silent (consensus.md G11). Every
// member keeps track, since any of them may lead when the time has come.
// Threads: none, no lock.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>

#include "replication/peer_facts.hpp"
#include "state/members.hpp"

namespace bellwether::replication {

class Replacements {
 public:
  Replacements(NodeId self, bool is_voter) : self_(self), was_voter_(is_voter) {}

  void end_round(const state::Members& config, const std::map<NodeId, PeerFacts>& peers) {
    std::erase_if(fewest_voters_, [&](const auto& known) { return !config.is_voter(known.first); });
    const std::size_t voters = config.voters().size();
    for (const auto& [id, facts] : peers) {
      if (!config.is_voter(id) || !facts.silent_heartbeats) continue;
      const std::uint64_t heartbeats = *facts.silent_heartbeats;
      std::size_t& fewest = fewest_voters_.try_emplace(id, voters).first->second;
      fewest = heartbeats == 0 ? voters : std::min(fewest, voters);
      // A newcomer has seen only the history of the members, but it knows that its own vote is new.
      if (heartbeats > 0 && !was_voter_) fewest = voters - 1;
    }
    was_voter_ = config.is_voter(self_);
  }

  // Returns true if the number of voters has grown while this voter was silent.
  bool is_replaced(NodeId voter, const state::Members& config) const {
    const auto fewest = fewest_voters_.find(voter);
    return fewest != fewest_voters_.end() && config.voters().size() > fewest->second;
  }

 private:
  NodeId self_;
  bool was_voter_;
  // The cluster has had no fewer voters than this since each voter was last heard.
  std::map<NodeId, std::size_t> fewest_voters_;
};

}  // namespace bellwether::replication

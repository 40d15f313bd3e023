#include "node/report/election_history.hpp"

#include <utility>

#include "base/wall_clock.hpp"
#include "node/report/refusals.hpp"

namespace bellwether::node {

void ElectionHistory::on_step(const replication::Replica& replica) {
  const auto leader = replica.leader();
  const Ballot ballot = replica.leader_ballot();
  if (leader == leader_ && ballot == ballot_) return;
  leader_ = leader;
  ballot_ = ballot;
  see({wall_clock_ms(), leader_info(replica), ballot});
}

void ElectionHistory::see(service::Service::Sighting sighting) {
  if (kept_.size() == kept_max) kept_.pop_front();
  kept_.push_back(std::move(sighting));
}

}  // namespace bellwether::node

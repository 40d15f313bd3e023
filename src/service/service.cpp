#include "service/service.hpp"

#include "protocol/error_answer.hpp"

namespace bellwether::service {

ErrorAnswer not_joined_yet() {
  return refusal(ErrorCode::no_leader, "this node has not joined a cluster yet", "try again soon");
}

void Service::move_leader(NodeId member, const GrantPtr& grant, OnAnswered done) {
  if (auto refusal = refuse(grant, access::Right::operate)) return done(*std::move(refusal));
  move_leader(member, std::move(done));
}

}  // namespace bellwether::service

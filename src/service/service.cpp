#include "service/service.hpp"

namespace bellwether::service {

ErrorAnswer not_joined_yet() {
  ErrorAnswer error;
  error.code = ErrorCode::no_leader;
  error.message = "this node has not joined a cluster yet";
  error.hint = "try again soon";
  return error;
}

void Service::move_leader(NodeId member, const GrantPtr& grant, OnAnswered done) {
  if (auto refusal = refuse(grant, access::Right::operate)) return done(*std::move(refusal));
  move_leader(member, std::move(done));
}

}  // namespace bellwether::service

#include "service/service.hpp"

namespace bellwether::service {

void Service::append(AppendRequest request, const GrantPtr& grant, OnAnswered done) {
  if (auto refusal = refuse_append(grant, request)) return done(*std::move(refusal));
  if (grant) request.client = grant->name();
  append(std::move(request), std::move(done));
}

void Service::new_producer(const GrantPtr& grant, OnAnswered done) {
  if (auto refusal = refuse(grant, access::Right::append)) return done(*std::move(refusal));
  register_producer(grant ? ClientName(grant->name()) : std::nullopt, std::move(done));
}

std::unique_ptr<Service::Reading> Service::read(const TailRequest& request, const GrantPtr& grant,
                                                OnMore on_more) {
  if (auto refusal = refuse_tail(grant, request))
    return std::make_unique<RefusedReading>(*std::move(refusal));
  return read(request, std::move(on_more));
}

std::unique_ptr<Service::Reading> Service::read_log(const ReadRequest& request, const GrantPtr& grant,
                                                    OnMore on_more) {
  if (auto refusal = refuse(grant, OfLog{access::Right::read, request.log}))
    return std::make_unique<RefusedReading>(*std::move(refusal));
  return begin_reading(request, grant, std::move(on_more));
}

void Service::move_leader(NodeId member, const GrantPtr& grant, OnAnswered done) {
  if (auto refusal = refuse(grant, access::Right::operate)) return done(*std::move(refusal));
  move_leader(member, std::move(done));
}

}  // namespace bellwether::service

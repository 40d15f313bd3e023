#include "api/etcd/with_leader.hpp"

#include <utility>
#include <variant>

#include "api/etcd/errors.hpp"

namespace bellwether::etcd {

Freshness latest_if_led(service::Service& service) {
  const Packet answer = service.leader();
  const auto* known = std::get_if<LeaderAnswer>(&answer);
  return known != nullptr && known->leader ? Freshness::latest : Freshness::stale;
}

WithLeader::WithLeader(grpc::Call& call, std::unique_ptr<grpc::Handler> handler, service::Waits& waits)
    : handler_(std::move(handler)),
      contact_(waits.add([&call](const ErrorAnswer& why) { call.finish(status_of(why)); })) {}

}  // namespace bellwether::etcd

#include "api/etcd/with_leader.hpp"

#include <system_error>
#include <utility>
#include <variant>

#include "api/etcd/errors.hpp"

namespace bellwether::etcd {

bool has_leader(service::Service& service) {
  const Packet answer = service.leader();
  const auto* known = std::get_if<LeaderAnswer>(&answer);
  return known != nullptr && known->leader.has_value();
}

Freshness latest_if_led(service::Service& service) {
  return has_leader(service) ? Freshness::latest : Freshness::stale;
}

WithLeader::WithLeader(grpc::Call& call, std::unique_ptr<grpc::Handler> stream,
                       asio::any_io_executor executor, service::Service& service)
    : call_(call), stream_(std::move(stream)), timer_(std::move(executor)), service_(service) {
  wait();
}

void WithLeader::wait() {
  timer_.expires_after(looks_every);
  timer_.async_wait([this, life = std::weak_ptr<int>(life_)](const std::error_code& error) {
    if (error || life.expired()) return;
    looks_without_leader_ = has_leader(service_) ? 0 : looks_without_leader_ + 1;
    if (looks_without_leader_ >= looks_without_leader_max) return call_.finish(errors::no_leader);
    wait();
  });
}

}  // namespace bellwether::etcd

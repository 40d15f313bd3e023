// api/etcd/keep_alive.hpp: the stream by which a client renews its leases. The answers have the order of the requests.
// Errors:  the stream ends if nobody leads. A lease that is gone is answered with a TTL of 0.
// Threads: the I/O thread.
#pragma once

#include <memory>
#include <string_view>

#include "api/etcd/headers.hpp"
#include "api/etcd/reply.hpp"
#include "api/grpc/call.hpp"
#include "service/service.hpp"

namespace bellwether::etcd {

class KeepAlive : public grpc::Handler {
 public:
  KeepAlive(grpc::Call& call, GrantPtr grant, service::Service& service, Headers& headers);
  ~KeepAlive() override;
  void on_message(std::string_view message) override;
  void on_end() override;

 private:
  struct Renewals;
  std::shared_ptr<Renewals> renewals_;
};

}  // namespace bellwether::etcd

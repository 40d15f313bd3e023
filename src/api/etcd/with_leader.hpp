// api/etcd/with_leader.hpp: a waiting call that ends when this member has lost the cluster (service/waits.hpp), so that
// the client continues at another member.
// Threads: the I/O thread.
#pragma once

#include <memory>
#include <string_view>

#include "api/etcd/answers.hpp"
#include "api/grpc/call.hpp"
#include "service/service.hpp"

namespace bellwether::etcd {

// Some calls that etcd answers from the member's own copy have no way to ask for the latest store. They get it while somebody leads.
Freshness latest_if_led(service::Service& service);

class WithLeader : public grpc::Handler {
 public:
  WithLeader(grpc::Call& call, std::unique_ptr<grpc::Handler> handler, service::Waits& waits);

  void on_message(std::string_view message) override { handler_->on_message(message); }
  void on_end() override { handler_->on_end(); }
  void on_room() override { handler_->on_room(); }

 private:
  const std::unique_ptr<grpc::Handler> handler_;
  const Subscription contact_;
};

}  // namespace bellwether::etcd

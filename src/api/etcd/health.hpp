// api/etcd/health.hpp: gRPC's own question whether a server works, which load balancers ask. The answer is that of /readyz.
// Source:  https://github.com/grpc/grpc/tree/master/doc
// Threads: the I/O thread.
#pragma once

#include <asio/any_io_executor.hpp>
#include <asio/steady_timer.hpp>
#include <chrono>
#include <memory>
#include <optional>
#include <string_view>

#include "api/etcd/reply.hpp"
#include "api/grpc/call.hpp"
#include "service/service.hpp"

namespace grpc::health::v1 {
class HealthCheckRequest;
}  // namespace grpc::health::v1

namespace bellwether::etcd {

bool is_ready(service::Service& service);

class HealthCalls {
 public:
  explicit HealthCalls(service::Service& service) : service_(service) {}
  void check(const Ptr<::grpc::health::v1::HealthCheckRequest>& request, const Asker& asker);

 private:
  service::Service& service_;
};

// Tells the answer and each change of it.
class HealthWatch : public grpc::Handler {
 public:
  static constexpr std::chrono::seconds looks_every{1};

  HealthWatch(grpc::Call& call, asio::any_io_executor executor, service::Service& service);
  void on_message(std::string_view message) override;

 private:
  void look();

  grpc::Call& call_;
  service::Service& service_;
  asio::steady_timer timer_;
  bool has_asked_ = false;
  std::optional<bool> told_;
  std::shared_ptr<int> life_ = std::make_shared<int>(0);  // ends with the stream
};

}  // namespace bellwether::etcd

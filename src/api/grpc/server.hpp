// api/grpc/server.hpp: makes the sessions of the connections that speak HTTP/2.
// Threads: the I/O thread.
#pragma once

#include <functional>
#include <memory>
#include <set>
#include <string_view>

#include "api/grpc/call.hpp"
#include "transport/limits.hpp"
#include "transport/session.hpp"

namespace bellwether::grpc {

class Session;

class Server : public transport::SessionMaker {
 public:
  // To count it. `method` is "etcdserverpb.KV/Put", or "unknown"; `code` is "OK" or another of gRPC's.
  using OnFinished = std::function<void(std::string_view method, std::string_view code)>;

  // `service` may be null: then there is no method.
  explicit Server(std::shared_ptr<Service> service, const transport::ConnectionLimits& limits = {},
                  OnFinished on_finished = {});

  std::shared_ptr<transport::Session> make(transport::Stream stream, transport::Standing standing,
                                           std::shared_ptr<transport::MemoryBudget> memory) override;
  void stop() override;  // calls end with Service::farewell()

 private:
  std::shared_ptr<Service> service_;
  transport::ConnectionLimits limits_;
  OnFinished on_finished_;
  std::shared_ptr<std::set<Session*>> sessions_;
};

}  // namespace bellwether::grpc

#include "api/grpc/server.hpp"

#include <utility>

#include "api/grpc/session.hpp"

namespace bellwether::grpc {

Server::Server(std::shared_ptr<Service> service, const transport::ConnectionLimits& limits,
               OnFinished on_finished)
    : service_(std::move(service)),
      limits_(limits),
      on_finished_(std::move(on_finished)),
      sessions_(std::make_shared<std::set<Session*>>()) {}

std::shared_ptr<transport::Session> Server::make(transport::Stream stream, transport::Standing standing,
                                                 std::shared_ptr<transport::MemoryBudget> memory) {
  return std::make_shared<Session>(std::move(stream), std::move(standing), service_, limits_,
                                   std::move(memory), on_finished_, sessions_);
}

void Server::stop() {
  const Status why = service_ ? service_->farewell() : Status{Code::unavailable, {}};
  for (Session* session : *sessions_) session->stop(why);
}

}  // namespace bellwether::grpc

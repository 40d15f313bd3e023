#include "api/http/server.hpp"

#include <utility>

#include "api/http/session.hpp"

namespace bellwether::http {

std::shared_ptr<transport::Session> Server::make(transport::Stream stream, transport::Standing standing,
                                                 std::shared_ptr<transport::MemoryBudget> memory) {
  Permission permission(keyring_, standing);
  auto session = std::make_shared<Session>(std::move(stream), service_, limits_, std::move(memory),
                                           front_end_, std::move(permission), exposures_);
  session->set_leader_queries(leader_queries_);
  return session;
}

}  // namespace bellwether::http

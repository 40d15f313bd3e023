#include "api/http/server.hpp"

#include <utility>

#include "api/http/session.hpp"

namespace bellwether::http {

std::shared_ptr<transport::Session> Server::make(transport::Stream stream, transport::Standing standing,
                                                 std::shared_ptr<transport::MemoryBudget> memory) {
  Permission permission(routes_, keyring_, standing);
  return std::make_shared<Session>(std::move(stream), routes_, service_, limits_, std::move(memory),
                                   front_end_, decoding_, leader_queries_, std::move(permission), exposures_);
}

}  // namespace bellwether::http

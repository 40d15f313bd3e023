#include "api/syslog/server.hpp"

#include <utility>

#include "api/syslog/session.hpp"

namespace bellwether::syslog {

// What a session holds has a bound of its own: places, and one record of each connection.
std::shared_ptr<transport::Session> Server::make(transport::Stream stream, transport::Standing standing,
                                                 std::shared_ptr<transport::MemoryBudget>) {
  return std::make_shared<Session>(std::move(stream), std::move(standing), service_, log_, places_, refusals_,
                                   limits_);
}

}  // namespace bellwether::syslog

// node/leader_queries.hpp: makes the queries of service::LeaderQueries on connections that log in as a member.
// Threads: the I/O thread.
#pragma once

#include <asio/any_io_executor.hpp>
#include <memory>

#include "service/leader_queries.hpp"
#include "service/service.hpp"

namespace bellwether::node {

std::shared_ptr<service::LeaderQueries> make_leader_queries(service::Service& service,
                                                            const asio::any_io_executor& executor);

}  // namespace bellwether::node

// api/kafka/share/node_share_host.hpp: connects the share groups of a CoordinatorRuntime to the node's topics.
// Threads: the I/O thread.
#pragma once

#include <memory>

#include "api/kafka/groups/coordinator_runtime.hpp"

namespace bellwether::kafka {

// The runtime must outlive the host.
std::shared_ptr<ShareHost> make_share_host(CoordinatorRuntime& runtime, service::Service& service,
                                           asio::any_io_executor executor);

}  // namespace bellwether::kafka

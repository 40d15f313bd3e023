// api/consul/catalog_calls.hpp: Consul's calls that look for services, checks and nodes. All of them can wait for a change.
// Source:  https://developer.hashicorp.com/consul/api-docs/catalog, .../health and .../agent/service
// Threads: the I/O thread.
#pragma once

#include <asio/any_io_executor.hpp>
#include <memory>

#include "api/catalog/unwritten_outputs.hpp"
#include "api/consul/answer.hpp"
#include "api/http/request.hpp"
#include "service/service.hpp"

namespace bellwether::consul {

// As FrontEnd::answer(), for a GET. The node's store is there, and `unwritten` outlives the call.
Subscription answer_from_catalog(service::Service& service, const catalog::UnwrittenOutputs& unwritten,
                                 const http::Target& target, const service::GrantPtr& grant,
                                 asio::any_io_executor executor, Reply done);

}  // namespace bellwether::consul

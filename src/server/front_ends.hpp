// server/front_ends.hpp: builds the front ends of all protocols for one run of a node, and connects them to each other.
#pragma once

#include "node/options/options.hpp"
#include "node/program.hpp"

namespace bellwether::server {

node::Program::Languages make_languages(const node::Options& options, service::Service& service,
                                        const asio::any_io_executor& executor);

}  // namespace bellwether::server

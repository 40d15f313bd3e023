// node/dev_mode.hpp: what --dev adds to a node: a temporary data directory, and a line that says when it is ready.
// Threads: the I/O thread.
#pragma once

#include <asio/awaitable.hpp>
#include <string>

#include "node/options/options.hpp"
#include "service/service.hpp"
#include "storage/files/scratch_directory.hpp"

namespace bellwether::node {

// Replaces the data directory, if the options have --dev. Call this function before any thread is started.
Result<void> use_temporary_data(Options& options, storage::ScratchDirectory& directory);

// Prints "ready ADDRESS" on stdout once the first request of every protocol would succeed.
asio::awaitable<void> announce_when_ready(service::Service& service, std::string address);

}  // namespace bellwether::node

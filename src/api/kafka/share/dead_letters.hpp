// api/kafka/share/dead_letters.hpp: appends the dead letters of failed records (QU11, KIP-1191).
// Threads: the I/O thread. A worker builds the letters.
#pragma once

#include <asio/any_io_executor.hpp>

#include "api/kafka/share/share_host.hpp"
#include "service/service.hpp"

namespace bellwether::kafka {

// Sends one batch, with as many of the order's records as fit. Destroying the handle cancels what has not begun.
Subscription send_dead_letters(service::Service& service, const asio::any_io_executor& executor,
                               LetterOrder order, std::function<void(LetterResult)> done);

}  // namespace bellwether::kafka

// api/kafka/log_calls.hpp: the calls by which clients find, write and read logs. Each function stands in the file of its call.
#pragma once

#include <asio/any_io_executor.hpp>

#include "api/kafka/calls.hpp"

namespace bellwether::kafka {

void add_metadata(Calls& calls, const asio::any_io_executor& executor);
// Adds InitProducerId, too.
void add_produce(Calls& calls, const asio::any_io_executor& executor);
void add_fetch(Calls& calls, const asio::any_io_executor& executor);
void add_list_offsets(Calls& calls, const asio::any_io_executor& executor);

}  // namespace bellwether::kafka

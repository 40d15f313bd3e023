// node/reading/empty_ranges.hpp: finds out before a trim where the last message that it deletes ends. Only markers and
// aborted records lie between there and the new first offset (docs/internals/transactions.md, TX22).
// Cost:    usually one small read for each trimmed partition, and at most a read of what the trim deletes.
// Errors:  a failed read only makes its range shorter.
// Threads: the I/O thread.
#pragma once

#include <asio/io_context.hpp>
#include <functional>
#include <memory>

#include "service/topic_service.hpp"

namespace bellwether::node {

// Returns the markers and aborted records at the partition's end, which need no read.
OffsetRange empty_tail_of(const state::Partition& partition);

// Calls `done` with the trim and its empty ranges, unless `alive` expires first. The token stands for `topics`.
void find_empty_ranges(asio::io_context& io, service::TopicService& topics, std::weak_ptr<void> alive,
                       ChangeTopicRequest trim, std::function<void(ChangeTopicRequest)> done);

}  // namespace bellwether::node

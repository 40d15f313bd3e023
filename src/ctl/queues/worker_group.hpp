// ctl/queues/worker_group.hpp: gives the group that `bellwetherctl work` is about to create a dead-letter topic, and warns
// if a group drops its failed jobs. Existing groups and topics stay unchanged (docs/queue-reference.md).
// Threads: the one that runs the io_context.
#pragma once

#include <asio/awaitable.hpp>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "client/http_client.hpp"

namespace bellwether::ctl {

using CallMember = std::function<asio::awaitable<client::HttpClient::Outcome>(client::HttpCall)>;

// Returns the failure of a call that no member has served. A refusal is no failure, because a worker's token need only
// read the topic.
asio::awaitable<std::optional<client::HttpFailure>> prepare_worker_group(CallMember call, std::string group,
                                                                         std::vector<std::string> topics);
// Only the first take gives a new group its defaults, so this check has to follow it.
asio::awaitable<void> check_worker_group(CallMember call, std::string group, std::vector<std::string> topics);

}  // namespace bellwether::ctl

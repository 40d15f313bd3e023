// service/audit.hpp: the log lines that say who has changed a topic or a consumer group (docs/security.md). The
// member that the client talks to writes them, because only that member knows the client's address.
#pragma once

#include <expected>
#include <string>
#include <string_view>

#include "access/grant.hpp"
#include "protocol/outcome.hpp"
#include "protocol/packets.hpp"
#include "service/reply.hpp"
#include "state/consumer_groups.hpp"
#include "state/topics.hpp"

namespace bellwether::service {

// The grant is null for a client without a token.
std::string audit_line(const access::Grant* grant, std::string_view address, std::string_view protocol,
                       std::string_view what);

// These functions describe what the client has done or may have done. They return an empty string if there is nothing to log.
std::string audit_of(const ChangeTopicRequest& change, const Reply<Done>& response);
std::string audit_of(std::string what, const std::expected<Outcome, ErrorAnswer>& outcome);

// `before` is null for a new group.
bool rewinds(const command::CommitOffsets& commit, const state::ConsumerGroup* before);
std::string describe(const command::CommitOffsets& commit, const state::ConsumerGroup* before,
                     const state::Topics& topics);
std::string describe(const command::DeleteOffsets& removal, const state::Topics& topics);
std::string describe(const command::DeleteGroup& removal);
std::string describe(const command::ConfigureGroup& change);

}  // namespace bellwether::service

// service/rights.hpp: all rules of what a token may do in a secured cluster (docs/internals/security.md,
// SC12, SC13 and SC24). Packets and the services pass through them, so a front end only translates a refusal
// into its protocol. It may also check early, to save the work for a request that will be refused.
// Errors:  `refused`. The message names the missing permission, and the hint says how to get it.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string_view>
#include <variant>
#include <vector>

#include "access/grant.hpp"
#include "base/cost.hpp"
#include "protocol/command.hpp"
#include "protocol/packets.hpp"
#include "state/consumer_groups.hpp"
#include "state/sessions.hpp"
#include "transport/standing.hpp"

namespace bellwether::service {

// A null grant allows everything. Members have it, and so do all clients of a cluster without authentication.
using GrantPtr = std::shared_ptr<const access::Grant>;
// The node passes this grant for work that it does for no client.
inline const GrantPtr own_work;

// These actions in the key-value store name no keys.
enum class Deed { see_sessions, hold_sessions, end_sessions, transact, change_services, hash_keys };
// This is the permission `monitor`, `view`, `append` or `manage` for the topic of that name, whether it exists or not
// (LG8). A token for any topic has the bare permission, so that is not enough where a topic is touched.
struct OfTopic {
  access::Right right;
  std::string_view name;
};
// This is the permission to consume through the group of that name, or to change it. The group's topics are checked
// separately (SC25).
struct OfGroup {
  std::string_view name;
};
// This is the permission to change the service of that name, and its checks (SC26).
struct OfService {
  std::string_view name;
};
// A check without a service at a member counts for the services of every team there (SC26). `node` is the member's name.
struct OfMemberCheck {
  enum class Action { add, report_or_remove };
  std::string_view node;
  Action action;
};
// This is the permission of an agent to announce the host of that name (AG7).
struct OfHost {
  std::string_view name;
};
// A request needs a permission, an action, a permission for something that has a name, the permission to read a range, or the
// permissions for all compares and operations of a transaction.
using Need = std::variant<access::Right, Deed, OfTopic, OfGroup, OfService, OfMemberCheck, OfHost,
                          const KeyRange*, const command::Transaction*>;

// These functions return the reason why the grant is not enough, or nullopt if it is.
std::optional<ErrorAnswer> refuse(const GrantPtr& grant, const Need& need);
// Adds what only operators may see to a StatusAnswer. A null grant allows everything.
Packet status_for(const access::Grant* grant, Packet status);
// refuse_use() checks the sessions that the command uses.
std::optional<ErrorAnswer> refuse_command(const GrantPtr& grant, const command::Command& command);
std::optional<ErrorAnswer> refuse_append(const GrantPtr& grant, const AppendRequest& append);
std::optional<ErrorAnswer> refuse_change(const GrantPtr& grant, const ChangeTopicRequest& change);
// A transactional id needs `append` as if it were a topic's name, or `operate` (TX14).
std::optional<ErrorAnswer> refuse_transactional_id(const GrantPtr& grant, std::string_view id);
std::optional<ErrorAnswer> refuse_packet(const transport::Standing& standing, const Packet& packet);

// Returns the sessions and leases that the grant must own to run this command, each once.
std::vector<SessionId> sessions_used(const access::Grant& grant, const command::Command& command);
// A session or lease belongs to the name that opened it. If it has no owner, any token that may write all of its keys may use it. An
// expired session is no reason to refuse, because the command reports that itself. This refusal has no hint.
std::optional<ErrorAnswer> refuse_use(const access::Grant& grant, const state::Sessions& sessions,
                                      const std::vector<SessionId>& used);
Cost cost_of_use(const access::Grant& grant, const state::Sessions& sessions,
                 const std::vector<SessionId>& used);

// Returns the name of the partition's topic, or nullopt if the partition is gone.
using TopicOfPartition = std::function<std::optional<std::string_view>(PartitionId)>;
// Checks `monitor` or `view` for the topics of a group's offsets (LG8). The refusal names no topic, because the token
// may not know of it.
std::optional<ErrorAnswer> refuse_partitions(const GrantPtr& grant, access::Right right,
                                             const std::vector<PartitionId>& partitions,
                                             const TopicOfPartition& topic_of);
// A change of the dead-letter configs needs `append` for the letters' topic, and `view` for whatever is copied
// afterwards (SC27). The arguments are the group's configs, and the edits to them.
std::optional<ErrorAnswer> refuse_group_configs(const GrantPtr& grant, std::string_view configs,
                                                std::string_view edits);
// Returns the edits, with the other dead-letter configs set as they were checked. Otherwise two concurrent changes
// could send the records that one token may view to a topic that only the other one has chosen.
std::string with_checked_configs(const access::Grant& grant, std::string_view configs, std::string edits);
std::vector<PartitionId> partitions_named_by(const command::Command& command);
// The consumer group may be null.
std::vector<PartitionId> partitions_read_by(const state::ConsumerGroup* group);

// These functions filter responses that contain keys which the client did not name, or the output of health checks.
bool may_see_key(const GrantPtr& grant, std::string_view key);
bool may_see_outputs(const GrantPtr& grant);
// Lists and suggestions show a topic only to a token that may monitor it, append to it, or manage it (LG8).
bool may_use_log(const GrantPtr& grant, std::string_view name);

// Returns the prefix that all keys of the range share. A grant must cover that prefix, because a list with
// silent gaps would look like a deletion.
std::string_view front_of(const KeyRange& keys);

bool is_for_every_token(const Packet& packet);
// Writes the client's name into a packet whose effect belongs to a name. Only members may pass on another client's name.
void name_client(const transport::Standing& standing, Packet& packet);

}  // namespace bellwether::service

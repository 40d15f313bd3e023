// service/rights.hpp: all rules of what a token allows at a closed node (docs/internals/security.md, SC12, SC13 and SC24). Packets, Service and
// StoreService pass through them, so a protocol only has to put a refusal into its own words. It may also ask them early, to spare
// the work for a request that will be refused.
// Errors:  `refused`. The message of a missing right names it, and the hint says how to get it.
// Threads: no state.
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
#include "state/readers.hpp"
#include "state/sessions.hpp"
#include "transport/standing.hpp"

namespace bellwether::service {

// A null grant allows everything. Clients of an open node have it, and so do members.
using GrantPtr = std::shared_ptr<const access::Grant>;
// The node passes this grant for work that it does for no client.
inline const GrantPtr own_work;

// These deeds in the store name no keys.
enum class Deed { see_sessions, hold_sessions, end_sessions, transact, change_services, hash_keys };
// The right `read` or `append` for the log of that name, whether it exists or not (LG8). The bare right is met by a token for any
// log, so it is not enough where a log is touched.
struct OfLog {
  access::Right right;
  std::string_view name;
};
// A need is a right, a deed, a right for a log, the right to read a range, or the rights of all compares and operations of a
// transaction.
using Need = std::variant<access::Right, Deed, OfLog, const KeyRange*, const command::Transaction*>;

// These functions return why the grant is not enough, or nullopt.
std::optional<ErrorAnswer> refuse(const GrantPtr& grant, const Need& need);
// The sessions that the command uses are left to refuse_use().
std::optional<ErrorAnswer> refuse_command(const GrantPtr& grant, const command::Command& command);
std::optional<ErrorAnswer> refuse_append(const GrantPtr& grant, const AppendRequest& append);
std::optional<ErrorAnswer> refuse_tail(const GrantPtr& grant, const TailRequest& tail);
std::optional<ErrorAnswer> refuse_change(const GrantPtr& grant, const ChangeLogRequest& change);
std::optional<ErrorAnswer> refuse_packet(const transport::Standing& standing, const Packet& packet);

// Returns the sessions and leases that have to be the grant's own for this command, each once.
std::vector<SessionId> sessions_used(const access::Grant& grant, const command::Command& command);
// A session or a lease belongs to the name that has opened it. One without a name belongs to whoever may write all of its keys.
// One that is gone is no reason to refuse, since the command says so itself. This refusal has no hint.
std::optional<ErrorAnswer> refuse_use(const access::Grant& grant, const state::Sessions& sessions,
                                      const std::vector<SessionId>& used);
Cost cost_of_use(const access::Grant& grant, const state::Sessions& sessions,
                 const std::vector<SessionId>& used);

// Returns the name of the log that has the part, or nullopt if the part is gone.
using LogOfPart = std::function<std::optional<std::string_view>(PartId)>;
// Who may read a log may move readers in it (LG8). To remove a whole reader, or to join its group, a token has to be able to read
// every log in which the reader has a place. The refusal names no log, since the token may not know of it.
std::optional<ErrorAnswer> refuse_parts(const GrantPtr& grant, const std::vector<PartId>& parts,
                                        const LogOfPart& log_of);
std::vector<PartId> parts_named_by(const command::Command& command);
// The reader may be null.
std::vector<PartId> parts_read_by(const state::Reader* reader);

// Answers that name keys of the store's own choice, or tell what checks have said, ask these two.
bool may_see_key(const GrantPtr& grant, std::string_view key);
bool may_see_outputs(const GrantPtr& grant);
// Lists and suggestions name a log only to a token that may read it, append to it, or change it by `operate` (LG8).
bool may_use_log(const GrantPtr& grant, std::string_view name);

// Returns what all keys of the range begin with. A grant has to cover that: a list with silent gaps would look like a deletion.
std::string_view front_of(const KeyRange& keys);

bool is_for_every_token(const Packet& packet);
// Writes who asks into a packet whose effect belongs to a name. Only members may say it of somebody else.
void name_client(const transport::Standing& standing, Packet& packet);

}  // namespace bellwether::service

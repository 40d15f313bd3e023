// api/kafka/group_calls.hpp: the calls of Kafka's groups, in three families, and what these have in common (KA7).
// Errors:  whatever may pass is NOT_COORDINATOR, because that is the one code at which every client looks for the coordinator and
//          tries again.
// Threads: the I/O thread.
#pragma once

#include <cstddef>
#include <memory>
#include <string_view>

#include "api/kafka/calls.hpp"
#include "api/kafka/coordination.hpp"
#include "state/logs.hpp"
#include "state/readers.hpp"

namespace bellwether::kafka {

using CoordinationPtr = std::shared_ptr<Coordination>;

// FindCoordinator, JoinGroup, SyncGroup, Heartbeat and LeaveGroup.
void add_group_calls(Calls& calls, const CoordinationPtr& coordination,
                     const asio::any_io_executor& executor);
// OffsetCommit, OffsetFetch and OffsetDelete.
void add_offset_calls(Calls& calls, const CoordinationPtr& coordination);
// ListGroups, DescribeGroups and DeleteGroups.
void add_group_tool_calls(Calls& calls, const CoordinationPtr& coordination);

// Returns why the client cannot use a group of this name at this member, or Code::none. That is enough for a call that names its
// logs, and for one whose sender proves by its id that it has joined.
Code refuse_group_call(const Call& call, std::string_view group, const Coordinator* coordinator);
// Does the same for the other calls, which need may_use_reader() as well.
Code refuse_whole_group(const Call& call, std::string_view group, const Coordinator* coordinator,
                        const state::Readers& readers);
// Returns true if the grant may read every log in which the reader has a place (LG8). The reader may be null. Any thread.
bool may_use_reader(const service::GrantPtr& grant, const state::Reader* reader, const state::Logs& logs);
// Returns what a command's refusal means to a client.
Code group_code_of(const ErrorAnswer& error);

// Calls `look(logs)`, which encodes the answer, and sends that. A worker gets a copy of the table of logs (CA1).
template <typename Look>
void answer_from_logs(const CallPtr& call, const state::Logs& logs, const Cost& cost, Look look) {
  service::WorkService& workers = call->service().workers();
  if (workers.takes_at_once(cost)) return call->send(look(logs));
  // The worker frees the table and the request, too: with 10,000 parts that takes as long as to copy them.
  auto work = [look = std::move(look), copy = logs]() mutable {
    const state::Logs own = std::move(copy);
    return Look(std::move(look))(own);
  };
  workers.put_aside(
      std::move(work), [call](Encoded answer) { call->send(std::move(answer)); }, call->requester());
}

}  // namespace bellwether::kafka

#include "api/kafka/group_calls.hpp"

#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "api/kafka/cluster_view.hpp"
#include "api/kafka/group_limits.hpp"
#include "service/log_service.hpp"

namespace bellwether::kafka {
namespace {

constexpr std::string_view no_leader_text = "this member knows no leader at the moment";

struct FindCoordinatorRequest {
  // The other kinds are those of transactions and of share groups.
  static constexpr std::int8_t of_groups = 0;
  static constexpr std::int8_t of_transactions = 1;

  std::int8_t kind = of_groups;
  std::vector<std::string_view> keys;

  void fields(Wire& io) {
    if (io.upto(3)) io.field(keys.emplace_back());
    if (io.from(1)) io.field(kind);
    if (io.from(4)) io.field(keys);
  }
};

// All groups have the same coordinator, so the keys of a request share one of these.
struct FoundCoordinator {
  Code code = Code::none;
  std::optional<std::string> message = {};
  Broker broker = {};
};

struct FindCoordinatorAnswer {
  struct Key {
    std::string_view name;
    FoundCoordinator* found = nullptr;

    void fields(Wire& io) {
      io.field(name);
      io.field(found->broker.id);
      io.field(found->broker.host);
      io.field(found->broker.port);
      io.field(found->code);
      io.field(found->message);
    }
  };
  std::shared_ptr<const FindCoordinatorRequest> request;
  FoundCoordinator found;

  void fields(Wire& io) {
    if (io.from(1)) io.constant(std::int32_t{0});  // throttle time
    if (io.from(4)) {
      std::vector<Key> keys;
      for (const std::string_view name : request->keys) keys.push_back({name, &found});
      return io.field(keys);
    }
    io.field(found.code);
    if (io.from(1)) io.field(found.message);
    io.field(found.broker.id);
    io.field(found.broker.host);
    io.field(found.broker.port);
  }
};

// Groups need level 3. This is the one of their calls whose answer has room to say which members are too old for it.
void find_coordinator(const asio::any_io_executor& executor, const CallPtr& call,
                      FindCoordinatorRequest asked) {
  const auto request = std::make_shared<const FindCoordinatorRequest>(std::move(asked));
  auto tell = [call, request](FoundCoordinator found) {
    call->answer(FindCoordinatorAnswer{request, std::move(found)},
                 {.records = request->keys.size(), .bytes = call->request_bytes()});
  };
  // librdkafka would ask for ever after most other codes.
  if (request->kind == FindCoordinatorRequest::of_transactions)
    return tell({Code::transactional_id_authorization_failed,
                 "Bellwether has no transactions: use enable.idempotence"});
  if (request->kind != FindCoordinatorRequest::of_groups)
    return tell({Code::invalid_request, "Bellwether coordinates only groups of consumers"});
  if (const auto refusal = service::refuse(call->grant(), access::Right::read))
    return tell({Code::group_authorization_failed, refusal->message});
  with_leader(call, executor, [call, tell = std::move(tell), step = StepName::current()](bool is_confirmed) {
    if (!is_confirmed) return tell({Code::coordinator_not_available, std::string(no_leader_text)});
    call->service().logs()->prepare([call, tell, step](const Packet& answer) {
      step.begin();
      if (const auto* error = std::get_if<ErrorAnswer>(&answer))
        return tell({Code::coordinator_not_available, error->message});
      const Broker leader = view_of(*call).leader;
      if (leader.id == no_broker) return tell({Code::coordinator_not_available, std::string(no_leader_text)});
      tell({.broker = leader});
    });
  });
}

template <typename Answer>
Waiting<Answer> waiting_of(const CallPtr& call) {
  return {[call](Answer answer) { call->answer(std::move(answer)); }, [call] { return call->is_gone(); }};
}

void join_group(const CoordinationPtr& coordination, const CallPtr& call, JoinGroupRequest request) {
  request.version = call->version().number;
  request.client_id = call->client_id();
  request.client_host = call->client().host;
  coordination->with([call, request = std::move(request)](Coordinator* coordinator, const auto& readers) {
    const Code code = refuse_whole_group(*call, request.group, coordinator, readers);
    if (code != Code::none) return call->answer(JoinGroupAnswer{code});
    coordinator->join(readers, request, waiting_of<JoinGroupAnswer>(call));
  });
}

void sync_group(const CoordinationPtr& coordination, const CallPtr& call, SyncGroupRequest request) {
  coordination->with([call, request = std::move(request)](Coordinator* coordinator, const auto& readers) {
    const Code code = refuse_group_call(*call, request.group, coordinator);
    if (code != Code::none) return call->answer(SyncGroupAnswer{code});
    coordinator->sync(readers, request, waiting_of<SyncGroupAnswer>(call));
  });
}

void keep_member(const CoordinationPtr& coordination, const CallPtr& call, HeartbeatRequest request) {
  coordination->with([call, request](Coordinator* coordinator, const auto& readers) {
    const Code code = refuse_group_call(*call, request.group, coordinator);
    call->answer(HeartbeatAnswer{code != Code::none ? code : coordinator->heartbeat(readers, request)});
  });
}

void leave_group(const CoordinationPtr& coordination, const CallPtr& call, LeaveGroupRequest request) {
  coordination->with([call, request = std::move(request)](Coordinator* coordinator, const auto& readers) {
    Code code = refuse_whole_group(*call, request.group, coordinator, readers);
    if (request.members.size() > limits::group_members_max) code = Code::invalid_request;
    if (code != Code::none) return call->answer(LeaveGroupAnswer{code});
    coordinator->leave(readers, request, [call](LeaveGroupAnswer answer) {
      call->answer(std::move(answer), {.records = 1, .bytes = call->request_bytes()});
    });
  });
}

}  // namespace

Code refuse_group_call(const Call& call, std::string_view group, const Coordinator* coordinator) {
  if (call.grant() && !call.grant()->has(access::Right::read)) return Code::group_authorization_failed;
  if (!command::is_reader_name(group)) return Code::invalid_group_id;
  return coordinator == nullptr ? Code::not_coordinator : Code::none;
}

Code refuse_whole_group(const Call& call, std::string_view group, const Coordinator* coordinator,
                        const state::Readers& readers) {
  if (const Code code = refuse_group_call(call, group, coordinator); code != Code::none) return code;
  const bool may_use = may_use_reader(call.grant(), readers.find(group), call.service().logs()->logs());
  return may_use ? Code::none : Code::group_authorization_failed;
}

bool may_use_reader(const service::GrantPtr& grant, const state::Reader* reader, const state::Logs& logs) {
  const auto log_of = [&logs](PartId id) -> std::optional<std::string_view> {
    const state::Part* part = logs.find(id);
    if (part == nullptr) return std::nullopt;
    return logs.find(part->log)->name;
  };
  return !grant || !service::refuse_parts(grant, service::parts_read_by(reader), log_of);
}

Code group_code_of(const ErrorAnswer& error) {
  return error.code == ErrorCode::refused ? Code::group_authorization_failed : Code::not_coordinator;
}

void add_group_calls(Calls& calls, const CoordinationPtr& coordination,
                     const asio::any_io_executor& executor) {
  calls.add<FindCoordinatorRequest>({.key = 10, .name = "FindCoordinator", .last = 4, .flexible_from = 3},
                                    std::bind_front(&find_coordinator, executor));
  calls.add<JoinGroupRequest>({.key = 11, .name = "JoinGroup", .last = 9, .flexible_from = 6},
                              std::bind_front(&join_group, coordination));
  calls.add<HeartbeatRequest>({.key = 12, .name = "Heartbeat", .last = 4, .flexible_from = 4},
                              std::bind_front(&keep_member, coordination));
  calls.add<LeaveGroupRequest>({.key = 13, .name = "LeaveGroup", .last = 5, .flexible_from = 4},
                               std::bind_front(&leave_group, coordination));
  calls.add<SyncGroupRequest>({.key = 14, .name = "SyncGroup", .last = 5, .flexible_from = 4},
                              std::bind_front(&sync_group, coordination));
}

}  // namespace bellwether::kafka

#include "node/dispatcher.hpp"

#include <algorithm>
#include <array>
#include <asio/post.hpp>
#include <utility>
#include <variant>

#include "base/printable.hpp"
#include "base/step_name.hpp"
#include "node/append_check.hpp"
#include "node/joining/other_clusters.hpp"
#include "node/report/log.hpp"
#include "node/report/packet_audit.hpp"
#include "node/report/refusals.hpp"
#include "service/audit.hpp"
#include "service/job_queues.hpp"
#include "service/key_shares.hpp"
#include "service/topic_shares.hpp"
#include "transport/address.hpp"

namespace bellwether::node {
namespace {

// With what a log adds to each of them.
std::uint64_t entry_bytes(const Message& message) {
  constexpr std::uint64_t added = 64;
  const EntryRange* entries = nullptr;
  if (const auto* accept = std::get_if<Accept>(&message)) entries = &accept->entries;
  if (const auto* suffix = std::get_if<Suffix>(&message)) entries = &suffix->entries;
  if (const auto* promise = std::get_if<Promise>(&message); promise != nullptr && promise->missing)
    entries = &*promise->missing;
  std::uint64_t bytes = 0;
  if (entries == nullptr) return bytes;
  for (const EntryPtr& entry : entries->items) bytes += entry->encoded_bytes + added;
  return bytes;
}

// Returns the step of each kind of packet, by its place in the variant. An answer, which nobody should send here, has none.
auto steps_of_packets() {
  std::array<StepName, std::variant_size_v<PacketVariant>> steps;
  const auto name = [&steps](const Packet& kind, std::string_view text) {
    steps[kind.index()] = StepName(text);
  };
  name(Hello{}, "hello");
  name(Join{}, "join");
  name(LeaderRequest{}, "leader");
  name(RegisterRequest{}, "register");
  name(AppendRequest{}, "append");
  name(RunRequest{}, "run");
  name(AbortTransactionRequest{}, "abort-transaction");
  name(RenewRequest{}, "renew");
  name(ChangeLogRequest{}, "change-log");
  name(TailRequest{}, "tail");
  name(ReadRequest{}, "read");
  name(RemoveRequest{}, "remove");
  name(MoveLeaderRequest{}, "move-leader");
  name(RevokeRequest{}, "revoke");
  name(SnapshotRequest{}, "snapshot");
  name(PurgeRequest{}, "purge");
  name(VerifyBucketRequest{}, "verify-bucket");
  name(JobsRequest{}, "call-jobs");
  name(BackupRequest{}, "backup");
  name(StatusRequest{}, "status");
  name(MembersRequest{}, "members");
  name(ArticlePacket{}, "article");
  name(Message{}, "consensus");
  return steps;
}

const auto packet_steps = steps_of_packets();
const StepName closing_step("closed connection");

void answer(const Asker& asker, Packet packet) { asker.connection->answer(asker.slot, packet); }

void refuse_and_close(const Asker& asker, ErrorAnswer why) {
  answer(asker, Packet(std::move(why)));
  asker.connection->close_after_output();
}

// Returns false after refusing the request.
bool keep_reservation(Asker& asker, service::Reply<Reservation> reserved) {
  if (!reserved) return answer(asker, Packet(std::move(reserved.error()))), false;
  asker.reservation = *std::move(reserved);
  return true;
}

ArticleNode article_node(NodeId id, const std::string& address) {
  ArticleNode node;
  node.node_id = std::to_string(number(id));
  if (const auto parsed = transport::parse_address(address)) {
    node.ip_address = parsed->host;
    node.port = std::to_string(parsed->port);
  }
  return node;
}

}  // namespace

Dispatcher::Dispatcher(asio::io_context& io, OwnName own, Engine& engine, MemberService& service,
                       Inbound& inbound, Metrics& metrics, Events events)
    : io_(io),
      own_(std::move(own)),
      engine_(engine),
      service_(service),
      inbound_(inbound),
      metrics_(metrics),
      events_(std::move(events)) {}

void Dispatcher::on_packet(const std::shared_ptr<transport::Connection>& connection, std::uint64_t slot,
                           Packet&& packet) {
  packet_steps[packet.index()].begin();
  if (!batch_) batch_.emplace(engine_);
  std::visit([&](auto& content) { take(Asker{connection, slot, {}}, std::move(content)); }, packet);
}

void Dispatcher::on_batch_end() { batch_.reset(); }

void Dispatcher::on_closed(const std::shared_ptr<transport::Connection>& connection) {
  closing_step.begin();
  const auto step = engine_.step();
  engine_.forget_all_of(*connection);
  service_.tails().on_closed(*connection);
  if (const auto silent = inbound_.on_closed(*connection)) events_.on_silent(*silent);
}

void Dispatcher::on_answer(const Asker& asker, const replication::Answer& given) {
  if (asker.asked_at && std::holds_alternative<replication::AppendDone>(given)) {
    metrics_.on_acknowledged(engine_.step_began() - *asker.asked_at);
  }
  if (asker.callback) return asker.callback(given);
  const auto* joined = std::get_if<replication::JoinDone>(&given);
  Packet response = joined != nullptr ? Packet(joined_as(joined->id)) : packet_for(given, engine_.replica());
  if (auto* appended = std::get_if<Appended>(&response)) appended->violations = asker.violations;
  answer(asker, response);
}

Joined Dispatcher::joined_as(NodeId id) const {
  Joined joined{id, own_.cluster, own_.key, {}, own_.epoch};
  for (const auto& [member, record] : engine_.replica().tail_state().members().all()) {
    joined.members.push_back({member, record.address});
  }
  return joined;
}

// ---- members
void Dispatcher::take(const Asker& asker, Hello hello) {
  const std::chrono::milliseconds round_trip(engine_.replica().peer(hello.from).round_trip.value_or(0));
  auto refused = inbound_.admit(asker.connection, hello, engine_.replica().decided_state(), round_trip);
  // A program below the floor cannot claim this node's address either, since that could stop this member (KV17).
  if (refused && hello.version_max < version_min)
    return refuse_below_floor(asker, hello.address, *std::move(refused));
  if (refused) {
    // A former member, or the former holder of an address, is dialled by mistake now and then; the rest is
    // worth a look. A greeting is repeated every few seconds, and OtherClusters logs its sender once.
    const bool usual =
        refused->code == ErrorCode::wrong_node || refused->code == ErrorCode::removed || is_greeting(hello);
    (usual ? log::debug : log::warn)(asker.connection->remote() + " was turned away: " + refused->message);
    if (hello.cluster != own_.cluster)
      events_.on_hello_of_other_cluster(
          hello, asker.connection->standing().kind == transport::Standing::Kind::member);
    return refuse_and_close(asker, *std::move(refused));
  }
  asker.connection->become_peer(
      lifetime_.guard([this, from = hello.from] { engine_.step()->on_receiving(from); }));
  Hello response = inbound_.own_hello(hello.from);
  if (!hello.is_bypass) response.levels = engine_.replica().levels();
  answer(asker, Packet(std::move(response)));
  if (!hello.is_bypass) events_.on_hello(hello);
}

void Dispatcher::refuse_below_floor(const Asker& asker, const std::string& address, ErrorAnswer why) {
  if (refused_programs_.note(address, RefusedPrograms::Clock::now()))
    log::warn(asker.connection->remote() + " was refused: " + why.message);
  refuse_and_close(asker, std::move(why));
}

void Dispatcher::take(const Asker& asker, Message message) {
  const auto from = inbound_.sender(*asker.connection);
  if (!from) {
    return refuse_and_close(asker, refusal(ErrorCode::not_a_member, "a member must send a hello first"));
  }
  // A downgraded member may have been admitted just before the rise of the level was committed.
  const std::uint32_t level = engine_.replica().decided_state().level();
  if (engine_.replica().level_of(*from).value_or(level) < level)
    return refuse_and_close(asker, refusal_of_older_release(*from, level));
  asker.connection->no_answer(asker.slot);
  const auto step = engine_.step();
  const auto bytes = entry_bytes(message);
  if (bytes > 0 && !engine_.can_take(bytes)) return;  // as if it were lost: it comes again (M2)
  if (const auto* accept = std::get_if<Accept>(&message)) events_.on_accept(*accept);
  if (const auto* heartbeat = std::get_if<HeartbeatRequest>(&message))
    events_.on_heartbeat(*from, *heartbeat);
  step->on_message(*from, std::move(message));
}

// ---- requests that change something

// Returns null if no share limits the request here. A member that does not lead only refers the client to the leader.
const access::Grant* Dispatcher::grant_to_limit(const Asker& asker) const {
  const auto& grant = asker.connection->standing().grant;
  return grant && engine_.replica().is_established() ? &*grant : nullptr;
}

void Dispatcher::take(Asker asker, AppendRequest&& request) {
  const AppendCheck check(engine_.replica(), request);
  if (!check.has_topic() &&
      !keep_reservation(asker, service_.logs()->shares()->reserve(grant_to_limit(asker), request.to)))
    return;
  if (!request.is_record_batch && !check.has_rules())
    return append_in_turn(std::move(asker), std::move(request));
  auto go_on = [this, asker = asker](AppendCheck::Checked checked) mutable {
    if (!checked) return answer(asker, Packet(std::move(checked.error())));
    asker.violations = checked->violations;
    append_in_turn(asker, std::move(checked->request));
  };
  if (!request.is_record_batch || engine_.workers().takes_at_once(check.cost()))
    return go_on(check.apply(std::move(request)));
  // The connection waits for the worker, so that no later append overtakes this one.
  const auto connection = asker.connection;
  connection->pause_input(request.messages.size());
  auto resume = [connection, go_on](AppendCheck::Checked checked) mutable {
    connection->resume_input();
    go_on(std::move(checked));
  };
  engine_.workers().put_aside([check, request = std::move(request)] { return check.apply(request); },
                              std::move(resume),
                              {.is_gone = [connection] { return !connection->is_open(); }});
}

// A request that is submitted at once outlives its connection, so its client cannot avoid the line by disconnecting.
// One that has to wait is dropped with its connection, which bounds its memory.
Asker Dispatcher::auditing(const Asker& asker, bool is_due, Audit audit) {
  Asker audited{is_due ? nullptr : asker.connection, asker.slot, {}};
  audited.callback = [this, asker, audit = std::move(audit)](const replication::Answer& given) {
    audit(packet_for(given, engine_.replica()));
    on_answer(asker, given);
  };
  return audited;
}

Dispatcher::Audit Dispatcher::creation_audit(const Asker& asker, const std::string& topic) {
  return [audit = service::audit_creation(service_, actor_of(asker.connection), topic)](
             const Packet& response) { audit(std::get_if<ErrorAnswer>(&response)); };
}

Dispatcher::Audit Dispatcher::key_audit(const Asker& asker, const command::Command& command) {
  const auto* transaction = std::get_if<command::Transaction>(&command);
  auto audit = transaction == nullptr ? service::KeyAudit()
                                      : service::KeyAudit(service_, actor_of(asker.connection), *transaction);
  return [audit = std::move(audit)](const Packet& response) {
    if (const auto* error = std::get_if<ErrorAnswer>(&response))
      return audit.on_outcome(std::unexpected(*error));
    const auto* ran = std::get_if<Ran>(&response);
    if (const auto outcomes = ran == nullptr ? std::nullopt : read_outcomes(ran->outcomes.span(), 1))
      audit.on_outcome(outcomes->front());
  };
}

void Dispatcher::append_in_turn(Asker asker, AppendRequest&& request) {
  const std::size_t bytes = request.messages.size();
  const bool is_due = engine_.append_queue().may_append(bytes);
  // Without a token, the sender may be a member, which writes the line for its own client.
  const bool creates = asker.connection->standing().grant && service::would_create(service_, request.to.log);
  if (is_due && !creates) return void(engine_.append(std::move(asker), request));
  Asker audited = creates ? auditing(asker, is_due, creation_audit(asker, request.to.log)) : asker;
  if (is_due) return void(engine_.append(std::move(audited), request));
  asker.connection->pause_input(std::max<std::size_t>(bytes, 1));
  engine_.append_later(audited, std::move(request),
                       [connection = asker.connection](auto) { connection->resume_input(); });
}

// Each new caller makes the store forget an old one. Without a bound, one token could have every other caller forgotten between its
// first group and its second, and so stop all writes (KV15).
bool Dispatcher::may_begin_caller() {
  constexpr std::size_t new_callers_per_second_max = 512;
  if (engine_.step_began() - callers_counted_since_ >= std::chrono::seconds(1)) {
    callers_counted_since_ = engine_.step_began();
    callers_begun_ = 0;
  }
  return ++callers_begun_ <= new_callers_per_second_max;
}

void Dispatcher::take(Asker asker, const RunRequest& request) {
  const auto step = engine_.step();
  const bool is_new_of_token =
      request.sequence == 1 && asker.connection && asker.connection->standing().grant;
  if (is_new_of_token && !may_begin_caller())
    return answer(asker, Packet(explain({ErrorCode::busy, nobody, {}, {}}, engine_.replica())));
  // A token sends one command at a time (KV15).
  const bool is_of_token = asker.connection && asker.connection->standing().grant;
  const auto commands = is_of_token ? command::read(request.commands.span(), 1) : std::nullopt;
  // A retry gets its first response, whatever has become of the share.
  if (const access::Grant* grant = grant_to_limit(asker);
      commands && grant != nullptr && !engine_.replica().has_commands(group_of(request)) &&
      !keep_reservation(asker, service_.store()->shares()->reserve(grant, commands->front())))
    return;
  const bool is_due = engine_.may_run(request);
  Asker audited = commands ? auditing(asker, is_due, key_audit(asker, commands->front())) : asker;
  if (is_due) return void(engine_.run(std::move(audited), request));
  asker.connection->pause_input(request.commands.size());
  engine_.run_later(audited, request, [connection = asker.connection](auto) { connection->resume_input(); });
}

// The request outlives its connection, so a client cannot avoid the audit line by disconnecting.
void Dispatcher::take(const Asker& asker, const ChangeLogRequest& request) {
  // The removal of a topic that is gone succeeds, too.
  const state::NamedLog* topic = engine_.replica().tail_state().logs().find(request.log);
  const bool is_void =
      request.action == ChangeLogRequest::Action::remove && (topic == nullptr || topic->id != request.id);
  service::OnReply<Done> respond = [asker, request, is_void](const auto& response) {
    const auto& grant = asker.connection->standing().grant;
    const std::string what = service::audit_of(request, response);
    if (!what.empty() && !is_void && (grant || !request.is_forwarded))
      log::info(service::audit_line(grant ? &*grant : nullptr, asker.connection->remote(), "native", what));
    answer(asker, response ? Packet(*response) : Packet(response.error()));
  };
  if (request.action == ChangeLogRequest::Action::ensure &&
      (asker.connection->standing().grant || !request.is_forwarded))
    respond =
        service::auditing_creation(service_, actor_of(asker.connection), request.log, std::move(respond));
  // The service finds the empty ranges of a trim (TX22).
  service::LogService& logs = *service_.logs();
  if (request.action == ChangeLogRequest::Action::trim && logs.leadership().is_here() &&
      logs.transactions().was_ever_used())
    return logs.change(request, service::own_work, respond);
  auto reserved = logs.shares()->reserve(grant_to_limit(asker), request);
  if (!reserved) return respond(std::unexpected(std::move(reserved.error())));
  Asker auditing;
  auditing.reservation = *std::move(reserved);
  auditing.callback = [this, respond = service::from_packet(respond)](const replication::Answer& given) {
    respond(packet_for(given, engine_.replica()));
  };
  engine_.step()->change_log(engine_.requests().add(std::move(auditing)), request);
}

void Dispatcher::take(const Asker& asker, const AbortTransactionRequest& request) {
  engine_.transact(asker, request);
}

void Dispatcher::take(const Asker& asker, RenewRequest request) {
  engine_.step()->renew(engine_.requests().add(asker), std::move(request.sessions), request.only_asks);
}

void Dispatcher::take(const Asker& asker, const RegisterRequest& request) {
  engine_.step()->register_producer(engine_.requests().add(asker), request.client.value_or(""));
}

void Dispatcher::take(const Asker& asker, Join join) {
  // Only the code `refused` ends the search of such a program. After any other code it might found a cluster of its own.
  if (join.level < state::floor_level) {
    const std::string why = below_floor_text("the joining node " + printable(join.address));
    return refuse_below_floor(asker, join.address, refusal(ErrorCode::refused, why));
  }
  const auto& former = engine_.replica().decided_state().former();
  if (std::ranges::find(former, join.cluster) != former.end()) {
    join.replaces.reset();  // that id was the former cluster's: here it may be somebody else's
  } else if (!join.cluster.empty() && join.cluster != own_.cluster) {
    return answer(asker,
                  Packet(refusal(ErrorCode::wrong_cluster, "this node is a member of another cluster")));
  }
  engine_.step()->join(engine_.requests().add(asker), join);
}

void Dispatcher::take(const Asker& asker, const RemoveRequest& request) {
  engine_.step()->remove(engine_.requests().add(asker), request.member);
}

void Dispatcher::take(const Asker& asker, const MoveLeaderRequest& request) {
  engine_.step()->move_leader(engine_.requests().add(asker), request.member);
}

void Dispatcher::take(const Asker& asker, const RevokeRequest& request) {
  service_.revoke(request, [asker](const Packet& done) { answer(asker, done); });
}

void Dispatcher::take(const Asker& asker, const PurgeRequest& request) {
  if (request.files > 0) return answer(asker, Packet(events_.purge_files(request.files)));
  if (request.topics > 0) return answer(asker, service_.purge_topics(request.topics));
  Asker waiting;
  waiting.callback = [this, asker](const replication::Answer& given) {
    const bool is_done = std::holds_alternative<replication::AdminDone>(given);
    answer(asker, is_done ? Packet(PurgeAnswer{true, engine_.replica().decided()})
                          : packet_for(given, engine_.replica()));
  };
  engine_.step()->purge_history(engine_.requests().add(std::move(waiting)));
}

void Dispatcher::take(const Asker& asker, const VerifyBucketRequest& request) {
  answer(asker, service_.verify_bucket(request));
}

// A member that has lost its worker closes the connection, and only its input shows that.
void Dispatcher::take(const Asker& asker, JobsRequest request) {
  const auto queues = service_.job_queues();
  if (!queues) return answer(asker, Packet(service::not_joined_yet()));
  queues->serve(
      std::move(request), [connection = asker.connection] { return !connection->takes_input(); },
      service::to_packet([asker](const Packet& response) { answer(asker, response); }));
}

// ---- questions
void Dispatcher::take(const Asker& asker, const TailRequest& request) {
  service_.tails().add(asker, request);
}
void Dispatcher::take(const Asker& asker, const ReadRequest& request) {
  service_.tails().add(asker, request);
}
void Dispatcher::take(const Asker& asker, const BackupRequest& request) {
  service_.tails().add(asker, request);
}

// Answered when it is on the disk, on this thread.
void Dispatcher::take(const Asker& asker, const SnapshotRequest&) {
  const auto request = engine_.requests().add(asker);
  auto written = [this, request](Result<void> done) {
    asio::post(io_, [this, request, done = std::move(done)] {
      const auto waiting = engine_.requests().take(request);
      if (!waiting) return;
      answer(*waiting, done ? Packet(Done{}) : Packet(refusal(ErrorCode::refused, done.error().what)));
    });
  };
  if (engine_.ask_for_checkpoint(std::move(written))) return;
  engine_.requests().take(request);
  answer(asker, Packet(refusal(ErrorCode::retry, "this node has not committed anything yet",
                               "try again in a moment")));
}

void Dispatcher::take(const Asker& asker, const LeaderRequest&) { answer(asker, service_.leader()); }
void Dispatcher::take(const Asker& asker, const StatusRequest&) {
  const auto& grant = asker.connection->standing().grant;
  answer(asker, service::status_for(grant ? &*grant : nullptr, service_.status()));
}
void Dispatcher::take(const Asker& asker, const MembersRequest&) { answer(asker, service_.members()); }

void Dispatcher::take(const Asker& asker, const ArticlePacket& packet) {
  const auto leader = leader_info(engine_.replica());
  ArticlePacket reply;
  reply.source = article_node(own_.id, own_.address);
  reply.dest = packet.source;
  reply.message = "this is node " + reply.source.node_id + " of cluster " + own_.cluster + "; " +
                  (leader ? name_of(leader->id) + " at " + leader->address + " leads"
                          : std::string("there is no leader at the moment"));
  answer(asker, Packet(std::move(reply)));
  asker.connection->close_after_output();
}

template <typename AnswerPacket>
void Dispatcher::take(const Asker& asker, const AnswerPacket&) {
  answer(asker, Packet(refusal(ErrorCode::unknown_type, "this packet is a response, not a request")));
}

}  // namespace bellwether::node

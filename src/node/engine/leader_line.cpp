#include "node/engine/leader_line.hpp"

#include <asio/steady_timer.hpp>
#include <utility>
#include <variant>

#include "base/random_name.hpp"
#include "node/report/refusals.hpp"
#include "node/report/story.hpp"
#include "protocol/outcome.hpp"

namespace bellwether::node {
namespace {

using client::Attempts;

constexpr std::chrono::milliseconds connect_within{1'000};
constexpr std::chrono::milliseconds leader_answers_within{3'000};
// A retry would only queue behind the same bytes again, and a change of leader ends the wait at once.
constexpr std::chrono::milliseconds renewal_confirmed_within{5'000};
constexpr std::chrono::milliseconds again_after{20};  // a small part of an election

std::size_t body_bytes(const Packet& request) {
  if (const auto* append = std::get_if<AppendRequest>(&request)) return append->messages.size();
  if (const auto* run = std::get_if<RunRequest>(&request)) return run->commands.size();
  return 0;
}

bool has_to_wait(Engine& engine, const Packet& request) {
  if (const auto* run = std::get_if<RunRequest>(&request)) return !engine.may_run(*run);
  return std::holds_alternative<AppendRequest>(request) &&
         !engine.append_queue().may_append(body_bytes(request));
}

bool is_change(const Packet& request) {
  return std::holds_alternative<ChangeTopicRequest>(request) ||
         std::holds_alternative<AbortTransactionRequest>(request);
}

Attempts::Kind kind_of_request(const Packet& request) {
  using enum Attempts::Kind;
  if (const auto* group = std::get_if<AppendRequest>(&request))
    return group->producer == no_producer && group->key.empty() ? append : named_append;
  if (std::holds_alternative<RunRequest>(request)) return commands;
  // A change of a topic or a transaction can be retried as it is, like an append with a name.
  if (is_change(request)) return named_append;
  return std::holds_alternative<RenewRequest>(request) ? renewal : registration;
}

bool belongs_to(const Packet& answer, const Packet& request) {
  if (std::holds_alternative<AppendRequest>(request)) return std::holds_alternative<Appended>(answer);
  if (std::holds_alternative<RunRequest>(request)) return std::holds_alternative<Ran>(answer);
  if (is_change(request)) return std::holds_alternative<Done>(answer);
  const auto* renew = std::get_if<RenewRequest>(&request);
  if (renew == nullptr) return std::holds_alternative<Registered>(answer);
  const auto* renewed = std::get_if<Renewed>(&answer);
  return renewed != nullptr && renewed->are_alive.size() == renew->sessions.size() &&
         (!renew->only_asks || renewed->left_ms.size() == renew->sessions.size());
}

}  // namespace

ErrorAnswer unknown_fate(Attempts::Kind kind) {
  if (kind == Attempts::Kind::commands)
    return refusal(ErrorCode::unknown,
                   "the request timed out, and it is unknown whether this was carried out",
                   "read the key before you retry");
  return refusal(ErrorCode::unknown, "the request timed out, and it is unknown whether this was stored",
                 kind == Attempts::Kind::named_append ? "send it again under the same name: it is stored once"
                                                      : "a retry may store it twice");
}

asio::awaitable<Packet> LeaderLine::carry(Packet request, Clock::time_point began) {
  const Attempts::Kind kind = kind_of_request(request);
  // The wait behind requests that have succeeded is no sign of a missing leader.
  began = std::max(began, succeeded_at_);
  Attempts attempts(kind, numbering_);
  ErrorAnswer last = explain({ErrorCode::no_leader, nobody, {}, {}}, engine_.replica());
  auto next = Attempts::Next::repeat;
  while (next == Attempts::Next::repeat) {
    const Ballot leader = engine_.replica().leader_ballot();
    if (!attempts.may_ask(leader, Clock::now() - began, body_bytes(request))) {
      next = attempts.give_up();
      break;
    }
    const bool begins_caller = kind == Attempts::Kind::commands && numbering_.sender == 0;
    auto asking = begins_caller ? begin_caller() : ask(numbered(request, attempts));
    const std::uint64_t sender = numbering_.sender;
    Attempt attempt = co_await std::move(asking);
    const Packet* answer = attempt.answer ? &*attempt.answer : nullptr;
    if (answer == nullptr) {
      if (attempt.may_be_done) attempts.on_silence(leader);
      if (!attempt.unreached.empty())
        last = refusal(ErrorCode::no_leader, "this member cannot connect to the leader: " + attempt.unreached,
                       "try again soon");
    } else if (const auto* error = std::get_if<ErrorAnswer>(answer)) {
      last = *error;
      // The log that is there may be the one that an earlier attempt has made.
      next = last.code == ErrorCode::log_exists ? attempts.give_up() : attempts.on_error(last.code, leader);
    } else if (const auto* own = std::get_if<Registered>(answer);
               own != nullptr && attempts.needs_producer()) {
      numbering_ = {.sender = number(own->producer)};
    } else if (!belongs_to(*answer, request)) {
      // A leader that does not know `only_asks` answers without the times, and has refused nothing by that.
      if (kind != Attempts::Kind::renewal)
        last = refusal(ErrorCode::refused, "the leader sent an unexpected response");
      next = attempts.on_error(ErrorCode::refused, leader);
    } else if (const auto* ran = std::get_if<Ran>(answer);
               ran != nullptr && !begins_with_known_outcome(ran->outcomes.span())) {
      // So many callers have come since this line's last group that the store has forgotten the line.
      next = attempts.on_error(ErrorCode::unknown_producer, leader);
    } else {
      attempts.on_carried_out();
      succeeded_at_ = engine_.step_began();
      co_return *std::move(attempt.answer);
    }
    // A leader that has just given or forgotten the line's name is there, and can be asked at once.
    if (next == Attempts::Next::repeat && numbering_.sender == sender) co_await pause();
  }
  if (next == Attempts::Next::unknown) last = unknown_fate(kind);
  if (next == Attempts::Next::unknown && std::holds_alternative<ChangeTopicRequest>(request))
    last =
        refusal(ErrorCode::unknown, "the request timed out, and it is unknown whether the topic was changed",
                "look at the topic, or ask again");
  co_return Packet(std::move(last));
}

// Returns the packet of the next attempt.
Packet LeaderLine::numbered(Packet request, const Attempts& attempts) {
  if (auto* run = std::get_if<RunRequest>(&request)) {
    run->caller = CallerId{numbering_.sender};
    run->sequence = numbering_.last + 1;
  } else if (kind_of_request(request) == Attempts::Kind::append) {
    auto& append = std::get<AppendRequest>(request);
    if (append.client) append.client = "*";  // the members: no client has this name
    if (attempts.needs_producer()) return RegisterRequest{append.client};
    append.producer = ProducerId{numbering_.sender};
    append.sequence = numbering_.last + 1;
  }
  return request;
}

// Returns an answer only if that is a refusal.
asio::awaitable<LeaderLine::Attempt> LeaderLine::begin_caller() {
  const client::NewCaller caller(random_number());
  Packet request = caller.first_request();
  Attempt attempt = co_await ask(std::move(request));
  const auto* error = attempt.answer ? std::get_if<ErrorAnswer>(&*attempt.answer) : nullptr;
  if (attempt.answer && error == nullptr) numbering_ = caller.numbering;
  if (error == nullptr || error->code == ErrorCode::unknown) attempt = Attempt();
  co_return attempt;
}

asio::awaitable<LeaderLine::Attempt> LeaderLine::ask(Packet request) {
  const auto leader = engine_.replica().leader();
  Attempt none;
  if (!leader) {
    const auto why = why_nobody_leads(engine_.replica(), self_);
    none.answer = Packet(refusal(ErrorCode::no_leader, why, "try again soon"));
    co_return none;
  }
  const auto within =
      (std::holds_alternative<RenewRequest>(request) ? renewal_confirmed_within : leader_answers_within) +
      client::time_to_send(body_bytes(request));
  if (*leader == self_) co_return co_await ask_here(std::move(request), within);
  co_return co_await ask_at(*leader, std::move(request), within);
}

asio::awaitable<void> LeaderLine::pause() {
  asio::steady_timer timer(io_, again_after);
  co_await timer.async_wait(transport::as_result);
}

void LeaderLine::on_leader(NodeId leader) {
  if (connection_ && connected_to_ != leader) connection_->close();
}

asio::awaitable<LeaderLine::Attempt> LeaderLine::ask_here(Packet request, std::chrono::milliseconds within) {
  const auto answer = std::make_shared<std::optional<replication::Answer>>();
  Asker asker;
  asker.callback = [self = shared_from_this(), answer](const replication::Answer& given) {
    *answer = given;
    self->wakeup_.notify();
  };
  std::optional<replication::RequestId> id;
  if (has_to_wait(engine_, request)) {
    id = co_await submit_in_turn(std::move(asker), std::move(request));
  } else {
    id = submit(std::move(asker), request);
  }
  const auto until = Clock::now() + within;
  Attempt attempted;
  const transport::Deadline deadline(io_.get_executor(), within,
                                     [self = shared_from_this()] { self->wakeup_.notify(); });
  while (!*answer && Clock::now() < until) co_await wakeup_.wait();
  attempted.may_be_done = !*answer;
  if (*answer) {
    attempted.answer = packet_for(**answer, engine_.replica());
  } else {
    engine_.requests().take(*id);
  }
  co_return attempted;
}

asio::awaitable<std::optional<replication::RequestId>> LeaderLine::submit_in_turn(Asker asker,
                                                                                  Packet request) {
  struct Turn {
    bool is_over = false;
    std::optional<replication::RequestId> id;
  };
  const auto turn = std::make_shared<Turn>();
  auto on_submitted = [self = shared_from_this(), turn](std::optional<replication::RequestId> id) {
    *turn = {true, id};
    self->wakeup_.notify();
  };
  if (auto* run = std::get_if<RunRequest>(&request)) {
    engine_.run_later(std::move(asker), std::move(*run), std::move(on_submitted));
  } else {
    engine_.append_later(std::move(asker), std::get<AppendRequest>(std::move(request)),
                         std::move(on_submitted));
  }
  while (!turn->is_over) co_await wakeup_.wait();
  co_return turn->id;
}

std::optional<replication::RequestId> LeaderLine::submit(Asker asker, const Packet& request) {
  if (const auto* append = std::get_if<AppendRequest>(&request))
    return engine_.append(std::move(asker), *append);
  if (const auto* run = std::get_if<RunRequest>(&request)) return engine_.run(std::move(asker), *run);
  if (const auto* abort = std::get_if<AbortTransactionRequest>(&request))
    return engine_.transact(std::move(asker), *abort);
  const auto step = engine_.step();
  const auto id = engine_.requests().add(std::move(asker));
  if (const auto* registration = std::get_if<RegisterRequest>(&request)) {
    step->register_producer(id, registration->client.value_or(""));
  } else if (const auto* renew = std::get_if<RenewRequest>(&request)) {
    step->renew(id, renew->sessions, renew->only_asks);
  } else {
    step->change_log(id, std::get<ChangeTopicRequest>(request));
  }
  return id;
}

asio::awaitable<LeaderLine::Attempt> LeaderLine::ask_at(NodeId leader, Packet request,
                                                        std::chrono::milliseconds within) {
  Attempt attempted;
  if (connection_ && connected_to_ != leader) {
    connection_->close();
    connection_.reset();
  }
  if (!connection_) {
    std::string address = engine_.address_of(leader);
    auto opened = co_await client::MemberConnection::open(std::move(address), connect_within);
    if (!opened) {
      attempted.unreached = opened.error().what;
      co_return attempted;
    }
    connected_to_ = leader;
    connection_ = *std::move(opened);
    connection_->mark_as_member_link();
  }
  const auto connection = connection_;
  auto answer = co_await connection->ask(std::move(request), within);
  attempted.may_be_done = !answer;
  if (answer) {
    attempted.answer = *std::move(answer);
  } else {
    connection->close();
    connection_.reset();
  }
  co_return attempted;
}

}  // namespace bellwether::node

#include "client/command_sender.hpp"

#include <algorithm>
#include <optional>
#include <variant>

#include "base/random_name.hpp"
#include "client/attempts.hpp"
#include "client/describe.hpp"
#include "client/leader_finder.hpp"
#include "client/verdict.hpp"
#include "transport/backoff.hpp"
#include "transport/coroutine.hpp"

namespace bellwether::client {
namespace {

using std::chrono::milliseconds;
using std::chrono::steady_clock;

constexpr transport::Backoff::Range between_attempts{milliseconds(10), milliseconds(200)};
// A retry does no harm, so a silent leader is left soon. Each timeout doubles the next, for a slow leader.
constexpr milliseconds first_answer_within{1'000};
constexpr milliseconds last_answer_within{8'000};
// A connection that was idle for longer may be dead, and would put the next command in doubt for nothing.
constexpr milliseconds caller_trusted_for{5'000};

}  // namespace

struct CommandSender::Job {
  Bytes command;
  TraceParent trace;
  // This is cancelled when the job has its answer.
  Cancellation ended;
  std::optional<Answer> answer;
  // These are set once the command has been sent. The attempts refer to the numbering of the job's caller.
  std::optional<Attempts> attempts;
  Number number;
  bool is_in_flight = false;
  std::string why = "the leader does not answer";
  milliseconds answer_within = first_answer_within;
};

struct CommandSender::Caller {
  Caller(Members& members, const std::function<void(const std::string&)>& on_waiting)
      : finder(members, random_number(), on_waiting), backoff(between_attempts, random_number()) {}

  LeaderFinder finder;
  transport::Backoff backoff;
  MemberConnection::Pointer leader;
  steady_clock::time_point answered;
  Numbering numbering;
};

CommandSender::CommandSender(asio::any_io_executor executor, Members& members,
                             std::function<void(const std::string&)> on_waiting)
    : executor_(std::move(executor)), members_(members), on_waiting_(std::move(on_waiting)) {}

CommandSender::~CommandSender() = default;

// The search for a leader cannot be cut short. So a caller does the work, and this coroutine only waits for
// it.
asio::awaitable<CommandSender::Answer> CommandSender::run(Bytes command, TraceParent trace,
                                                          milliseconds within, Cancellation cancellation) {
  const auto self = shared_from_this();
  const auto job = std::make_shared<Job>();
  job->command = std::move(command);
  job->trace = trace;
  waiting_.push_back(job);
  const Cancellation::Hook hook(cancellation,
                                [this, &job] { give_up(*job, CommandFailure::Kind::not_done); });
  find_caller();
  co_await pause_for(within, job->ended);
  give_up(*job, CommandFailure::Kind::not_done);
  co_return *job->answer;
}

// Does nothing if the job has its answer.
void CommandSender::give_up(Job& job, CommandFailure::Kind without_doubt) {
  if (job.answer) return;
  if (job.is_in_flight) job.attempts->on_silence({});
  const bool is_unknown = job.attempts && job.attempts->give_up() == Attempts::Next::unknown;
  if (is_unknown) unsettled_.insert(job.number);
  job.answer =
      std::unexpected(CommandFailure{is_unknown ? CommandFailure::Kind::unknown : without_doubt, job.why});
  job.ended.cancel();
}

void CommandSender::find_caller() {
  if (idle_.empty() && callers_ == command_callers_max) return;
  if (idle_.empty()) {
    idle_.push_back(std::make_shared<Caller>(members_, on_waiting_));
    ++callers_;
  }
  auto serve = [self = shared_from_this(), caller = std::move(idle_.back())] { return self->serve(caller); };
  idle_.pop_back();
  transport::start_coroutine(executor_, std::move(serve));
}

asio::awaitable<void> CommandSender::serve(std::shared_ptr<Caller> caller) {
  if (steady_clock::now() - caller->answered > caller_trusted_for) caller->leader.reset();
  while (!waiting_.empty()) {
    const std::shared_ptr<Job> job = std::move(waiting_.front());
    waiting_.pop_front();
    while (!job->answer) {
      if (!caller->leader) {
        co_await connect(*caller, *job);
      } else if (!(job->attempts && job->attempts->is_in_doubt()) &&
                 (!unsettled_.empty() || caller->numbering.sender == 0)) {
        co_await send_empty(*caller, *job);
      } else {
        co_await send_command(*caller, *job);
      }
    }
  }
  idle_.push_back(std::move(caller));
}

// Makes one round through the members. The leader then names all of them, for the time after its death.
asio::awaitable<void> CommandSender::connect(Caller& caller, Job& job) {
  const Patience one_round{.reach_by = {}, .finish_by = steady_clock::now(), .ends_when_refused = true};
  Result<MemberConnection::Pointer> found = co_await caller.finder.connect(one_round);
  if (!found && found.error().code == std::errc::operation_not_permitted) {
    job.why = found.error().what;
    co_return give_up(job, CommandFailure::Kind::refused);
  }
  if (!found) co_return co_await wait_because(caller, job, found.error().what);
  caller.leader = *std::move(found);
  Packet question = MembersRequest{};
  const Result<Packet> answer = co_await ask(caller, job, std::move(question));
  if (!answer) co_return co_await wait_because(caller, job, answer.error().what);
  const auto* all = std::get_if<MembersAnswer>(&*answer);
  if (all == nullptr) co_return;
  std::vector<std::string> addresses;
  for (const MemberStatus& member : all->members) addresses.push_back(member.address);
  members_.learn_all(addresses);
}

// Settles a command that was given up, or else begins a new caller.
asio::awaitable<void> CommandSender::send_empty(Caller& caller, Job& job) {
  const bool settles = !unsettled_.empty();
  const Number unsettled = settles ? *unsettled_.begin() : Number();
  const NewCaller fresh(random_number());
  Packet request = settles ? empty_run(unsettled.first, unsettled.second) : fresh.first_request();
  const std::string address = caller.leader->address();
  const Result<Packet> answer = co_await ask(caller, job, std::move(request));
  if (!answer) co_return co_await wait_because(caller, job, answer.error().what);
  if (const auto* error = std::get_if<ErrorAnswer>(&*answer)) {
    job.why = describe_refusal(address, *error);
    if (verdict_on(error->code) == Verdict::final) give_up(job, CommandFailure::Kind::refused);
    co_return co_await wait_because(caller, job, job.why);
  }
  // If the store has forgotten the caller, its command cannot run any more either.
  if (settles) {
    unsettled_.erase(unsettled);
  } else {
    caller.numbering = fresh.numbering;
  }
}

asio::awaitable<void> CommandSender::send_command(Caller& caller, Job& job) {
  if (!job.attempts) job.attempts.emplace(Attempts::Kind::program_commands, caller.numbering);
  job.number = {caller.numbering.sender, caller.numbering.last + 1};
  RunRequest run{
      .caller = CallerId{job.number.first}, .sequence = job.number.second, .commands = job.command};
  if (job.trace) run.traces.push_back(job.trace);
  Packet request = std::move(run);
  const std::string address = caller.leader->address();
  job.is_in_flight = true;
  const Result<Packet> answer = co_await ask(caller, job, std::move(request));
  job.is_in_flight = false;
  if (job.answer) co_return;
  if (!answer) {
    job.attempts->on_silence({});
    co_return co_await wait_because(caller, job, answer.error().what);
  }
  if (const auto* error = std::get_if<ErrorAnswer>(&*answer)) {
    job.why = describe_refusal(address, *error);
    if (job.attempts->on_error(error->code, {}) != Attempts::Next::repeat)
      give_up(job, CommandFailure::Kind::refused);
    co_return co_await wait_because(caller, job, job.why);
  }
  const auto* ran = std::get_if<Ran>(&*answer);
  auto outcomes = ran == nullptr ? std::nullopt : read_outcomes(ran->outcomes.span(), 1);
  if (outcomes && outcomes->front().verdict != Outcome::Verdict::forgotten) {
    job.attempts->on_carried_out();
    caller.backoff.reset();
    caller.finder.worked();
    job.answer = std::move(outcomes->front());
    co_return job.ended.cancel();
  }
  job.why = outcomes ? "so many other programs have written that the cluster has forgotten this one"
                     : address + " sent an unexpected response to a write";
  if (!outcomes) job.attempts->on_silence({});
  if (job.attempts->on_error(ErrorCode::unknown_producer, {}) != Attempts::Next::repeat)
    give_up(job, CommandFailure::Kind::unknown);
}

// After anything but a good answer the caller looks for the leader anew.
asio::awaitable<Result<Packet>> CommandSender::ask(Caller& caller, Job& job, Packet request) {
  const MemberConnection::Pointer leader = caller.leader;
  Result<Packet> answer = Packet();
  {
    const Cancellation::Hook hook(job.ended, [&leader] { leader->close(); });
    answer = co_await leader->ask(std::move(request), job.answer_within + time_to_send(job.command.size()));
  }
  caller.answered = steady_clock::now();
  if (!answer || job.answer || std::holds_alternative<ErrorAnswer>(*answer)) {
    leader->close();
    caller.leader.reset();
  }
  if (!answer && !job.answer) members_.doubt(leader->address());
  if (!answer && answer.error().code == std::errc::timed_out)
    job.answer_within = std::min(2 * job.answer_within, last_answer_within);
  co_return answer;
}

asio::awaitable<void> CommandSender::wait_because(Caller& caller, Job& job, std::string why) {
  if (job.answer) co_return;
  job.why = std::move(why);
  caller.finder.waiting(job.why);
  co_await pause_for(caller.backoff.next(), job.ended);
}

}  // namespace bellwether::client

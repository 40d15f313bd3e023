#include "client/command_sender.hpp"

#include <algorithm>
#include <exception>
#include <optional>
#include <variant>

#include "base/random_name.hpp"
#include "client/attempts.hpp"
#include "client/describe.hpp"
#include "client/leader_finder.hpp"
#include "client/verdict.hpp"
#include "protocol/command.hpp"
#include "transport/backoff.hpp"
#include "transport/coroutine.hpp"

namespace bellwether::client {
namespace {

using std::chrono::milliseconds;
using std::chrono::steady_clock;

constexpr transport::Backoff::Range between_attempts{milliseconds(10), milliseconds(200)};
// To repeat a command does no harm, so a silent leader is left soon. Each silence doubles the time, for a leader that is only slow.
constexpr milliseconds first_answer_within{1'000};
constexpr milliseconds last_answer_within{8'000};
// A connection that was idle for longer may be dead, and would put the next command in doubt for nothing.
constexpr milliseconds lane_trusted_for{5'000};

std::string words_for_refused_command(const std::string& address, const ErrorAnswer& error) {
  if (error.code != ErrorCode::refused || !error.message.starts_with("only a member may say that"))
    return describe_refusal(address, error);
  return address +
         " runs a release that takes numbered writes from members alone: upgrade all members, one after the "
         "other";
}

}  // namespace

Bytes empty_command() {
  std::string bytes;
  command::write(bytes, command::Transaction());
  return Bytes::of(std::move(bytes));
}

struct CommandSender::Job {
  Bytes command;
  TraceParent trace;
  // This is cancelled when the job has its answer.
  Cancellation ended;
  std::optional<Answer> answer;
  // The command may have run under this number, or a copy of it is under way.
  std::optional<Number> in_doubt;
  std::string why = "the leader does not answer";
  milliseconds answer_within = first_answer_within;

  CommandFailure failure(CommandFailure::Kind without_doubt) const {
    return {in_doubt ? CommandFailure::Kind::unknown : without_doubt, why};
  }
};

struct CommandSender::Lane {
  Lane(Members& members, const std::function<void(const std::string&)>& on_waiting)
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

// The search for a leader cannot be cut short. So a lane does the work, and this coroutine only waits for it.
asio::awaitable<CommandSender::Answer> CommandSender::run(Bytes command, TraceParent trace,
                                                          milliseconds within, Cancellation cancellation) {
  const auto self = shared_from_this();
  const auto job = std::make_shared<Job>();
  job->command = std::move(command);
  job->trace = trace;
  const auto give_up = [this, &job] {
    finish(*job, tl::unexpected(job->failure(CommandFailure::Kind::not_done)));
  };
  waiting_.push_back(job);
  const Cancellation::Hook hook(cancellation, give_up);
  find_lane();
  co_await pause_for(within, job->ended);
  give_up();
  co_return *job->answer;
}

// The first answer of a job counts.
void CommandSender::finish(Job& job, Answer answer) {
  if (job.answer) return;
  if (!answer && job.in_doubt) unsettled_.insert(*job.in_doubt);
  job.answer = std::move(answer);
  job.ended.cancel();
}

void CommandSender::find_lane() {
  if (idle_.empty() && lanes_ == command_lanes_max) return;
  if (idle_.empty()) {
    idle_.push_back(std::make_shared<Lane>(members_, on_waiting_));
    ++lanes_;
  }
  auto serve = [self = shared_from_this(), lane = std::move(idle_.back())] { return self->serve(lane); };
  idle_.pop_back();
  transport::start_coroutine(executor_, std::move(serve));
}

asio::awaitable<void> CommandSender::serve(std::shared_ptr<Lane> lane) {
  if (steady_clock::now() - lane->answered > lane_trusted_for) lane->leader.reset();
  while (!waiting_.empty()) {
    const std::shared_ptr<Job> job = std::move(waiting_.front());
    waiting_.pop_front();
    while (!job->answer) {
      if (!lane->leader) {
        co_await connect(*lane, *job);
      } else if (!job->in_doubt && (!unsettled_.empty() || lane->numbering.sender == 0)) {
        co_await send_empty(*lane, *job);
      } else {
        co_await send_command(*lane, *job);
      }
    }
    // Another command under that number would get the answer of the one that was given up.
    if (!*job->answer && job->in_doubt) lane->numbering = {};
  }
  idle_.push_back(std::move(lane));
}

// Makes one round through the members. The leader then names all of them, for the time after its death.
asio::awaitable<void> CommandSender::connect(Lane& lane, Job& job) {
  const Patience one_round{.reach_by = {}, .finish_by = steady_clock::now(), .ends_when_refused = true};
  Result<MemberConnection::Pointer> found = co_await lane.finder.connect(one_round);
  if (!found && found.error().code == std::errc::operation_not_permitted) {
    job.why = found.error().what;
    co_return finish(job, tl::unexpected(job.failure(CommandFailure::Kind::refused)));
  }
  if (!found) co_return co_await wait_because(lane, job, found.error().what);
  lane.leader = *std::move(found);
  Packet question = MembersRequest{};
  const Result<Packet> answer = co_await ask(lane, job, std::move(question));
  if (!answer) co_return co_await wait_because(lane, job, answer.error().what);
  const auto* all = std::get_if<MembersAnswer>(&*answer);
  if (all == nullptr) co_return;
  std::vector<std::string> addresses;
  for (const MemberStatus& member : all->members) addresses.push_back(member.address);
  members_.learn_all(addresses);
}

// Settles a command that was given up, or else begins a new caller.
asio::awaitable<void> CommandSender::send_empty(Lane& lane, Job& job) {
  const bool settles = !unsettled_.empty();
  const Number number = settles ? *unsettled_.begin() : Number(random_number() | 1, 1);
  Packet request =
      RunRequest{.caller = CallerId{number.first}, .sequence = number.second, .commands = empty_command()};
  const std::string address = lane.leader->address();
  const Result<Packet> answer = co_await ask(lane, job, std::move(request));
  if (!answer) co_return co_await wait_because(lane, job, answer.error().what);
  if (const auto* error = std::get_if<ErrorAnswer>(&*answer)) {
    job.why = words_for_refused_command(address, *error);
    if (verdict_on(error->code) == Verdict::final)
      finish(job, tl::unexpected(job.failure(CommandFailure::Kind::refused)));
    co_return co_await wait_because(lane, job, job.why);
  }
  // If the store has forgotten the caller, its command cannot run any more either.
  if (settles) {
    unsettled_.erase(number);
  } else {
    lane.numbering = {.sender = number.first, .last = 1};
  }
}

asio::awaitable<void> CommandSender::send_command(Lane& lane, Job& job) {
  const Number number(lane.numbering.sender, lane.numbering.last + 1);
  const bool was_in_doubt = std::exchange(job.in_doubt, number).has_value();
  RunRequest run{.caller = CallerId{number.first}, .sequence = number.second, .commands = job.command};
  if (job.trace) run.traces.push_back(job.trace);
  Packet request = std::move(run);
  const std::string address = lane.leader->address();
  const Result<Packet> answer = co_await ask(lane, job, std::move(request));
  if (job.answer) co_return;
  if (!answer) co_return co_await wait_because(lane, job, answer.error().what);
  if (const auto* error = std::get_if<ErrorAnswer>(&*answer)) {
    // A refusal speaks only of the copy that it answers, so it lifts no earlier doubt.
    if (!was_in_doubt && verdict_on(error->code) != Verdict::maybe_stored) job.in_doubt.reset();
    job.why = words_for_refused_command(address, *error);
    if (verdict_on(error->code) == Verdict::final)
      finish(job, tl::unexpected(job.failure(CommandFailure::Kind::refused)));
    co_return co_await wait_because(lane, job, job.why);
  }
  const auto* ran = std::get_if<Ran>(&*answer);
  auto outcomes = ran == nullptr ? std::nullopt : read_outcomes(ran->outcomes.span(), 1);
  if (outcomes && outcomes->front().verdict != Outcome::Verdict::forgotten) {
    ++lane.numbering.last;
    lane.backoff.reset();
    lane.finder.worked();
    co_return finish(job, std::move(outcomes->front()));
  }
  lane.numbering = {};
  job.why = outcomes ? "so many other programs have written that the cluster has forgotten this one"
                     : address + " gives an answer that fits no write";
  if (was_in_doubt || !outcomes)
    co_return finish(job, tl::unexpected(job.failure(CommandFailure::Kind::unknown)));
  job.in_doubt.reset();
}

// After anything but a good answer the lane looks for the leader anew.
asio::awaitable<Result<Packet>> CommandSender::ask(Lane& lane, Job& job, Packet request) {
  const MemberConnection::Pointer leader = lane.leader;
  Result<Packet> answer = Packet();
  {
    const Cancellation::Hook hook(job.ended, [&leader] { leader->close(); });
    answer = co_await leader->ask(std::move(request), job.answer_within + time_to_send(job.command.size()));
  }
  lane.answered = steady_clock::now();
  if (!answer || job.answer || std::holds_alternative<ErrorAnswer>(*answer)) {
    leader->close();
    lane.leader.reset();
  }
  if (!answer && !job.answer) members_.doubt(leader->address());
  if (!answer && answer.error().code == std::errc::timed_out)
    job.answer_within = std::min(2 * job.answer_within, last_answer_within);
  co_return answer;
}

asio::awaitable<void> CommandSender::wait_because(Lane& lane, Job& job, std::string why) {
  if (job.answer) co_return;
  job.why = std::move(why);
  lane.finder.waiting(job.why);
  co_await pause_for(lane.backoff.next(), job.ended);
}

}  // namespace bellwether::client

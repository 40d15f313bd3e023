#include "node/store/store_relay.hpp"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <utility>
#include <variant>

#include "node/report/refusals.hpp"
#include "protocol/group_configs.hpp"
#include "protocol/login_revocation.hpp"

namespace bellwether::node {

StoreRelay::StoreRelay(asio::io_context& io, NodeId self, Engine& engine)
    : engine_(engine),
      lanes_(io, self, engine, lanes_max, std::bind_front(&StoreRelay::carry_next, this)),
      large_lanes_(io, self, engine, lanes_max / 2, std::bind_front(&StoreRelay::carry_next, this)) {}

void StoreRelay::run(const command::Command& command, service::StoreService::OnOutcome done,
                     const TraceParent& trace) {
  Call call;
  command::write(call.command, command);
  call.memory = memory_.try_acquire(call.command.size());
  if (!call.memory)
    return done(tl::unexpected(explain({ErrorCode::busy, nobody, {}, {}}, engine_.replica())));
  const std::uint32_t level = engine_.replica().decided_state().level();
  const auto bytes = std::as_bytes(std::span(call.command));
  if (level < state::jobs_level && command::has_one_for_jobs(bytes)) {
    // A leader of an older release would store these configs, and ignore them.
    auto refused =
        refuse_level(engine_.replica(), state::jobs_level, "apply a back-off, a worker limit or a delay");
    if (refused) return done(tl::unexpected(*std::move(refused)));
    call.new_feature = "back-off, worker limits or delays";
  }
  if (level < state::sparse_windows_level && command::has_one_for_window_mode(bytes)) {
    auto refused = refuse_level(engine_.replica(), state::sparse_windows_level, "apply share.window.mode");
    if (refused) return done(tl::unexpected(*std::move(refused)));
    call.new_feature = "share.window.mode";
  }
  call.done = std::move(done);
  call.trace = trace;
  if (level < state::logs_level && command::has_one_for_readers(bytes)) call.new_feature = "readers";
  if (level < state::login_revocations_level && command::has_one_for_logins(bytes))
    call.new_feature = "logins";
  if (level < state::share_groups_level && command::has_one_for_share_groups(bytes))
    call.new_feature = "share groups";
  Lanes<Call>& lanes = call.command.size() > AppendQueue::small_bytes_max ? large_lanes_ : lanes_;
  lanes.add(std::move(call));
}

asio::awaitable<void> StoreRelay::carry_next(LeaderLine::Pointer lane, std::deque<Call>& waiting) {
  Calls calls = take_calls(waiting);
  // A large command is alone in its group, and is not copied.
  std::string commands = std::exchange(calls.front().command, {});
  for (const Call& call : calls) commands += call.command;
  Packet request = RunRequest{.count = static_cast<std::uint32_t>(calls.size()),
                              .commands = Bytes::of(std::move(commands))};
  for (const Call& call : calls) {
    if (call.trace) std::get<RunRequest>(request).traces.push_back(call.trace);
  }
  const Packet answer = co_await lane->carry(std::move(request), calls.front().began);
  for (Call& call : calls) call.memory.reset();
  on_answer(std::move(calls), answer);
}

StoreRelay::Calls StoreRelay::take_calls(std::deque<Call>& waiting) {
  Calls calls;
  std::size_t bytes = 0;
  while (!waiting.empty() && calls.size() < group_commands_max) {
    bytes += waiting.front().command.size();
    if (!calls.empty() &&
        (bytes > group_bytes_max || calls.front().goes_alone() || waiting.front().goes_alone()))
      break;
    calls.push_back(std::move(waiting.front()));
    waiting.pop_front();
  }
  return calls;
}

void StoreRelay::on_answer(Calls calls, const Packet& answer) {
  const auto* ran = std::get_if<Ran>(&answer);
  if (ran == nullptr) {
    ErrorAnswer error = std::get<ErrorAnswer>(answer);
    const Call& first = calls.front();
    if (error.code == ErrorCode::unknown_type ||
        (first.goes_alone() && error.code == ErrorCode::bad_packet)) {
      const auto leader = leader_info(engine_.replica());
      const std::string name = leader ? names_of({*leader}) + ", which leads," : "the member that leads";
      error = refusal(
          ErrorCode::version,
          name + " runs an older release, which has no " + (first.goes_alone() ? first.new_feature : "store"),
          "install the same release on all members");
    }
    for (const Call& call : calls) call.done(tl::unexpected(error));
    return;
  }
  const auto count = static_cast<std::uint32_t>(calls.size());
  auto read = [bytes = ran->outcomes, count] { return read_outcomes(bytes.span(), count); };
  // The outcomes of a full group of plain puts are read in less time than a worker needs to wake.
  if (ran->outcomes.size() <= Workers::small.bytes) return tell(calls, read());
  auto done = [this, shared = std::make_shared<Calls>(std::move(calls))](
                  std::optional<std::vector<Outcome>> outcomes) { tell(*shared, std::move(outcomes)); };
  engine_.workers().put_aside(std::move(read), std::move(done));
}

void StoreRelay::tell(const Calls& calls, std::optional<std::vector<Outcome>> outcomes) {
  const StepName outer = StepName::current();
  for (std::size_t i = 0; i < calls.size(); ++i) {
    calls[i].name.begin();
    if (!outcomes || (*outcomes)[i].verdict == Outcome::Verdict::forgotten) {
      calls[i].done(tl::unexpected(unknown_fate(client::Attempts::Kind::commands)));
    } else {
      answered_ = std::max(answered_, (*outcomes)[i].revision);
      calls[i].done(std::move((*outcomes)[i]));
    }
  }
  outer.begin();
}

}  // namespace bellwether::node

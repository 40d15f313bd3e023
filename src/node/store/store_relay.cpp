#include "node/store/store_relay.hpp"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "node/report/refusals.hpp"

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
    return done(std::unexpected(explain({ErrorCode::busy, nobody, {}, {}}, engine_.replica())));
  call.done = std::move(done);
  call.trace = trace;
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
    if (!calls.empty() && bytes > group_bytes_max) break;
    calls.push_back(std::move(waiting.front()));
    waiting.pop_front();
  }
  return calls;
}

void StoreRelay::on_answer(Calls calls, const Packet& answer) {
  const auto* ran = std::get_if<Ran>(&answer);
  if (ran == nullptr) {
    const ErrorAnswer& error = std::get<ErrorAnswer>(answer);
    for (const Call& call : calls) call.done(std::unexpected(error));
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
      calls[i].done(std::unexpected(unknown_fate(client::Attempts::Kind::commands)));
    } else {
      answered_ = std::max(answered_, (*outcomes)[i].revision);
      calls[i].done(std::move((*outcomes)[i]));
    }
  }
  outer.begin();
}

}  // namespace bellwether::node

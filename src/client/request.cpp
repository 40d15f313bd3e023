#include "client/request.hpp"

#include <algorithm>
#include <asio/steady_timer.hpp>
#include <asio/this_coro.hpp>
#include <utility>

#include "client/describe.hpp"
#include "client/verdict.hpp"
#include "transport/coroutine.hpp"
#include "transport/replicas.hpp"

namespace bellwether::client {
namespace {

using std::chrono::milliseconds;
using std::chrono::steady_clock;

// A leader answers within 10 s, with `unknown` if need be (consensus.md L12).
constexpr milliseconds request_within_max{11'000};
// Who was not answered in so short a time tells less than what the leader said before.
constexpr milliseconds too_short_to_tell{200};
constexpr milliseconds logs_in_again_after{200};

milliseconds time_left(const Patience& patience) {
  if (!patience.finish_by) return request_within_max;
  const auto left = std::chrono::duration_cast<milliseconds>(*patience.finish_by - steady_clock::now());
  return std::clamp(left, milliseconds(1), request_within_max);
}

bool is_over(const Patience& patience) {
  return patience.finish_by && steady_clock::now() >= *patience.finish_by;
}

asio::awaitable<Result<Packet>> ask_replica(std::string address, Packet request, milliseconds within) {
  const auto until = steady_clock::now() + within;
  Packet attempt = request;
  Result<Packet> answer = co_await ask_once(address, std::move(attempt), within);
  asio::steady_timer pause(co_await asio::this_coro::executor);
  while (!answer && answer.error().code == login_pending &&
         steady_clock::now() + logs_in_again_after < until) {
    pause.expires_after(logs_in_again_after);
    co_await pause.async_wait(transport::as_result);
    const auto left = std::chrono::ceil<milliseconds>(until - steady_clock::now());
    attempt = request;
    Result<Packet> again = co_await ask_once(address, std::move(attempt), left);
    if (!again && again.error().code == std::errc::timed_out) break;
    answer = std::move(again);
  }
  if (!answer) co_return answer;
  if (const auto* error = std::get_if<ErrorAnswer>(&*answer)) co_return refusal(address, *error);
  co_return answer;
}

}  // namespace

asio::awaitable<Result<Packet>> ask_leader(LeaderFinder& finder, Packet request, Patience patience) {
  std::string why;
  for (;;) {
    Result<MemberConnection::Pointer> leader = co_await finder.connect(patience);
    if (!leader) co_return std::unexpected(std::move(leader.error()));
    Packet attempt = request;
    const milliseconds within = time_left(patience);
    Result<Packet> answer = co_await (*leader)->ask(std::move(attempt), within);
    if (const auto* error = answer ? std::get_if<ErrorAnswer>(&*answer) : nullptr) {
      if (verdict_on(error->code) == Verdict::final) co_return refusal((*leader)->address(), *error);
      why = describe_refusal((*leader)->address(), *error);
    } else if (answer) {
      co_return answer;
    } else if (why.empty() || within >= too_short_to_tell) {
      why = answer.error().what;
    }
    finder.waiting(why);
    if (is_over(patience)) co_return failure(std::errc::timed_out, std::move(why));
    co_await finder.pause(LeaderFinder::Pause::election);
  }
}

asio::awaitable<Result<Packet>> ask_member(std::string address, Packet request,
                                           std::chrono::milliseconds within) {
  const auto until = steady_clock::now() + within;
  const std::vector<std::string> replicas = co_await transport::replicas_at(address, within);
  Result<Packet> answer = no_answer(address, within);
  auto untried = std::ssize(replicas);
  for (const std::string& replica : replicas) {
    // A silent replica leaves the others their part of the time.
    const auto share = (until - steady_clock::now()) / untried--;
    Packet attempt = request;
    answer = co_await ask_replica(replica, std::move(attempt), std::chrono::ceil<milliseconds>(share));
    if (answer) break;
  }
  if (!answer && answer.error().code == std::errc::timed_out) co_return no_answer(address, within);
  co_return answer;
}

}  // namespace bellwether::client

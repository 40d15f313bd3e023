#include "ctl/jobs/interruptible_call.hpp"

#include <fcntl.h>

#include <algorithm>
#include <asio/posix/stream_descriptor.hpp>
#include <system_error>

namespace bellwether::ctl {
namespace {

using Answer = Result<client::HttpAnswer>;
using std::chrono::milliseconds;
using std::chrono::steady_clock;

// A member that has lost the others answers with such a status, while they may go on.
bool serves(const Answer& answer) { return answer && answer->status < 500; }

}  // namespace

asio::awaitable<Answer> ask_first(std::vector<std::string>* members, client::HttpCall call,
                                  milliseconds within) {
  if (members->empty()) co_return failure(std::errc::invalid_argument, "no member is named");
  Answer answer =
      co_await client::http_call(members->front(), std::move(call), std::max(within, milliseconds(1)));
  if (!serves(answer)) std::ranges::rotate(*members, members->begin() + 1);
  co_return answer;
}

asio::awaitable<Answer> ask_any(std::vector<std::string>* members, client::HttpCall call,
                                milliseconds within) {
  const auto end = steady_clock::now() + within;
  for (auto untried = static_cast<milliseconds::rep>(members->size());; --untried) {
    const auto left = std::chrono::ceil<milliseconds>(end - steady_clock::now());
    Answer answer = co_await ask_first(members, call, left / std::max<milliseconds::rep>(untried, 1));
    if (serves(answer) || untried <= 1) co_return answer;
  }
}

void run_until_signal(asio::io_context& io, const Signals* signals) {
  asio::posix::stream_descriptor signal(io);
  if (signals != nullptr) {
    // Asio closes the descriptor that it is given.
    signal.assign(::fcntl(signals->descriptor(), F_DUPFD_CLOEXEC, 0));
    signal.async_wait(asio::posix::stream_descriptor::wait_read, [&io](std::error_code) { io.stop(); });
  }
  io.run();
}

}  // namespace bellwether::ctl

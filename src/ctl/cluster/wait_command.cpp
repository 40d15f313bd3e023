// bellwetherctl wait: waits until each of the named nodes is ready, as a script has to after starting them.
#include <algorithm>
#include <chrono>
#include <thread>
#include <utility>

#include "base/printable.hpp"
#include "base/size_text.hpp"
#include "ctl/commands.hpp"
#include "ctl/http_calls.hpp"

namespace bellwether::ctl {
namespace {

constexpr std::chrono::milliseconds readiness_polled_every{50};
constexpr std::chrono::seconds wait_explained_after{3};

// Returns why the node is not ready, or an empty text. /readyz needs neither TLS nor a token.
std::string why_not_ready(const std::string& address, std::chrono::milliseconds timeout) {
  constexpr std::size_t reason_bytes_max = 40;
  const auto response = ask_http({address}, timeout, {.target = "/readyz"});
  if (!response) return response.error().what;
  if (response->status == 200 && response->body == "ready\n") return {};
  const std::string reason = response->body.substr(0, std::min(response->body.find('\n'), reason_bytes_max));
  return address + (response->status == 503 ? " reports " + printable(reason) : " is not a Bellwether node");
}

}  // namespace

int run_wait(const Options& options) {
  using Clock = std::chrono::steady_clock;
  const Clock::time_point began = Clock::now();
  for (const std::string& address : options.members) {
    for (bool has_explained = false;;) {
      const auto left = std::chrono::ceil<std::chrono::milliseconds>(began + options.timeout - Clock::now());
      const std::string why = why_not_ready(address, std::max(left, std::chrono::milliseconds(500)));
      if (why.empty()) break;
      if (Clock::now() >= began + options.timeout)
        return not_done("gave up after " +
                        duration_in_words(static_cast<std::uint64_t>(options.timeout.count())) + ": " + why +
                        ". Read that node's log, or give a longer --timeout");
      if (Clock::now() >= began + wait_explained_after && !std::exchange(has_explained, true))
        warn("waiting: " + why);
      std::this_thread::sleep_for(readiness_polled_every);  // /readyz cannot wait
    }
    if (print(address + " is ready\n") != 0) return 1;
  }
  return 0;
}

}  // namespace bellwether::ctl

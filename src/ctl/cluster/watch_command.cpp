#include <algorithm>
#include <asio/io_context.hpp>
#include <chrono>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "base/wall_clock.hpp"
#include "client/members.hpp"
#include "client/routes.hpp"
#include "ctl/cluster/member_status.hpp"
#include "ctl/cluster/watch_view.hpp"
#include "ctl/commands.hpp"
#include "ctl/output.hpp"
#include "ctl/terminal.hpp"
#include "protocol/plain_json.hpp"
#include "transport/coroutine.hpp"

namespace bellwether::ctl {
namespace {

// Asks the member that has responded last, and then the others that were named or heard of.
Result<StatusAnswer> ask_for_status(client::Members& members, std::chrono::milliseconds timeout) {
  constexpr std::chrono::milliseconds timeout_max{1000};  // more would hold up the screen
  Result<StatusAnswer> failed = failure(std::errc::host_unreachable, "no member is named");
  for (std::size_t tries = members.candidates().size(); tries > 0 && !is_interrupted(); --tries) {
    const std::string address = members.candidates().front();
    Result<Packet> packet = ask_one(address, StatusRequest(), std::min(timeout, timeout_max));
    if (auto* answer = packet ? std::get_if<StatusAnswer>(&*packet) : nullptr) {
      asio::io_context io(1);
      transport::start_coroutine(io.get_executor(), client::learn_routes(&members, address, answer->members));
      io.run();
      for (const MemberStatus& member : answer->members) members.learn(member.address);
      return std::move(*answer);
    }
    failed = packet ? failure(std::errc::protocol_error, address + " sent an unexpected response")
                    : std::unexpected(packet.error());
    members.doubt(address);
  }
  return failed;
}

std::string json_line(const Result<StatusAnswer>& answer) {
  return answer ? json_of(Packet(*answer)) : std::string("null\n");  // nobody answered
}

}  // namespace

int run_watch(const Options& options) {
  catch_interrupts();
  client::Members members(options.members);
  WatchView view;
  std::optional<Terminal> terminal;
  bool goes_on = true;
  while (goes_on) {
    const auto answer = ask_for_status(members, options.timeout);
    if (is_interrupted()) break;
    const auto now = wall_clock_ms();
    if (answer) {
      view.see(*answer, options.json ? std::nullopt : topic_totals_at(members.candidates().front()), now);
    } else {
      view.miss(answer.error().what);
    }
    if (!view.last() && !terminal) return not_done(answer.error().what);
    if (!options.json && Terminal::is_there()) {
      if (!terminal) terminal.emplace();
      goes_on = terminal->show(view.screen(now, viewer_of(options))) && terminal->wait(options.every);
    } else {
      const Written written = write_to_stdout(options.json ? json_line(answer) : view.line(now));
      if (written == Written::failed) return not_done("stdout cannot be written");
      goes_on = written == Written::all && wait_or_interrupted(options.every);
    }
  }
  return 0;
}

}  // namespace bellwether::ctl

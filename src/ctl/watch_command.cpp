#include <algorithm>
#include <chrono>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "base/wall_clock.hpp"
#include "client/request.hpp"
#include "ctl/commands.hpp"
#include "ctl/complete.hpp"
#include "ctl/output.hpp"
#include "ctl/terminal.hpp"
#include "ctl/watch_view.hpp"
#include "protocol/plain_json.hpp"

namespace bellwether::ctl {
namespace {

// Asks whoever answered last, else the next one: those that were named, and those that are heard of.
class Asker {
 public:
  explicit Asker(const Options& options)
      : addresses_(options.members), within_(std::min(options.timeout, patience)) {}

  Result<StatusAnswer> ask() {
    Result<StatusAnswer> answer = failure(std::errc::host_unreachable, "no member is named");
    for (std::size_t tries = addresses_.size(); tries > 0 && !is_interrupted(); --tries) {
      answer = ask_first();
      if (answer) return answer;
      std::ranges::rotate(addresses_, addresses_.begin() + 1);
    }
    return answer;
  }

 private:
  static constexpr std::chrono::milliseconds patience{1000};  // more would hold up the screen

  Result<StatusAnswer> ask_first() {
    asio::io_context io(1);
    Result<Packet> packet =
        complete(io, client::ask_member(addresses_.front(), Packet(StatusRequest()), within_));
    if (!packet) return tl::unexpected(packet.error());
    auto* answer = std::get_if<StatusAnswer>(&*packet);
    if (answer == nullptr)
      return failure(std::errc::protocol_error,
                     addresses_.front() + " gave an answer that fits no such question");
    for (const MemberStatus& member : answer->members) {
      if (std::ranges::find(addresses_, member.address) == addresses_.end())
        addresses_.push_back(member.address);
    }
    return std::move(*answer);
  }

  std::vector<std::string> addresses_;
  std::chrono::milliseconds within_;
};

std::string json_line(const Result<StatusAnswer>& answer) {
  return answer ? json_of(Packet(*answer)) : std::string("null\n");  // nobody answered
}

}  // namespace

int run_watch(const Options& options) {
  catch_interrupts();
  Asker asker(options);
  WatchView view;
  std::optional<Terminal> terminal;
  bool goes_on = true;
  while (goes_on) {
    const auto answer = asker.ask();
    if (is_interrupted()) break;
    const auto now = wall_clock_ms();
    if (answer) {
      view.see(*answer, now);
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

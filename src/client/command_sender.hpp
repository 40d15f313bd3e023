// client/command_sender.hpp: sends a program's commands for the key-value store to the leader, so that each
// runs at most once, whatever fails.
//
// Each caller numbers its commands, and retries one as client/attempts.hpp says (docs/internals/store.md, KV5
// and KV15). A command that was given up in doubt may still be in flight, and must not overtake a later one.
// So an empty command is sent under its number first. Whichever of the two arrives second does not run.
// Threads: the one that runs the io_context.
#pragma once

#include <asio/any_io_executor.hpp>
#include <asio/awaitable.hpp>
#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/bytes.hpp"
#include "base/result.hpp"
#include "base/trace_parent.hpp"
#include "client/cancellation.hpp"
#include "client/members.hpp"
#include "protocol/outcome.hpp"
#include "protocol/packets.hpp"

namespace bellwether::client {

struct CommandFailure {
  enum class Kind {
    // No leader would run the command, and none has.
    refused,
    // The time was over or the call was cancelled, and the command will never run.
    not_done,
    // The command may have run, or may still run before the next one does.
    unknown,
  };
  Kind kind;
  std::string why;
};

// A std::shared_ptr owns a CommandSender.
class CommandSender : public std::enable_shared_from_this<CommandSender> {
 public:
  using Answer = std::expected<Outcome, CommandFailure>;

  // This many commands are in flight at once, and further ones wait.
  static constexpr std::size_t command_callers_max = 16;

  // `members` has to outlive the executor's work, because a search for the leader may outlast its call. `on_waiting` gets
  // a sentence whenever the reason for waiting changes.
  CommandSender(asio::any_io_executor executor, Members& members,
                std::function<void(const std::string&)> on_waiting = {});
  ~CommandSender();

  // Runs one command in the format of protocol/command.hpp. Returns after `within` at the latest.
  asio::awaitable<Answer> run(Bytes command, TraceParent trace, std::chrono::milliseconds within,
                              Cancellation cancellation);

 private:
  // A caller, and the sequence of one of its commands.
  using Number = std::pair<std::uint64_t, Sequence>;
  struct Job;
  struct Caller;

  void find_caller();
  asio::awaitable<void> serve(std::shared_ptr<Caller> caller);
  asio::awaitable<void> connect(Caller& caller, Job& job);
  asio::awaitable<void> send_empty(Caller& caller, Job& job);
  asio::awaitable<void> send_command(Caller& caller, Job& job);
  asio::awaitable<Result<Packet>> ask(Caller& caller, Job& job, Packet request);
  asio::awaitable<void> wait_because(Caller& caller, Job& job, std::string why);
  void give_up(Job& job, CommandFailure::Kind without_doubt);

  asio::any_io_executor executor_;
  Members& members_;
  std::function<void(const std::string&)> on_waiting_;
  std::deque<std::shared_ptr<Job>> waiting_;
  std::vector<std::shared_ptr<Caller>> idle_;
  std::size_t callers_ = 0;
  // The commands with these numbers were given up in doubt, and may still run.
  std::set<Number> unsettled_;
};

}  // namespace bellwether::client

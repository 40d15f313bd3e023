#include "client/attempts.hpp"

#include <array>
#include <string>
#include <utility>

#include "client/verdict.hpp"
#include "protocol/command.hpp"

namespace bellwether::client {
namespace {

enum class Rule {
  ask_on,  // Repeats the request.
  doubt,   // Repeats the request, which is in doubt from now on.
  settle,  // Repeats a request that is in doubt, to learn its fate. Any other ends: its client had better hear the cause.
  stop,    // Gives up.
  pass_on,  // Ends with this error even in doubt. The client has named the request, and can repeat it safely.
  renumber,  // Needs a new sender, under which only a request that is not in doubt may be repeated.
  abandon,   // Gives up and needs a new sender, since groups that were acknowledged to this one are lost.
};

// Returns what an answer means for each Attempts::Kind, in the order of that enum.
std::array<Rule, 6> rules_for(Verdict verdict) {
  using enum Rule;
  // clang-format off
  switch (verdict) {
    //                                  append    named    registration  commands  renewal  program_commands
    case Verdict::elsewhere:    return {ask_on,   ask_on,  ask_on,       ask_on,   ask_on,  ask_on};
    case Verdict::again:        return {ask_on,   ask_on,  ask_on,       ask_on,   ask_on,  ask_on};
    case Verdict::later:        return {settle,   settle,  stop,         settle,   ask_on,  ask_on};
    case Verdict::maybe_stored: return {doubt,    doubt,   ask_on,       doubt,    ask_on,  doubt};
    case Verdict::gap:          return {abandon,  pass_on, stop,         settle,   ask_on,  ask_on};
    case Verdict::forgotten:    return {renumber, pass_on, stop,         renumber, ask_on,  renumber};
    case Verdict::final:        break;
  }
  return                               {stop,     pass_on, stop,         settle,   ask_on,  stop};
  // clang-format on
}

}  // namespace

RunRequest empty_run(std::uint64_t caller, Sequence sequence) {
  std::string bytes;
  command::write(bytes, command::Transaction());
  return {.caller = CallerId{caller}, .sequence = sequence, .commands = Bytes::of(std::move(bytes))};
}

// Over a slow link 8 MiB take half a minute.
std::chrono::milliseconds time_to_send(std::size_t bytes) {
  constexpr std::size_t bytes_per_ms = 256;
  return std::chrono::milliseconds(bytes / bytes_per_ms);
}

bool Attempts::may_ask(const Ballot& leader, std::chrono::nanoseconds waited, std::size_t bytes) const {
  if (!is_in_doubt_) return waited < leader_within;
  // A leader that has had the commands may be asked again for as long as it leads.
  if (kind_ == Kind::commands && leaders_ >= leaders_max && leader != last_leader_) return false;
  return waited < give_up_after + time_to_send(bytes);
}

void Attempts::on_silence(const Ballot& leader) { on_error(ErrorCode::unknown, leader); }

Attempts::Next Attempts::on_error(ErrorCode code, const Ballot& leader) {
  switch (rules_for(verdict_on(code))[static_cast<std::size_t>(kind_)]) {
    case Rule::ask_on:
      return Next::repeat;
    case Rule::doubt:
      if (needs_producer()) return Next::repeat;  // no message was sent
      is_in_doubt_ = true;
      if (leader != last_leader_) ++leaders_;
      last_leader_ = leader;
      return Next::repeat;
    case Rule::settle:
      return is_in_doubt_ ? Next::repeat : Next::done;
    case Rule::pass_on:
      return Next::done;
    case Rule::renumber:
      *numbering_ = {};
      return is_in_doubt_ ? Next::unknown : Next::repeat;
    case Rule::abandon:
      *numbering_ = {};
      break;
    case Rule::stop:
      break;
  }
  return give_up();
}

void Attempts::on_carried_out() {
  if (is_numbered()) ++numbering_->last;
}

Attempts::Next Attempts::give_up() {
  if (!is_in_doubt_) return Next::done;
  // A copy may have been carried out, or still be on its way. Another group under its number would get that copy's answer.
  if (is_numbered()) *numbering_ = {};
  return Next::unknown;
}

}  // namespace bellwether::client

// client/attempts.hpp: decides whether a request to the leader is retried, and under which sequence number.
// This is the sender's half of "carried out once". The node's relays, the library's CommandSender and the
// simulator's callers bring the clock and the connections.
// Source:  docs/internals/consensus.md, P4 and P5; docs/internals/store.md, KV5 and SE4.
// Threads: values.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

#include "protocol/ballot.hpp"
#include "protocol/error_code.hpp"
#include "protocol/ids.hpp"
#include "protocol/packets.hpp"

namespace bellwether::client {

// The numbers of a producer or a caller that has one group under way at a time. That group has the number `last + 1`.
struct Numbering {
  std::uint64_t sender = 0;  // 0: a new one is needed
  Sequence last = 0;
};

// Returns a request that uses up a sequence number and changes nothing.
RunRequest empty_run(std::uint64_t caller, Sequence sequence);

// A store that has forgotten a caller would run its first commands again, and programs can make it forget by
// coming in thousands. So a caller begins with an empty command, which is sent only once and leaves nothing
// in doubt (KV15). If that request fails, the next attempt needs another NewCaller.
struct NewCaller {
  explicit NewCaller(std::uint64_t random) : numbering{.sender = random | 1, .last = 1} {}
  RunRequest first_request() const { return empty_run(numbering.sender, numbering.last); }

  // The caller goes on with this once the leader has carried out the first request.
  Numbering numbering;
};

// All attempts at one request. The request is *in doubt* from the first attempt on that may have been carried out. No refusal
// lifts the doubt, since a refusal speaks only of the copy that it answers.
class Attempts {
 public:
  enum class Kind {
    append,        // under the Numbering
    named_append,  // under its client's key or number
    registration,  // of a client's producer
    commands,      // under the Numbering
    renewal,
    // Under the Numbering. A program has its own deadline, so it waits out a busy cluster and hears of a
    // final refusal at once.
    program_commands,
  };
  enum class Next {
    repeat,
    done,     // the last error is the answer
    unknown,  // it may have been carried out
  };

  static constexpr std::chrono::seconds leader_within{5};   // while there is no doubt
  static constexpr std::chrono::seconds give_up_after{10};  // in doubt, plus time_to_send()
  // A group of commands may itself be what ends the leaderships that get it (docs/internals/calm.md, CA14).
  static constexpr int leaders_max = 3;

  // `numbering` has to outlive the attempts. Only the kinds that go under it change it.
  Attempts(Kind kind, Numbering& numbering) : kind_(kind), numbering_(&numbering) {}

  // Returns whether a request of so many bytes, which has waited so long, may be sent to this leader. If not, call give_up().
  bool may_ask(const Ballot& leader, std::chrono::nanoseconds waited, std::size_t bytes) const;
  // Returns whether the next attempt has to register a producer for the Numbering, instead of sending the append.
  bool needs_producer() const { return kind_ == Kind::append && numbering_->sender == 0; }
  bool is_in_doubt() const { return is_in_doubt_; }

  // The request was sent, and no answer has come.
  void on_silence(const Ballot& leader);
  // A store that has forgotten the caller counts as `unknown_producer`.
  Next on_error(ErrorCode code, const Ballot& leader);
  void on_carried_out();
  // Returns `done` or `unknown`.
  Next give_up();

 private:
  bool is_numbered() const {
    return kind_ == Kind::append || kind_ == Kind::commands || kind_ == Kind::program_commands;
  }

  Kind kind_;
  Numbering* numbering_;
  bool is_in_doubt_ = false;
  // So many leaderships have got the request and left its fate open, and this one was the last of them.
  int leaders_ = 0;
  Ballot last_leader_{};
};

// Returns how much longer than a small request one of this size may take.
std::chrono::milliseconds time_to_send(std::size_t bytes);

}  // namespace bellwether::client

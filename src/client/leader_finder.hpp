// client/leader_finder.hpp: finds the leader through any member, and a connection to it; keeps trying, with
// backoff.
// Threads: the one that runs the io_context.
#pragma once

#include <asio/awaitable.hpp>
#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/result.hpp"
#include "client/member_connection.hpp"
#include "client/members.hpp"
#include "transport/backoff.hpp"

namespace bellwether::client {

// How long to go on. Without a time: for ever.
struct Patience {
  using Time = std::optional<std::chrono::steady_clock::time_point>;
  Time reach_by;   // no member at all has answered by then: give up
  Time finish_by;  // give up in any case
  // Give up when a member refuses this program's login. Without that the search goes on, as the cluster may be getting a new
  // secret.
  bool ends_when_refused = false;
};

class LeaderFinder {
 public:
  // `on_waiting` gets a sentence whenever the reason for waiting changes.
  LeaderFinder(Members& members, std::uint64_t seed, std::function<void(const std::string&)> on_waiting);

  // A connection to the member that says itself that it leads.
  // Errors: patience is over; `what` says who was asked and what they said. The code is operation_not_permitted if the login was
  // refused.
  asio::awaitable<Result<MemberConnection::Pointer>> connect(Patience patience);

  // Ends the search after its present round, for good.
  void stop() { is_stopped_ = true; }

  Ballot leader_ballot() const { return ballot_; }  // by which the last one found leads

  enum class Pause {
    election,  // a new leader is expected within a few heartbeats: short waits
    trouble,   // it may last: waits of up to a second
  };
  asio::awaitable<void> pause(Pause kind);
  void worked();  // the leader does what it is asked: the next wait is a short one again
  void waiting(const std::string& reason);
  const std::string& reason() const { return reason_; }

 private:
  asio::awaitable<MemberConnection::Pointer> ask_round();
  asio::awaitable<MemberConnection::Pointer> follow(std::string address);
  asio::awaitable<std::string> next_address(MemberConnection::Pointer member, LeaderInfo leader);
  asio::awaitable<std::optional<StatusAnswer>> identify(MemberConnection::Pointer member);
  asio::awaitable<void> ask_why(MemberConnection::Pointer member);
  std::chrono::milliseconds wait_for(Pause kind);
  std::optional<Error> impatience(const Patience& patience) const;
  void note_failure(const std::string& address, const Error& error);

  Members& members_;
  transport::Backoff election_;
  transport::Backoff absence_;
  std::function<void(const std::string&)> on_waiting_;
  std::string reason_;  // the last one told
  Ballot ballot_;
  bool is_stopped_ = false;
  bool reached_ = false;             // some member has answered, ever
  bool answered_ = false;            // some member answered in this round
  bool is_refused_ = false;          // some member refused the login in this round
  std::vector<std::string> failed_;  // who did not, in this round
  std::string why_;                  // no leader: the last answer or error

  // A member was reached in this round, but TLS or the login failed.
  bool has_login_failed_ = false;
};

}  // namespace bellwether::client

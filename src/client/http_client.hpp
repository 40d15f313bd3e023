// client/http_client.hpp: sends HTTP requests to whichever member serves them, on connections that are kept.
//
// A new connection first asks for the addresses of all members. So one address is enough at the start, and a
// member has shown that it is alive before it gets a call. A call may take long for good reasons: it waits
// for a change, or for a leader. So while calls wait, their member is probed on another connection. If the
// probe gets no response, the calls go to the next member.
// Threads: the one that runs the io_context.
#pragma once

#include <asio/any_io_executor.hpp>
#include <asio/awaitable.hpp>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/result.hpp"
#include "client/cancellation.hpp"
#include "client/http_call.hpp"
#include "client/http_connection.hpp"
#include "client/members.hpp"

namespace bellwether::client {

struct MemberResponse : HttpAnswer {
  std::string member;
  // This machine's address on the connection to that member.
  std::string own_host;
};

struct HttpTerms {
  // The call fails if no member has served it by then.
  std::chrono::steady_clock::time_point until = std::chrono::steady_clock::now() + std::chrono::days(3650);
  // If false, the call is never retried once it may have been carried out. The second copy of a write could
  // undo what another client has written in between.
  bool may_repeat = true;
  // The call asks the member to wait for a change, for this long at most.
  std::chrono::milliseconds held{0};
  Cancellation cancellation = {};
  // If this names a member, no other member is asked, and this one only once.
  std::string only_at = {};
  // If this returns true for a response, its server does not know the call, and the next member is asked.
  std::function<bool(const MemberResponse&)> is_unsupported = {};
  // If true, the call ends after a round in which every member has refused it, because the caller retries by itself.
  bool ends_if_all_refuse = false;
  // If true, `until` cuts off neither a response that is arriving nor a write that has been sent.
  bool spares_progress = false;
};

// Returns the terms of a query that waits at this member for a change. If the query fails, the caller reads
// at any member, so the wait does not count against the caller's timeout.
HttpTerms terms_of_waiting(const std::string& member, std::chrono::milliseconds held,
                           const Cancellation& cancellation);

struct HttpFailure {
  // The code is timed_out, operation_canceled, or operation_not_permitted if the login was refused. The text
  // has the last reason.
  Error error;
  // If false, the call was certainly not carried out.
  bool is_in_doubt = false;
  // The result of the attempt that has left a write in doubt, or else of the last attempt that got a
  // response or a refusal of the login, or else of the last attempt.
  Result<MemberResponse> last = std::unexpected(error);
};

// The status of an answer tells whether the call may be sent again.
enum class HttpVerdict {
  // The member has carried the call out, or no member would.
  served,
  // Another member, or this one later, may carry the call out.
  not_done,
  // The call may have been carried out.
  in_doubt,
};
HttpVerdict verdict_on(const HttpAnswer& answer);
// Returns why this member has not done what a call asked for, safe to show.
std::string words_of_refusal(const std::string& address, const HttpAnswer& answer);
std::string words_of_foreign_answer(const MemberResponse& answer);

// A std::shared_ptr owns an HttpClient.
class HttpClient : public std::enable_shared_from_this<HttpClient> {
 public:
  using Outcome = std::expected<MemberResponse, HttpFailure>;

  // While a call waits, its member is probed this often. The member has as long to respond, and twice as
  // long after each round in which no member was quick enough.
  static constexpr std::chrono::milliseconds member_silent_after{1000};
  static constexpr std::size_t kept_connections_max = 16;

  // `members` has to outlive the calls. `on_waiting` is called whenever the reason for retrying changes.
  HttpClient(asio::any_io_executor executor, Members& members, std::uint64_t seed,
             std::function<void(const std::string&)> on_waiting = {});

  // Returns a client for the command line, where a person waits. It asks each of `members` once, learns no
  // others, and sends no probes: it leaves a member that has been silent for `timeout`. Only while a login is
  // pending does it make further rounds, for `timeout` in all.
  static std::shared_ptr<HttpClient> for_one_round(asio::any_io_executor executor, Members& members,
                                                   std::chrono::milliseconds timeout);

  // Returns a client whose connections do not log in, so that each call can have a token of its own.
  static std::shared_ptr<HttpClient> for_forwarding(asio::any_io_executor executor, Members& members,
                                                    std::uint64_t seed);

  // Returns the first response that counts as served, whatever its status. Calls may run concurrently.
  asio::awaitable<Outcome> call(HttpCall call, HttpTerms terms);

 private:
  using Clock = std::chrono::steady_clock;
  struct Line {
    Line(const asio::any_io_executor& executor, const std::string& address, Authentication authentication)
        : connection(executor, address, authentication) {}
    HttpConnection connection;
    Clock::time_point prepared = {};
  };
  // One attempt at a call, at one member.
  struct Attempt {
    const HttpCall& call;
    const HttpTerms& terms;
    std::chrono::milliseconds silent_after;
    std::unique_ptr<Line> line = {};
    Clock::time_point sent = {};
    bool is_sent() const { return sent != Clock::time_point(); }
  };
  struct AtMember {
    std::vector<std::unique_ptr<Line>> kept;
    // Each of these attempts has been sent, and removes itself when it ends.
    std::set<Attempt*> waiting;
    bool is_watched = false;
    // While this member knows no leader, the others are asked whether they do.
    bool are_others_asked = false;
  };
  class Waiting;

  bool is_forwarding() const { return authentication_ == Authentication::by_header; }
  bool needs_greeting(const Attempt& attempt) const;
  asio::awaitable<Result<MemberResponse>> attempt_at(std::string address, Attempt& attempt);
  asio::awaitable<Result<HttpAnswer>> prepare(Line& line, bool greets, std::chrono::milliseconds within);
  asio::awaitable<Result<void>> check_cluster(Line& line, std::chrono::milliseconds within);
  asio::awaitable<void> watch(std::string address);
  asio::awaitable<void> probe(std::string address, std::chrono::milliseconds within);
  asio::awaitable<Result<HttpAnswer>> ask_for_leader(std::string address, std::chrono::milliseconds within);
  asio::awaitable<void> move_to_member_with_leader(std::string address, std::chrono::milliseconds within);
  std::unique_ptr<Line> take_line(const std::string& address);
  void keep(std::unique_ptr<Line> line);
  void tell_waiting(const std::string& reason);

  asio::any_io_executor executor_;
  Members& members_;
  std::uint64_t seed_;
  std::function<void(const std::string&)> on_waiting_;
  std::optional<std::chrono::milliseconds> round_timeout_;
  Authentication authentication_ = Authentication::by_login;
  std::string last_reason_;
  std::map<std::string, AtMember> at_;
};

}  // namespace bellwether::client

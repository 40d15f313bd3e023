#include "client/http_client.hpp"

#include <algorithm>
#include <exception>
#include <nlohmann/json.hpp>
#include <utility>

#include "base/printable.hpp"
#include "client/attempts.hpp"
#include "client/leaderless_calls.hpp"
#include "client/routes.hpp"
#include "transport/backoff.hpp"
#include "transport/coroutine.hpp"
#include "transport/same_address.hpp"

namespace bellwether::client {
namespace {

using std::chrono::milliseconds;

constexpr transport::Backoff::Range between_rounds{milliseconds(10), milliseconds(500)};
constexpr milliseconds silent_after_max{8'000};
// A connection that is in use asks for the members again after this time.
constexpr milliseconds greeting_lasts{10'000};
// A member responds within this time, with 504 if need be. The limit detects a connection that is lost while
// its member is alive.
constexpr milliseconds member_answers_within = Attempts::give_up_after + std::chrono::seconds(2);
// An attempt that the end of the caller's time has cut so short tells less than the one before it.
constexpr milliseconds telling_attempt_min{200};

Error cancelled_error() {
  return {std::make_error_code(std::errc::operation_canceled), "the call was cancelled"};
}

Error knows_no_leader(const std::string& address) {
  return {std::make_error_code(std::errc::network_down), address + " knows no leader"};
}

// The argument is a response of /v1/status/leader.
bool names_leader(const HttpAnswer& answer) { return !answer.body.starts_with("\"\""); }

HttpVerdict verdict_on_attempt(const Result<MemberResponse>& answer, bool is_sent, const HttpTerms& terms) {
  if (answer) {
    const HttpVerdict verdict = verdict_on(*answer);
    const bool is_unsupported =
        verdict == HttpVerdict::served && terms.is_unsupported && terms.is_unsupported(*answer);
    return is_unsupported ? HttpVerdict::not_done : verdict;
  }
  // A member that refuses the login, or has too many connections, says so before it reads a request.
  const bool is_turned_away = answer.error().code == std::errc::operation_not_permitted ||
                              answer.error().code == std::errc::resource_unavailable_try_again;
  return is_sent && !is_turned_away ? HttpVerdict::in_doubt : HttpVerdict::not_done;
}

// Returns the id in a response of /v1/status, and then those from before a restore or a recovery. A refusal has none.
std::vector<std::string> cluster_ids_in(const std::string& body) {
  try {
    const auto status = nlohmann::json::parse(body);
    auto ids = status.value("former", std::vector<std::string>());
    ids.insert(ids.begin(), status.at("cluster").get<std::string>());
    return ids;
  } catch (const nlohmann::json::exception&) {
    return {};
  }
}

}  // namespace

// Bellwether's own calls refuse in JSON, and those of Consul in a line of text.
std::string words_of_refusal(const std::string& address, const HttpAnswer& answer) {
  const auto json = nlohmann::json::parse(answer.body, nullptr, false);
  const auto text_of_field = [&json](const char* name) {
    return json.contains(name) && json[name].is_string() ? json[name].get<std::string>() : std::string();
  };
  const std::string message = text_of_field("message"), hint = text_of_field("hint");
  return address + ": " +
         printable(message.empty() ? reason_of(answer)
                   : hint.empty()  ? message
                                   : message + " (" + hint + ")");
}

std::string words_of_foreign_answer(const MemberResponse& answer) {
  return answer.member + " does not respond like a Bellwether node. Is that the right address?";
}

HttpVerdict verdict_on(const HttpAnswer& answer) {
  if (answer.status == 502 || answer.status == 504) return HttpVerdict::in_doubt;
  // Consul's calls answer with 500 for a session that does not exist, too.
  const bool has_no_leader = answer.status == 500 && answer.body.starts_with("No cluster leader");
  const bool is_busy = answer.status == 408 || answer.status == 429 || answer.status == 503;
  return has_no_leader || is_busy ? HttpVerdict::not_done : HttpVerdict::served;
}

// A member adds up to a sixteenth to the wait, so that queries that began together end apart.
HttpTerms terms_of_waiting(const std::string& member, milliseconds held, const Cancellation& cancellation) {
  const auto longest = held + held / 16;
  return {.until = std::chrono::steady_clock::now() + longest + HttpClient::member_silent_after,
          .held = longest,
          .cancellation = cancellation,
          .only_at = member};
}

// Has the member of an attempt watched for as long as this object lives.
class HttpClient::Waiting {
 public:
  Waiting(std::shared_ptr<HttpClient> client, const std::string& address, Attempt& attempt)
      : client_(std::move(client)), at_(client_->at_[address]), attempt_(attempt) {
    attempt.sent = Clock::now();
    at_.waiting.insert(&attempt);
    if (client_->round_timeout_ || std::exchange(at_.is_watched, true)) return;
    auto watch = [client = client_, address] { return client->watch(address); };
    transport::start_coroutine(client_->executor_, std::move(watch));
  }
  ~Waiting() { at_.waiting.erase(&attempt_); }
  Waiting(const Waiting&) = delete;
  Waiting& operator=(const Waiting&) = delete;

 private:
  const std::shared_ptr<HttpClient> client_;
  AtMember& at_;
  Attempt& attempt_;
};

HttpClient::HttpClient(asio::any_io_executor executor, Members& members, std::uint64_t seed,
                       std::function<void(const std::string&)> on_waiting)
    : executor_(std::move(executor)), members_(members), seed_(seed), on_waiting_(std::move(on_waiting)) {}

std::shared_ptr<HttpClient> HttpClient::for_one_round(asio::any_io_executor executor, Members& members,
                                                      milliseconds timeout) {
  auto client = std::make_shared<HttpClient>(std::move(executor), members, 0);
  client->round_timeout_ = timeout;
  return client;
}

std::shared_ptr<HttpClient> HttpClient::for_forwarding(asio::any_io_executor executor, Members& members,
                                                       std::uint64_t seed) {
  auto client = std::make_shared<HttpClient>(std::move(executor), members, seed);
  client->authentication_ = Authentication::by_header;
  return client;
}

asio::awaitable<HttpClient::Outcome> HttpClient::call(HttpCall call, HttpTerms terms) {
  const auto self = shared_from_this();
  std::optional<transport::Backoff> backoff;
  HttpFailure failed{{std::make_error_code(std::errc::timed_out), "no member was asked in time"}};
  bool has_reason = false;
  milliseconds silent_after = member_silent_after;
  const auto began = Clock::now();
  const auto is_over = [&] { return terms.cancellation.is_cancelled() || Clock::now() >= terms.until; };
  while (!is_over()) {
    std::set<std::string> asked;
    std::optional<Error> refused_login;
    bool was_one_silent = false;
    bool is_login_pending = false;
    while (!is_over()) {
      // An attempt may learn of more members, and other calls change their order meanwhile.
      const auto& known = terms.only_at.empty() ? members_.candidates() : std::vector{terms.only_at};
      const auto next = std::ranges::find_if(known, [&](const auto& each) { return !asked.contains(each); });
      if (next == known.end()) break;
      const auto left = std::chrono::ceil<milliseconds>(terms.until - Clock::now());
      // There is no second round, so a silent member has to leave the others their share of the time.
      if (round_timeout_) {
        const auto untried = std::max<milliseconds::rep>(std::ssize(known) - std::ssize(asked), 1);
        silent_after = std::min(terms.held + *round_timeout_, left / untried);
      }
      const std::string address = *asked.insert(*next).first;
      const bool is_telling = !has_reason || left >= telling_attempt_min;
      Attempt attempt{call, terms, silent_after};
      Result<MemberResponse> answer = co_await attempt_at(address, attempt);
      const HttpVerdict verdict = verdict_on_attempt(answer, attempt.is_sent(), terms);
      if (verdict == HttpVerdict::served) {
        last_reason_.clear();
        co_return *std::move(answer);
      }
      const bool is_refused = !answer && answer.error().code == std::errc::operation_not_permitted;
      failed.is_in_doubt = failed.is_in_doubt || verdict == HttpVerdict::in_doubt;
      if (terms.cancellation.is_cancelled()) break;
      members_.doubt(address);
      if (is_refused) refused_login = answer.error();
      const bool is_pending = !answer && answer.error().code == login_pending;
      is_login_pending = is_login_pending || is_pending;
      was_one_silent = was_one_silent || (!answer && answer.error().code == std::errc::timed_out);
      if (is_telling) failed.error.what = answer ? words_of_refusal(address, *answer) : answer.error().what;
      has_reason = true;
      const bool is_final = failed.is_in_doubt && !terms.may_repeat;
      const bool was_pending = !failed.last && failed.last.error().code == login_pending;
      if (is_final || answer || is_refused ||
          (!failed.last && !refused_login && (is_pending || !was_pending)))
        failed.last = std::move(answer);
      if (is_final) co_return std::unexpected(std::move(failed));
    }
    if (refused_login) failed.error = *refused_login;
    const bool is_last_round = round_timeout_
                                   ? !(is_login_pending && Clock::now() - began < *round_timeout_)
                                   : terms.ends_if_all_refuse && !was_one_silent && !is_login_pending;
    if (refused_login || is_last_round || !terms.only_at.empty() || is_over()) break;
    tell_waiting(failed.error.what);
    if (was_one_silent) silent_after = std::min(2 * silent_after, silent_after_max);
    if (!backoff) backoff.emplace(between_rounds, ++seed_);
    co_await pause_for(std::min<Clock::duration>(backoff->next(), terms.until - Clock::now()),
                       terms.cancellation);
  }
  if (terms.cancellation.is_cancelled()) failed.error = cancelled_error();
  co_return std::unexpected(std::move(failed));
}

asio::awaitable<Result<MemberResponse>> HttpClient::attempt_at(std::string address, Attempt& attempt) {
  attempt.line = take_line(address);
  HttpConnection& connection = attempt.line->connection;
  Result<HttpAnswer> answer = HttpAnswer();
  MemberResponse served;
  {
    const Cancellation::Hook hook(attempt.terms.cancellation, [&] { connection.close(cancelled_error()); });
    const auto left = std::chrono::ceil<milliseconds>(attempt.terms.until - Clock::now());
    const transport::Deadline deadline(executor_, left, [&] {
      const bool is_progressing =
          attempt.is_sent() && (connection.is_receiving() || !attempt.terms.may_repeat);
      if (!attempt.terms.spares_progress || !is_progressing) connection.close_as_silent();
    });
    const bool is_new = attempt.line->prepared == Clock::time_point();
    const bool greets = needs_greeting(attempt);
    if (is_new || greets) answer = co_await prepare(*attempt.line, greets, attempt.silent_after);
    served.own_host = connection.own_host();
    // A member that turns a client away closes the connection after its response, which then counts for the
    // call.
    const bool is_turned_away = answer && answer->status != 0 && answer->status != 200 &&
                                (!connection.takes_request() || (is_forwarding() && answer->status == 503));
    if (answer && !is_turned_away) {
      const Waiting waiting(shared_from_this(), address, attempt);
      const auto within = attempt.terms.held + member_answers_within + time_to_send(attempt.call.body.size());
      answer = co_await connection.ask(attempt.call, round_timeout_ ? attempt.silent_after : within);
    }
  }
  if (!answer || verdict_on(*answer) != HttpVerdict::served) connection.note_useless();
  if (!answer) co_return std::unexpected(std::move(answer.error()));
  // The name of a service may lead to another member with the next connection.
  if (verdict_on(*answer) == HttpVerdict::served) keep(std::move(attempt.line));
  static_cast<HttpAnswer&>(served) = *std::move(answer);
  served.member = std::move(address);
  co_return served;
}

// The kernel accepts connections and requests for a member that hangs. A greeting passes over such a member before it
// gets the only copy of a write. A client that makes a single round needs the greeting for nothing else.
bool HttpClient::needs_greeting(const Attempt& attempt) const {
  const bool guards_write = !attempt.terms.may_repeat && members_.candidates().size() > 1;
  if (round_timeout_) return guards_write;
  const Clock::time_point prepared = attempt.line->prepared;
  return prepared == Clock::time_point() || Clock::now() - prepared > greeting_lasts ||
         (guards_write && is_forwarding());
}

// Opens the line if it is new. The greeting asks for the members, and its response is returned.
asio::awaitable<Result<HttpAnswer>> HttpClient::prepare(Line& line, bool greets, milliseconds within) {
  if (line.prepared == Clock::time_point()) {
    Result<void> opened = co_await line.connection.open(within);
    if (!opened) co_return std::unexpected(std::move(opened.error()));
  }
  line.prepared = Clock::now();
  // A member that defers a login closes the connection (LI7), which would leave a write in doubt for nothing.
  if (!greets && !line.connection.login().has_jwt()) co_return HttpAnswer();
  const HttpCall question{.target = "/v1/status/peers"};
  Result<HttpAnswer> answer = co_await line.connection.ask(question, within);
  // A node that has not joined yet knows nobody.
  const auto all =
      answer && answer->status == 200 ? addresses_of_peers(answer->body) : std::vector<std::string>();
  if (round_timeout_ || all.empty()) co_return answer;
  const std::string& dialled = line.connection.address();
  const bool is_listed = std::ranges::any_of(
      all, [&](const std::string& peer) { return transport::is_same_address(peer, dialled); });
  if (!members_.cluster().empty() || (members_.is_seed(dialled) && !is_listed)) {
    Result<void> checked = co_await check_cluster(line, within);
    if (!checked) co_return std::unexpected(std::move(checked.error()));
  }
  members_.learn_all(all);
  co_return answer;
}

// Behind a tunnel, an advertised address such as 127.0.0.1:8001 may lead to another cluster, whose locks mean nothing.
asio::awaitable<Result<void>> HttpClient::check_cluster(Line& line, milliseconds within) {
  const HttpCall question{.target = "/v1/status"};
  const Result<HttpAnswer> answer = co_await line.connection.ask(question, within);
  if (!answer) co_return std::unexpected(answer.error());
  const std::vector<std::string> ids = cluster_ids_in(answer->body);
  const std::string& dialled = line.connection.address();
  if (!ids.empty() && members_.is_seed(dialled)) members_.expect_cluster(ids.front());
  if (ids.empty() || std::ranges::count(ids, members_.cluster()) > 0) co_return Result<void>();
  co_return failure(std::errc::host_unreachable,
                    "from this machine " + dialled + " leads to another cluster");
}

asio::awaitable<void> HttpClient::watch(std::string address) {
  AtMember& at = at_[address];
  const Cancellation never;
  while (!at.waiting.empty()) {
    co_await pause_for(member_silent_after, never);
    milliseconds within{0};
    for (const Attempt* attempt : at.waiting) {
      if (Clock::now() - attempt->sent >= member_silent_after / 2)
        within = std::max(within, attempt->silent_after);
    }
    if (within > milliseconds(0)) co_await probe(address, within);
  }
  at.is_watched = false;
}

// A member that is cut off from the others responds, but learns of no change. So a call that waits for a
// change has to go to another member.
asio::awaitable<void> HttpClient::probe(std::string address, milliseconds within) {
  const auto began = Clock::now();
  const Result<HttpAnswer> answer = co_await ask_for_leader(address, within);
  const bool is_silent = !answer && answer.error().code == std::errc::timed_out;
  // A link that is down, or a firewall that rejects, fails a new connection at once and leaves an idle one open.
  const bool is_unreachable = !answer && answer.error().code == std::errc::host_unreachable;
  const bool has_no_leader = answer && answer->status == 200 && !names_leader(*answer);
  bool has_stale_query = false;
  if (is_silent) at_[address].kept.clear();
  for (Attempt* attempt : at_[address].waiting) {
    if (began - attempt->sent < member_silent_after / 2) continue;
    HttpConnection& connection = attempt->line->connection;
    if (is_silent) connection.close_as_silent();
    if (is_unreachable && attempt->terms.held > milliseconds(0)) connection.close(answer.error());
    if (!has_no_leader || attempt->call.method != "GET" || members_.candidates().size() < 2) continue;
    if (needs_leader(attempt->call)) {
      connection.close(knows_no_leader(address));
    } else {
      has_stale_query = true;
    }
  }
  if (!has_stale_query || std::exchange(at_[address].are_others_asked, true)) co_return;
  auto move = [self = shared_from_this(), address, within] {
    return self->move_to_member_with_leader(address, within);
  };
  transport::start_coroutine(executor_, std::move(move));
}

asio::awaitable<Result<HttpAnswer>> HttpClient::ask_for_leader(std::string address, milliseconds within) {
  std::unique_ptr<Line> line = take_line(address);
  Result<HttpAnswer> answer = HttpAnswer();
  if (line->prepared == Clock::time_point()) answer = co_await prepare(*line, true, within);
  const HttpCall question{.target = "/v1/status/leader"};
  if (answer) answer = co_await line->connection.ask(question, within);
  if (answer) keep(std::move(line));
  co_return answer;
}

// A query that needs no leader leaves its member only for one that has a leader. In an outage no member is
// better, and each move would cost a TLS handshake.
asio::awaitable<void> HttpClient::move_to_member_with_leader(std::string address, milliseconds within) {
  const auto began = Clock::now();
  const std::vector<std::string> others = members_.candidates();
  for (const std::string& other : others) {
    if (other == address) continue;
    const Result<HttpAnswer> answer = co_await ask_for_leader(other, within);
    if (!answer || answer->status != 200 || !names_leader(*answer)) continue;
    members_.learn_leader(other);
    for (Attempt* attempt : at_[address].waiting) {
      if (attempt->sent < began && !needs_leader(attempt->call))
        attempt->line->connection.close(knows_no_leader(address));
    }
    break;
  }
  at_[address].are_others_asked = false;
}

std::unique_ptr<HttpClient::Line> HttpClient::take_line(const std::string& address) {
  for (auto& kept = at_[address].kept; !kept.empty();) {
    std::unique_ptr<Line> line = std::move(kept.back());
    kept.pop_back();
    const ConnectionLogin& login = line->connection.login();
    // A member closes a connection whose login is no longer valid, but not one that only sends a token.
    const bool is_stale = is_forwarding() ? login.is_replaced() : login.is_outdated();
    if (line->connection.takes_request() && !is_stale) return line;
  }
  return std::make_unique<Line>(executor_, address, authentication_);
}

void HttpClient::keep(std::unique_ptr<Line> line) {
  auto& kept = at_[line->connection.address()].kept;
  if (kept.size() < kept_connections_max) kept.push_back(std::move(line));
}

void HttpClient::tell_waiting(const std::string& reason) {
  if (std::exchange(last_reason_, reason) != reason && on_waiting_) on_waiting_(reason);
}

}  // namespace bellwether::client

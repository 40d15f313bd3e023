#include "api/http/session.hpp"

#include <algorithm>
#include <asio/buffer.hpp>
#include <asio/post.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>

#include "api/http/admitted_bytes.hpp"
#include "api/http/await_result.hpp"
#include "api/http/cross_site.hpp"
#include "api/http/forwarded.hpp"
#include "api/http/limits.hpp"
#include "api/http/refusal_audit.hpp"
#include "api/http/request_span.hpp"
#include "base/wall_clock.hpp"
#include "protocol/limits.hpp"
#include "service/client_addresses.hpp"
#include "transport/coroutine.hpp"
#include "transport/discard.hpp"
#include "transport/socket_options.hpp"

namespace bellwether::http {
namespace {

using transport::as_result;
using transport::Clock;
using transport::Deadline;

Refusal no_memory() {
  return refuse(429, ErrorCode::busy, "the requests in flight exceed this node's memory budget",
                "wait, then retry: nothing was stored");
}

constexpr std::size_t written_at_once_bytes_max = 4 * bellwether::limits::kib;
constexpr std::size_t discarded_bytes_max =
    16 * bellwether::limits::mib;  // of a sender that was told to stop
// A longer text is written from where it is, by a system call of its own.
constexpr std::size_t joined_bytes_max = 256 * bellwether::limits::kib;
// To give a longer text's pages back to the system takes more than a millisecond.
constexpr std::size_t freed_at_once_bytes_max = 4 * bellwether::limits::mib;

// This name is for the reading of requests, and for those that are no call.
const StepName http_step("HTTP");

void note_probe(service::Service& service, const std::string& ip, const Request& request) {
  service.on_readiness_probe({ip, std::string(request.header("host"))});
}

}  // namespace

Session::Session(transport::Stream stream, const Routes& routes, service::Service& service,
                 const transport::ConnectionLimits& limits, std::shared_ptr<transport::MemoryBudget> memory,
                 std::shared_ptr<FrontEnd> front_end, std::shared_ptr<SchemaDecoding> decoding,
                 std::shared_ptr<service::LeaderQueries> leader_queries, Permission permission,
                 std::shared_ptr<ExposureLog> exposures)
    : socket_(std::move(stream)),
      routes_(routes),
      service_(service),
      front_end_(std::move(front_end)),
      decoding_(std::move(decoding)),
      leader_queries_(std::move(leader_queries)),
      permission_(std::move(permission)),
      limits_(limits),
      turn_(socket_.get_executor()),
      wakeup_(socket_.get_executor()),
      read_deadline_(socket_.get_executor(), [this] { on_late(); }),
      request_began_(Clock::now()),
      memory_(std::move(memory), [this] { give_way(); }),
      exposures_(std::move(exposures)) {
  if (permission_.accepts_jwts()) parser_.allow_token_in_target(access::jwt_bytes_max);
}

void Session::start() {
  transport::set_stream_options(socket_.socket());
  // The address is not available after the client has reset the connection, but the audit line needs it.
  client();
  std::error_code ignored;
  socket_.non_blocking(true, ignored);
  const auto executor = socket_.get_executor();
  transport::spawn(executor, shared_from_this(), &Session::run, "an HTTP session");
}

void Session::close() {
  if (!std::exchange(is_open_, false)) return;
  std::error_code ignored;
  socket_.close(ignored);
  read_deadline_.stop();
  wakeup_.notify();
  memory_.hold(0);
  share_.reset();
  place.reset();
}

// Our own programs reconnect, perhaps with a renewed token file, and get the reason when they log in.
void Session::dismiss() {
  if (!is_waiting_ || (socket_.tls() != nullptr && socket_.tls()->speaks_to_bellwether())) return close();
  is_dismissed_ = true;
  wakeup_.notify();
}

// What has come of a request goes at once; the reading that is under way into it must not be.
void Session::give_way() {
  if (!is_receiving_) return close();
  std::error_code ignored;
  socket_.cancel(ignored);
  parser_.give_up(no_memory());
  wakeup_.notify();
}

asio::awaitable<void> Session::run() {
  bool goes_on = true;
  while (goes_on && is_open_ && !is_dismissed_) {
    step_ = http_step;
    is_receiving_ = true;
    RequestParser::Next next = co_await receive();
    is_receiving_ = false;
    memory_.hold(0);
    if (auto* request = std::get_if<Request>(&next)) {
      goes_on = co_await serve(std::move(*request));
      span_.end();
      goes_on = goes_on && !parser_.is_refused();  // it has given way, and was told
      // One read may bring a hundred requests, and others get their turn between them.
      if (goes_on && !parser_.is_empty()) co_await asio::post(socket_.get_executor(), asio::use_awaitable);
    } else {
      goes_on = false;
      if (const auto* refusal = std::get_if<Refusal>(&next)) {
        Response response = response_of(*refusal);
        Manner manner;
        manner.has_body = !parser_.wants_no_body();
        co_await send(std::move(response), manner);
      }
    }
  }
  if (is_open_) co_await linger();
  close();
}

// ---- requests come in

asio::awaitable<RequestParser::Next> Session::receive() {
  request_began_ = Clock::now();
  parser_.limit_head(permission_.head_bytes_max());
  while (is_open_) {
    RequestParser::Next next = parser_.next();
    if (const auto* request = std::get_if<Request>(&next); request != nullptr && share_) {
      share_->hold_when_possible(decompressed_estimate(*request, request->body().size()));
      co_await wait_for_admission();
      if (!is_open_ || parser_.is_refused()) continue;
    }
    if (!std::holds_alternative<std::monostate>(next)) co_return next;
    if (const Request* head = parser_.take_head()) {
      auto refusal = refuse_stranger(*head);
      if (permission_.has_unverified()) refusal = co_await verify_jwt(*head);
      if (refusal) co_return *std::move(refusal);
      const auto path = target_of(*head).path;
      const bool is_of_front_end = front_end_ && front_end_->has(path);
      parser_.limit_body(is_of_front_end ? front_end_->body_bytes_max(path) : routes_.body_bytes_max(path));
      if (parser_.is_refused()) continue;
      transport::Admission* const own = is_of_front_end ? front_end_->admission_for(path) : nullptr;
      if (const std::size_t bytes = bytes_to_admit(routes_, *head, is_of_front_end, own != nullptr);
          bytes > 0) {
        const auto share =
            is_of_front_end ? transport::MemoryShare::key_writes : transport::MemoryShare::http_appends;
        share_.emplace(own != nullptr ? *own : memory_.admission(share, socket_.get_executor()),
                       [this] { wakeup_.notify(); });
        share_->request(bytes);
        co_await wait_for_admission();
      }
      if (!is_open_ || parser_.is_refused()) continue;
    }
    if (const Request* head = parser_.take_expectation()) {
      auto resolved = route(*head);
      if (auto* refusal = std::get_if<Refusal>(&resolved)) co_return std::move(*refusal);
      std::string go_on = "HTTP/1.1 100 Continue\r\n\r\n";
      co_await write(std::move(go_on));
    }
    const bool is_idle = parser_.is_empty();
    read_deadline_.begin_read(patience());
    const bool has_read = co_await read_more();
    read_deadline_.end_read();
    if (has_read) {
      if (is_idle) request_began_ = Clock::now();
      continue;
    }
    if (is_idle || !is_open_) break;
    if (parser_.is_refused()) continue;
    if (is_late_) {
      co_return refuse(408, ErrorCode::bad_packet, "the request did not arrive completely within 60 s");
    }
    if (is_eof_)
      co_return refuse(400, ErrorCode::bad_packet, "the connection ended in the middle of a request");
    break;
  }
  co_return RequestParser::Next();
}

// A busy node slows its producers down instead of refusing them.
asio::awaitable<void> Session::wait_for_admission() {
  if (!share_->is_waiting()) co_return;
  const Deadline deadline(socket_.get_executor(), transport::admission_within, [this] { give_way(); });
  while (is_open_ && !parser_.is_refused() && share_->is_waiting()) co_await wakeup_.wait();
  request_began_ = Clock::now();
}

asio::awaitable<void> Session::wait_for_membership(std::chrono::milliseconds timeout) {
  bool is_over = timeout.count() == 0;
  if (is_over) co_return;
  const auto end = [this, &is_over] {
    is_over = true;
    wakeup_.notify();
  };
  const Deadline deadline(socket_.get_executor(), timeout, end);
  const Subscription joining = service_.when_member(end);
  while (is_open_ && !is_over) co_await wakeup_.wait();
}

std::chrono::milliseconds Session::patience() const {
  if (parser_.is_empty()) return limits_.idle_within;
  const auto passed = std::chrono::duration_cast<std::chrono::milliseconds>(Clock::now() - request_began_);
  return std::max(limits_.packet_within - passed, std::chrono::milliseconds(0));
}

void Session::on_late() {
  is_late_ = true;
  std::error_code ignored;
  socket_.cancel(ignored);
}

asio::awaitable<bool> Session::read_more() {
  if (!turn_.take()) co_await turn_.wait();
  if (!is_open_ || is_late_ || parser_.is_refused())
    co_return false;  // said while there was no read to cancel
  const auto space = parser_.space();
  const auto buffer = asio::buffer(space.data(), std::min(space.size(), transport::moved_at_once_bytes_max));
  const auto [error, size] = co_await socket_.async_read_some(buffer, as_result);
  step_.begin();
  if (error == asio::error::eof) is_eof_ = true;
  if (error || !is_open_ || parser_.is_refused()) co_return false;
  parser_.grew(size);
  memory_.hold(parser_.held_bytes());
  memory_.moved();
  co_return true;
}

// ---- what is asked

std::optional<Refusal> Session::refuse_stranger(const Request& request,
                                                const access::Authenticated* verified) {
  const auto path = target_of(request).path;
  const bool is_of_front_end = front_end_ && front_end_->has(path);
  const auto right = is_of_front_end ? std::optional(front_end_->right_for(path)) : std::nullopt;
  auto refusal = permission_.refuse(request, right, wall_clock_ms(), verified);
  // The dashboard asks for the status without a token until its user has logged in.
  const auto is_login_page = [&] {
    return path == "/v1/status" && !request.has("authorization") && is_of_a_browser(request);
  };
  if (refusal && refusal->status == 401 && is_login_page()) refusal->client_lacks.reset();
  if (refusal && refusal->status == 403 && !refusal->client_lacks)
    RefusalAudit(request, permission_.grant(), client(), "HTTP")
        .write(service_.audit_trail(), refusal->why.message);
  if (refusal && refusal->status != 403 && is_of_front_end) front_end_->reword(request, *refusal);
  if (auto principal = permission_.take_principal(); principal && on_known) on_known(*std::move(principal));
  if (const auto exposed = permission_.take_exposed_token()) exposures_->report(*exposed, client(), service_);
  return refusal;
}

asio::awaitable<std::optional<Refusal>> Session::verify_jwt(const Request& request) {
  const access::Authenticated verified = co_await await_grant(*this, permission_.take_unverified());
  // The parser has freed the head of a request that had to give way meanwhile.
  if (is_receiving_ && parser_.is_refused()) co_return no_memory();
  co_return refuse_stranger(request, &verified);
}

std::variant<const Route*, Refusal> Session::route(const Request& request) {
  auto is_own_name = [this](std::string_view host) { return service_.is_known_as(host); };
  if (auto refusal = refuse_from_elsewhere(request, is_own_name)) return *std::move(refusal);
  return routes_.resolve_checked(request, front_end_ && front_end_->has(target_of(request).path));
}

asio::awaitable<bool> Session::serve(Request request) {
  Manner manner = manner_of(request);
  Response response;
  auto stranger = refuse_stranger(request);
  if (permission_.has_unverified()) stranger = co_await verify_jwt(request);
  if (stranger) {
    manner.keeps_alive = manner.keeps_alive && !stranger->ends_connection;
    response = response_of(*stranger);
    co_return co_await send(std::move(response), manner);
  }
  request.grant = permission_.grant();
  request.is_by_tls = socket_.tls() != nullptr;
  std::optional<Deadline> end_of_token;
  if (const auto ends_ms = permission_.ends_ms())
    end_of_token.emplace(socket_.get_executor(), service::time_until_expiry(*ends_ms), [this] { dismiss(); });
  const auto resolved = route(request);
  if (tracing::is_on()) begin_span(request, std::get_if<const Route*>(&resolved));
  if (const auto* refusal = std::get_if<Refusal>(&resolved)) {
    response = response_of(*refusal);
    co_return co_await send(std::move(response), manner);
  }
  const Route* const own = std::get<const Route*>(resolved);
  if (own != nullptr) step_ = own->step;
  step_.begin();
  const bool is_for_every_token =
      own != nullptr && own->right <= access::Right::token && !own->traits.judges_grant;
  // The node may learn of a revocation during the wait, after which the token has to be judged again.
  const bool may_be_revoked = permission_.may_be_revoked();
  if (own == nullptr && service_.store() == nullptr)
    co_await wait_for_membership(front_end_->membership_timeout(target_of(request).path));
  if (may_be_revoked && !is_for_every_token) {
    auto refused = co_await learn_revoked(request);
    if (refused) co_return co_await send(*std::move(refused), manner);
  }
  const bool is_foreign = own == nullptr && request.grant;
  const RefusalAudit audit(request, request.grant, client(),
                           is_foreign ? front_end_->audited_protocol(target_of(request).path) : "HTTP");
  if (own == nullptr) {
    response = co_await ask_front_end(std::move(request));
    if (is_dismissed_) manner.keeps_alive = false;
    // A front end's pieces are never compressed: most are small, and each is wanted at once.
    if (response.pieces) manner.gzip = false;
  } else if (const auto* later = std::get_if<Route::Later>(&own->handler)) {
    request.client = client();
    response = co_await (*later)(std::move(request), manner, *this);
  } else {
    if (own->path == "/readyz") note_probe(service_, client(), request);
    response = std::get<Route::AtOnce>(own->handler)(target_of(request), service_);
  }
  if (response.status == 403) audit.write(service_.audit_trail(), response.denial);
  if (response.pieces) co_return co_await stream(std::move(response), manner);
  co_return co_await send(std::move(response), manner);
}

// `route` is null for a request that is refused, and points to null for a call of the front end.
void Session::begin_span(Request& request, const Route* const* route) {
  // A closed node answers a few calls for strangers, who must not be able to fill the collector.
  if (!permission_.knows_client() || permission_.may_be_revoked()) return;
  const TraceParent parent = read_traceparent(request.header("traceparent"));
  if (!parent) return;
  std::string pattern;
  if (route != nullptr)
    pattern = *route != nullptr ? std::string((*route)->path) : front_end_->route_of(request);
  request.client = client();
  span_ = span_of(request, parent, pattern, request_began_);
  request.trace = span_.as_parent();
}

// Returns a refusal if the client's token turns out to be revoked, or if nobody tells this node whether it is.
asio::awaitable<std::optional<Response>> Session::learn_revoked(const Request& request) {
  Question question = [this](service::Service::OnAnswered done) { service_.learn_revoked(std::move(done)); };
  const Packet learnt = co_await ask(std::move(question));
  if (const auto* error = std::get_if<ErrorAnswer>(&learnt)) {
    if (!front_end_ || !front_end_->has(target_of(request).path)) co_return response_of(learnt);
    Refusal deferral = refuse(503, ErrorCode::no_leader, error->message);
    front_end_->reword(request, deferral);
    co_return response_of(deferral);
  }
  auto refusal = refuse_stranger(request);
  if (permission_.has_unverified()) refusal = co_await verify_jwt(request);
  if (refusal) co_return response_of(*refusal);
  co_return std::nullopt;
}

// ---- what takes its time

asio::awaitable<ReadAppend> Session::read_on_worker(std::function<ReadAppend()> work, std::size_t bytes) {
  is_receiving_ = true;
  std::optional<ReadAppend> read = co_await on_worker(std::move(work), bytes);
  is_receiving_ = false;
  if (!read) co_return no_memory();
  co_return *std::move(read);
}

template <typename Result>
asio::awaitable<std::optional<Result>> Session::on_worker(std::function<Result()> work, std::size_t bytes) {
  const auto result = std::make_shared<std::optional<Result>>();
  auto done = [this, result](Result made) {
    *result = std::move(made);
    wakeup_.notify();
  };
  auto is_gone = [this, weak = weak_from_this()] {
    return weak.expired() || !is_open_ || (is_receiving_ && parser_.is_refused());
  };
  service_.workers().put_aside(std::move(work), std::move(done), {.is_gone = is_gone});
  memory_.hold(bytes);
  while (!*result && !is_gone()) co_await wakeup_.wait();
  step_.begin();
  memory_.hold(0);
  if (is_gone()) co_return std::nullopt;
  co_return std::move(*result);
}

const std::string& Session::client() {
  if (!client_.empty()) return client_;
  std::error_code has_gone;  // then the address is unspecified, which is nobody's
  return client_ = socket_.socket().remote_endpoint(has_gone).address().to_string();
}

// The answer may take minutes, and nobody needs it any more once the other has gone.
asio::awaitable<Response> Session::ask_front_end(Request request) {
  const auto ticket = admit_forwarded(request, socket_.socket().native_handle(), service_);
  if (!ticket) co_return ticket.error();
  request.client = client();
  if (std::error_code has_gone; destination_.empty())
    destination_ = socket_.socket().local_endpoint(has_gone).address().to_string();
  request.destination = destination_;
  const auto answered = std::make_shared<std::optional<Response>>();
  auto done = [weak = weak_from_this(), answered](Response response) {
    *answered = std::move(response);
    const auto self = weak.lock();
    if (!self) return;
    self->step_ = StepName::current();
    self->wakeup_.notify();
  };
  const auto call = front_end_->answer(request, socket_.get_executor(), std::move(done));
  const bool waits_long = call && !*answered;
  if (waits_long) {
    const auto executor = socket_.get_executor();
    transport::spawn(executor, shared_from_this(), &Session::watch_input, "watching an HTTP session");
  }
  // A refusal would tell the client of a write that nothing was done, which is not certain.
  is_waiting_ = waits_long && request.method == Method::get;
  while (!*answered && is_open_ && !is_dismissed_) {
    co_await wakeup_.wait();
    if (waits_long && is_eof_) close();
  }
  is_waiting_ = false;
  step_.begin();
  if (waits_long) {
    std::error_code ignored;
    socket_.cancel(ignored);  // nobody watches the input any more
  }
  if (is_dismissed_) {
    Refusal refusal = permission_.dismissal(wall_clock_ms());
    front_end_->reword(request, refusal);
    co_return response_of(refusal);
  }
  if (!*answered) co_return Response();  // nobody hears it any more
  co_return std::move(**answered);
}

asio::awaitable<Packet> Session::ask(Question question) { return await_answer(std::move(question), false); }

asio::awaitable<Packet> Session::ask_while_connected(Question question) {
  return await_answer(std::move(question), true);
}

asio::awaitable<Packet> Session::await_answer(Question question, bool watches_input) {
  const auto answered = std::make_shared<std::optional<Packet>>();
  auto done = [self = shared_from_this(), answered](const Packet& answer) {
    *answered = answer;
    self->wakeup_.notify();
  };
  question(std::move(done));
  watches_input = watches_input && !*answered;
  if (watches_input)
    transport::spawn(socket_.get_executor(), shared_from_this(), &Session::watch_input,
                     "watching an HTTP session");
  while (!*answered && is_open_) {
    co_await wakeup_.wait();
    if (watches_input && is_eof_) close();
  }
  step_.begin();
  std::error_code ignored;
  if (watches_input) socket_.cancel(ignored);
  if (!*answered) co_return Packet(ErrorAnswer{});  // nobody hears it any more
  co_return std::move(**answered);
}

// ---- answers go out

// The pieces are compressed already if `manner` says gzip.
asio::awaitable<bool> Session::stream(Response response, Manner manner) {
  if (span_ && is_open_) note_status(span_, response.status);
  const std::shared_ptr<Pieces> pieces = std::move(response.pieces);
  if (!manner.takes_chunks) manner.keeps_alive = false;
  std::string text = encode_stream_head(response.type, manner, wall_clock_ms(), response.headers);
  auto on_more = [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->wakeup_.notify();
  };
  pieces->start(std::move(on_more));
  if (manner.has_body && !pieces->is_finite()) {
    const auto executor = socket_.get_executor();
    transport::spawn(executor, shared_from_this(), &Session::watch_input, "watching an HTTP session");
  }
  Pieces::Piece piece{.text = {}, .is_last = !manner.has_body};
  while (is_open_ && !piece.is_last) {
    step_.begin();
    piece = is_dismissed_ ? pieces->dismiss(permission_.dismissal(wall_clock_ms()).why) : pieces->take();
    if (piece.breaks_off && !piece.is_last) {
      close();
      co_return false;
    }
    text += chunk_front(piece.text.size(), manner);
    if (piece.is_last) break;
    if (!text.empty() || !piece.text.empty()) {
      std::string back(chunk_back(piece.text.size(), manner));
      co_await write(std::move(text), std::move(piece.text), std::move(back), pieces->kept_bytes());
      text.clear();
      piece.text.clear();
      continue;
    }
    // A client that has closed its side still reads an answer that has an end, whose next piece a worker is making.
    if (is_eof_ && !pieces->is_finite()) close();
    if (is_open_) memory_.hold(pieces->kept_bytes());
    is_waiting_ = true;
    if (is_open_) co_await wakeup_.wait();
    is_waiting_ = false;
  }
  std::error_code ignored;
  socket_.cancel(ignored);  // nobody watches the input any more
  std::string back(chunk_back(piece.text.size(), manner));
  if (manner.has_body && !piece.breaks_off) back += encode_stream_end(manner);
  const bool is_written = co_await write(std::move(text), std::move(piece.text), std::move(back));
  co_return (is_written && !piece.breaks_off && manner.keeps_alive);
}

// While messages are followed the other is not expected to say anything: it would hardly be missed if it were gone.
asio::awaitable<void> Session::watch_input() {
  const auto input = co_await socket_.wait_for_input();
  if (input != transport::Stream::Input::end || !is_open_) co_return;
  is_eof_ = true;
  wakeup_.notify();
}

asio::awaitable<bool> Session::send(Response response, Manner manner) {
  share_.reset();
  if (span_ && is_open_) note_status(span_, response.status);
  if (response.refused) service_.on_refused(service::Service::Speaker::http, *response.refused);
  if (response.client_lacks) on_locked_out(*response.client_lacks, {});
  std::optional<EncodedResponse> encoded;
  const std::size_t bytes = response.body.size();
  if (is_packed(response, manner) && bytes > limits::worked_at_once_bytes_max) {
    std::function<EncodedResponse()> work = [response = std::move(response), manner]() mutable {
      return encode(std::move(response), manner, wall_clock_ms());
    };
    encoded = co_await on_worker(std::move(work), bytes);
    if (!encoded) co_return false;
  } else {
    encoded = encode(std::move(response), manner, wall_clock_ms());
  }
  std::string back;
  const bool written = co_await write(std::move(encoded->head), std::move(encoded->body), std::move(back));
  co_return (written && manner.keeps_alive);
}

// A small text mostly fits into the socket; others get their turn behind each piece of a large one. The time is for each piece
// that the other takes.
asio::awaitable<bool> Session::write(std::string text, std::size_t beside) {
  memory_.hold(text.size() + beside);
  std::error_code is_full;
  const bool is_small = is_open_ && text.size() <= written_at_once_bytes_max;
  std::size_t at = is_small ? socket_.write_some(asio::buffer(text), is_full) : 0;
  while (at < text.size() && is_open_) {
    const Deadline deadline(socket_, limits_.write_within);
    const auto buffer =
        asio::buffer(text.data() + at, std::min(text.size() - at, transport::moved_at_once_bytes_max));
    const auto [error, size] = co_await socket_.async_write_some(buffer, as_result);
    step_.begin();
    if (error) close();
    memory_.moved();
    at += size;
  }
  if (text.size() > freed_at_once_bytes_max) drop(std::move(text));
  memory_.hold(0);
  co_return is_open_;
}

asio::awaitable<bool> Session::write(std::string front, std::string middle, std::string back,
                                     std::size_t beside) {
  if (middle.size() > joined_bytes_max)
    return write_apart(std::move(front), std::move(middle), std::move(back), beside);
  if (front.empty() && back.empty()) return write(std::move(middle), beside);
  front.reserve(front.size() + middle.size() + back.size());
  return write(std::move(front.append(middle).append(back)), beside);
}

asio::awaitable<bool> Session::write_apart(std::string front, std::string middle, std::string back,
                                           std::size_t beside) {
  co_await write(std::move(front), beside + middle.size());
  co_await write(std::move(middle), beside);
  co_return co_await write(std::move(back), beside);
}

void Session::drop(std::string text) {
  service_.workers().put_aside([text = std::move(text)]() mutable { return std::exchange(text, {}).size(); },
                               [](std::size_t) {});
}

asio::awaitable<void> Session::linger() {
  const Deadline deadline(socket_, limits_.linger_within);
  co_await socket_.end_output();
  if (!is_eof_) co_await transport::discard_input(socket_, turn_, discarded_bytes_max);
}

}  // namespace bellwether::http

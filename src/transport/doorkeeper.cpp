#include "transport/doorkeeper.hpp"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>
#include <tuple>

#include "access/authentication.hpp"
#include "access/client_certificate.hpp"
#include "access/key_bytes.hpp"
#include "base/step_name.hpp"
#include "base/wall_clock.hpp"
#include "protocol/codec.hpp"
#include "protocol/error_answer.hpp"
#include "protocol/limits.hpp"
#include "transport/client_hello.hpp"
#include "transport/coroutine.hpp"

namespace bellwether::transport {
namespace {

constexpr int handshake_steps_at_once = 4;  // a third of a millisecond each
constexpr int slow_steps_at_once = 1;  // with an RSA key of the operator's, which takes a millisecond or more
constexpr std::size_t places_of_members_max = 1024;
constexpr int looks_in_vain_max = 4;  // a wait may end early, and always does so behind the end of the stream
constexpr std::size_t blanks_before_speech_max = 64 * bellwether::limits::kib;

const StepName handshake_step("TLS handshake");

// From now on a wait for input ends when so many bytes are there, or the end (socket(7), SO_RCVLOWAT).
void wake_at(Stream::Socket& socket, std::size_t bytes) {
  const int value = static_cast<int>(bytes);
  static_cast<void>(::setsockopt(socket.native_handle(), SOL_SOCKET, SO_RCVLOWAT, &value, sizeof value));
}

// The last word of a handshake and a login have no answer. A client that waits for their acknowledgement before it sends more (Nagle's
// algorithm) would lose 40 ms each time, for which the kernel holds that back otherwise (tcp(7), TCP_QUICKACK).
void acknowledge_at_once(Stream::Socket& socket) {
  const int on = 1;
  static_cast<void>(::setsockopt(socket.native_handle(), IPPROTO_TCP, TCP_QUICKACK, &on, sizeof on));
}

std::optional<Login> login_in(std::string_view line) {
  auto decoded = decode(line, {});
  if (!decoded) return std::nullopt;
  auto* login = std::get_if<Login>(&decoded->packet);
  return login == nullptr ? std::nullopt : std::optional(std::move(*login));
}

}  // namespace

// A handshake fails if the secure heap is full.
static_assert(access::secure_pieces_max >= 3 * ConnectionLimits{}.connections_max);

Doorkeeper::Doorkeeper(std::shared_ptr<const access::Keyring> keyring, std::vector<std::string> names,
                       const ConnectionLimits& limits)
    : keyring_(keyring),
      limits_(limits),
      certificates_(std::move(keyring), std::move(names)),
      turns_(handshake_steps_at_once) {}

void Doorkeeper::show_certificate(std::shared_ptr<const access::GivenCertificate> given) {
  const bool is_slow = EVP_PKEY_get_base_id(&given->key()) == EVP_PKEY_RSA;
  turns_.allow(is_slow ? slow_steps_at_once : handshake_steps_at_once);
  certificates_.show_also(std::move(given));
}

asio::awaitable<std::string> Doorkeeper::client_hello(Stream::Socket& socket) {
  std::string start;
  std::error_code error;
  socket.non_blocking(true, error);
  for (int in_vain = 0; in_vain < looks_in_vain_max && !error;) {
    const auto needed = bytes_to_client_hello(start);
    if (!needed) break;
    if (*needed <= start.size()) {
      wake_at(socket, 1);
      co_return start;
    }
    std::string().swap(start);  // an assignment would keep the buffer
    wake_at(socket, *needed);
    std::tie(error) = co_await socket.async_wait(Stream::Socket::wait_read, as_result);
    if (error) break;
    start.resize(*needed);
    start.resize(socket.receive(asio::buffer(start), Stream::Socket::message_peek, error));
    if (start.size() < *needed) ++in_vain;
  }
  co_return std::string();
}

asio::awaitable<Doorkeeper::Verdict> Doorkeeper::let_in(Stream& stream, KeepsSilent keeps_silent) {
  const bool is_safe = co_await shake_hands(stream);
  if (!is_safe) co_return Gone{};
  acknowledge_at_once(stream.socket());
  co_return co_await hear(stream, std::move(keeps_silent));
}

// ---- the handshake

asio::awaitable<bool> Doorkeeper::shake_hands(Stream& stream) {
  const Deadline deadline(stream, limits_.handshake_within);
  const std::string hello = co_await client_hello(stream.socket());
  if (hello.empty()) co_return false;
  const bool is_of_member = this->is_of_member(stream.socket());
  Turns::Turn turn(stream.get_executor(), turns_);
  Reservation place;
  while (stream.is_open()) {
    // A handshake that has begun goes first, so that few are under way even when thousands come at once.
    const bool may_go_on = is_of_member || stream.tls() != nullptr ? turn.take_first() : turn.take();
    if (!may_go_on) co_await turn.wait();
    if (!stream.is_open()) break;
    handshake_step.begin();
    if (stream.tls() == nullptr) {
      place = begin(stream, is_of_member);
      stream.use(certificates_.accept(stream.socket()));
    }
    const TlsSession::Step step = stream.tls()->shake_hands();
    if (step.error) break;
    if (step.wait == TlsSession::Wait::nothing) co_return true;
    const std::error_code error = co_await stream.wait(step.wait);
    if (error) break;
  }
  co_return false;
}

// The oldest handshake gives way, so that those who never finish theirs keep nobody out.
Reservation Doorkeeper::begin(Stream& stream, bool is_of_member) {
  if (unfinished_.size() >= limits_.handshakes_max) {
    const auto oldest = std::ranges::find_if(unfinished_, [](const Unfinished& handshake) {
      return !handshake.is_of_member && handshake.stream->is_open();
    });
    std::error_code ignored;
    if (oldest != unfinished_.end()) oldest->stream->close(ignored);
  }
  const auto place = unfinished_.insert(unfinished_.end(), Unfinished{&stream, is_of_member});
  return {nullptr, [this, place](void*) { unfinished_.erase(place); }};
}

bool Doorkeeper::is_of_member(Stream::Socket& socket) const {
  std::error_code unknown;
  return members_are_at_.contains(socket.remote_endpoint(unknown).address());
}

// ---- the login

asio::awaitable<Doorkeeper::Verdict> Doorkeeper::hear(Stream& stream, KeepsSilent keeps_silent) {
  Visitor visitor;
  visitor.standing.kind = Standing::Kind::stranger;
  const Deadline deadline(stream.get_executor(), limits_.first_byte_within, [&] {
    const auto standing = visitor.standing.is_known() ? visitor.standing : standing_by_certificate(stream);
    const bool may_append = standing && standing->may(access::Right::append);
    std::error_code ignored;
    if (!stream.seen().empty() || !keeps_silent(may_append)) stream.close(ignored);
  });
  for (std::size_t blanks = 0; blanks < blanks_before_speech_max;) {
    const FirstByte first = recognise(stream.seen());
    stream.drop_seen(first.skipped);
    blanks += first.skipped;
    const auto line_end = stream.seen().find('\n');
    const bool may_be_login = first.speech == Speech::packets && !visitor.standing.is_known() &&
                              std::min(line_end, stream.seen().size()) < limits::login_line_bytes_max;
    if (!first.speech || (may_be_login && line_end == std::string_view::npos)) {
      const std::error_code error = co_await stream.look_ahead();
      if (!stream.is_open()) co_return Gone{};  // it had to give way meanwhile
      if (!error) continue;
      if (!first.speech) break;
    }
    visitor.speech = *first.speech;
    const bool is_whole = line_end != std::string_view::npos;
    const auto login = may_be_login && is_whole ? login_in(stream.seen().substr(0, line_end)) : std::nullopt;
    if (!login) {
      // The secret may have been dropped, the name revoked, or the grant have ended, while the visitor kept silent.
      const auto& [secret, grant] = std::tie(visitor.standing.secret, visitor.standing.grant);
      const bool has_lapsed = (secret && !keyring_->still_accepts(*secret, grant ? grant->name() : "")) ||
                              (grant && grant->has_ended(wall_clock_ms()));
      if (has_lapsed && visitor.speech != Speech::syslog) co_return Gone{};
      // A sender of syslog goes on as an unauthenticated one, so that its refusal is counted and logged.
      if (has_lapsed) visitor.standing = Standing{Standing::Kind::stranger};
      // Kafka's clients authenticate by SASL or by a certificate, so a login by packet does not count for them.
      if (visitor.speech == Speech::kafka) visitor.standing = Standing{Standing::Kind::stranger};
      const bool takes_certificate = visitor.speech == Speech::syslog || visitor.speech == Speech::http2 ||
                                     visitor.speech == Speech::kafka;
      if (takes_certificate && !visitor.standing.is_known())
        visitor.standing = standing_by_certificate(stream).value_or(std::move(visitor.standing));
      co_return visitor;
    }
    Verdict verdict;
    if (login->token.empty()) {
      verdict = judge_proof(*login, stream);
    } else {
      verdict = co_await judge_token(login->token, stream);
    }
    if (!std::holds_alternative<Visitor>(verdict)) co_return verdict;
    visitor = std::get<Visitor>(std::move(verdict));
    stream.tls()->trust();
    stream.drop_seen(line_end + 1);
  }
  co_return Gone{};
}

// A certificate counts for syslog, gRPC and Kafka, and not for HTTP, where browsers send theirs unasked (SC6).
std::optional<Standing> Doorkeeper::standing_by_certificate(Stream& stream) const {
  X509* certificate = stream.tls()->certificate_of_client();
  const auto bearer = certificate == nullptr ? std::nullopt : access::bearer_of(*keyring_, *certificate);
  if (!bearer || keyring_->refuses_as_expired(bearer->grant, wall_clock_ms())) return std::nullopt;
  stream.tls()->trust();
  return Standing::of(bearer->grant);
}

// Our programs give up after a refusal, so a deferred login just loses its connection (LI7).
asio::awaitable<Doorkeeper::Verdict> Doorkeeper::judge_token(std::string token, Stream& stream) {
  struct Wait {
    Wakeup wakeup;
    std::optional<access::Authenticated> result = {};
  };
  const auto wait = std::make_shared<Wait>(Wait{Wakeup(stream.get_executor())});
  access::authenticate(keyring_, token, [weak = std::weak_ptr(wait)](access::Authenticated result) {
    const auto waiting = weak.lock();
    if (!waiting) return;
    waiting->result = std::move(result);
    waiting->wakeup.notify();
  });
  while (!wait->result) co_await wait->wakeup.wait();
  const access::Authenticated& grant = *wait->result;
  if (!stream.is_open() || (!grant && access::is_deferred(grant.error()))) co_return Gone{};
  if (grant) co_return Visitor{Standing::of(**grant)};
  ErrorAnswer answer = refusal(ErrorCode::refused, grant.error().what);
  answer.expired = grant.error().code == std::errc::timed_out;
  answer.hint = access::is_jwt(token) ? "docs/logins.md explains each check"
                : answer.expired      ? "make a new one with bellwetherctl token"
                                      : "make one with bellwetherctl token";
  co_return Refused{std::move(answer), access::what_client_lacks(token, grant.error())};
}

Doorkeeper::Verdict Doorkeeper::judge_proof(const Login& login, Stream& stream) {
  TlsSession& session = *stream.tls();
  const access::LinkName link{login.cluster, number(login.from), number(login.to)};
  const access::Keys* keys = keyring_->find(session.authority);
  const bool is_proved = session.speaks_to_bellwether() && keys != nullptr &&
                         access::is_proof(*keys, link, session.exported(), login.proof);
  if (!is_proved)
    return Refused{refusal(ErrorCode::refused, "the proof of the secret is not valid on this connection",
                           "start the node with the same --secret")};
  Standing standing;
  standing.kind = Standing::Kind::member;
  standing.link = link;
  standing.secret = session.authority;
  std::error_code unknown;
  const auto address = stream.socket().remote_endpoint(unknown).address();
  if (members_are_at_.size() < places_of_members_max) members_are_at_.insert(address);
  return Visitor{std::move(standing)};
}

}  // namespace bellwether::transport

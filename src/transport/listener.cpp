#include "transport/listener.hpp"

#include <algorithm>
#include <array>
#include <asio/buffer.hpp>
#include <asio/ip/tcp.hpp>
#include <asio/post.hpp>
#include <asio/steady_timer.hpp>
#include <functional>
#include <map>
#include <utility>

#include "protocol/limits.hpp"
#include "transport/acceptor.hpp"
#include "transport/address.hpp"
#include "transport/close_on_exec.hpp"
#include "transport/connection_table.hpp"
#include "transport/connection_users.hpp"
#include "transport/coroutine.hpp"
#include "transport/doorkeeper.hpp"
#include "transport/first_byte.hpp"
#include "transport/refusal.hpp"
#include "transport/reset_on_close.hpp"
#include "transport/socket_options.hpp"

namespace bellwether::transport {
namespace {

using asio::ip::tcp;

constexpr std::chrono::milliseconds accept_again_after{
    100};  // out of file descriptors: some may be free by then
// Beyond the limit; further ones are just closed. Each holds a descriptor for up to linger_within.
std::size_t refused_at_once_max(const ConnectionLimits& limits) {
  return std::clamp<std::size_t>(limits.connections_max / 4, 8, 256);
}
constexpr std::size_t white_space_bytes_max = 64 * limits::kib;
constexpr std::chrono::milliseconds first_words_within{500};  // beyond the limit; a member speaks at once
constexpr std::size_t sockets_at_once_max = 64;
// Linux's default backlog has 4,096 connections.
constexpr int accept_rounds_max = 64;
// The end of a TLS handshake and the first record need a few turns of the event loop.
constexpr int greeting_rounds = 16;
constexpr std::string_view first_words_of_member = R"({"type":"hello")";

// A socket whose language is not known yet.
struct Newcomer {
  explicit Newcomer(tcp::socket accepted) : stream(std::move(accepted)), address(peer_address(stream)) {}
  Stream stream;
  asio::ip::address address;
  ConnectionTable::Added place;
  std::uint64_t accepted_at = 0;
  bool is_silent = false;
};

std::string user_of(const Newcomer& newcomer, const Standing& standing, Speech speech) {
  if (standing.kind == Standing::Kind::member) return {};
  return standing.grant ? standing.grant->name() : describe_client(newcomer.address, speech, {});
}

// What has arrived first, without taking it; empty if nothing does for a while.
asio::awaitable<std::string> first_words(tcp::socket& socket) {
  const Deadline deadline(socket.get_executor(), first_words_within, [&socket] {
    std::error_code ignored;
    socket.cancel(ignored);
  });
  std::string words(64, '\0');
  const auto buffer = asio::buffer(words);
  const auto [error, size] = co_await socket.async_receive(buffer, tcp::socket::message_peek, as_result);
  words.resize(size);
  co_return words;
}

// Reads on until the first words are clear. The session gets them all the same.
asio::awaitable<Speech> hear_on(Stream& stream) {
  for (std::error_code error; !error;) {
    error = co_await stream.look_ahead();
    if (const auto speech = recognise(stream.seen()).speech) co_return *speech;
  }
  co_return stream.seen().starts_with('P') ? Speech::http : Speech::unknown;
}

}  // namespace

struct Listener::Impl : std::enable_shared_from_this<Impl> {
  Impl(tcp::acceptor acceptor, PacketHandler& handler, const ConnectionLimits& limits)
      : acceptor_(std::move(acceptor)),
        dns_acceptor_(acceptor_.get_executor()),
        pause_timer_(acceptor_.get_executor()),
        handler_(handler),
        limits_(limits),
        memory_(std::make_shared<MemoryBudget>(limits)),
        table_(std::make_shared<ConnectionTable>(acceptor_.get_executor(), limits)) {}

  asio::awaitable<void> accept_loop() { return accept_at(acceptor_, &Impl::admit); }
  asio::awaitable<void> dns_accept_loop() { return accept_at(dns_acceptor_, &Impl::admit_dns); }
  asio::awaitable<void> accept_at(tcp::acceptor& acceptor, void (Impl::*take)(tcp::socket));
  bool accept_waiting();
  void admit_dns(tcp::socket socket);
  void admit(tcp::socket socket);
  void welcome(const std::shared_ptr<Newcomer>& newcomer);
  void turn_away(tcp::socket socket);
  asio::awaitable<void> greet(std::shared_ptr<Newcomer> newcomer);
  asio::awaitable<void> greet_by_tls(std::shared_ptr<Newcomer> newcomer);
  asio::awaitable<void> serve(std::shared_ptr<Newcomer> newcomer, Standing standing, Speech speech);
  void serve_syslog(Newcomer& newcomer, Standing standing);
  bool keeps_silent(Newcomer& newcomer, bool may_append);
  asio::awaitable<void> greet_beyond_limit(std::shared_ptr<Newcomer> newcomer);
  asio::awaitable<void> refuse_as_busy(std::shared_ptr<Newcomer> newcomer, Speech speech, std::string words);
  asio::awaitable<void> give_moment_to_member(std::shared_ptr<Connection> connection);
  std::shared_ptr<Connection> become_connection(Newcomer& newcomer, Standing standing);
  void become_session(Newcomer& newcomer, Standing standing, SessionMaker& maker, Speech speech);
  // A node that has just started does not know yet which names were revoked (SC17).
  bool may_be_revoked(const Standing& standing) const {
    return standing.grant && standing.secret && !door_.keyring->knows_revoked();
  }

  void count_refusal(const Newcomer& newcomer, Speech speech, ErrorCode reason, const std::string& why);
  void note_refused(const std::string& client, const access::MissingCredential& lacks);
  std::optional<Standing> standing_of_syslog(tcp::socket& socket) const;  // none: it needs a login
  void close();
  void say_goodbye_to_clients();
  asio::awaitable<void> close_clients();

  tcp::acceptor acceptor_;
  tcp::acceptor dns_acceptor_;
  asio::steady_timer pause_timer_;
  PacketHandler& handler_;
  const ConnectionLimits limits_;
  const std::shared_ptr<MemoryBudget> memory_;
  const std::shared_ptr<ConnectionTable> table_;
  std::shared_ptr<SessionMaker> http_;
  std::shared_ptr<SessionMaker> http2_;
  std::shared_ptr<SyslogReceiver> syslog_;
  std::shared_ptr<SessionMaker> kafka_;
  std::shared_ptr<SessionMaker> dns_;
  std::unique_ptr<Doorkeeper> doorkeeper_;  // null: this node was started without a secret
  Door door_;
  // These syslog sessions are not started, and so leave their bytes unread, until the revocations are known.
  std::map<ConnectionTable::Number, std::shared_ptr<Session>> awaiting_revocations_;
  std::uint64_t accepted_ = 0;
  std::size_t being_greeted_ = 0;
  std::size_t being_refused_ = 0;
  bool has_said_goodbye_ = false;
};

asio::awaitable<void> Listener::Impl::accept_at(tcp::acceptor& acceptor, void (Impl::*take)(tcp::socket)) {
  while (acceptor.is_open()) {
    tcp::socket socket(acceptor.get_executor());
    const auto [error] = co_await acceptor.async_accept(socket, as_result);
    // A connection that was accepted just before the stop may hold syslog, which its sender will not repeat.
    if (error && !acceptor.is_open()) break;
    if (!error) {
      ++accepted_;
      set_close_on_exec(socket);
      (this->*take)(std::move(socket));
      continue;
    }
    // Setting the timer again would wake the other acceptor, and the two would spin.
    if (pause_timer_.expiry() <= Clock::now()) pause_timer_.expires_after(accept_again_after);
    co_await pause_timer_.async_wait(as_result);
  }
}

// Returns true if more connections may wait.
bool Listener::Impl::accept_waiting() {
  std::error_code error;
  acceptor_.non_blocking(true, error);
  for (std::size_t count = 0; !error && count < sockets_at_once_max; ++count) {
    tcp::socket socket(acceptor_.get_executor());
    acceptor_.accept(socket, error);
    if (error) break;
    ++accepted_;
    set_close_on_exec(socket);
    admit(std::move(socket));
  }
  return !error;
}

// A secured node learns only by the login whose connection this is, so it takes some beyond its limit.
void Listener::Impl::admit(tcp::socket socket) {
  if (!doorkeeper_) {
    if (table_->is_full() && !table_->evict_silent()) return turn_away(std::move(socket));
  } else if (table_->size() >= limits_.connections_max && !table_->may_exceed()) {
    table_->make_room();
  }
  welcome(std::make_shared<Newcomer>(std::move(socket)));
}

void Listener::Impl::welcome(const std::shared_ptr<Newcomer>& newcomer) {
  if (kafka_) newcomer->accepted_at = kafka_->now();
  auto close_it = [weak = std::weak_ptr<Newcomer>(newcomer)] {
    const auto still_there = weak.lock();
    if (!still_there) return;
    if (still_there->is_silent) reset_on_close(still_there->stream.socket());
    std::error_code ignored;
    still_there->stream.close(ignored);
  };
  newcomer->place =
      table_->add({std::move(close_it)}, {Standing::Kind::stranger}, user_of(*newcomer, {}, Speech::unknown));
  auto run = [self = shared_from_this(), newcomer] { return self->greet(newcomer); };
  ++being_greeted_;
  auto ended = [self = shared_from_this(), newcomer](const std::exception_ptr& exception) {
    if (exception) report_exception(exception, "greeting a connection");
    --self->being_greeted_;
  };
  start_coroutine(acceptor_.get_executor(), std::move(run), std::move(ended));
}

void Listener::Impl::admit_dns(tcp::socket socket) {
  Newcomer newcomer(std::move(socket));
  if (table_->size() >= limits_.connections_max && !table_->make_room() &&
      !table_->claim_place(user_of(newcomer, {}, Speech::dns), false))
    return handler_.on_refused(ErrorCode::busy);
  become_session(newcomer, {Standing::Kind::stranger}, *dns_, Speech::dns);
}

// Most programs that send syslog cannot send a token.
std::optional<Standing> Listener::Impl::standing_of_syslog(tcp::socket& socket) const {
  std::error_code unknown;
  const auto address = socket.remote_endpoint(unknown).address();
  const bool is_let_in = std::ranges::any_of(
      door_.syslog_from, [&](const Network& network) { return !unknown && network.has(address); });
  if (!is_let_in) return std::nullopt;
  Standing standing;
  standing.kind = Standing::Kind::program;
  standing.grant = access::Grant::read(access::as_name(address.to_string()) + " append").value();
  return standing;
}

// A program may connect at its start and log its first record days later. It would not notice that the connection was
// closed, and lose that record. So a connection that may send syslog stays until its place is needed or its machine dies.
bool Listener::Impl::keeps_silent(Newcomer& newcomer, bool may_append) {
  tcp::socket& socket = newcomer.stream.socket();
  const bool may_send = !doorkeeper_ || door_.allows_plain || may_append || standing_of_syslog(socket);
  if (!syslog_ || !may_send) return false;
  set_stream_options(socket);
  newcomer.is_silent = true;
  table_->on_silent(newcomer.place.number);
  return true;
}

// Other clients learn the reason from a response, and a sender of syslog only from the node's log.
void Listener::Impl::count_refusal(const Newcomer& newcomer, Speech speech, ErrorCode reason,
                                   const std::string& why) {
  if (speech == Speech::syslog && syslog_) return syslog_->on_refused(newcomer.address, reason, why);
  handler_.on_refused(reason);
}

void Listener::Impl::note_refused(const std::string& client, const access::MissingCredential& lacks) {
  if (table_->principals().refuse(client, lacks, Clock::now()))
    handler_.on_locked_out(client + " without " + lacks.text());
}

// The largest user may reconnect without a pause, so some of the refusals are left to other addresses.
void Listener::Impl::turn_away(tcp::socket socket) {
  auto newcomer = std::make_shared<Newcomer>(std::move(socket));
  const std::size_t refused_max = refused_at_once_max(limits_);
  if (being_refused_ >= refused_max &&
      (being_refused_ >= refused_max + refused_max / 4 ||
       table_->largest_user().starts_with(newcomer->address.to_string() + ' ')))
    return handler_.on_refused(ErrorCode::busy);
  ++being_refused_;
  auto run = [self = shared_from_this(), newcomer] { return self->greet_beyond_limit(newcomer); };
  auto ended = [self = shared_from_this(), newcomer](const std::exception_ptr& exception) {
    if (exception) report_exception(exception, "turning a connection away");
    --self->being_refused_;
  };
  start_coroutine(acceptor_.get_executor(), std::move(run), std::move(ended));
}

// Looks at the first bytes without taking them, so that the connection gets its stream whole.
asio::awaitable<void> Listener::Impl::greet(std::shared_ptr<Newcomer> newcomer) {
  tcp::socket& socket = newcomer->stream.socket();
  std::optional<Speech> speech;
  {
    const Deadline deadline(socket.get_executor(), limits_.first_byte_within, [&] {
      std::error_code ignored;
      if (!newcomer->stream.seen().empty() || !keeps_silent(*newcomer, false))
        newcomer->stream.close(ignored);
    });
    std::array<char, 64> start;
    for (std::size_t skipped = 0; !speech && skipped <= white_space_bytes_max;) {
      const auto buffer = asio::buffer(start);
      const auto [error, size] = co_await socket.async_receive(buffer, tcp::socket::message_peek, as_result);
      if (error) co_return;
      const FirstByte first = recognise({start.data(), size});
      speech = first.speech;
      skipped += first.skipped;
      std::error_code ignored;
      if (first.skipped > 0) socket.receive(asio::buffer(start, first.skipped), 0, ignored);
      if (first.is_cut) speech = co_await hear_on(newcomer->stream);
    }
  }
  Standing standing;
  if (!doorkeeper_) co_return co_await serve(newcomer, std::move(standing), speech.value_or(Speech::unknown));
  if (speech == Speech::tls) co_return co_await greet_by_tls(newcomer);
  if (speech == Speech::syslog) standing = standing_of_syslog(socket).value_or(standing);
  if (standing.kind == Standing::Kind::program)
    co_return co_await serve(newcomer, std::move(standing), *speech);
  const std::string client =
      describe_client(newcomer->address, speech.value_or(Speech::unknown),
                      speech == Speech::kafka ? peek_kafka_client_id(newcomer->stream) : "");
  if (door_.allows_plain) {
    standing.plain_from = speech == Speech::kafka ? client : newcomer->address.to_string();
    co_return co_await serve(newcomer, std::move(standing), speech.value_or(Speech::unknown));
  }
  // HTTP has answers of its own: a few calls are open to everybody.
  standing.kind = Standing::Kind::plain;
  if (speech == Speech::http || speech == Speech::dns)
    co_return co_await serve(newcomer, std::move(standing), *speech);
  count_refusal(
      *newcomer, speech.value_or(Speech::unknown), ErrorCode::refused,
      "a secured node needs TLS and a client certificate, or the sender's network in --syslog-from");
  note_refused(client, access::MissingCredential::tls());
  if (speech == Speech::syslog) co_return;
  co_await refuse_plain(newcomer->stream, speech.value_or(Speech::unknown), limits_);
}

asio::awaitable<void> Listener::Impl::greet_by_tls(std::shared_ptr<Newcomer> newcomer) {
  Doorkeeper::KeepsSilent keeps = std::bind_front(&Impl::keeps_silent, this, std::ref(*newcomer));
  Doorkeeper::Verdict verdict = co_await doorkeeper_->let_in(newcomer->stream, std::move(keeps));
  if (auto* visitor = std::get_if<Doorkeeper::Visitor>(&verdict))
    co_return co_await serve(newcomer, std::move(visitor->standing), visitor->speech);
  auto* refused = std::get_if<Doorkeeper::Refused>(&verdict);
  if (refused == nullptr) co_return;
  handler_.on_refused(refused->answer.code);
  note_refused(describe_client(newcomer->address, Speech::packets, {}), refused->lacks);
  co_await refuse_by_packet(newcomer->stream, std::move(refused->answer), limits_);
}

asio::awaitable<void> Listener::Impl::serve(std::shared_ptr<Newcomer> newcomer, Standing standing,
                                            Speech speech) {
  if (doorkeeper_ && standing.is_known() && table_->is_full()) {
    std::string words(newcomer->stream.seen());
    const bool is_plain = standing.kind == Standing::Kind::anybody;
    if (is_plain && words.empty()) words = co_await first_words(newcomer->stream.socket());
    if (!table_->claim_place(user_of(*newcomer, standing, speech),
                             is_plain ? is_essential(words) : standing.may(access::Right::operate)))
      co_return co_await refuse_as_busy(newcomer, speech, std::move(words));
  }
  if (speech == Speech::http && http_)
    co_return become_session(*newcomer, std::move(standing), *http_, speech);
  if (speech == Speech::http2 && http2_)
    co_return become_session(*newcomer, std::move(standing), *http2_, speech);
  if (speech == Speech::dns && dns_)
    co_return become_session(*newcomer, {Standing::Kind::stranger}, *dns_, Speech::dns);
  // A client of Kafka with a certificate cannot be asked to wait for the revocations, but it connects again.
  if (speech == Speech::kafka && may_be_revoked(standing)) co_return handler_.on_refused(ErrorCode::refused);
  if (speech == Speech::kafka && kafka_)
    co_return become_session(*newcomer, std::move(standing), *kafka_, speech);
  if (speech == Speech::syslog && !standing.is_known())
    standing = standing_of_syslog(newcomer->stream.socket()).value_or(std::move(standing));
  if (!standing.is_known()) {  // HTTP, gRPC and Kafka bring their tokens later; others log in first
    count_refusal(*newcomer, speech, ErrorCode::refused,
                  "its client certificate is missing, expired, revoked or of another cluster; bellwetherctl "
                  "certificate makes one");
    note_refused(describe_client(newcomer->address, speech, {}), access::MissingCredential{});
    if (speech != Speech::packets) co_return;
    ErrorAnswer why = needs_login();
    co_return co_await refuse_by_packet(newcomer->stream, std::move(why), limits_);
  }
  if (speech == Speech::packets) {
    become_connection(*newcomer, std::move(standing));
    co_return;
  }
  if (speech == Speech::syslog && syslog_) co_return serve_syslog(*newcomer, std::move(standing));
  handler_.on_refused(reason_to_refuse(speech));
  co_await refuse_speech(newcomer->stream, speech, limits_);
}

void Listener::Impl::serve_syslog(Newcomer& newcomer, Standing standing) {
  if (standing.may(access::Right::append))
    return become_session(newcomer, std::move(standing), *syslog_, Speech::syslog);
  syslog_->on_refused(
      newcomer.address, ErrorCode::refused,
      standing.grant->name() + " lacks the permission append; make a certificate that has it");
  syslog_->on_denied(newcomer.address, *standing.grant);
}

// A sender of syslog reads no response, and would go on writing records while the connection lingers.
asio::awaitable<void> Listener::Impl::refuse_as_busy(std::shared_ptr<Newcomer> newcomer, Speech speech,
                                                     std::string words) {
  count_refusal(*newcomer, speech, ErrorCode::busy, "this node has reached its connection limit");
  if (speech != Speech::syslog) co_await refuse_busy(newcomer->stream, std::move(words), limits_);
}

// Clients that take all places must not keep the members from each other. Who says hello has a moment to become one.
asio::awaitable<void> Listener::Impl::greet_beyond_limit(std::shared_ptr<Newcomer> newcomer) {
  std::string words = co_await first_words(newcomer->stream.socket());
  if (!words.starts_with(first_words_of_member)) {
    const auto speech = recognise(words).speech;
    if (speech && table_->claim_place(user_of(*newcomer, {}, *speech), is_essential(words)))
      co_return welcome(newcomer);
    co_return co_await refuse_as_busy(newcomer, speech.value_or(Speech::unknown), std::move(words));
  }
  auto connection = become_connection(*newcomer, Standing());
  co_await give_moment_to_member(std::move(connection));
}

asio::awaitable<void> Listener::Impl::give_moment_to_member(std::shared_ptr<Connection> connection) {
  asio::steady_timer moment(acceptor_.get_executor(), limits_.linger_within);
  co_await moment.async_wait(as_result);
  if (!connection->is_peer()) connection->close();
}

std::shared_ptr<Connection> Listener::Impl::become_connection(Newcomer& newcomer, Standing standing) {
  newcomer.place.reservation.reset();
  const auto connection = std::make_shared<Connection>(std::move(newcomer.stream), handler_, limits_, memory_,
                                                       std::move(standing));
  auto close_it = [weak = connection->weak_from_this()] {
    if (const auto still_there = weak.lock()) still_there->close();
  };
  const std::string user = user_of(newcomer, connection->standing(), Speech::packets);
  ConnectionTable::Place place{.close = std::move(close_it), .packets = connection};
  connection->place = table_->add(std::move(place), connection->standing(), user).reservation;
  connection->start();
  return connection;
}

void Listener::Impl::become_session(Newcomer& newcomer, Standing standing, SessionMaker& maker,
                                    Speech speech) {
  newcomer.place.reservation.reset();
  const auto session = maker.make(std::move(newcomer.stream), standing, memory_);
  const auto call = [weak = std::weak_ptr<Session>(session)](void (Session::*member)()) {
    if (const auto still_there = weak.lock()) (*still_there.*member)();
  };
  // A load balancer may ask for nothing but the node's health, so the first request shows whether somebody is a principal.
  if (&maker == http_.get()) standing.plain_from.clear();
  ConnectionTable::Added place = table_->add({.close = std::bind_front(call, &Session::close),
                                              .dismiss = std::bind_front(call, &Session::dismiss),
                                              .has_requests = speech != Speech::syslog},
                                             standing, user_of(newcomer, standing, speech));
  session->place = std::move(place.reservation);
  using Arrival = ConnectionTable::Arrival;
  const Arrival arrival = &maker == http2_.get() ? Arrival::beside : Arrival::instead;
  session->on_known = [weak = std::weak_ptr(table_), number = place.number,
                       arrival](RecentLogins::Principal principal) {
    if (const auto table = weak.lock()) table->on_principal(number, std::move(principal), arrival);
  };
  session->accepted_at = newcomer.accepted_at;
  session->on_locked_out = [weak = weak_from_this(), address = newcomer.address, speech](
                               const access::MissingCredential& lacks, std::string_view client_id) {
    if (const auto self = weak.lock()) self->note_refused(describe_client(address, speech, client_id), lacks);
  };
  if (speech != Speech::syslog || !may_be_revoked(standing)) return session->start();
  awaiting_revocations_.emplace(place.number, session);
  // The session leaves the list together with its place, in case it is closed first.
  auto leave = [weak = weak_from_this(), number = place.number, kept = std::move(session->place)](void*) {
    if (const auto self = weak.lock()) self->awaiting_revocations_.erase(number);
  };
  session->place = Reservation(nullptr, std::move(leave));
}

void Listener::Impl::close() {
  std::error_code ignored;
  acceptor_.close(ignored);
  dns_acceptor_.close(ignored);
  pause_timer_.cancel();
}

void Listener::Impl::say_goodbye_to_clients() {
  if (std::exchange(has_said_goodbye_, true)) return;
  for (const auto& maker : {http_, http2_, kafka_})
    if (maker) maker->stop();
}

asio::awaitable<void> Listener::Impl::close_clients() {
  asio::steady_timer moment(acceptor_.get_executor(), last_answers_within);
  co_await moment.async_wait(as_result);
  const std::vector<ConnectionTable::Close> clients = table_->clients_with_requests();
  for (std::size_t at = 0; at < clients.size(); ++at) {
    if (at % sockets_at_once_max == 0) co_await asio::post(acceptor_.get_executor(), asio::use_awaitable);
    clients[at]();
  }
}

Result<std::unique_ptr<Listener>> Listener::open(asio::io_context& io, const std::string& host,
                                                 std::uint16_t port, PacketHandler& handler,
                                                 ConnectionLimits limits) {
  auto acceptor = open_acceptor(io, host, port);
  if (!acceptor) return std::unexpected(acceptor.error());
  auto impl = std::make_shared<Impl>(*std::move(acceptor), handler, limits);
  return std::unique_ptr<Listener>(new Listener(std::move(impl)));
}

Listener::Listener(std::shared_ptr<Impl> impl) : impl_(std::move(impl)) {}
Listener::~Listener() { stop(); }

void Listener::speak_http(std::shared_ptr<SessionMaker> http) { impl_->http_ = std::move(http); }

void Listener::speak_http2(std::shared_ptr<SessionMaker> http2) { impl_->http2_ = std::move(http2); }

void Listener::speak_syslog(std::shared_ptr<SyslogReceiver> syslog) { impl_->syslog_ = std::move(syslog); }

void Listener::speak_kafka(std::shared_ptr<SessionMaker> kafka) { impl_->kafka_ = std::move(kafka); }

void Listener::speak_dns(std::shared_ptr<SessionMaker> dns) { impl_->dns_ = std::move(dns); }

std::error_code Listener::open_dns_port(std::uint16_t port) {
  return bind_and_listen(impl_->dns_acceptor_, {address(), port});
}

void Listener::close_to_strangers(Door door) {
  impl_->doorkeeper_ = std::make_unique<Doorkeeper>(door.keyring, std::move(door.names), impl_->limits_);
  impl_->doorkeeper_->tell_missing_names(
      [&handler = impl_->handler_](const std::string& name) { handler.on_missing_name(name); });
  impl_->door_ = std::move(door);
  impl_->table_->require_logins();
}

void Listener::show_certificate(std::shared_ptr<const access::GivenCertificate> certificate) {
  impl_->doorkeeper_->show_certificate(std::move(certificate));
}

const RecentLogins& Listener::principals() const { return impl_->table_->principals(); }

void Listener::close_to_former(const access::Keyring& keyring) {
  impl_->table_->close_former(keyring);
  if (!keyring.knows_revoked()) return;
  for (const auto& [number, session] : std::exchange(impl_->awaiting_revocations_, {})) session->start();
}

void Listener::start() {
  spawn(impl_->acceptor_.get_executor(), impl_, &Impl::accept_loop, "accepting connections");
  if (impl_->dns_acceptor_.is_open())
    spawn(impl_->acceptor_.get_executor(), impl_, &Impl::dns_accept_loop, "accepting DNS connections");
}

void Listener::stop() { impl_->close(); }

// A sender that notices the end of its silent connection keeps its first record for another member.
void Listener::say_goodbye() {
  impl_->say_goodbye_to_clients();
  impl_->table_->close_silent();
  if (impl_->syslog_) impl_->syslog_->stop();
}

void Listener::close_connections() { impl_->table_->close_all(); }

// Each turn of the event loop looks at all sockets, so this takes microseconds unless there is work to do.
asio::awaitable<void> Listener::greet_waiting() {
  const auto executor = impl_->acceptor_.get_executor();
  for (int round = 0; round < accept_rounds_max && impl_->accept_waiting(); ++round)
    co_await asio::post(executor, asio::use_awaitable);
  // The first turn delivers a connection that the accept loop has already taken.
  for (int round = 0; round == 0 || (round < greeting_rounds && impl_->being_greeted_ > 0); ++round)
    co_await asio::post(executor, asio::use_awaitable);
}

void Listener::stop_after_waiting() {
  impl_->accept_waiting();
  stop();
}

void Listener::dismiss_clients() {
  impl_->say_goodbye_to_clients();
  spawn(impl_->acceptor_.get_executor(), impl_, &Impl::close_clients, "closing the clients' connections");
}

asio::ip::address Listener::address() const {
  std::error_code ignored;
  return impl_->acceptor_.local_endpoint(ignored).address();
}

std::uint16_t Listener::port() const {
  std::error_code ignored;
  return impl_->acceptor_.local_endpoint(ignored).port();
}

std::size_t Listener::connections() const { return impl_->table_->size(); }
Listener::Use Listener::use() const {
  return {impl_->limits_.connections_max, impl_->table_->largest_user(), impl_->table_->evicted(),
          impl_->table_->last_evicted()};
}

std::uint64_t Listener::accepted() const { return impl_->accepted_; }
std::size_t Listener::clients_bytes() const { return impl_->memory_->held_bytes(); }

}  // namespace bellwether::transport

#include "transport/listener.hpp"

#include <algorithm>
#include <array>
#include <asio/buffer.hpp>
#include <asio/ip/tcp.hpp>
#include <asio/post.hpp>
#include <asio/steady_timer.hpp>
#include <functional>
#include <map>
#include <set>
#include <utility>

#include "base/wall_clock.hpp"
#include "protocol/limits.hpp"
#include "transport/acceptor.hpp"
#include "transport/address.hpp"
#include "transport/close_on_exec.hpp"
#include "transport/connection_users.hpp"
#include "transport/coroutine.hpp"
#include "transport/doorkeeper.hpp"
#include "transport/first_byte.hpp"
#include "transport/refusal.hpp"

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
constexpr std::size_t principals_of_one_connection_max = 64;  // by HTTP/2; beyond that it is closed
constexpr std::chrono::years watched_ahead_max{100};          // a timer cannot wait for much longer
constexpr std::string_view first_words_of_member = R"({"type":"hello")";

// A socket whose language is not known yet.
struct Newcomer {
  explicit Newcomer(tcp::socket accepted) : stream(std::move(accepted)), address(peer_address(stream)) {}
  Stream stream;
  asio::ip::address address;
  Reservation place;
  std::uint64_t accepted_at = 0;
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
        memory_(std::make_shared<MemoryBudget>(limits)) {}

  asio::awaitable<void> accept_loop() { return accept_at(acceptor_, &Impl::admit); }
  asio::awaitable<void> dns_accept_loop() { return accept_at(dns_acceptor_, &Impl::admit_dns); }
  asio::awaitable<void> accept_at(tcp::acceptor& acceptor, void (Impl::*take)(tcp::socket));
  void admit_dns(tcp::socket socket);
  void admit(tcp::socket socket);
  void welcome(const std::shared_ptr<Newcomer>& newcomer);
  void turn_away(tcp::socket socket);
  asio::awaitable<void> greet(std::shared_ptr<Newcomer> newcomer);
  asio::awaitable<void> greet_by_tls(std::shared_ptr<Newcomer> newcomer);
  asio::awaitable<void> serve(std::shared_ptr<Newcomer> newcomer, Standing standing, Speech speech);
  asio::awaitable<void> greet_beyond_limit(std::shared_ptr<Newcomer> newcomer);
  asio::awaitable<void> give_moment_to_member(std::shared_ptr<Connection> connection);
  std::shared_ptr<Connection> become_connection(Newcomer& newcomer, Standing standing);
  void become_session(Newcomer& newcomer, Standing standing, SessionMaker& maker, Speech speech);

  struct Place {
    std::function<void()> close;         // whatever takes it
    std::optional<access::Mark> secret;  // of a member; clients are principals
    std::unique_ptr<Deadline> end;       // of a token; null: it has none
    std::set<RecentLogins::Principal> principals;
    std::weak_ptr<Connection> packets = {};
    std::function<void()> dismiss = {};
  };
  Reservation take_place(std::function<void()> close_it, const Standing& standing, const std::string& user);
  bool make_room();
  bool claim_place(const std::string& user, bool is_privileged);
  bool is_full() const { return users_.size() >= limits_.connections_max; }
  void note_refused(const std::string& client, const access::MissingCredential& lacks);
  enum class Arrival { instead, beside };  // of the principal who was there before
  void note(Place& place, RecentLogins::Principal principal, Arrival arrival);
  void forget_principals(Place& place);
  std::optional<Standing> standing_of_syslog(tcp::socket& socket) const;  // none: it needs a login
  void close();
  void close_connections();

  tcp::acceptor acceptor_;
  tcp::acceptor dns_acceptor_;
  asio::steady_timer pause_timer_;
  PacketHandler& handler_;
  const ConnectionLimits limits_;
  const std::shared_ptr<MemoryBudget> memory_;
  std::shared_ptr<SessionMaker> http_;
  std::shared_ptr<SessionMaker> http2_;
  std::shared_ptr<SessionMaker> syslog_;
  std::shared_ptr<SessionMaker> kafka_;
  std::shared_ptr<SessionMaker> dns_;
  std::unique_ptr<Doorkeeper> doorkeeper_;  // null: this node was started without a secret
  Door door_;
  RecentLogins principals_;
  std::map<std::uint64_t, Place> places_;
  std::set<std::uint64_t> strangers_;  // of the places at a closed node: where nobody has logged in yet
  std::set<std::uint64_t> senders_;    // of syslog, who are let in without a login
  std::uint64_t next_place_ = 0;
  std::uint64_t accepted_ = 0;
  std::size_t being_refused_ = 0;
  // The table has all connections but those that still have to authenticate.
  ConnectionUsers users_;
  std::uint64_t evicted_ = 0;
  std::string last_evicted_;
};

asio::awaitable<void> Listener::Impl::accept_at(tcp::acceptor& acceptor, void (Impl::*take)(tcp::socket)) {
  while (acceptor.is_open()) {
    tcp::socket socket(acceptor.get_executor());
    const auto [error] = co_await acceptor.async_accept(socket, as_result);
    if (!acceptor.is_open()) break;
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

// A secured node learns only by the login whose connection this is, so it takes some beyond its limit.
void Listener::Impl::admit(tcp::socket socket) {
  if (!doorkeeper_ && is_full()) return turn_away(std::move(socket));
  const bool may_exceed = is_full() && senders_.empty() && strangers_.size() < limits_.strangers_beyond_max;
  if (places_.size() >= limits_.connections_max && !may_exceed) make_room();
  welcome(std::make_shared<Newcomer>(std::move(socket)));
}

void Listener::Impl::welcome(const std::shared_ptr<Newcomer>& newcomer) {
  if (kafka_) newcomer->accepted_at = kafka_->now();
  auto close_it = [weak = std::weak_ptr<Newcomer>(newcomer)] {
    std::error_code ignored;
    if (const auto still_there = weak.lock()) still_there->stream.close(ignored);
  };
  newcomer->place =
      take_place(std::move(close_it), {Standing::Kind::stranger}, user_of(*newcomer, {}, Speech::unknown));
  auto run = [self = shared_from_this(), newcomer] { return self->greet(newcomer); };
  auto ended = [newcomer](const std::exception_ptr& exception) {
    if (exception) report_exception(exception, "greeting a connection");
  };
  start_coroutine(acceptor_.get_executor(), std::move(run), std::move(ended));
}

void Listener::Impl::admit_dns(tcp::socket socket) {
  Newcomer newcomer(std::move(socket));
  if (places_.size() >= limits_.connections_max && !make_room() &&
      !claim_place(user_of(newcomer, {}, Speech::dns), false))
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

// A connection over HTTP may bring another token with each request. By HTTP/2 the calls of several principals are under way at once.
void Listener::Impl::note(Place& place, RecentLogins::Principal principal, Arrival arrival) {
  if (place.principals.contains(principal)) return;
  principals_.came(principal, Clock::now());
  if (arrival == Arrival::instead) forget_principals(place);
  place.principals.insert(std::move(principal));
}

void Listener::Impl::note_refused(const std::string& client, const access::MissingCredential& lacks) {
  if (principals_.refuse(client, lacks, Clock::now()))
    handler_.on_locked_out(client + " without " + lacks.text());
}

void Listener::Impl::forget_principals(Place& place) {
  for (const RecentLogins::Principal& principal : place.principals) principals_.went(principal, Clock::now());
  place.principals.clear();
}

// Strangers must not keep out those who log in: the one that came first gives way.
bool Listener::Impl::make_room() {
  std::set<std::uint64_t>& giving_way = strangers_.empty() ? senders_ : strangers_;
  if (giving_way.empty()) return false;
  const auto place = places_.find(*giving_way.begin());
  giving_way.erase(giving_way.begin());
  const auto close_it = place->second.close;  // closing may give the place back
  close_it();
  return true;
}

// At the limit the largest user loses a connection. Returns false if the newcomer's user has about as many.
bool Listener::Impl::claim_place(const std::string& user, bool is_privileged) {
  while (is_full()) {
    const ConnectionUsers::Largest largest = users_.largest();
    if (largest.count <= (is_privileged ? 0 : users_.count_of(user) + 1)) return is_privileged;
    const Place& place = places_.at(largest.newest);
    if (const auto packets = place.packets.lock(); packets && packets->is_peer()) {
      users_.assign(largest.newest, {});
      continue;
    }
    ++evicted_;
    last_evicted_ = largest.name;
    users_.remove(largest.newest);
    asio::post(acceptor_.get_executor(), place.close);
  }
  return true;
}

// The largest user may reconnect without a pause, so some of the refusals are left to other addresses.
void Listener::Impl::turn_away(tcp::socket socket) {
  auto newcomer = std::make_shared<Newcomer>(std::move(socket));
  const std::size_t refused_max = refused_at_once_max(limits_);
  if (being_refused_ >= refused_max &&
      (being_refused_ >= refused_max + refused_max / 4 ||
       users_.largest().name.starts_with(newcomer->address.to_string() + ' ')))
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
    const Deadline deadline(newcomer->stream, limits_.first_byte_within);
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
  handler_.on_refused(ErrorCode::refused);
  note_refused(client, access::MissingCredential::tls());
  if (speech == Speech::syslog) co_return;
  co_await refuse_plain(newcomer->stream, speech.value_or(Speech::unknown), limits_);
}

asio::awaitable<void> Listener::Impl::greet_by_tls(std::shared_ptr<Newcomer> newcomer) {
  Doorkeeper::Verdict verdict = co_await doorkeeper_->let_in(newcomer->stream);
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
  if (doorkeeper_ && standing.is_known() && is_full()) {
    std::string words(newcomer->stream.seen());
    const bool is_plain = standing.kind == Standing::Kind::anybody;
    if (is_plain && words.empty()) words = co_await first_words(newcomer->stream.socket());
    if (!claim_place(user_of(*newcomer, standing, speech),
                     is_plain ? is_essential(words) : standing.may(access::Right::operate))) {
      handler_.on_refused(ErrorCode::busy);
      co_return co_await refuse_busy(newcomer->stream, std::move(words), limits_);
    }
  }
  if (speech == Speech::http && http_)
    co_return become_session(*newcomer, std::move(standing), *http_, speech);
  if (speech == Speech::http2 && http2_)
    co_return become_session(*newcomer, std::move(standing), *http2_, speech);
  if (speech == Speech::dns && dns_)
    co_return become_session(*newcomer, {Standing::Kind::stranger}, *dns_, Speech::dns);
  // A node that has just started does not know yet which names were revoked (SC17). A client of Kafka with a certificate, or a sender
  // of syslog, cannot be asked to wait for that. Its connection is closed, and it connects again.
  const bool may_be_revoked = standing.grant && standing.secret && !door_.keyring->knows_revoked();
  if (speech == Speech::kafka && may_be_revoked) co_return handler_.on_refused(ErrorCode::refused);
  if (speech == Speech::kafka && kafka_)
    co_return become_session(*newcomer, std::move(standing), *kafka_, speech);
  if (speech == Speech::syslog && !standing.is_known())
    standing = standing_of_syslog(newcomer->stream.socket()).value_or(std::move(standing));
  if (!standing.is_known()) {  // HTTP, gRPC and Kafka bring their tokens later; others log in first
    handler_.on_refused(ErrorCode::refused);
    note_refused(describe_client(newcomer->address, speech, {}), access::MissingCredential{});
    if (speech != Speech::packets) co_return;
    ErrorAnswer why = needs_login();
    co_return co_await refuse_by_packet(newcomer->stream, std::move(why), limits_);
  }
  if (speech == Speech::packets) {
    become_connection(*newcomer, std::move(standing));
    co_return;
  }
  const bool may_append = standing.may(access::Right::append) && !may_be_revoked;
  if (speech == Speech::syslog && syslog_ && may_append)
    co_return become_session(*newcomer, std::move(standing), *syslog_, speech);
  if (speech == Speech::syslog && !may_append) co_return handler_.on_refused(ErrorCode::refused);
  handler_.on_refused(reason_to_refuse(speech));
  co_await refuse_speech(newcomer->stream, speech, limits_);
}

// Clients that take all places must not keep the members from each other. Who says hello has a moment to become one.
asio::awaitable<void> Listener::Impl::greet_beyond_limit(std::shared_ptr<Newcomer> newcomer) {
  std::string words = co_await first_words(newcomer->stream.socket());
  if (!words.starts_with(first_words_of_member)) {
    const auto speech = recognise(words).speech;
    if (speech && claim_place(user_of(*newcomer, {}, *speech), is_essential(words)))
      co_return welcome(newcomer);
    handler_.on_refused(ErrorCode::busy);
    co_return co_await refuse_busy(newcomer->stream, std::move(words), limits_);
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
  newcomer.place.reset();
  const auto connection = std::make_shared<Connection>(std::move(newcomer.stream), handler_, limits_, memory_,
                                                       std::move(standing));
  auto close_it = [weak = connection->weak_from_this()] {
    if (const auto still_there = weak.lock()) still_there->close();
  };
  connection->place = take_place(std::move(close_it), connection->standing(),
                                 user_of(newcomer, connection->standing(), Speech::packets));
  places_.rbegin()->second.packets = connection;
  connection->start();
  return connection;
}

void Listener::Impl::become_session(Newcomer& newcomer, Standing standing, SessionMaker& maker,
                                    Speech speech) {
  newcomer.place.reset();
  const auto session = maker.make(std::move(newcomer.stream), standing, memory_);
  auto close_it = [weak = std::weak_ptr<Session>(session)] {
    if (const auto still_there = weak.lock()) still_there->close();
  };
  const std::uint64_t number = next_place_;
  // A load balancer may ask for nothing but the node's health, so the first request shows whether somebody is a principal.
  if (&maker == http_.get()) standing.plain_from.clear();
  session->place = take_place(std::move(close_it), standing, user_of(newcomer, standing, speech));
  places_.at(number).dismiss = [weak = std::weak_ptr<Session>(session)] {
    if (const auto still_there = weak.lock()) still_there->dismiss();
  };
  const Arrival arrival = &maker == http2_.get() ? Arrival::beside : Arrival::instead;
  session->on_known = [weak = weak_from_this(), number, arrival](RecentLogins::Principal principal) {
    const auto self = weak.lock();
    if (!self || !self->places_.contains(number)) return;
    Place& place = self->places_.at(number);
    if (self->strangers_.contains(number)) {
      if (!self->claim_place(principal.name, false))
        return asio::post(self->acceptor_.get_executor(), place.close);
      self->strangers_.erase(number);
      self->users_.assign(number, principal.name);
    }
    self->note(place, std::move(principal), arrival);
    if (place.principals.size() > principals_of_one_connection_max)
      asio::post(self->acceptor_.get_executor(), place.close);
  };
  session->accepted_at = newcomer.accepted_at;
  session->on_locked_out = [weak = weak_from_this(), address = newcomer.address, speech](
                               const access::MissingCredential& lacks, std::string_view client_id) {
    if (const auto self = weak.lock()) self->note_refused(describe_client(address, speech, client_id), lacks);
  };
  session->start();
}

// The place is given back when the last owner of what is returned lets it go.
Reservation Listener::Impl::take_place(std::function<void()> close_it, const Standing& standing,
                                       const std::string& user) {
  const std::uint64_t number = next_place_++;
  std::unique_ptr<Deadline> end;
  if (const auto ends_ms = standing.ends_ms()) {
    const std::uint64_t now_ms = wall_clock_ms();
    const std::uint64_t left_ms = *ends_ms > now_ms ? *ends_ms - now_ms : 0;
    const auto left =
        std::min<std::chrono::milliseconds>(std::chrono::milliseconds(left_ms), watched_ahead_max);
    end = std::make_unique<Deadline>(acceptor_.get_executor(), left, close_it);
  }
  const auto members_secret = standing.grant ? std::nullopt : standing.secret;
  Place& place =
      places_.emplace(number, Place{std::move(close_it), members_secret, std::move(end), {}}).first->second;
  if (!standing.plain_from.empty()) note(place, {{}, standing.plain_from, {}}, Arrival::instead);
  if (standing.grant && standing.secret)
    note(place, RecentLogins::Principal::of(*standing.grant), Arrival::instead);
  if (doorkeeper_ && !standing.is_known()) {
    strangers_.insert(number);
  } else {
    users_.assign(number, user);
  }
  if (standing.grant && !standing.secret) senders_.insert(number);
  auto give_back = [weak = weak_from_this(), number](void*) {
    const auto self = weak.lock();
    if (!self) return;
    const auto place_given_back = self->places_.find(number);
    self->forget_principals(place_given_back->second);
    self->places_.erase(place_given_back);
    self->strangers_.erase(number);
    self->senders_.erase(number);
    self->users_.remove(number);
  };
  return Reservation(nullptr, std::move(give_back));
}

void Listener::Impl::close() {
  std::error_code ignored;
  acceptor_.close(ignored);
  dns_acceptor_.close(ignored);
  pause_timer_.cancel();
}

void Listener::Impl::close_connections() {
  std::vector<std::function<void()>> all;  // closing gives the place back
  for (const auto& [number, place] : places_) all.push_back(place.close);
  for (const auto& close_it : all) close_it();
}

Result<std::unique_ptr<Listener>> Listener::open(asio::io_context& io, const std::string& host,
                                                 std::uint16_t port, PacketHandler& handler,
                                                 ConnectionLimits limits) {
  auto acceptor = open_acceptor(io, host, port);
  if (!acceptor) return tl::unexpected(acceptor.error());
  auto impl = std::make_shared<Impl>(*std::move(acceptor), handler, limits);
  return std::unique_ptr<Listener>(new Listener(std::move(impl)));
}

Listener::Listener(std::shared_ptr<Impl> impl) : impl_(std::move(impl)) {}
Listener::~Listener() { stop(); }

void Listener::speak_http(std::shared_ptr<SessionMaker> http) { impl_->http_ = std::move(http); }

void Listener::speak_http2(std::shared_ptr<SessionMaker> http2) { impl_->http2_ = std::move(http2); }

void Listener::speak_syslog(std::shared_ptr<SessionMaker> syslog) { impl_->syslog_ = std::move(syslog); }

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
}

void Listener::show_certificate(std::shared_ptr<const access::GivenCertificate> certificate) {
  impl_->doorkeeper_->show_certificate(std::move(certificate));
}

const RecentLogins& Listener::principals() const { return impl_->principals_; }

void Listener::close_to_former(const access::Keyring& keyring) {
  std::vector<std::function<void()>> all;  // closing gives the place back
  for (const auto& [number, place] : impl_->places_) {
    const auto is_out = [&keyring](const RecentLogins::Principal& principal) {
      return principal.secret && !keyring.still_accepts(*principal.secret, principal.name);
    };
    const bool is_former = place.secret && keyring.find(*place.secret) == nullptr;
    if (is_former || std::ranges::any_of(place.principals, is_out))
      all.push_back(place.dismiss ? place.dismiss : place.close);
  }
  for (const auto& close_it : all) close_it();
}

void Listener::start() {
  spawn(impl_->acceptor_.get_executor(), impl_, &Impl::accept_loop, "accepting connections");
  if (impl_->dns_acceptor_.is_open())
    spawn(impl_->acceptor_.get_executor(), impl_, &Impl::dns_accept_loop, "accepting DNS connections");
}

void Listener::stop() { impl_->close(); }
void Listener::say_goodbye() {
  for (const auto& maker : {impl_->http_, impl_->http2_, impl_->syslog_, impl_->kafka_})
    if (maker) maker->stop();
}
void Listener::close_connections() { impl_->close_connections(); }

asio::ip::address Listener::address() const {
  std::error_code ignored;
  return impl_->acceptor_.local_endpoint(ignored).address();
}

std::uint16_t Listener::port() const {
  std::error_code ignored;
  return impl_->acceptor_.local_endpoint(ignored).port();
}

std::size_t Listener::connections() const { return impl_->places_.size(); }
Listener::Use Listener::use() const {
  return {impl_->limits_.connections_max, impl_->users_.largest().name, impl_->evicted_,
          impl_->last_evicted_};
}

std::uint64_t Listener::accepted() const { return impl_->accepted_; }
std::size_t Listener::clients_bytes() const { return impl_->memory_->held_bytes(); }

}  // namespace bellwether::transport

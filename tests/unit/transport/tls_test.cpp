// A closed listener, and connections with TLS from this process and from strangers.
#include <openssl/pem.h>
#include <openssl/ssl.h>

#include <asio/co_spawn.hpp>
#include <csignal>
#include <future>

#include "access/authority.hpp"
#include "access/token.hpp"
#include "base/wall_clock.hpp"
#include "fixture.hpp"
#include "open_sessions.hpp"
#include "protocol/codec.hpp"
#include "transport/credentials.hpp"
#include "transport/log_in.hpp"

namespace bellwether::transport::tls_test {
namespace {

using access::Keyring;

std::shared_ptr<Keyring> new_keyring(const std::string& secret = line_of(access::new_secret())) {
  return std::make_shared<Keyring>(*Keyring::read(secret));
}

std::string token_for(const Keyring& keyring, const std::string& grant) {
  return *access::make_token(keyring.newest(), grant);
}

// The other end of a closed listener: a coroutine does what a test says.
class TlsTest : public TransportTest {
 protected:
  void SetUp() override {
    std::signal(SIGPIPE, SIG_IGN);  // OpenSSL writes by itself
    auto opened = Listener::open(io, "127.0.0.1", 0, handler, limits);
    ASSERT_TRUE(opened);
    listener = *std::move(opened);
    listener->close_to_strangers({.keyring = keyring, .names = {"localhost"}});
    listener->start();
  }
  void TearDown() override {
    Credentials::use(nullptr);
    TransportTest::TearDown();
  }

  tcp::socket dialled() {
    tcp::socket socket(io);
    socket.connect(tcp::endpoint(asio::ip::address_v4::loopback(), listener->port()));
    return socket;
  }

  // Logs in as this process, and says `text` behind the login. Returns why that failed, or an empty text.
  std::string log_in_and_say(Stream& stream, std::string text, access::LinkName link = {}) {
    std::optional<std::string> outcome;
    auto work = [&]() -> asio::awaitable<void> {
      access::LinkName name = link;
      Result<std::string> login = co_await log_in(stream, std::move(name));
      if (!login) {
        outcome = login.error().what;
        co_return;
      }
      std::string all = *login + text;
      co_await stream.write_all(std::move(all));
      outcome = "";
    };
    asio::co_spawn(io, work, [](const std::exception_ptr&) {});
    EXPECT_TRUE(run([&] { return outcome.has_value(); }));
    return outcome.value_or("no outcome");
  }

  std::string read_until_end(Stream& stream) {
    std::string text;
    bool has_ended = false;
    auto work = [&]() -> asio::awaitable<void> {
      std::string piece(65536, '\0');
      while (!has_ended) {
        const auto buffer = asio::buffer(piece);
        const auto [error, size] = co_await stream.async_read_some(buffer, as_result);
        text.append(piece, 0, size);
        has_ended = error.operator bool();
      }
    };
    asio::co_spawn(io, work, [](const std::exception_ptr&) {});
    EXPECT_TRUE(run([&] { return has_ended; }));
    return text;
  }

  const std::string secret = line_of(access::new_secret());
  std::shared_ptr<Keyring> keyring = new_keyring(secret);
};

constexpr std::string_view status = "{\"type\":\"status\"}\n";

TEST_F(TlsTest, AProgramWithATokenIsServed) {
  Credentials::use(*Credentials::of_token(token_for(*keyring, "billing all")));
  Stream stream(dialled());
  EXPECT_EQ(log_in_and_say(stream, std::string(status)), "");
  ASSERT_TRUE(run_until_received(1));
  EXPECT_EQ(handler.received[0].connection->standing().kind, Standing::Kind::program);
  EXPECT_EQ(handler.received[0].connection->standing().grant->name(), "billing");
}

TEST_F(TlsTest, AMemberIsKnownByItsLinkOnly) {
  Credentials::use(Credentials::of_member(keyring));
  const access::LinkName link{"5f0c", 3, 1};
  Stream stream(dialled());
  EXPECT_EQ(log_in_and_say(stream, std::string(status), link), "");
  ASSERT_TRUE(run_until_received(1));
  EXPECT_EQ(handler.received[0].connection->standing().kind, Standing::Kind::member);
  EXPECT_EQ(handler.received[0].connection->standing().link, link);
}

TEST_F(TlsTest, NothingSecretIsSentToANodeOfAnotherCluster) {
  Credentials::use(Credentials::of_member(new_keyring()));
  Stream stream(dialled());
  const std::string why = log_in_and_say(stream, std::string(status));
  EXPECT_NE(why.find("another cluster"), std::string::npos) << why;
  EXPECT_NE(why.find(access::to_string(keyring->newest().mark())), std::string::npos) << why;
  EXPECT_TRUE(handler.received.empty());
}

TEST_F(TlsTest, ATokenThatHasEndedIsRefused) {
  Credentials::use(*Credentials::of_token(token_for(*keyring, "billing all until=2020-01-31")));
  Stream stream(dialled());
  log_in_and_say(stream, std::string(status));
  EXPECT_NE(read_until_end(stream).find("the token of billing has expired"), std::string::npos);
  EXPECT_TRUE(handler.received.empty());
}

// A login ends with its secret, also if no request has followed it yet.
TEST_F(TlsTest, WhoKeptSilentBehindItsLoginWhileTheSecretWasDroppedIsNotServed) {
  Credentials::use(*Credentials::of_token(token_for(*keyring, "billing all")));
  Stream stream(dialled());
  EXPECT_EQ(log_in_and_say(stream, ""), "");
  run_until(
      io, [] { return false; }, milliseconds(50));  // the login is judged
  keyring->replace(std::move(*new_keyring()));
  listener->close_to_former(*keyring);
  auto work = [&]() -> asio::awaitable<void> {
    std::string text(status);
    co_await stream.write_all(std::move(text));
  };
  asio::co_spawn(io, work, [](const std::exception_ptr&) {});
  EXPECT_EQ(read_until_end(stream), "");
  EXPECT_TRUE(handler.received.empty());
}

// Connections repeat a cancelled operation, and tell it from one of a closed socket by that.
TEST_F(TlsTest, AClosedStreamSaysWhatAClosedSocketSays) {
  Credentials::use(*Credentials::of_token(token_for(*keyring, "billing all")));
  Stream stream(dialled());
  EXPECT_EQ(log_in_and_say(stream, ""), "");
  std::error_code ignored;
  stream.close(ignored);
  std::vector<std::error_code> said;
  auto work = [&]() -> asio::awaitable<void> {
    std::string piece(10, 'x');
    const auto buffer = asio::buffer(piece);
    const auto [read, none] = co_await stream.async_read_some(buffer, as_result);
    said.push_back(read);
    const asio::const_buffer text(piece.data(), piece.size());
    const auto [written, nothing] = co_await stream.async_write_some(text, as_result);
    said.push_back(written);
  };
  asio::co_spawn(io, work, [](const std::exception_ptr&) {});
  ASSERT_TRUE(run([&] { return said.size() == 2; }));
  EXPECT_EQ(said, std::vector<std::error_code>(2, asio::error::bad_descriptor));
}

// The node once crashed.
TEST_F(TlsTest, ASecretThatIsDroppedDuringAHandshakeOpensNothing) {
  const auto own = new_keyring(secret);
  Credentials::use(Credentials::of_member(own));
  Stream stream(dialled());
  std::optional<Result<std::string>> login;
  auto work = [&]() -> asio::awaitable<void> {
    Result<std::string> outcome = co_await log_in(stream);
    login = std::move(outcome);
  };
  asio::co_spawn(io, work, [](const std::exception_ptr&) {});
  ASSERT_TRUE(run([&] { return stream.tls() != nullptr; }));  // the ClientHello is sent
  own->replace(std::move(*new_keyring()));
  Credentials::use(Credentials::of_member(own));
  ASSERT_TRUE(run([&] { return login.has_value(); }));
  EXPECT_FALSE(*login);
}

TEST_F(TlsTest, APacketWithoutALoginIsRefused) {
  Credentials::use(*Credentials::of_token(token_for(*keyring, "billing all")));
  Stream stream(dialled());
  auto work = [&]() -> asio::awaitable<void> {
    Result<std::string> unused = co_await log_in(stream);
    std::string text(status);
    if (unused) co_await stream.write_all(std::move(text));
  };
  asio::co_spawn(io, work, [](const std::exception_ptr&) {});
  EXPECT_NE(read_until_end(stream).find("\"code\":\"refused\""), std::string::npos);
  EXPECT_TRUE(handler.received.empty());
}

TEST_F(TlsTest, AProofFromAnotherConnectionIsRefused) {
  Credentials::use(Credentials::of_member(keyring));
  Stream first(dialled());
  std::string recorded;
  auto record = [&]() -> asio::awaitable<void> {
    Result<std::string> login = co_await log_in(first);
    recorded = login.value_or("?");
  };
  asio::co_spawn(io, record, [](const std::exception_ptr&) {});
  ASSERT_TRUE(run([&] { return !recorded.empty(); }));
  Stream second(dialled());
  auto repeat = [&]() -> asio::awaitable<void> {
    Result<std::string> unused = co_await log_in(second);
    std::string text = recorded + std::string(status);
    if (unused) co_await second.write_all(std::move(text));
  };
  asio::co_spawn(io, repeat, [](const std::exception_ptr&) {});
  EXPECT_NE(read_until_end(second).find("proof of the secret is not valid"), std::string::npos);
  EXPECT_TRUE(handler.received.empty());
}

TEST_F(TlsTest, AConnectionWithoutTlsIsToldWhatItNeeds) {
  RawClient client = connect();
  client.send(status);
  EXPECT_TRUE(client.wait_for("requires TLS"));
  EXPECT_TRUE(client.wait_for_end());
  EXPECT_TRUE(handler.received.empty());
}

TEST_F(TlsTest, Http2WithoutTlsIsToldWhatItNeedsInItsOwnWay) {
  RawClient client = connect();
  client.send("PRI * HTTP/2.0\r\n\r\n");
  EXPECT_TRUE(client.wait_for("requires TLS"));
  EXPECT_TRUE(client.wait_for_end());
  EXPECT_EQ(client.text.substr(9 + 9 + 7, 1), "\xc");  // INADEQUATE_SECURITY
  EXPECT_EQ(handler.refused, std::vector<ErrorCode>{ErrorCode::refused});
}

// Returns what the node chooses of the protocols that a client offers, each behind its length.
std::string protocol_for(const std::string& offered, tcp::socket& socket) {
  std::unique_ptr<SSL_CTX, access::Freed<SSL_CTX_free>> context(SSL_CTX_new(TLS_client_method()));
  std::unique_ptr<SSL, access::Freed<SSL_free>> client(SSL_new(context.get()));
  SSL_set_fd(client.get(), socket.native_handle());
  SSL_set_alpn_protos(client.get(), reinterpret_cast<const unsigned char*>(offered.data()),
                      static_cast<unsigned>(offered.size()));
  if (SSL_connect(client.get()) != 1) return "no handshake";
  const unsigned char* name = nullptr;
  unsigned size = 0;
  SSL_get0_alpn_selected(client.get(), &name, &size);
  return {reinterpret_cast<const char*>(name), size};
}

// curl and browsers offer both, and clients of gRPC only h2.
TEST_F(TlsTest, Http2IsChosenByThoseWhoOfferNoHttp1) {
  for (const auto& [offered, chosen] :
       {std::pair("\x2h2", "h2"), std::pair("\x2h2\x8http/1.1", "http/1.1"), std::pair("\x3xyz", "")}) {
    tcp::socket socket = dialled();
    auto outcome = std::async(std::launch::async, protocol_for, offered, std::ref(socket));
    EXPECT_TRUE(
        run_until(io, [&] { return outcome.wait_for(milliseconds(0)) == std::future_status::ready; }));
    EXPECT_EQ(outcome.get(), chosen);
  }
}

// Returns the host if the certificate that a client is shown names it.
std::string host_in_certificate_for(const std::string& host, tcp::socket& socket) {
  std::unique_ptr<SSL_CTX, access::Freed<SSL_CTX_free>> context(SSL_CTX_new(TLS_client_method()));
  std::unique_ptr<SSL, access::Freed<SSL_free>> client(SSL_new(context.get()));
  SSL_set_fd(client.get(), socket.native_handle());
  SSL_set_tlsext_host_name(client.get(), host.c_str());
  if (SSL_connect(client.get()) != 1) return "no handshake";
  const access::Certificate shown(SSL_get1_peer_certificate(client.get()));
  return X509_check_host(shown.get(), host.c_str(), 0, 0, nullptr) == 1 ? host : "another";
}

TEST_F(TlsTest, ACertificateFromElsewhereIsShownForItsNameAlone) {
  const access::PrivateKey key = access::new_node_key();
  const access::Keys company(access::new_secret());
  std::string pem = access::pem_of(
      access::certificate_of_node(*key, {"bell.example"}, company.node_authority(), wall_clock_ms()));
  const std::unique_ptr<BIO, access::Freed<BIO_free_all>> memory(BIO_new(BIO_s_mem()));
  PEM_write_bio_PrivateKey(memory.get(), key.get(), nullptr, nullptr, 0, nullptr, nullptr);
  char* text = nullptr;
  const auto size = BIO_get_mem_data(memory.get(), &text);
  EXPECT_FALSE(access::GivenCertificate::read(pem));
  pem.append(text, static_cast<std::size_t>(size));
  auto given = access::GivenCertificate::read(pem);
  ASSERT_TRUE(given) << given.error().what;
  listener->show_certificate(std::make_shared<const access::GivenCertificate>(*std::move(given)));
  for (const auto& [host, seen] :
       {std::pair("bell.example", "bell.example"), std::pair("localhost", "localhost"),
        std::pair("wolf.example", "another")}) {
    tcp::socket socket = dialled();
    auto outcome = std::async(std::launch::async, host_in_certificate_for, host, std::ref(socket));
    EXPECT_TRUE(
        run_until(io, [&] { return outcome.wait_for(milliseconds(0)) == std::future_status::ready; }));
    EXPECT_EQ(outcome.get(), seen) << host;
  }
  EXPECT_EQ(handler.missing_names, std::vector<std::string>{"wolf.example"});
}

// Echoes are compared whole, with sizes around those of TLS's records and of the joined pieces.
TEST_F(TlsTest, BytesArriveAsTheyWereSentWhateverTheirPieces) {
  Credentials::use(*Credentials::of_token(token_for(*keyring, "billing all")));
  std::string bodies;
  handler.react = [&](const Received& received) {
    const auto* append = std::get_if<AppendRequest>(&received.packet);
    if (append != nullptr) bodies += append->messages.text();
  };
  Stream stream(dialled());
  std::string sent;
  std::string text;
  for (const std::size_t size : {0, 1, 100, 16'379, 16'384, 16'385, 70'000, 3'000'000}) {
    std::string message(4 + size, static_cast<char>('a' + size % 26));
    for (int byte = 0; byte < 4; ++byte)
      message[static_cast<std::size_t>(byte)] = static_cast<char>(size >> (8 * byte));
    text += "{\"type\":\"append\",\"count\":1,\"bytes\":" + std::to_string(message.size()) + "}\n" + message;
    sent += message;
  }
  EXPECT_EQ(log_in_and_say(stream, text), "");
  ASSERT_TRUE(run([&] { return bodies.size() >= sent.size(); }));
  EXPECT_TRUE(bodies == sent);
}

TEST_F(TlsTest, ManySmallAnswersComeBackWholeAndInOrder) {
  Credentials::use(*Credentials::of_token(token_for(*keyring, "billing all")));
  constexpr int requests = 5'000;
  handler.react = [&](const Received& received) {
    received.connection->answer(received.slot, Registered{ProducerId{received.slot + 1}});
    if (received.slot + 1 == requests) received.connection->close_after_output();
  };
  std::string questions;
  std::string answers;
  for (int i = 1; i <= requests; ++i) {
    questions += "{\"type\":\"register\"}\n";
    answers += "{\"type\":\"registered\",\"producer\":" + std::to_string(i) + "}\n";
  }
  Stream stream(dialled());
  EXPECT_EQ(log_in_and_say(stream, questions), "");
  EXPECT_EQ(read_until_end(stream), answers);
}

// ---- strangers

constexpr std::string_view nine_bytes("\x16\x03\x01\x40\x00\x01\x00\x3f\xfc", 9);  // they announce 16 KiB

class SlowStrangers : public TlsTest {
 protected:
  SlowStrangers() {
    limits.handshake_within = milliseconds(2000);
    limits.handshakes_max = 4;
  }
};

TEST_F(SlowStrangers, WhoNeverSendTheirHelloAreClosed) {
  RawClient five = connect();
  RawClient nine = connect();
  five.send(nine_bytes.substr(0, 5));
  nine.send(nine_bytes);
  EXPECT_TRUE(five.wait_for_end());
  EXPECT_TRUE(nine.wait_for_end());
  EXPECT_TRUE(run([&] { return listener->connections() == 0; }));
}

// A ClientHello as OpenSSL sends it, from a client that then goes silent.
std::string recorded_hello() {
  const std::unique_ptr<SSL_CTX, access::Freed<SSL_CTX_free>> context(SSL_CTX_new(TLS_client_method()));
  const std::unique_ptr<SSL, access::Freed<SSL_free>> ssl(SSL_new(context.get()));
  BIO* output = BIO_new(BIO_s_mem());
  SSL_set_bio(ssl.get(), BIO_new(BIO_s_mem()), output);
  SSL_set_connect_state(ssl.get());
  SSL_do_handshake(ssl.get());
  char* text = nullptr;
  const auto size = BIO_get_mem_data(output, &text);
  return {text, static_cast<std::size_t>(size)};
}

TEST_F(SlowStrangers, WhoStopHalfwayKeepNobodyOut) {
  std::vector<std::unique_ptr<RawClient>> strangers;
  const std::string hello = recorded_hello();
  for (int i = 0; i < 12; ++i) {
    strangers.push_back(std::make_unique<RawClient>(io, listener->port()));
    strangers.back()->send(hello);
  }
  Credentials::use(*Credentials::of_token(token_for(*keyring, "billing all")));
  Stream stream(dialled());
  EXPECT_EQ(log_in_and_say(stream, std::string(status)), "");
  EXPECT_TRUE(run_until_received(1));
  for (const auto& stranger : strangers) EXPECT_TRUE(stranger->wait_for_end());
}

class FullClosedListener : public TlsTest {
 protected:
  FullClosedListener() {
    limits.connections_max = 1;
    limits.linger_within = milliseconds(300);
  }
};

TEST_F(FullClosedListener, MakesRoomByTheStrangerWhoCameFirst) {
  RawClient idle = connect();
  ASSERT_TRUE(run([&] { return listener->connections() == 1; }));
  Credentials::use(*Credentials::of_token(token_for(*keyring, "billing all")));
  Stream program(dialled());
  EXPECT_EQ(log_in_and_say(program, std::string(status)), "");
  EXPECT_TRUE(run_until_received(1));
  EXPECT_TRUE(idle.wait_for_end());
}

TEST_F(FullClosedListener, MakesRoomByWhoeverSendsSyslogWithoutALogin) {
  const auto syslog = std::make_shared<OpenSessions>();
  listener->speak_syslog(syslog);
  listener->close_to_strangers(
      {.keyring = keyring, .names = {"localhost"}, .syslog_from = {*Network::read("127.0.0.0/8")}});
  RawClient sender = connect();
  sender.send("<13>x\n");
  ASSERT_TRUE(run([&] { return syslog->made == 1; }));
  Credentials::use(*Credentials::of_token(token_for(*keyring, "billing all")));
  Stream program(dialled());
  EXPECT_EQ(log_in_and_say(program, std::string(status)), "");
  EXPECT_TRUE(run_until_received(1));
  EXPECT_TRUE(sender.wait_for_end());
}

TEST_F(FullClosedListener, OfProgramsStillTakesAMember) {
  Credentials::use(*Credentials::of_token(token_for(*keyring, "billing append")));
  Stream first(dialled());
  EXPECT_EQ(log_in_and_say(first, std::string(status)), "");
  ASSERT_TRUE(run_until_received(1));
  Stream second(dialled());
  log_in_and_say(second, std::string(status));
  EXPECT_NE(read_until_end(second).find("\"code\":\"busy\""), std::string::npos);
  Credentials::use(Credentials::of_member(keyring));
  Stream member(dialled());
  EXPECT_EQ(log_in_and_say(member, std::string(status)), "");
  EXPECT_TRUE(run_until_received(2));
}

// By HTTP/2 the calls of several programs are under way at once; by HTTP/1.1 the next request ends the one before it.
TEST_F(TlsTest, AConnectionEndsWithEachProgramThatHasACallUnderWayThere) {
  for (const bool is_http2 : {true, false}) {
    keyring->revoke(std::make_shared<const access::RevokedNames>());
    const auto sessions = std::make_shared<OpenSessions>();
    is_http2 ? listener->speak_http2(sessions) : listener->speak_http(sessions);
    listener->close_to_strangers({.keyring = keyring, .names = {"localhost"}, .allows_plain = true});
    RawClient proxy = connect();
    proxy.send(is_http2 ? "PRI * HTTP/2.0\r\n" : "GET / HTTP/1.1\r\n");
    ASSERT_TRUE(run([&] { return sessions->made == 1; }));
    for (const char* name : {"alpha", "beta"}) sessions->last->on_known({keyring->newest().mark(), name, {}});
    const std::string alpha = access::to_string(keyring->newest().mark()) + " alpha";
    keyring->revoke(std::make_shared<const access::RevokedNames>(access::RevokedNames{alpha}));
    listener->close_to_former(*keyring);
    EXPECT_EQ(listener->connections(), is_http2 ? 0u : 1u);
    if (!is_http2) sessions->last->close();
  }
}

TEST_F(TlsTest, AWaitForInputCanBeCancelled) {
  Stream plain(dialled());
  std::optional<Stream::Input> input;
  auto wait = [&]() -> asio::awaitable<void> { input = co_await plain.wait_for_input(); };
  asio::co_spawn(io, wait, [](const std::exception_ptr&) {});
  io.restart();
  io.poll();
  std::error_code ignored;
  plain.cancel(ignored);
  ASSERT_TRUE(run([&] { return input.has_value(); }));
  EXPECT_EQ(*input, Stream::Input::cancelled);
}

}  // namespace
}  // namespace bellwether::transport::tls_test

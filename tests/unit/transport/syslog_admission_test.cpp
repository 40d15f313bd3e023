// How the listener treats senders of syslog, which never learn that their connection was closed.
#include <gmock/gmock.h>
#include <netinet/in.h>
#include <openssl/pem.h>
#include <sys/socket.h>

#include <csignal>
#include <optional>

#include "access/authority.hpp"
#include "access/client_certificate.hpp"
#include "fixture.hpp"
#include "open_sessions.hpp"
#include "transport/tls_settings.hpp"

namespace bellwether::transport::syslog_admission_test {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::StartsWith;

constexpr std::string_view record = "<13>hello\n";

class SyslogAdmission : public TransportTest {
 protected:
  void TearDown() override {
    listener->close_connections();
    TransportTest::TearDown();
  }

  void listen_open() {
    listen();
    listener->speak_syslog(syslog_);
  }
  void listen_secured(Door door = {}) {
    std::signal(SIGPIPE, SIG_IGN);
    listen_open();
    door.keyring = keyring_;
    door.names = {"localhost"};
    listener->close_to_strangers(std::move(door));
  }

  // The grant is that of the client's certificate. With an empty grant the client shows none.
  Stream connect_by_tls(const std::string& grant) {
    const TlsContext context = new_tls_context(TLS_client_method(), TLS1_3_VERSION);
    if (!grant.empty()) {
      const std::string pem = *access::make_client_certificate(keyring_->newest(), grant);
      const std::unique_ptr<BIO, access::Freed<BIO_free_all>> text(BIO_new_mem_buf(pem.c_str(), -1));
      const access::Certificate certificate(PEM_read_bio_X509(text.get(), nullptr, nullptr, nullptr));
      const access::PrivateKey key(PEM_read_bio_PrivateKey(text.get(), nullptr, nullptr, nullptr));
      SSL_CTX_use_certificate(context.get(), certificate.get());
      SSL_CTX_use_PrivateKey(context.get(), key.get());
    }
    Stream stream(io.get_executor());
    stream.socket().connect({asio::ip::address_v4::loopback(), listener->port()});
    stream.use(std::make_unique<TlsSession>(*context, stream.socket().native_handle()));
    stream.tls()->dials();
    EXPECT_TRUE(run([&] { return stream.tls()->shake_hands().wait == TlsSession::Wait::nothing; }));
    return stream;
  }

  static void send(Stream& stream) {
    std::error_code error;
    EXPECT_EQ(stream.write_some(asio::buffer(record), error), record.size());
  }

  // Returns true once the node's end of the connection has TCP's keepalive, which shows that the node has decided to keep it.
  bool is_kept(const tcp::socket& client) {
    constexpr int descriptors_max = 256;
    return run([&] {
      for (int descriptor = 0; descriptor < descriptors_max; ++descriptor) {
        tcp::endpoint peer;
        auto size = static_cast<socklen_t>(peer.capacity());
        if (::getpeername(descriptor, peer.data(), &size) != 0 || peer != client.local_endpoint()) continue;
        int is_on = 0;
        size = sizeof is_on;
        return ::getsockopt(descriptor, SOL_SOCKET, SO_KEEPALIVE, &is_on, &size) == 0 && is_on != 0;
      }
      return false;
    });
  }

  void expect_silent_sender_to_be_served() {
    RawClient sender = connect();
    ASSERT_TRUE(is_kept(sender.socket()));
    sender.send(record);
    EXPECT_TRUE(run([&] { return syslog_->made == 1; }));
  }

  void greet_waiting() {
    bool is_done = false;
    start_coroutine(io.get_executor(), listener->greet_waiting(), [&](const auto&) { is_done = true; });
    ASSERT_TRUE(run([&] { return is_done; }));
  }

  std::shared_ptr<OpenSessions> syslog_ = std::make_shared<OpenSessions>();
  std::shared_ptr<access::Keyring> keyring_ =
      std::make_shared<access::Keyring>(*access::Keyring::read(line_of(access::new_secret())));
};

// A program whose first error came 35 s after its start once lost that record and all later ones.
class SilentSender : public SyslogAdmission {
 protected:
  SilentSender() { limits.first_byte_within = milliseconds(100); }
};

TEST_F(SilentSender, StaysAtAnOpenNode) {
  listen_open();
  expect_silent_sender_to_be_served();
}

TEST_F(SilentSender, StaysAtASecuredNodeThatAllowsOpenConnections) {
  listen_secured({.keyring = {}, .names = {}, .allows_plain = true});
  expect_silent_sender_to_be_served();
}

TEST_F(SilentSender, StaysIfItsNetworkMaySendSyslog) {
  listen_secured({.keyring = {}, .names = {}, .syslog_from = {*Network::read("127.0.0.1")}});
  expect_silent_sender_to_be_served();
}

TEST_F(SilentSender, StaysWithACertificateThatMayAppend) {
  limits.first_byte_within = milliseconds(2000);
  listen_secured();
  Stream sender = connect_by_tls("web1 append");
  ASSERT_TRUE(is_kept(sender.socket()));
  send(sender);
  EXPECT_TRUE(run([&] { return syslog_->made == 1; }));
}

TEST_F(SilentSender, IsClosedAtASecuredNodeUnlessItMayAppend) {
  limits.first_byte_within = milliseconds(2000);
  listen_secured({.keyring = {}, .names = {}, .syslog_from = {*Network::read("10.0.0.0/8")}});
  const RawClient plain = connect();
  const Stream anonymous = connect_by_tls("");
  const Stream reader = connect_by_tls("web1 read");
  EXPECT_TRUE(run([&] { return listener->accepted() == 3 && listener->connections() == 0; }));
}

TEST_F(SilentSender, IsClosedIfItHasBegunAnotherProtocol) {
  listen_open();
  RawClient client = connect();
  client.send("PR");
  EXPECT_TRUE(client.wait_for_end());
}

TEST_F(SilentSender, GivesWayFirstAtTheConnectionLimit) {
  limits.connections_max = 3;
  listen_open();
  RawClient active = connect();
  active.send(record);
  RawClient older = connect();
  RawClient newer = connect();
  ASSERT_TRUE(is_kept(older.socket()) && is_kept(newer.socket()));
  RawClient next = connect();
  next.send(record);
  EXPECT_TRUE(older.wait_for_end());
  std::error_code next_write;
  older.socket().write_some(asio::buffer(record), next_write);
  EXPECT_TRUE(next_write);
  EXPECT_TRUE(run([&] { return syslog_->made == 2; }));
  EXPECT_TRUE(active.poll() && newer.poll());
  EXPECT_EQ(listener->use().evicted, 1U);
}

// A secured member that had not heard from a leader once closed each connection after its first records.
TEST_F(SyslogAdmission, ASenderWaitsUnreadAndIsJudgedWhenTheRevocationsAreKnown) {
  keyring_->await_revocations();
  listen_secured();
  Stream valid = connect_by_tls("web1 append");
  send(valid);
  ASSERT_TRUE(run([&] { return syslog_->made == 1; }));
  const auto of_valid = syslog_->last;
  Stream revoked = connect_by_tls("web2 append");
  send(revoked);
  ASSERT_TRUE(run([&] { return syslog_->made == 2; }));
  listener->close_to_former(*keyring_);
  EXPECT_TRUE(of_valid->is_open() && syslog_->last->is_open());
  EXPECT_FALSE(of_valid->is_running() || syslog_->last->is_running());

  const std::string name = access::to_string(keyring_->newest().mark()) + " web2";
  keyring_->revoke(std::make_shared<const access::RevokedNames>(access::RevokedNames{name}));
  listener->close_to_former(*keyring_);
  EXPECT_TRUE(of_valid->is_running());
  EXPECT_FALSE(syslog_->last->is_open() || syslog_->last->is_running());
}

TEST_F(SyslogAdmission, EachRefusalIsReportedAsSyslogWithItsReason) {
  listen_secured();
  RawClient plain = connect();
  plain.send(record);
  ASSERT_TRUE(plain.wait_for_end());
  for (const char* grant : {"", "web1 read"}) {
    Stream sender = connect_by_tls(grant);
    send(sender);
    ASSERT_TRUE(run([&] { return listener->connections() == 0; }));
  }
  EXPECT_THAT(syslog_->refusals, ElementsAre(HasSubstr("needs TLS"), HasSubstr("certificate is missing"),
                                             StartsWith("refused: web1 lacks the permission append")));
  EXPECT_THAT(handler.refused, ElementsAre());
}

TEST_F(SyslogAdmission, ASenderBeyondTheConnectionLimitIsReportedAsSyslog) {
  limits.connections_max = 1;
  listen_open();
  RawClient first = connect();
  first.send(record);
  ASSERT_TRUE(run([&] { return syslog_->made == 1; }));
  RawClient second = connect();
  second.send(record);
  ASSERT_TRUE(second.wait_for_end());
  EXPECT_THAT(syslog_->refusals, ElementsAre(StartsWith("busy: ")));
  EXPECT_THAT(handler.refused, ElementsAre());
}

TEST_F(SyslogAdmission, AStopServesTheSendersThatWaitInTheKernel) {
  constexpr int senders = 100;
  listen_open();
  for (int sender = 0; sender < senders; ++sender) asio::write(connect().socket(), asio::buffer(record));
  greet_waiting();
  EXPECT_EQ(syslog_->made, senders);
  asio::write(connect().socket(), asio::buffer(record));
  listener->stop_after_waiting();
  greet_waiting();
  EXPECT_EQ(syslog_->made, senders + 1);
}

TEST_F(SyslogAdmission, DismissingTheClientsLeavesMembersAndSendersConnected) {
  listen_open();
  listener->speak_http(std::make_shared<OpenSessions>());
  RawClient sender = connect();
  RawClient member = connect();
  RawClient native = connect();
  RawClient http = connect();
  sender.send(record);
  http.send("GET / HTTP/1.1\r\n");
  member.send("{\"type\":\"status\"}\n");
  ASSERT_TRUE(run_until_received(1));
  handler.received[0].connection->become_peer();
  native.send("{\"type\":\"status\"}\n");
  greet_waiting();
  listener->dismiss_clients();
  EXPECT_TRUE(http.wait_for_end() && native.wait_for_end());
  EXPECT_TRUE(sender.poll() && member.poll());
}

}  // namespace
}  // namespace bellwether::transport::syslog_admission_test

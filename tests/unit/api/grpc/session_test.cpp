// Sessions on a socket, as the listener makes them.
#include "api/grpc/session.hpp"

#include <gtest/gtest.h>

#include <asio/buffer.hpp>
#include <asio/io_context.hpp>
#include <asio/write.hpp>

#include "api/grpc/limits.hpp"
#include "api/grpc/server.hpp"
#include "fixture.hpp"

namespace bellwether::grpc::session_test {
namespace {

using namespace std::chrono_literals;
using asio::ip::tcp;

class Http2Session : public testing::Test {
 protected:
  struct Connection {
    explicit Connection(asio::io_context& io) : socket(io) {}
    TestClient client;
    tcp::socket socket;
    std::weak_ptr<void> place;
    std::shared_ptr<transport::Session> session;
    std::string unsent;
    bool is_eof = false;
  };

  std::unique_ptr<Connection> connect() {
    auto connection = std::make_unique<Connection>(io);
    tcp::acceptor acceptor(io, tcp::endpoint(asio::ip::address_v4::loopback(), 0));
    connection->socket.connect(acceptor.local_endpoint());
    if (!server_) {
      auto count = [this](std::string_view method, std::string_view code) {
        finished.push_back(std::string(method) + " " + std::string(code));
      };
      server_.emplace(service, limits, std::move(count));
      memory = std::make_shared<transport::MemoryBudget>(limits);
    }
    connection->session = server_->make(acceptor.accept(), {}, memory);
    connection->session->place = std::make_shared<int>(0);
    connection->place = connection->session->place;
    connection->session->start();
    connection->socket.non_blocking(true);
    return connection;
  }
  // The client says what it has to say, and reads what there is.
  void move(Connection& connection) {
    const std::string said = connection.client.output();
    std::error_code error;
    if (!said.empty()) asio::write(connection.socket, asio::buffer(said), error);
    std::array<char, 100'000> buffer;
    while (connection.client.takes_data) {
      const std::size_t size = connection.socket.read_some(asio::buffer(buffer), error);
      if (error == asio::error::eof) connection.is_eof = true;
      if (error) break;
      connection.client.receive({buffer.data(), size});
    }
  }
  bool run(Connection& connection, const std::function<bool()>& condition) {
    const auto end = std::chrono::steady_clock::now() + 20s;
    while (!condition()) {
      if (std::chrono::steady_clock::now() > end) return false;
      move(connection);
      io.restart();
      io.run_one_for(5ms);
    }
    return true;
  }
  // Keeps all sockets full, and then runs one of the node's handlers.
  void step_all(const std::vector<std::unique_ptr<Connection>>& connections) {
    for (const auto& connection : connections) {
      std::error_code error;
      connection->unsent += connection->client.output();
      connection->unsent.erase(0, connection->socket.write_some(asio::buffer(connection->unsent), error));
      move(*connection);
    }
    io.restart();
    io.run_one_for(5ms);
  }
  void TearDown() override {
    for (int i = 0; i < 100; ++i) {
      io.restart();
      io.run_one_for(1ms);
    }
    EXPECT_EQ(service->alive, 0);
  }

  transport::ConnectionLimits limits;
  std::shared_ptr<TestService> service = std::make_shared<TestService>();
  asio::io_context io{1};
  std::optional<Server> server_;
  std::shared_ptr<transport::MemoryBudget> memory;
  std::vector<std::string> finished;
};

TEST_F(Http2Session, AnswersManyCallsAndCountsThem) {
  const auto connection = connect();
  std::vector<std::int32_t> streams;
  for (int i = 0; i < 500; ++i)
    streams.push_back(connection->client.ask("/test/Echo", "hello" + std::to_string(i)));
  auto& answers = connection->client.answers;
  ASSERT_TRUE(run(*connection, [&] { return answers.size() == 500 && answers[streams.back()].is_over; }));
  for (int i = 0; i < 500; ++i) EXPECT_EQ(answers[streams[i]].body, message_of("hello" + std::to_string(i)));
  EXPECT_EQ(finished, std::vector<std::string>(500, "test/Echo OK"));
  connection->session->close();
  EXPECT_TRUE(connection->place.expired());
}

TEST_F(Http2Session, WhatAHandlerSaysLaterGoesOutByItself) {
  const auto connection = connect();
  const auto stream = connection->client.ask("/test/Hold", "");
  ASSERT_TRUE(run(*connection, [&] { return !service->held.empty(); }));
  service->held[0]->send("later");
  service->held[0]->finish({});
  ASSERT_TRUE(run(*connection, [&] { return connection->client.answers[stream].is_over; }));
  EXPECT_EQ(connection->client.answers[stream].body, message_of("later"));
  connection->session->close();
}

TEST_F(Http2Session, ALargeAnswerGoesOutAsTheClientTakesIt) {
  const auto connection = connect();
  const auto stream = connection->client.ask("/test/Hold", "");
  ASSERT_TRUE(run(*connection, [&] { return !service->held.empty(); }));
  const std::string large(3'000'000, 'l');
  service->held[0]->send(large);
  service->held[0]->finish({});
  ASSERT_TRUE(run(*connection, [&] { return connection->client.answers[stream].is_over; }));
  EXPECT_TRUE(connection->client.answers[stream].body == message_of(large));
  connection->session->close();
}

TEST_F(Http2Session, TheClientsEndCancelsItsCalls) {
  const auto connection = connect();
  connection->client.ask("/test/Hold", "");
  ASSERT_TRUE(run(*connection, [&] { return !service->held.empty(); }));
  connection->socket.close();
  ASSERT_TRUE(run(*connection, [&] { return connection->place.expired(); }));
  EXPECT_EQ(service->alive, 0);
}

TEST_F(Http2Session, ADeadlineIsKeptWithoutAnythingElseHappening) {
  const auto connection = connect();
  const auto stream = connection->client.ask("/test/Hold", "", {{"grpc-timeout", "50m"}});
  const auto began = std::chrono::steady_clock::now();
  ASSERT_TRUE(run(*connection, [&] { return connection->client.answers[stream].is_over; }));
  EXPECT_EQ(connection->client.answers[stream].headers["grpc-status"], "4");
  EXPECT_GE(std::chrono::steady_clock::now() - began, 50ms);
  connection->session->close();
}

TEST_F(Http2Session, APingIsAnsweredThoughTheCallGoesOnWaiting) {
  const auto connection = connect();
  connection->client.ask("/test/Hold", "");
  ASSERT_TRUE(run(*connection, [&] { return !service->held.empty(); }));
  connection->client.ping();
  ASSERT_TRUE(run(*connection, [&] { return connection->client.answered_pings == 1; }));
  connection->session->close();
}

TEST_F(Http2Session, AConnectionWithoutCallsIsSentAwayAndClosed) {
  limits.idle_within = 100ms;
  limits.linger_within = 50ms;
  const auto connection = connect();
  ASSERT_TRUE(run(*connection, [&] { return connection->place.expired(); }));
  ASSERT_TRUE(run(*connection, [&] { return connection->is_eof; }));
  EXPECT_TRUE(connection->client.was_sent_away);
  EXPECT_EQ(connection->client.goodbye, 0U);
}

TEST_F(Http2Session, AWaitingCallKeepsItsConnection) {
  limits.idle_within = 500ms;
  limits.packet_within = 400ms;
  const auto connection = connect();
  connection->client.ask("/test/Hold", "");
  const auto end = std::chrono::steady_clock::now() + 2s;
  ASSERT_TRUE(run(*connection, [&] { return std::chrono::steady_clock::now() > end; }));
  EXPECT_FALSE(connection->client.was_sent_away);
  EXPECT_EQ(service->alive, 1);
  connection->session->close();
}

TEST_F(Http2Session, WhenTheNodeStopsItSaysSo) {
  const auto connection = connect();
  const auto stream = connection->client.ask("/test/Hold", "");
  ASSERT_TRUE(run(*connection, [&] { return !service->held.empty(); }));
  server_->stop();
  ASSERT_TRUE(run(*connection, [&] { return connection->is_eof; }));
  EXPECT_EQ(connection->client.answers[stream].headers["grpc-status"], "14");
  EXPECT_TRUE(connection->client.was_sent_away);
  connection->session->close();
}

TEST_F(Http2Session, AClientThatTakesNothingIsClosed) {
  limits.write_within = 50ms;
  const auto connection = connect();
  connection->client.takes_data = false;
  const auto stream = connection->client.ask("/test/Hold", "");
  ASSERT_TRUE(run(*connection, [&] { return !service->held.empty(); }));
  // Pings are answered whatever the windows are, and fill the socket.
  const std::string ping = frame_of(NGHTTP2_PING, 0, 0, "12345678");
  std::string pings;
  for (int i = 0; i < 500; ++i) pings += ping;
  ASSERT_TRUE(run(*connection, [&] {
    std::error_code error;
    connection->socket.write_some(asio::buffer(pings), error);
    return connection->place.expired();
  }));
  EXPECT_FALSE(connection->client.answers[stream].is_over);
}

TEST_F(Http2Session, WhatItHoldsCountsAndTheStalestGivesWay) {
  limits.clients_bytes_max = 4'000'000;
  const auto first = connect();
  const auto second = connect();
  for (const auto& connection : {first.get(), second.get()}) {
    const std::size_t before = service->held.size();
    connection->client.takes_data = false;
    connection->client.ask("/test/Hold", "");
    ASSERT_TRUE(run(*connection, [&] { return service->held.size() > before; }));
    service->held.back()->send(std::string(2'500'000, 'x'));
    for (int i = 0; i < 10; ++i) {
      io.restart();
      io.run_one_for(1ms);
    }
  }
  EXPECT_TRUE(first->place.expired());
  EXPECT_FALSE(second->place.expired());
  EXPECT_LT(memory->held_bytes(), limits.clients_bytes_max);
  EXPECT_GT(memory->held_bytes(), 1'000'000U);
  second->session->close();
  EXPECT_EQ(memory->held_bytes(), 0U);
}

// On a busy machine all uploads became overdue, were read in turns, and exceeded the budget before any was complete.
TEST_F(Http2Session, OverdueUploadsAreCompletedWithinTheBudget) {
  constexpr std::size_t clients = 12, first_bytes = 100'000;
  constexpr std::int32_t stream = 1;
  limits.clients_bytes_max = 8'000'000;
  const std::string message = message_of(std::string(1'000'000, 'x'));
  std::vector<std::unique_ptr<Connection>> connections;
  while (connections.size() < clients) {
    connections.push_back(connect());
    connections.back()->client.call("/test/Sink", message.substr(0, first_bytes));
  }
  // Time itself is the condition: the admitted uploads double every 500 ms.
  const auto all_admitted = std::chrono::steady_clock::now() + 1700ms;
  while (std::chrono::steady_clock::now() < all_admitted) step_all(connections);
  for (const auto& connection : connections) {
    connection->client.send(stream, message.substr(first_bytes));
    connection->client.end(stream);
  }
  for (const auto& connection : connections) {
    const auto& response = connection->client.answers[stream];
    while (!response.is_over && !connection->place.expired() &&
           std::chrono::steady_clock::now() < all_admitted + 60s)
      step_all(connections);
    EXPECT_FALSE(connection->place.expired());
    connection->session->close();
  }
  EXPECT_EQ(finished, std::vector<std::string>(clients, "test/Sink OK"));
}

}  // namespace
}  // namespace bellwether::grpc::session_test

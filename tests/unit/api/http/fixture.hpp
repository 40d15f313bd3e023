// What the tests of sessions share: a node that answers what the test says, and a plain socket as the other end.
#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <asio/buffer.hpp>
#include <asio/io_context.hpp>
#include <asio/ip/tcp.hpp>
#include <asio/write.hpp>
#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "../../service/idle_service.hpp"
#include "api/http/server.hpp"
#include "api/native/calls.hpp"

namespace bellwether::http {

using asio::ip::tcp;
using std::chrono::milliseconds;

class FakeService : public service::IdleService {
 public:
  Packet status() override { return standing; }
  Packet members() override { return MembersAnswer{standing.members}; }
  std::vector<Sighting> elections() override { return sightings; }
  std::vector<Check> readiness() override { return checks; }
  bool is_known_as(std::string_view host) override { return host == "logs.example"; }
  std::string metrics() override { return "# a scrape\n"; }
  void on_refused(Speaker, ErrorCode reason) override { refused.push_back(reason); }
  void warn(const std::string& text) override { warnings.push_back(text); }
  Subscription when_member(std::function<void()> joined) override {
    if (is_member) return joined(), nullptr;
    on_joined = std::move(joined);
    return std::make_shared<int>(0);
  }
  service::LogService* logs() override { return has_logs ? &fake_logs : nullptr; }
  service::WorkService& workers() override { return work != nullptr ? *work : Service::workers(); }

  class FakeReading : public service::MessageStream {
   public:
    explicit FakeReading(FakeService& service) : service_(service) { ++service_.being_read; }
    ~FakeReading() override { --service_.being_read; }
    std::optional<Packet> take() override {
      if (service_.pieces.empty()) return std::nullopt;
      Packet piece = std::move(service_.pieces.front());
      service_.pieces.pop_front();
      return piece;
    }

   private:
    FakeService& service_;
  };

  struct FakeLogs : service::IdleLogs {
    explicit FakeLogs(FakeService& owner) : fake(owner) {}
    using IdleLogs::append;
    void append(AppendRequest request, OnAppended done) override {
      fake.appended.push_back(std::move(request));
      respond(service::from_packet(std::move(done)));
    }
    void register_producer(ClientName, OnRegistered done) override {
      respond(service::from_packet(std::move(done)));
    }
    void respond(OnAnswered done) {
      fake.on_answered = std::move(done);
      if (fake.answer) fake.on_answered(*fake.answer);
    }
    std::unique_ptr<service::MessageStream> begin_stream(const service::StreamRequest& request,
                                                         const service::GrantPtr&,
                                                         std::function<void()> on_more) override {
      fake.asked = std::get<TailRequest>(request);
      fake.more = std::move(on_more);
      return std::make_unique<FakeReading>(fake);
    }
    FakeService& fake;
  };

  FakeLogs fake_logs{*this};
  bool has_logs = true;
  service::WorkService* work = nullptr;
  bool is_member = true;
  std::function<void()> on_joined;
  StatusAnswer standing;
  std::vector<Sighting> sightings;
  std::vector<ErrorCode> refused;
  std::vector<std::string> warnings;
  std::vector<AppendRequest> appended;
  std::optional<Packet> answer;  // given at once
  OnAnswered on_answered;
  TailRequest asked;
  std::function<void()> more;
  std::deque<Packet> pieces;
  int being_read = 0;
  std::vector<Check> checks{{"leader", true, "no-leader", ""}};
};

class SessionTest : public testing::Test {
 protected:
  void connect() {
    tcp::acceptor acceptor(io, tcp::endpoint(asio::ip::address_v4::loopback(), 0));
    client.connect(acceptor.local_endpoint());
    client.non_blocking(true);
    memory = std::make_shared<transport::MemoryBudget>(limits);
    session = Server(native_routes(), service, limits, front_end, keyring)
                  .make(acceptor.accept(), standing, memory);
    session->place = place;
    place.reset();
    session->start();
  }
  void TearDown() override {
    service.on_joined = nullptr;
    service.on_answered = nullptr;
    session->close();
    EXPECT_TRUE(run([&] { return session.use_count() == 1; }));
  }

  void send(std::string_view text) { asio::write(client, asio::buffer(text)); }
  bool run(const std::function<bool()>& condition) {
    const auto end = std::chrono::steady_clock::now() + milliseconds(20'000);
    while (!condition()) {
      if (std::chrono::steady_clock::now() > end) return false;
      io.restart();
      io.run_one_for(milliseconds(10));
      poll();
    }
    return true;
  }
  void poll() {
    char piece[65536];
    std::error_code error;
    while (!error) {
      const std::size_t size = client.read_some(asio::buffer(piece), error);
      received.append(piece, size);
    }
    if (error != asio::error::would_block) has_ended = true;
  }
  std::size_t count(std::string_view part) const {
    std::size_t found = 0;
    for (auto at = received.find(part); at != std::string::npos; at = received.find(part, at + 1)) ++found;
    return found;
  }
  bool wait_for(std::string_view part, std::size_t times = 1) {
    return run([&] { return count(part) >= times; });
  }
  bool wait_for_end() {
    return run([&] { return has_ended; });
  }

  FakeService service;
  std::shared_ptr<FrontEnd> front_end;
  std::shared_ptr<const access::Keyring> keyring;
  transport::Standing standing;
  transport::ConnectionLimits limits;
  asio::io_context io{1};
  tcp::socket client{io};
  std::shared_ptr<transport::MemoryBudget> memory;
  std::shared_ptr<transport::Session> session;
  std::shared_ptr<void> place = std::make_shared<int>(0);
  std::string received;
  bool has_ended = false;
};

}  // namespace bellwether::http

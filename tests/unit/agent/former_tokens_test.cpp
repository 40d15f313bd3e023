// Default tokens that change while sessions are open (docs/internals/agent.md, AG6).
#include "agent/former_tokens.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <asio/io_context.hpp>
#include <random>
#include <set>

#include "transport/coroutine.hpp"
#include "transport/credential_problems.hpp"

namespace bellwether::agent::former_tokens_test {
namespace {

// A token is a letter, which is its name, and a serial number.
asio::awaitable<std::string> name_of(std::string token) { co_return token.substr(0, 1); }

class FormerTokensTest : public testing::Test {
 protected:
  // This function stands for a member.
  asio::awaitable<http::Response> serve(client::HttpCall call) {
    const char name = call.token.value_or("?").front();
    const auto session = call.body.empty() ? session_in_target(call) : session_in_transaction(call.body);
    const auto owner = session ? owners.find(*session) : owners.end();
    http::Response response;
    response.status = session && owner == owners.end() ? 404 : 200;
    if (revoked.contains(name) || (owner != owners.end() && owner->second != name)) response.status = 403;
    response.body = call.token.value_or("");
    if (response.status == 200 && !call.target.starts_with("/v1/session/renew/")) ++writes;
    co_return response;
  }
  asio::awaitable<void> forward_into(client::HttpCall call, http::Response* response) {
    FormerTokens::Send send = std::bind_front(&FormerTokensTest::serve, this);
    *response = co_await former.forward(std::move(call), std::move(send));
  }
  // Returns the status, and the token with which the call was sent last.
  std::string put(const std::string& target, const std::string& body = {}) {
    http::Response response;
    writes = 0;
    transport::start_coroutine(
        io.get_executor(),
        forward_into({.method = "PUT", .target = target, .body = body, .token = present}, &response));
    io.restart();
    io.run();
    EXPECT_LE(writes, 1);
    return std::to_string(response.status) + " " + response.body;
  }
  std::string use(const SessionId& session, std::size_t way) {
    const std::string id = to_string(session);
    if (way == 0) return put("/v1/txn", R"([{"KV":{"Verb":"lock","Key":"k","Session":")" + id + "\"}}]");
    return put((way == 1 ? "/v1/session/renew/" : "/v1/kv/k?flags=1&acquire=") + id);
  }

  asio::io_context io;
  service::WorkService workers;
  FormerTokens former{workers, name_of};
  std::string present = "a0";
  std::map<SessionId, char> owners;
  std::set<char> revoked;
  int writes = 0;
};

// A new default token once took all locks of the host.
TEST_F(FormerTokensTest, ASessionIsServedByTheNewestTokenOfItsNameAndNoOtherCallByAFormerOne) {
  for (unsigned seed = 0; seed < 50; ++seed) {
    std::mt19937 random(seed);
    std::map<char, std::string> newest{{present.front(), present}};
    std::vector<SessionId> sessions;
    revoked.clear();
    for (unsigned step = 1; step < 100; ++step) {
      const auto action = random() % 20;
      const char name = static_cast<char>('a' + random() % 5);
      if (action < 3 && !revoked.contains(name)) {
        former.add(std::exchange(present, newest[name] = name + std::to_string(seed * 100 + step)));
      } else if (action == 3 && name != present.front()) {
        revoked.insert(name);
        std::erase_if(owners, [name](const auto& session) { return session.second == name; });
      } else if (action < 7 || sessions.empty()) {
        owners[sessions.emplace_back(session_id_of(seed, step))] = present.front();
      } else {
        const SessionId session = sessions[random() % sessions.size()];
        const std::string expected =
            owners.contains(session) ? "200 " + newest[owners[session]] : "404 " + present;
        ASSERT_EQ(use(session, random() % 3), expected) << "seed " << seed << ", step " << step;
      }
      ASSERT_EQ(put("/v1/kv/k"), "200 " + present) << "seed " << seed << ", step " << step;
    }
  }
}

TEST_F(FormerTokensTest, AnotherNamesSessionStaysRefused) {
  former.add(std::exchange(present, "b1"));
  owners[session_id_of(1, 1)] = 'c';
  EXPECT_EQ(use(session_id_of(1, 1), 2), "403 b1");
}

// An expired JWT once stayed for ever, and cost each call of a session a refused request.
TEST_F(FormerTokensTest, ARefusedTokenWithoutANameIsForgotten) {
  const auto check_with = [this](FormerTokens::IsRefused is_refused) {
    EXPECT_EQ(use(session_id_of(1, 1), 1), "404 a0");
    transport::start_coroutine(io.get_executor(), former.forget_refused(std::move(is_refused)));
    io.restart();
    io.run();
  };
  former.add("");
  check_with([](std::string) -> asio::awaitable<bool> { co_return false; });
  EXPECT_FALSE(former.is_empty());
  check_with([](std::string) -> asio::awaitable<bool> { co_return true; });
  EXPECT_TRUE(former.is_empty());
}

TEST(FormerTokens, OnlyACallThatUsesASessionNamesIt) {
  const std::string id = to_string(session_id_of(1, 1));
  EXPECT_TRUE(session_in_target({"PUT", "/v1/kv/k?release=" + id}));
  EXPECT_TRUE(session_in_target({"PUT", "/v1/session/destroy/" + id + "?dc=dc1"}));
  EXPECT_FALSE(session_in_target({"DELETE", "/v1/kv/k?release=" + id}));
  EXPECT_FALSE(session_in_target({"PUT", "/v1/catalog/register?acquire=" + id}));
  EXPECT_FALSE(session_in_transaction(R"([{"KV":{"Verb":"set","Session":")" + id + "\"}}]"));
}

TEST(CredentialProblems, AFileThatStaysUnusableIsReportedOnce) {
  transport::CredentialProblems problems;
  std::vector<std::string> warnings;
  problems.warn_by([&](const std::string& text) { warnings.push_back(text); });
  const auto note_at = [&](int second, const std::string& why) {
    problems.note("file", why,
                  transport::CredentialProblems::Clock::time_point(std::chrono::seconds(second)));
  };
  note_at(0, "file is half written");
  note_at(1, "");
  EXPECT_EQ(problems.remark(), "");
  for (int second = 2; second < 20; ++second) note_at(second, "file cannot be read");
  EXPECT_THAT(warnings, testing::ElementsAre(testing::HasSubstr("file cannot be read")));
  EXPECT_THAT(problems.remark("file"), testing::HasSubstr("file cannot be read"));
}

}  // namespace
}  // namespace bellwether::agent::former_tokens_test

// Large work of Consul's calls is left to the workers, and small work is done at once (docs/internals/calm.md).
#include "../../service/held_work.hpp"
#include "api/catalog/duties.hpp"
#include "fixture.hpp"

namespace bellwether::consul {
namespace {

using service::HeldWork;

class WorkersTest : public FrontEndTest {
 protected:
  void hold_work() { node.keys.work = &work; }
  void add_keys(int count) {
    for (int i = 0; i < count; ++i) put("/v1/kv/k/" + std::to_string(i), std::string(100, 'v'));
  }
  void add_services(int count) {
    for (int i = 0; i < count; ++i) {
      put("/v1/agent/service/register",
          R"({"Name":"web","Check":{"TCP":"127.0.0.1:1","Interval":"5s"},"ID":")" + std::to_string(i) +
              "\"}");
    }
  }
  // Runs the jobs of the last call, and returns its body.
  std::string worked() {
    work.run_all();
    const auto pieces = answered->pieces;
    std::string text = answered->body;
    bool has_more = false;
    if (pieces) pieces->start([&] { has_more = true; });
    for (bool is_over = !pieces; !is_over;) {
      EXPECT_EQ(pieces->take().text, "") << "a worker makes the piece";
      work.run_all();
      EXPECT_TRUE(std::exchange(has_more, false));
      const auto piece = pieces->take();
      EXPECT_EQ(work.held(), 0U) << "the next piece waits until the socket has taken this one";
      text += piece.text;
      is_over = piece.is_last;
    }
    return text;
  }

  HeldWork work;
};

TEST_F(WorkersTest, LargeAnswersAreMadeByWorkersAndStayTheSame) {
  add_keys(3'000);
  add_services(1'000);
  put("/v1/kv/large", std::string(300'000, 'v'));
  for (int i = 0; i < 1'100; ++i) {
    const std::string id = put("/v1/session/create", "").body.substr(7, 36);
    put("/v1/kv/lock/" + id + "?acquire=" + id, "");
  }
  for (const std::string target :
       {"/v1/kv/large?", "/v1/kv/k/?recurse", "/v1/kv/?keys", "/v1/kv/?keys&separator=/", "/v1/session/list?",
        "/v1/session/node/node-1?", "/v1/locks?limit=2000", "/v1/services?", "/v1/agent/services?",
        "/v1/agent/checks?", "/v1/catalog/services?", "/v1/catalog/service/web?", "/v1/catalog/node/node-1?",
        "/v1/health/service/web?", "/v1/health/state/any?", "/v1/health/checks/web?",
        "/v1/health/node/node-1?"}) {
    node.keys.work = &node.keys.at_once;
    const std::string expected = whole(get(target));
    hold_work();
    EXPECT_EQ(get(target).status, 0) << target;
    EXPECT_TRUE(worked() == expected) << target;
    get(target + "&pretty");
    EXPECT_TRUE(worked() == indented(expected)) << target;
  }
  get("/v1/health/service/web");
  EXPECT_EQ(nlohmann::json::parse(worked()).size(), 1'000U);
}

TEST_F(WorkersTest, SmallCallsAreAnsweredAtOnceFromALargeStore) {
  add_keys(3'000);
  add_services(1'000);
  hold_work();
  const std::string session = put("/v1/session/create", "").body.substr(7, 36);
  EXPECT_EQ(put("/v1/kv/k/1?acquire=" + session, "1").body, "true");
  EXPECT_EQ(put("/v1/txn", R"([{"KV":{"Verb":"get","Key":"k/1"}}])").status, 200);
  EXPECT_EQ(put("/v1/agent/service/register", R"({"Name":"db","Check":{"TTL":"9s"}})").status, 200);
  EXPECT_EQ(put("/v1/agent/check/pass/service:db", "").status, 200);
  for (const std::string& target :
       std::vector<std::string>{"/v1/kv/k/1?pretty", "/v1/kv/k/299?recurse", "/v1/session/info/" + session,
                                "/v1/health/service/db"})
    EXPECT_EQ(get(target).status, 200) << target;
  EXPECT_EQ(work.held(), 0U);
}

TEST_F(WorkersTest, LargeBodiesAreParsedByWorkers) {
  put("/v1/agent/check/register", R"({"Name":"disk","TTL":"9s"})");
  hold_work();
  const std::pair<const char*, std::string> calls[] = {
      {"/v1/txn", "[]"},
      {"/v1/session/create", "{}"},
      {"/v1/agent/service/register", R"({"Name":"db"})"},
      {"/v1/agent/check/register", R"({"Name":"x","TTL":"9s"})"},
      {"/v1/agent/check/update/disk", R"({"Status":"passing"})"}};
  for (const auto& [target, body] : calls) {
    EXPECT_EQ(put(target, body + std::string(70'000, ' ')).status, 0) << target;
    worked();
    EXPECT_EQ(answered->status, 200) << target;
  }
}

TEST_F(WorkersTest, ALargeServiceIsChangedByWorkers) {
  put("/v1/agent/service/register", R"({"Name":"db","Tags":[")" + std::string(100'000, 't') + "\"]}");
  hold_work();
  EXPECT_EQ(put("/v1/agent/service/deregister/db", "").status, 0);
  worked();
  EXPECT_EQ(get("/v1/catalog/service/db").body, "[]");
}

TEST_F(WorkersTest, TheResultsOfLargeTransactionsAreMadeByWorkers) {
  add_keys(3'000);
  hold_work();
  const std::string tree = R"([{"KV":{"Verb":"get-tree","Key":"k/"}})";
  for (const std::string& body : {tree + "]", tree + R"(,{"KV":{"Verb":"delete","Key":"x"}}])"}) {
    EXPECT_EQ(put("/v1/txn", body).status, 0);
    EXPECT_EQ(nlohmann::json::parse(worked())["Results"].size(), 3'000U);
  }
}

TEST_F(WorkersTest, NothingIsMadeForAClientThatIsGone) {
  add_keys(3'000);
  hold_work();
  get("/v1/kv/k/?recurse&index=1");
  waiting.reset();
  EXPECT_EQ(work.held(), 1U);
  EXPECT_EQ(work.run_all(), 0U);

  get("/v1/kv/k/?recurse");
  work.run_all();
  answered->pieces->take();
  answered->pieces.reset();
  EXPECT_EQ(work.held(), 1U);
  EXPECT_EQ(work.run_all(), 0U);
}

TEST_F(WorkersTest, AnAnswerFromTooOldACopyIsBrokenOff) {
  add_keys(3'000);
  add_services(1'000);
  for (const auto& response : {get("/v1/kv/k/?lines"), get("/v1/health/state/any"),
                               put("/v1/txn", R"([{"KV":{"Verb":"get-tree","Key":"k/"}}])")}) {
    node.keys.has_moved_on = false;
    EXPECT_FALSE(response.pieces->take().breaks_off);
    node.keys.has_moved_on = true;
    EXPECT_TRUE(response.pieces->take().breaks_off);
  }
}

TEST_F(WorkersTest, EachCallHasItsName) {
  const auto name_of = [this](Method method, const char* target) {
    call(method, target);
    return StepName::all()[StepName::current().number()];
  };
  EXPECT_EQ(name_of(Method::get, "/v1/kv/a?keys"), "GET /v1/kv/?keys");
  EXPECT_EQ(name_of(Method::head, "/v1/kv/a"), "GET /v1/kv/");
  EXPECT_EQ(name_of(Method::remove, "/v1/kv/a?recurse"), "DELETE /v1/kv/?recurse");
  EXPECT_EQ(name_of(Method::get, "/v1/agent/service/deregister/a"), "PUT /v1/agent/service/deregister/");
  EXPECT_EQ(name_of(Method::get, "/v1/agent/services"), "GET /v1/agent/services");
}

TEST_F(WorkersTest, TheCheckerIsToldOnlyWhatHasChangedAndNotTooMuchAtOnce) {
  add_services(1'200);
  catalog::Duties duties(transport::Reach::own);
  const auto members = catalog::members_of(node);
  const state::Store& store = node.keys.store;
  EXPECT_FALSE(work.takes_at_once(duties.size_of_update(store, members)));
  EXPECT_EQ(duties.update(store, members).size(), 1'000U);
  EXPECT_EQ(duties.update(store, members).size(), 200U);
  EXPECT_TRUE(work.takes_at_once(duties.size_of_update(store, members)));
  put("/v1/agent/service/deregister/7", "");
  const auto news = duties.update(store, members);
  ASSERT_EQ(news.size(), 1U);
  EXPECT_EQ(news.front().first.second, "service:7");
  EXPECT_EQ(news.front().second, nullptr);
}

}  // namespace
}  // namespace bellwether::consul

// What a session leaves to a worker, and what it does at once.
#include "api/http/gzip.hpp"
#include "api/http/limits.hpp"
#include "fixture.hpp"

namespace bellwether::http::workers_test {
namespace {

using testing::HasSubstr;
using testing::StartsWith;

// Keeps the jobs until the test lets them run.
class HeldWorkers : public service::WorkService {
 public:
  bool has_job() const { return !jobs_.empty(); }
  // Returns how many of the jobs were still wanted.
  int run_jobs() {
    int wanted = 0;
    for (auto& [job, requester] : std::exchange(jobs_, {})) {
      if (requester.is_gone && requester.is_gone()) continue;
      job->work();
      job->finish();
      ++wanted;
    }
    return wanted;
  }

 private:
  void add(std::unique_ptr<Job> job, service::Requester requester) override {
    jobs_.emplace_back(std::move(job), std::move(requester));
  }
  std::vector<std::pair<std::unique_ptr<Job>, service::Requester>> jobs_;
};

class SessionWorkers : public SessionTest {
 protected:
  SessionWorkers() {
    service.work = &workers;
    service.answer = Appended{0, 1};
  }
  void post(const std::string& query, const std::string& body, const std::string& headers = {}) {
    send("POST /v1/messages" + query + " HTTP/1.1\r\nHost: x\r\n" + headers +
         "Content-Length: " + std::to_string(body.size()) + "\r\n\r\n" + body);
  }
  bool wait_for_job() {
    return run([this] { return workers.has_job(); });
  }
  static std::string lines(std::size_t count) {
    std::string text;
    for (std::size_t line = 0; line < count; ++line) text += "a\n";
    return text;
  }

  void read_a_large_message() {
    Messages messages;
    messages.count = 1;
    messages.times_ms = {0};
    messages.body = {Bytes::of(std::string("\0\0\5\0", 4) + std::string(0x50000, 'x'))};
    service.pieces = {messages, End{1, "caught-up"}};
    send("GET /v1/messages HTTP/1.1\r\nHost: x\r\n\r\n");
  }

  const std::string gzip = "Content-Encoding: gzip\r\n";
  const std::size_t many = limits::worked_at_once_bytes_max;
  HeldWorkers workers;
};

TEST_F(SessionWorkers, SmallBodiesAndPlainOnesWaitForNoWorker) {
  connect();
  post("?lines", compress(lines(1'000)), gzip);
  post("", lines(many));
  EXPECT_TRUE(wait_for("HTTP/1.1 200 OK", 2));
  EXPECT_FALSE(workers.has_job());
}

TEST_F(SessionWorkers, ManyLinesAreSplitByAWorker) {
  connect();
  post("?lines", lines(many));
  ASSERT_TRUE(wait_for_job());
  EXPECT_GT(memory->held_bytes(), 2 * many);
  workers.run_jobs();
  ASSERT_TRUE(wait_for("HTTP/1.1 200 OK"));
  EXPECT_EQ(service.appended[0].count, many);
}

TEST_F(SessionWorkers, ASmallBodyThatBecomesLargeIsUnpackedByAWorker) {
  connect();
  post("?lines", compress(lines(many)), gzip);
  ASSERT_TRUE(wait_for_job());
  workers.run_jobs();
  ASSERT_TRUE(wait_for("HTTP/1.1 200 OK"));
  EXPECT_EQ(service.appended[0].count, many);
}

TEST_F(SessionWorkers, ABodyThatWaitsIsAnsweredBusyWhenItHasToGiveWay) {
  limits.clients_bytes_max = 3 * many;
  connect();
  post("?lines", lines(many));
  ASSERT_TRUE(wait_for_job());
  transport::MemoryBudget::Part other(memory, [] {});
  other.hold(2 * many);
  ASSERT_TRUE(wait_for_end());
  EXPECT_THAT(received, StartsWith("HTTP/1.1 429 "));
  EXPECT_TRUE(service.appended.empty());
}

TEST_F(SessionWorkers, TheJobOfAClosedSessionIsDropped) {
  connect();
  post("?lines", lines(many));
  ASSERT_TRUE(wait_for_job());
  session->close();
  EXPECT_EQ(workers.run_jobs(), 0);
}

TEST_F(SessionWorkers, TheJobOfAReaderThatIsGoneIsDropped) {
  connect();
  read_a_large_message();
  ASSERT_TRUE(wait_for_job());
  session->close();
  ASSERT_TRUE(run([this] { return service.being_read == 0; }));
  EXPECT_EQ(workers.run_jobs(), 0);
}

TEST_F(SessionWorkers, ALargeMessageIsWrittenAsJsonByAWorker) {
  connect();
  read_a_large_message();
  ASSERT_TRUE(wait_for_job());
  EXPECT_EQ(memory->held_bytes(), 0x50004U);
  workers.run_jobs();
  ASSERT_TRUE(wait_for("\r\n0\r\n\r\n"));
  EXPECT_NE(received.find("\"" + std::string(0x50000, 'x') + "\"}\n\r\n0\r\n\r\n"), std::string::npos);
}

TEST_F(SessionWorkers, ALargeAnswerIsPackedByAWorker) {
  service.checks[0] = {"leader", false, "no-leader", std::string(2 * many, 'x')};
  connect();
  send("GET /readyz?verbose HTTP/1.1\r\nHost: x\r\nAccept-Encoding: gzip\r\nConnection: close\r\n\r\n");
  ASSERT_TRUE(wait_for_job());
  workers.run_jobs();
  ASSERT_TRUE(wait_for_end());
  const std::string body = received.substr(received.find("\r\n\r\n") + 4);
  std::string plain;
  EXPECT_EQ(Decompressor(body, 3 * many).step(plain), Decompressor::Step::done);
  EXPECT_THAT(plain, HasSubstr("xxx\nno-leader\n"));
}

}  // namespace
}  // namespace bellwether::http::workers_test

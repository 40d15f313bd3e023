// Answers of front ends that go on for as long as there is something to tell.
#include "api/http/pieces.hpp"

#include "api/http/front_ends.hpp"
#include "fixture.hpp"

namespace bellwether::http::pieces_test {
namespace {

class Ticker : public FrontEnd, public Pieces, public std::enable_shared_from_this<Ticker> {
 public:
  explicit Ticker(std::string path) : path_(std::move(path)) {}
  bool has(std::string_view path) const override { return path == path_; }
  Subscription answer(const Request&, asio::any_io_executor, OnResponse done) override {
    Response response{.status = 200, .type = "application/json", .body = {}, .allowed = {}};
    response.headers = {{"X-Index", "5"}};
    response.pieces = shared_from_this();
    done(std::move(response));
    return nullptr;
  }
  access::Right right_for(std::string_view) const override { return access::Right::token; }
  void reword(const Request&, Refusal&) const override {}

  void start(std::function<void()> on_more) override { on_more_ = std::move(on_more); }
  Piece take() override { return {std::exchange(text_, {}), is_over_}; }

  bool is_finite() const override { return has_end; }
  std::size_t kept_bytes() const override { return 20'000; }

  bool has_end = false;

  void tell(const std::string& text, bool is_last = false) {
    text_ += text;
    is_over_ = is_last;
    on_more_();
  }
  bool has_reader() const { return on_more_ != nullptr; }

 private:
  const std::string path_;
  std::function<void()> on_more_;
  std::string text_;
  bool is_over_ = false;
};

class PiecesTest : public SessionTest {
 protected:
  void ask(const std::string& version = "1.1") {
    ticker = std::make_shared<Ticker>("/ticks");
    front_end = std::make_shared<FrontEnds>(
        std::vector<std::shared_ptr<FrontEnd>>{std::make_shared<Ticker>("/others"), ticker});
    connect();
    send("GET /ticks HTTP/" + version + "\r\nHost: x\r\nAccept-Encoding: gzip\r\n\r\n");
    ASSERT_TRUE(run([this] { return ticker->has_reader(); }));
  }
  std::shared_ptr<Ticker> ticker;
};

TEST_F(PiecesTest, EachIsAChunkOfItsOwn) {
  ask();
  ASSERT_TRUE(wait_for("X-Index: 5\r\n"));
  ticker->tell("one\n");
  ASSERT_TRUE(wait_for("\r\n\r\n4\r\none\n\r\n"));
  ticker->tell("three\n");
  ASSERT_TRUE(wait_for("6\r\nthree\n\r\n"));
  EXPECT_EQ(count("Content-Encoding"), 0U);
}

TEST_F(PiecesTest, TheConnectionGoesOnBehindTheLast) {
  ask();
  ticker->tell("one\n", true);
  ASSERT_TRUE(wait_for("4\r\none\n\r\n0\r\n\r\n"));
  send("GET /healthz HTTP/1.1\r\nHost: x\r\n\r\n");
  EXPECT_TRUE(wait_for("ok\n"));
}

TEST_F(PiecesTest, AnOlderClientReadsUpToTheEndOfTheConnection) {
  ask("1.0");
  ticker->tell("one\n", true);
  ASSERT_TRUE(wait_for_end());
  EXPECT_TRUE(received.ends_with("\r\n\r\none\n")) << received;
}

TEST_F(PiecesTest, ALargeOneIsAChunkLikeAnyOther) {
  ask();
  const std::string large(0x50000, 'x');
  ticker->tell(large, true);
  EXPECT_TRUE(wait_for("\r\n\r\n50000\r\n" + large + "\r\n0\r\n\r\n"));
}

TEST_F(PiecesTest, CountInTheBudgetWhileTheNextOneIsAwaited) {
  ask();
  ASSERT_TRUE(wait_for("X-Index: 5\r\n"));
  EXPECT_EQ(memory->held_bytes(), ticker->kept_bytes());
}

// `nc -N` closes its side behind the request, while the pieces of a long list still come from a worker.
TEST_F(PiecesTest, OfAnAnswerWithAnEndReachAClientThatHasClosedItsSide) {
  ask();
  ticker->has_end = true;
  client.shutdown(tcp::socket::shutdown_send);
  for (const std::string piece : {"one\n", "two\n"}) {
    io.run_for(milliseconds(10));
    ticker->tell(piece);
    ASSERT_TRUE(wait_for(piece));
  }
  ticker->tell("three\n", true);
  EXPECT_TRUE(wait_for("three\n\r\n0\r\n\r\n"));
}

TEST_F(PiecesTest, AreGivenUpWithTheirReader) {
  ask();
  client.close();
  EXPECT_TRUE(run([this] { return session.use_count() == 1; }));
}

}  // namespace
}  // namespace bellwether::http::pieces_test

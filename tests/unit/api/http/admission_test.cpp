// A front end may have its own admission for large bodies (docs/internals/backpressure.md).
#include "transport/admission.hpp"

#include "api/http/front_ends.hpp"
#include "fixture.hpp"

namespace bellwether::http::admission_test {
namespace {

class WithOwnAdmission : public FrontEnd {
 public:
  explicit WithOwnAdmission(transport::Admission& admission) : admission_(admission) {}

  bool has(std::string_view path) const override { return path == "/own"; }
  Subscription answer(const Request& /*request*/, asio::any_io_executor /*executor*/,
                      OnResponse done) override {
    done({});
    return nullptr;
  }
  access::Right right_for(std::string_view /*path*/) const override { return access::Right::token; }
  transport::Admission* admission_for(std::string_view /*path*/) override {
    is_asked = true;
    return &admission_;
  }
  void reword(const Request& /*request*/, Refusal& /*refusal*/) const override {}

  bool is_asked = false;

 private:
  transport::Admission& admission_;
};

class OwnAdmission : public SessionTest {
 protected:
  void expect_body_to_wait(const std::string& header) {
    const auto own = std::make_shared<WithOwnAdmission>(admission);
    front_end = std::make_shared<FrontEnds>(std::vector<std::shared_ptr<FrontEnd>>{own});
    connect();
    transport::Admission::Share other(admission, [] {});
    other.update(admitted_bytes, true);
    send("POST /own HTTP/1.1\r\nHost: x\r\nExpect: 100-continue\r\n" + header + "\r\n\r\n");
    ASSERT_TRUE(run([&] { return own->is_asked; }));
    io.poll();
    poll();
    EXPECT_EQ(received, "");
    other.update(0, true);
    EXPECT_TRUE(wait_for("100 Continue"));
  }

  static constexpr std::size_t admitted_bytes = 100'000;
  transport::Admission admission{io.get_executor(), admitted_bytes};
};

TEST_F(OwnAdmission, HoldsBackALargeBody) { expect_body_to_wait("Content-Length: 20000"); }

TEST_F(OwnAdmission, HoldsBackABodyOfUnknownLength) { expect_body_to_wait("Transfer-Encoding: chunked"); }

}  // namespace
}  // namespace bellwether::http::admission_test

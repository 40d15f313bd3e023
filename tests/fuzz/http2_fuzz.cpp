// What a client sends over HTTP/2, behind the words with which it has to begin. In whatever pieces the bytes come, the same
// calls end in the same way; and when the connection is gone, no handler is left.
#include <algorithm>
#include <map>
#include <string>

#include "api/grpc/byte_queue.hpp"
#include "api/grpc/multiplexer.hpp"
#include "base/assert.hpp"
#include "input.hpp"

namespace bellwether::grpc {
namespace {

constexpr std::string_view client_begins("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4\0\0\0\0\0", 33);

int handlers = 0;

class Echo : public Handler {
 public:
  explicit Echo(Call& call) : call_(call) { ++handlers; }
  ~Echo() override { --handlers; }
  void on_message(std::string_view message) override { call_.send(std::string(message)); }
  void on_end() override { call_.finish({}); }

 private:
  Call& call_;
};

class Service : public grpc::Service {
 public:
  std::unique_ptr<Handler> open(Call& call) override {
    if (call.request().path != "/") return nullptr;
    return std::make_unique<Echo>(call);
  }
};

// How many calls have ended with each code.
std::map<Code, int> hear(std::string_view bytes, std::size_t piece_bytes_max) {
  std::map<Code, int> finished;
  Multiplexer::Events events;
  events.on_output = [] {};
  events.on_end_set = [](auto) {};
  events.on_known = [](auto) {};
  events.on_finished = [&finished](std::string_view, Code code) { ++finished[code]; };
  Multiplexer server(std::make_shared<Service>(), {}, 1 << 20, std::move(events));
  const Request::Clock::time_point now{};
  server.receive(client_begins, now);
  while (!bytes.empty()) {
    const std::size_t size = std::min(piece_bytes_max, bytes.size());
    server.receive(bytes.substr(0, size), now);
    bytes.remove_prefix(size);
  }
  ByteQueue output;
  do {
    output.drop(output.bytes());
    server.flush(output);
  } while (!output.is_empty());
  server.drop_calls();
  BELLWETHER_ASSERT(handlers == 0);
  return finished;
}

}  // namespace
}  // namespace bellwether::grpc

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace bellwether;
  fuzz::Input input(data, size);
  const std::size_t piece_bytes_max = std::size_t{1} << (input.byte() % 12);
  const std::string bytes = input.text(size);
  BELLWETHER_ASSERT(grpc::hear(bytes, piece_bytes_max) == grpc::hear(bytes, bytes.size() + 1));
  return 0;
}

#include "transport/frame_decoder.hpp"

#include <asio/execution/context.hpp>
#include <asio/execution_context.hpp>
#include <asio/post.hpp>
#include <asio/query.hpp>
#include <asio/thread_pool.hpp>
#include <utility>

namespace bellwether::transport {
namespace {

class DecoderThread : public asio::execution_context::service {
 public:
  using key_type = DecoderThread;
  static inline asio::execution_context::id id;
  explicit DecoderThread(asio::execution_context& context) : service(context) {}

  asio::thread_pool& pool() { return pool_; }

 private:
  // Asio shuts its services down in the reverse order of their making, so the thread has ended before the queue to which it posts.
  void shutdown() override {
    pool_.stop();
    pool_.join();
  }

  asio::thread_pool pool_{1};
};

template <typename Work, typename Done>
void run_aside(const asio::any_io_executor& executor, Work work, Done done) {
  auto& decoder = asio::use_service<DecoderThread>(asio::query(executor, asio::execution::context));
  asio::post(decoder.pool(), [executor, work = std::move(work), done = std::move(done)]() mutable {
    asio::post(executor, [result = work(), done = std::move(done)]() mutable { done(std::move(result)); });
  });
}

}  // namespace

void parse_aside(const asio::any_io_executor& executor, CostlyLine line,
                 std::function<void(ParsedLine)> done) {
  run_aside(
      executor, [line = std::move(line)] { return line.parse(); }, std::move(done));
}

void decode_aside(const asio::any_io_executor& executor, Frame frame,
                  std::function<void(DecodedFrame)> done) {
  auto work = [frame = std::move(frame)]() mutable { return decode(frame.header, std::move(frame.body)); };
  run_aside(executor, std::move(work), std::move(done));
}

}  // namespace bellwether::transport

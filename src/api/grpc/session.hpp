// api/grpc/session.hpp: the socket of one connection that speaks HTTP/2: reads, writes, and looks at the clock. What came together
// is answered by one write.
// Errors:  a client that takes nothing for 30 s, or leaves a ping without an answer for 20 s, is closed without a word. One that
//          has no calls for 5 minutes, or breaks the protocol, gets GOAWAY first.
// Threads: the I/O thread. The io_context and the service outlive every session.
#pragma once

#include <array>
#include <asio/awaitable.hpp>
#include <asio/steady_timer.hpp>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string_view>

#include "api/grpc/byte_queue.hpp"
#include "api/grpc/call.hpp"
#include "api/grpc/multiplexer.hpp"
#include "transport/coroutine.hpp"
#include "transport/limits.hpp"
#include "transport/memory_budget.hpp"
#include "transport/read_turns.hpp"
#include "transport/session.hpp"
#include "transport/stream.hpp"

namespace bellwether::grpc {

class Session : public transport::Session, public std::enable_shared_from_this<Session> {
 public:
  using OnFinished = std::function<void(std::string_view method, std::string_view code)>;
  using Sessions = std::set<Session*>;  // those that are open

  Session(transport::Stream stream, transport::Standing standing, std::shared_ptr<Service> service,
          const transport::ConnectionLimits& limits, std::shared_ptr<transport::MemoryBudget> memory,
          const OnFinished& on_finished, std::shared_ptr<Sessions> sessions);
  ~Session() override;
  void start() override;
  void close() override;
  void dismiss() override;
  void stop(const Status& why);  // ends all calls so, and then the connection

 private:
  using Clock = transport::Clock;

  Multiplexer::Events events(const OnFinished& on_finished);

  asio::awaitable<void> read_loop();
  asio::awaitable<void> wait_for_admission();
  asio::awaitable<std::size_t> take_first_bytes();  // into first_
  bool read(std::size_t taken);                     // Returns whether more may come.

  void flush_soon();
  void flush();
  asio::awaitable<void> write_rest();
  void count_memory();

  asio::awaitable<void> watch_loop();
  Clock::time_point next_look() const;
  Clock::time_point idle_since() const;
  void look(Clock::time_point now);

  static constexpr std::size_t first_bytes = 512;  // about a small call

  transport::Stream socket_;
  const transport::ConnectionLimits limits_;
  Multiplexer multiplexer_;
  ByteQueue output_;
  std::array<char, first_bytes> first_;
  transport::ReadTurns::Turn turn_;
  asio::steady_timer watch_timer_;
  transport::MemoryBudget::Part memory_;
  transport::Wakeup admitted_{socket_.get_executor()};
  // The share exists from the first large message on.
  std::optional<transport::Admission::Share> share_;
  // The connection reserves memory for a whole message here, for as long as more of it waits in the socket.
  std::optional<transport::Admission::Share> upload_;
  std::shared_ptr<Sessions> sessions_;

  Clock::time_point last_input_ = Clock::now();
  Clock::time_point last_busy_ = last_input_;  // when a look at the clock found a call
  Clock::time_point watched_until_ = Clock::time_point::max();
  std::optional<Clock::time_point> pinged_;   // since the last input
  std::optional<Clock::time_point> ends_at_;  // after the last word: the time to take it
  bool is_open_ = true;
  bool is_writing_ = false;  // the socket is full
  bool is_flush_due_ = false;
  bool is_going_away_ = false;  // for want of calls
};

}  // namespace bellwether::grpc

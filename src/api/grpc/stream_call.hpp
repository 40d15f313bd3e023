// api/grpc/stream_call.hpp: one stream of HTTP/2 as a call: what has come of its request, its handler, and what waits to be sent.
//
//   headers ──▶ open ──finish()──▶ over ──the client has taken everything──▶ closed
//                 └────────────reset by the client────────────────────────────▲
//
// Threads: the I/O thread.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "api/grpc/byte_queue.hpp"
#include "api/grpc/call.hpp"
#include "api/grpc/message_reader.hpp"
#include "tracing/span.hpp"

namespace bellwether::grpc {

class Multiplexer;

class StreamCall final : public Call {
 public:
  using Clock = Request::Clock;

  StreamCall(Multiplexer& connection, const Client& client, std::int32_t stream);

  // ---- for the handler
  const Request& request() const override { return request_; }
  void send(std::string message) override;
  bool has_room() override;
  void finish(Status status) override;
  void finish_at(Clock::time_point time, Status status) override;
  void pause() override { is_paused_ = true; }
  void resume() override;
  void introduce(transport::RecentLogins::Principal principal) override;
  void note_refused(const access::MissingCredential& lacks) override;
  void begin_span() override;

  // ---- what the client sends
  void add_header(std::string_view name, std::string_view value);
  void begin(Service* service);  // its headers are there; null: nobody answers calls
  void take(std::string_view bytes);
  void end_input();
  void cancel();  // by the client, or because the connection is closed

  // ---- what it is sent
  enum class Answer { none, plain, messages, status };  // what it begins with
  Answer answer() const;
  int plain_status() const { return plain_status_; }
  const Status& status() const { return *status_; }
  std::size_t output_bytes() const { return output_.bytes(); }
  void move_output(ByteQueue& to, std::size_t bytes);
  bool has_begun_answer = false;
  bool waits_for_output = false;  // nghttp2 asks for no more data until it is told

  // ---- time and order
  bool is_over() const { return status_.has_value(); }
  bool has_client_ended() const { return has_client_ended_; }
  // After output went out, or resume(): goes on with what had to wait. Returns whether something still has to.
  bool go_on();
  void end_if_overdue(Clock::time_point now);                                 // by finish_at()
  void end_if_slow(Clock::time_point now, std::chrono::milliseconds within);  // in the middle of a message
  void drop_handler();
  std::int32_t stream() const { return stream_; }
  std::optional<Clock::time_point> ends_at() const { return ends_at_; }
  Clock::time_point began;
  bool is_listed = false;  // among those that wait for go_on()
  bool is_closed = false;
  std::list<StreamCall>::iterator place;

 private:
  bool is_input_waiting() const;
  void count_unanswered(std::size_t bytes);
  void read(std::string_view& bytes);
  void count_input();
  void forget_metadata();
  void end_span();
  void refuse(int status, std::string_view text);  // of what is no gRPC

  Multiplexer& connection_;
  const std::int32_t stream_;
  Request request_;
  tracing::Span span_;
  std::unique_ptr<Handler> handler_;

  std::size_t header_bytes_ = 0;
  bool is_post_ = false;
  bool is_head_ = false;
  bool is_grpc_ = false;
  bool has_bad_timeout_ = false;
  bool has_repeated_token_ = false;
  std::optional<std::chrono::nanoseconds> timeout_;

  MessageReader reader_;
  std::string held_;  // body that has to wait
  std::size_t counted_input_ = 0;
  std::size_t unanswered_bytes_ = 0;
  Clock::time_point message_began_;
  bool is_paused_ = false;
  bool has_client_ended_ = false;
  bool was_told_end_ = false;

  ByteQueue output_;
  bool wants_room_ = false;
  int plain_status_ = 0;  // of HTTP; 0: the answer is gRPC's
  std::optional<Status> status_;
  std::optional<Clock::time_point> ends_at_;
  Status end_;  // the status at that time
};

}  // namespace bellwether::grpc

// api/grpc/multiplexer.hpp: turns the bytes of one connection into calls, and what the calls say into bytes. It has no socket and
// no clock, so tests can feed it anything.
// Source:  RFC 9113, by nghttp2.
// Errors:  whoever breaks the protocol or floods the connection gets GOAWAY, and then is_over() is true.
// Threads: the I/O thread.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "api/grpc/byte_queue.hpp"
#include "api/grpc/call.hpp"
#include "api/grpc/stream_call.hpp"

struct nghttp2_session;

namespace bellwether::grpc {

class Multiplexer {
 public:
  using Clock = Request::Clock;

  struct Events {
    std::function<void()> on_output;  // there is something for flush(), said outside of receive() and flush()
    std::function<void(transport::RecentLogins::Principal principal)> on_known;  // see Call::introduce()
    std::function<void(Clock::time_point)> on_end_set;                           // a call is limited in time
    std::function<void(const access::MissingCredential& lacks)> on_refused = [](const auto&) {};
    // `method` is "etcdserverpb.KV/Put", or "unknown".
    std::function<void(std::string_view method, Code code)> on_finished;
  };

  // `service` may be null: then there is no method.
  Multiplexer(std::shared_ptr<Service> service, Client client, std::size_t output_bytes_max, Events events);
  ~Multiplexer();
  Multiplexer(const Multiplexer&) = delete;
  Multiplexer& operator=(const Multiplexer&) = delete;

  void receive(std::string_view bytes, Clock::time_point now);
  // Adds frames, as many as are good for one write. There may be more until nothing is added.
  void flush(ByteQueue& output);
  bool is_over() const;  // nothing more is read, and nothing is left to be written

  void ping();
  // The answer to a client's ping waits for something else to be said while there are calls, or for answer_ping().
  bool owes_ping() const { return owed_ping_.has_value(); }
  void answer_ping();
  void go_away();                // takes no new calls; those that are under way go on
  void stop(const Status& why);  // ends all calls as well
  void drop_calls();             // the connection is closed

  std::optional<Clock::time_point> next_end() const;  // of a call that is limited in time
  void end_overdue(Clock::time_point now, std::chrono::milliseconds message_within);
  bool has_calls() const { return !calls_.empty(); }
  Clock::time_point last_call() const { return last_call_; }  // when it began
  std::size_t held_bytes() const;
  std::size_t input_bytes() const { return input_bytes_; }
  // Returns the bytes of the large messages that handlers have taken and not responded to.
  std::size_t unanswered_bytes() const { return unanswered_bytes_; }

  // ---- for StreamCall
  Clock::time_point now() const { return now_; }  // of the last bytes that came
  const std::shared_ptr<Service>& service() const { return service_; }
  std::size_t header_bytes_max() const;
  bool may_queue() const { return queued_bytes_ <= output_bytes_max_; }
  void on_queued(std::size_t bytes) { queued_bytes_ += bytes; }
  void on_input_held(std::size_t before, std::size_t bytes) { input_bytes_ += bytes - before; }
  void on_unanswered(std::size_t before, std::size_t bytes) { unanswered_bytes_ += bytes - before; }
  void on_consumed(StreamCall& call, std::size_t bytes);
  void on_output(StreamCall& call);
  void on_finished(StreamCall& call);
  void on_known(transport::RecentLogins::Principal principal);
  void on_refused(const access::MissingCredential& lacks) const { events_.on_refused(lacks); }
  void move_end(StreamCall& call, Clock::time_point to);
  void wait(StreamCall& call);  // for go_on()
  void ask_for_flush();

 private:
  static constexpr std::size_t ping_bytes = 8;
  struct Callbacks;  // from nghttp2
  struct SessionDeleter {
    void operator()(nghttp2_session* session) const;
  };

  void begin_answer(StreamCall& call);
  void add_trailers(StreamCall& call);
  void on_cancelled(const StreamCall* call);  // null: the stream is closed already
  void on_reset();
  void on_ping(const std::uint8_t* data);
  void on_closed(StreamCall& call);
  void let_waiting_go_on();
  void sweep();

  std::shared_ptr<Service> service_;
  const Client client_;
  const std::size_t output_bytes_max_;
  Events events_;
  std::unique_ptr<nghttp2_session, SessionDeleter> session_;

  std::list<StreamCall> calls_;
  std::list<StreamCall> closed_;       // until no function of a handler runs
  std::vector<StreamCall*> finished_;  // whose handlers go then
  std::vector<StreamCall*> waiting_;   // for room, or to be told of their input
  std::set<std::pair<Clock::time_point, StreamCall*>> ends_;
  StreamCall* receiving_headers_ = nullptr;
  ByteQueue* output_ = nullptr;  // while frames are made

  Clock::time_point now_{};
  Clock::time_point last_call_{};
  Clock::time_point resets_began_{};
  std::uint32_t resets_ = 0;
  std::optional<std::array<std::uint8_t, ping_bytes>> owed_ping_;
  int wrong_logins_ = 0;
  std::size_t queued_bytes_ = 0;  // by calls, and not in frames yet
  std::size_t input_bytes_ = 0;
  std::size_t unanswered_bytes_ = 0;
  bool knows_client_;
  bool is_running_ = false;  // within receive() or flush()
  bool is_deaf_ = false;     // after an error in what came
  bool is_dead_ = false;
  bool is_dropped_ = false;
};

}  // namespace bellwether::grpc

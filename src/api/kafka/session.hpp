// api/kafka/session.hpp: one Kafka connection. It reads requests, starts them in order, and writes the
// responses in that order. Its buffers count toward the memory budget that all protocols share.
// Errors:  the protocol has no response for a malformed request or an unknown API. The connection is closed
//          after the responses given so far, and the reason is logged.
// Threads: the I/O thread.
#pragma once

#include <asio/awaitable.hpp>
#include <asio/steady_timer.hpp>
#include <chrono>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "api/kafka/api_table.hpp"
#include "api/kafka/frames.hpp"
#include "api/kafka/request_context.hpp"
#include "transport/admission.hpp"
#include "transport/answer_slots.hpp"
#include "transport/coroutine.hpp"
#include "transport/network.hpp"
#include "transport/output_queue.hpp"
#include "transport/read_turns.hpp"
#include "transport/session.hpp"

namespace bellwether::kafka {

class Session;

// The state that all sessions of a node share.
struct SharedState {
  SharedState(service::Service& node, const transport::ConnectionLimits& connection_limits)
      : service(node), limits(connection_limits) {}
  // Logs the line unless it was logged within the last minute, because clients retry at once.
  void warn(const std::string& line);
  // Returns 0 at a node that is no member.
  Index decided() const;
  void stop();
  // Closes all connections when this node is isolated, because some clients try no other broker while they
  // are connected (KA2). Also tells the connections when this node begins to lead (TX6).
  void follow_leadership(const asio::any_io_executor& executor);
  // The former leader may have stopped before it could wake a producer of librdkafka (awaited_offsets.hpp). That producer
  // connects to this one, and sends nothing. So such connections are closed if a transaction from before has no offsets yet.
  void wake_producers(Index inherited_upto) const;

  service::Service& service;
  const transport::ConnectionLimits limits;
  std::vector<transport::Network> inside;
  std::chrono::milliseconds reauthentication_timeout{};
  const StepName step{"Kafka"};
  ApiTable apis;
  std::set<Session*> sessions;
  std::map<std::string, transport::Clock::time_point> warned;
  std::int32_t led_epoch = -1;
  std::list<transport::Deadline> wakeups;
  bool is_stopping = false;
  bool is_cut_off = false;
};

class Session : public transport::Session, public Connection, public std::enable_shared_from_this<Session> {
 public:
  Session(transport::Stream stream, transport::Standing standing,
          std::shared_ptr<transport::MemoryBudget> memory, std::shared_ptr<SharedState> shared);
  ~Session() override;

  void start() override;
  void close() override;
  void close_soon();
  void interrupt();
  void on_leading(std::int32_t epoch);
  bool may_wait_for_coordinator() const;

  bool is_open() const override { return is_open_; }
  std::size_t output_share() const override { return memory_.output_share(); }
  void complete(const RequestContext& context, Chunks frame, Code outcome) override;
  void disconnect() override;
  void close_after_responses() override;
  void authenticate(transport::Standing standing) override;
  PauseHandle pause_requests() override;
  void note_missing_token(std::string_view client_id, const access::MissingCredential& lacks) override {
    on_locked_out(lacks, client_id);
  }
  void warn(std::string_view client_id, const std::string& what) override;

 private:
  using Clock = transport::Clock;

  void watch_expiry(const access::Grant& grant);
  bool has_expired_jwt() const;
  bool is_mistaken_follower() const;

  asio::awaitable<void> read_loop();
  void on_input(std::size_t bytes);
  bool wants_input() const;
  std::optional<std::size_t> bytes_to_be_admitted() const;
  std::size_t bytes_for_admission() const;

  void start_requests();
  void start_requests_soon();
  bool may_start(const Bytes& frame) const;
  void start_request(const Bytes& frame);
  ContextPtr make_context(const Bytes& frame, const RequestContext::Header& header);
  void decode_request(const ApiTable::Entry& entry, const ContextPtr& context, Bytes body);
  void refuse(std::string_view client_id, const std::string& what);

  void reset_at_close(bool resets);
  void update_note();
  bool has_sent_more(Code outcome);
  void release_on_worker(Bytes frame);
  asio::awaitable<void> write_loop();
  void update_state();

  asio::awaitable<void> watch_loop();
  bool is_overdue() const;

  transport::Stream socket_;
  const std::shared_ptr<SharedState> shared_;
  const std::shared_ptr<Client> client_;
  Frames input_;
  transport::OutputQueue output_;
  transport::AnswerSlots slots_{output_};
  transport::ReadTurns::Turn turn_;
  transport::Wakeup reader_;
  transport::Wakeup writer_;
  asio::steady_timer watch_timer_;
  // The first timer closes the connection. The second ends a long poll when a JWT expires.
  std::optional<transport::Deadline> token_expiry_;
  std::optional<transport::Deadline> jwt_expiry_;
  transport::MemoryBudget::Part memory_;
  transport::Admission::Share admission_;

  // The request that was started last, and its API. A raw SASL frame has no API.
  std::weak_ptr<RequestContext> last_context_;
  const Api* last_api_ = nullptr;
  std::size_t in_flight_bytes_ = 0;
  // The next request waits while one is decoded by a worker or appended in steps, to keep batches in order.
  int pauses_ = 0;

  bool is_open_ = false;
  // The connection has had a request beyond ApiVersions and SASL.
  bool is_past_handshake_ = false;
  bool resets_at_close_ = false;
  bool is_start_scheduled_ = false;
  // The client has closed its side. Its complete requests still run, since with acks=0 it awaits no response.
  bool is_input_over_ = false;
  bool closes_after_responses_ = false;
  bool is_disconnecting_ = false;
  // All responses are sent, and this side is shut down.
  bool is_flushed_ = false;
  const Clock::time_point connected_at_ = Clock::now();
  Clock::time_point last_input_ = connected_at_;
  Clock::time_point frame_started_at_ = connected_at_;
  Clock::time_point last_output_ = connected_at_;
};

}  // namespace bellwether::kafka

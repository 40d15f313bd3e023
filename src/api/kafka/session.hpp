// api/kafka/session.hpp: one connection that speaks Kafka's protocol. It reads requests, begins their calls in order, and writes the answers
// in that order. What it holds counts in the budget that all speeches share.
// Errors:  the protocol has no answer to a request that cannot be read, or to an unknown call. The connection is closed behind the
//          answers that were given, and the node's log says why.
// Threads: the I/O thread.
#pragma once

#include <asio/awaitable.hpp>
#include <asio/steady_timer.hpp>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "api/kafka/call.hpp"
#include "api/kafka/calls.hpp"
#include "api/kafka/frames.hpp"
#include "api/kafka/intake.hpp"
#include "transport/answer_slots.hpp"
#include "transport/coroutine.hpp"
#include "transport/network.hpp"
#include "transport/output_queue.hpp"
#include "transport/read_turns.hpp"
#include "transport/session.hpp"

namespace bellwether::kafka {

class Session;

// What all sessions of a node have in common.
struct Shared {
  Shared(service::Service& of_node, const asio::any_io_executor& executor,
         const transport::ConnectionLimits& of_connections)
      : service(of_node), limits(of_connections), intake(executor, limits.clients_bytes_max / 4) {}
  // Writes a line into the node's log unless it was written within the last minute, because clients try again at once.
  void warn(const std::string& line);
  void stop();
  // Closes all connections when this member is cut off, since some clients ask no other member while theirs is open (KA2).
  void follow_leadership();

  service::Service& service;
  const transport::ConnectionLimits limits;
  std::vector<transport::Network> inside;
  const StepName step{"Kafka"};
  Intake intake;
  Calls calls;
  std::set<Session*> sessions;
  std::map<std::string, transport::Clock::time_point> warned;
  bool is_stopping = false;
  bool is_cut_off = false;
};

class Session : public transport::Session, public Line, public std::enable_shared_from_this<Session> {
 public:
  Session(transport::Stream stream, transport::Standing standing,
          std::shared_ptr<transport::MemoryBudget> memory, std::shared_ptr<Shared> shared);
  ~Session() override;

  void start() override;
  void close() override;
  void close_soon();
  void hurry();

  bool is_open() const override { return is_open_; }
  std::size_t output_share() const override { return memory_.output_share(); }
  void fill(const Call& call, Pieces frame, Code outcome) override;
  void hang_up() override;
  void close_after_answers() override;
  void log_in(transport::Standing standing) override;
  std::shared_ptr<void> hold_back_calls() override;
  void complain(std::string_view client_id, const std::string& what) override;

 private:
  using Clock = transport::Clock;

  asio::awaitable<void> read_loop();
  void on_input(std::size_t bytes);
  bool wants_input() const;
  std::optional<std::size_t> bytes_to_be_admitted() const;
  std::size_t bytes_for_intake() const;

  void begin_calls();
  void begin_calls_soon();
  bool may_begin(const Bytes& frame) const;
  void begin(const Bytes& frame);
  CallPtr open_call(const Bytes& frame, const Call::Header& header);
  void read_request(const Calls::Entry& entry, const CallPtr& call, Bytes body);
  void refuse(std::string_view client_id, const std::string& what);

  bool has_sent_more(Code outcome);
  void release_aside(Bytes frame);
  asio::awaitable<void> write_loop();
  void on_change();

  asio::awaitable<void> watch_loop();
  bool is_overdue() const;

  transport::Stream socket_;
  const std::shared_ptr<Shared> shared_;
  const std::shared_ptr<Client> client_;
  Frames input_;
  transport::OutputQueue output_;
  transport::AnswerSlots slots_{output_};
  transport::ReadTurns::Turn turn_;
  transport::Wakeup reader_;
  transport::Wakeup writer_;
  asio::steady_timer watch_timer_;
  std::unique_ptr<transport::Deadline> end_of_token_;
  transport::MemoryBudget::Part memory_;
  Intake::Share intake_;

  // The call that was begun last, and its row. A bare frame has no row.
  std::weak_ptr<Call> last_call_;
  const Row* last_row_ = nullptr;
  // The bytes of the requests that are begun and not answered.
  std::size_t in_hand_bytes_ = 0;
  // While a request is read by a worker, or appended in turns, the next one waits, so that a producer's batches keep their order.
  int holds_ = 0;

  bool is_open_ = false;
  bool begins_calls_soon_ = false;
  // The client has closed its side. Its whole requests are still carried out, since those with `acks=0` wait for no answer.
  bool is_input_over_ = false;
  bool closes_after_answers_ = false;
  bool is_hung_up_ = false;
  // All answers are out, and this side is closed.
  bool is_flushed_ = false;
  const Clock::time_point began_ = Clock::now();
  Clock::time_point last_input_ = began_;
  Clock::time_point frame_began_ = began_;
  Clock::time_point last_output_ = began_;
};

}  // namespace bellwether::kafka

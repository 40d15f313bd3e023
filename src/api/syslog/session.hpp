// api/syslog/session.hpp: one connection that sends syslog over TCP: what came is appended, a read's records as one group, and
// nothing more is read until it is stored. Nothing is ever answered: syslog has no acknowledgement.
// Errors:  what could not be stored (no leader, no room) is tried again as long as the connection lasts. A record that does
//          not come to its end in time is stored as it came, and the connection is closed. An idle connection stays: its
//          sender would not notice, and lose its next message.
// Threads: the I/O thread. The io_context and the service outlive every session.
#pragma once

#include <asio/awaitable.hpp>
#include <chrono>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "api/syslog/framer.hpp"
#include "api/syslog/records.hpp"
#include "api/syslog/refusal_log.hpp"
#include "api/syslog/unstored.hpp"
#include "service/service.hpp"
#include "transport/coroutine.hpp"
#include "transport/limits.hpp"
#include "transport/memory_budget.hpp"
#include "transport/semaphore.hpp"
#include "transport/session.hpp"
#include "transport/stream.hpp"

namespace bellwether::syslog {

class Session;

// A node that stops goes through these phases in order.
enum class Phase {
  running,
  // The senders are asked to close, and what they send is still stored.
  draining,
  // Each connection is reset as soon as all that has arrived is read.
  ending,
  stopped
};

// All sessions of a server share this state.
struct Sessions {
  Sessions(transport::Semaphore all_places, RefusalLog log)
      : places(std::move(all_places)), refusals(std::move(log)) {}

  transport::Semaphore places;
  RefusalLog refusals;
  std::set<Session*> open;
  Phase phase = Phase::running;
};

class Session : public transport::Session, public std::enable_shared_from_this<Session> {
 public:
  Session(transport::Stream stream, const transport::Standing& standing, service::Service& service,
          std::string log, std::shared_ptr<Sessions> all, const transport::ConnectionLimits& limits,
          std::shared_ptr<transport::MemoryBudget> memory);
  ~Session() override;
  void start() override;
  void close() override;
  void dismiss() override;

  // Asks the sender to close, or stops waiting for it, as the server's phase requires.
  void follow_phase();
  // Closes the connection, and returns what is lost by that.
  Unstored abandon();
  const std::string& sender() const { return sender_; }

 private:
  asio::awaitable<void> run();
  asio::awaitable<void> wait_for_bytes();
  // Returns whether more may come.
  bool read(Records& records, std::size_t bytes_max);
  asio::awaitable<void> store(Records records);
  asio::awaitable<Packet> append(AppendRequest request);
  asio::awaitable<void> pause();
  void report_cut_records();
  // Counts the refusal, and tells the operator.
  void refuse(ErrorCode code, const std::string& what, bool is_loss = false);
  void drop(ErrorCode code, const std::string& why);
  void close_socket();
  std::size_t unread_bytes();
  bool has_read_last_bytes();

  transport::Stream socket_;
  const std::string sender_;  // its address
  const service::GrantPtr grant_;
  service::Service& service_;
  const std::string log_;
  const std::shared_ptr<Sessions> all_;
  const transport::ConnectionLimits limits_;
  Framer framer_;
  // This counts the unfinished record. Sessions::places bounds the finished ones.
  transport::MemoryBudget::Part memory_;
  transport::Wakeup wakeup_;             // the node has answered, there is a place, or it is closed
  transport::Clock::duration waited_{};  // for the rest of a record that is not whole
  // These records have been read, and their append has not succeeded yet.
  Unstored in_hand_;
  bool is_open_ = true;
  bool has_sender_closed_ = false;
  bool is_late_ = false;  // a record did not come to its end in time
};

}  // namespace bellwether::syslog

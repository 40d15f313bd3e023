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
#include <string>

#include "api/syslog/framer.hpp"
#include "api/syslog/records.hpp"
#include "api/syslog/refusal_log.hpp"
#include "service/service.hpp"
#include "transport/coroutine.hpp"
#include "transport/limits.hpp"
#include "transport/semaphore.hpp"
#include "transport/session.hpp"
#include "transport/stream.hpp"

namespace bellwether::syslog {

class Session : public transport::Session, public std::enable_shared_from_this<Session> {
 public:
  Session(transport::Stream stream, const transport::Standing& standing, service::Service& service,
          std::string log, std::shared_ptr<transport::Semaphore> places, std::shared_ptr<RefusalLog> refusals,
          const transport::ConnectionLimits& limits);
  void start() override;
  void close() override;

 private:
  asio::awaitable<void> run();
  asio::awaitable<void> wait_for_bytes();
  bool read(Records& records);  // Returns whether more may come.
  asio::awaitable<void> store(Records records);
  asio::awaitable<Packet> append(AppendRequest request);
  asio::awaitable<void> pause();
  void report_cut_records();
  void refuse(ErrorCode code, const std::string& what);  // counts it, and tells the operator

  transport::Stream socket_;
  const std::string sender_;  // its address
  const service::GrantPtr grant_;
  service::Service& service_;
  const std::string log_;
  std::shared_ptr<transport::Semaphore> places_;
  std::shared_ptr<RefusalLog> refusals_;
  const transport::ConnectionLimits limits_;
  Framer framer_;
  transport::Wakeup wakeup_;             // the node has answered, there is a place, or it is closed
  transport::Clock::duration waited_{};  // for the rest of a record that is not whole
  bool is_open_ = true;
  bool is_late_ = false;  // a record did not come to its end in time
};

}  // namespace bellwether::syslog

// node/reading/tails.hpp: whoever reads the log: `tail`, `read` and `backup` requests, which on one connection are answered one after the
// other, as answers come in the order of their requests, and tails of readers of another kind.
// Threads: the I/O thread.
#pragma once

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/lifetime.hpp"
#include "node/engine/engine.hpp"
#include "node/reading/decompressed_batches.hpp"
#include "node/reading/log_session.hpp"
#include "node/reading/tail_reader.hpp"
#include "service/service.hpp"
#include "service/topic_service.hpp"

namespace bellwether::node {

class Tails {
 public:
  // The service is that of this member, and need not be constructed yet.
  Tails(asio::io_context& io, Engine& engine, service::Service& service);

  void add(const Asker& reader, const service::StreamRequest& request);
  void add(const Asker& reader, const BackupRequest& request);
  // Started, and kept here until it is done or abandoned: then forget_done().
  std::weak_ptr<LogSession> open(std::shared_ptr<TailReader> reader, const service::StreamRequest& request,
                                 service::GrantPtr grant);
  std::weak_ptr<LogSession> open(std::shared_ptr<TailReader> reader, const BackupRequest& request);
  void forget_done();
  void queue_turn(const std::shared_ptr<LogSession>& session);
  void on_closed(const transport::Connection& connection);
  void on_readable();  // what could not be read can be read again, some of it
  void end_all(const std::string& reason);

 private:
  using Queue = std::deque<std::shared_ptr<LogSession>>;  // the front one is being answered

  std::shared_ptr<LogSession> make_reading(std::shared_ptr<TailReader> reader,
                                           const service::StreamRequest& request, service::GrantPtr grant);
  std::function<void()> turn_giver(const std::shared_ptr<LogSession>& session);
  void add_session(transport::Connection* connection, const std::shared_ptr<LogSession>& session);
  std::weak_ptr<LogSession> start(const std::shared_ptr<LogSession>& session);
  void take_turns_soon();
  void take_turns();
  void start_next(const transport::Connection* connection);
  std::vector<std::shared_ptr<LogSession>> being_read() const;
  void keep_alive_later();

  asio::io_context& io_;
  Engine& engine_;
  service::Service& service_;
  const std::shared_ptr<DecompressedBatches> decompressed_ = std::make_shared<DecompressedBatches>();
  std::map<const transport::Connection*, Queue> queues_;
  std::vector<std::shared_ptr<LogSession>> others_;  // of readers that are no connections
  std::deque<std::weak_ptr<LogSession>> turns_;      // who may have something to send, in order
  bool is_taking_turns_ = false;
  Lifetime lifetime_;
  asio::steady_timer keep_alive_timer_;
};

}  // namespace bellwether::node

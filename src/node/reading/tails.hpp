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

#include "node/reading/tail_session.hpp"
#include "service/service.hpp"

namespace bellwether::node {

class Tails {
 public:
  Tails(asio::io_context& io, Engine& engine);

  void add(const Asker& reader, const TailRequest& request);
  void add(const Asker& reader, const BackupRequest& request);
  // The service is that of this member.
  void add(const Asker& reader, const ReadRequest& request, service::Service& service);
  // Started, and kept here until it is done or abandoned: then forget_done().
  std::weak_ptr<LogSession> open(std::shared_ptr<TailReader> reader, const TailRequest& request);
  std::weak_ptr<LogSession> open(std::shared_ptr<TailReader> reader, const ReadRequest& request,
                                 service::Service& service, service::GrantPtr grant);
  void forget_done();
  void advance();  // more is decided
  void queue_turn(const std::shared_ptr<LogSession>& session);
  void on_closed(const transport::Connection& connection);
  void on_readable();  // what could not be read can be read again, some of it
  void end_all(const std::string& reason);

 private:
  using Queue = std::deque<std::shared_ptr<LogSession>>;  // the front one is being answered

  // `arguments` are those of the session's constructor, which takes its events behind them.
  template <typename Session, typename... Arguments>
  std::shared_ptr<LogSession> make(std::function<void()> on_done, Arguments&&... arguments);
  template <typename Session, typename... Arguments>
  void add_session(const Asker& reader, Arguments&&... arguments);
  template <typename Session, typename... Arguments>
  std::weak_ptr<LogSession> open_session(Arguments&&... arguments);
  void take_turns_soon();
  void take_turns();
  void start_next(const transport::Connection* connection);
  std::vector<std::shared_ptr<LogSession>> being_read() const;
  void keep_alive_later();

  asio::io_context& io_;
  Engine& engine_;
  std::map<const transport::Connection*, Queue> queues_;
  std::vector<std::shared_ptr<LogSession>> others_;  // of readers that are no connections
  std::deque<std::weak_ptr<LogSession>> turns_;      // who may have something to send, in order
  bool is_taking_turns_ = false;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
  asio::steady_timer keep_alive_timer_;
};

}  // namespace bellwether::node

// node/job_relay.hpp: takes the calls of HTTP workers to the leader, because redirects fail behind load balancers (QU16).
// A connection answers in order, so each call in flight has one of its own. Closing it tells the leader that the worker
// is gone.
// Bounds:  see relayed_calls_max().
// Errors:  a call is retried until it has found no leader for 5 s. All calls are safe to retry.
// Threads: the I/O thread.
#pragma once

#include <asio/awaitable.hpp>
#include <asio/io_context.hpp>
#include <chrono>
#include <deque>
#include <memory>
#include <set>

#include "client/member_connection.hpp"
#include "node/engine/engine.hpp"
#include "service/service.hpp"
#include "transport/coroutine.hpp"

namespace bellwether::node {

class JobRelay {
 public:
  // `service` has the job queues of this node.
  JobRelay(asio::io_context& io, NodeId self, Engine& engine, const service::Service& service);

  // Destroying the handle cancels the call.
  [[nodiscard]] Subscription call(JobsRequest request, service::OnReply<JobsAnswer> done);
  void on_step();
  // Ends the waits of all takes, because this member stops. A take that has locked jobs still gets them (QU21).
  void end_takes();

 private:
  using Clock = std::chrono::steady_clock;
  using Connection = client::MemberConnection::Pointer;
  struct Call;
  using CallPtr = std::shared_ptr<Call>;
  struct IdleConnection {
    Connection connection;
    Clock::time_point since;
  };

  asio::awaitable<void> carry(CallPtr call);
  asio::awaitable<Packet> ask_here(CallPtr call);
  asio::awaitable<Packet> ask_at(NodeId leader, CallPtr call);

  asio::io_context& io_;
  const NodeId self_;
  Engine& engine_;
  const service::Service& service_;
  const std::size_t calls_max_;
  std::size_t calls_ = 0;
  // The connections lead to this member. The idle ones are in the order of their last use.
  NodeId leader_ = nobody;
  std::deque<IdleConnection> idle_;
  std::set<Connection> busy_;
  std::set<CallPtr> takes_;
};

}  // namespace bellwether::node

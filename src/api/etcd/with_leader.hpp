// api/etcd/with_leader.hpp: a stream whose client asked for a leader (`hasleader: true`). It ends when this member has known none for
// some seconds, so that the client goes on at a member that does.
// Threads: the I/O thread.
#pragma once

#include <asio/any_io_executor.hpp>
#include <asio/steady_timer.hpp>
#include <chrono>
#include <memory>
#include <string_view>

#include "api/etcd/answers.hpp"
#include "api/grpc/call.hpp"
#include "service/service.hpp"

namespace bellwether::etcd {

bool has_leader(service::Service& service);
// Some calls that etcd answers from the member's own copy have no way to ask for the latest store. They get it while somebody leads.
Freshness latest_if_led(service::Service& service);

class WithLeader : public grpc::Handler {
 public:
  static constexpr std::chrono::seconds looks_every{1};
  static constexpr int looks_without_leader_max = 5;

  WithLeader(grpc::Call& call, std::unique_ptr<grpc::Handler> stream, asio::any_io_executor executor,
             service::Service& service);

  void on_message(std::string_view message) override { stream_->on_message(message); }
  void on_end() override { stream_->on_end(); }
  void on_room() override { stream_->on_room(); }

 private:
  void wait();

  grpc::Call& call_;
  const std::unique_ptr<grpc::Handler> stream_;
  asio::steady_timer timer_;
  service::Service& service_;
  int looks_without_leader_ = 0;                          // in a row
  std::shared_ptr<int> life_ = std::make_shared<int>(0);  // ends with the stream
};

}  // namespace bellwether::etcd

// agent/front_end.hpp: decides for each HTTP request whether the agent answers it, forwards it or refuses it
// (docs/internals/agent.md, AG1 and AG3).
// Threads: the I/O thread.
#pragma once

#include <asio/any_io_executor.hpp>
#include <asio/awaitable.hpp>
#include <memory>
#include <string>
#include <string_view>

#include "agent/announcer.hpp"
#include "agent/forwarder.hpp"
#include "agent/tokens.hpp"
#include "api/consul/front_end.hpp"
#include "api/http/front_end.hpp"

namespace bellwether::agent {

class FrontEnd : public http::FrontEnd {
 public:
  // The arguments outlive the executor's work.
  FrontEnd(const Options& options, service::Service& service, const LocalStore& store, Cluster& cluster,
           Announcer& announcer, Tokens& tokens);

  // The HTTP server keeps only the two probes for itself.
  bool has(std::string_view path) const override { return path != "/healthz" && path != "/readyz"; }
  Subscription answer(const http::Request& request, asio::any_io_executor executor, OnResponse done) override;
  access::Right right_for(std::string_view /*path*/) const override { return access::Right::none; }
  void reword(const http::Request& /*request*/, http::Refusal& /*refusal*/) const override {}

 private:
  // A blocking query goes on as long as its caller keeps this object.
  struct Query {
    Query() = default;
    Query(const Query&) = delete;
    Query& operator=(const Query&) = delete;
    ~Query() { cancellation.cancel(); }

    client::Cancellation cancellation;
    Subscription local;
  };
  struct Call {
    http::Request request;
    std::string token;
    bool has_default_token = false;
    consul::Waiting waiting;
    std::weak_ptr<Query> query;
    client::Cancellation cancellation;
    OnResponse done;
  };

  asio::awaitable<void> answer_locally(Call call);
  asio::awaitable<void> respond_when_announced(http::Response response, bool is_registration,
                                               OnResponse done);
  asio::awaitable<void> forward(Call call);

  const Options& options_;
  const LocalStore& store_;
  Announcer& announcer_;
  consul::FrontEnd local_;
  Tokens& tokens_;
  Forwarder forwarder_;
};

}  // namespace bellwether::agent

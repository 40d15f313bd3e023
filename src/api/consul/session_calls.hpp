// api/consul/session_calls.hpp: Consul's calls for sessions: opening, renewing and ending them, and looking at them.
// Source:  https://developer.hashicorp.com/consul/api-docs/session
// Threads: the I/O thread.
#pragma once

#include <asio/any_io_executor.hpp>
#include <chrono>
#include <memory>
#include <string_view>
#include <variant>

#include "api/consul/answer.hpp"
#include "api/consul/nodes.hpp"
#include "api/http/request.hpp"
#include "protocol/session.hpp"
#include "service/service.hpp"
#include "service/store_service.hpp"

namespace bellwether::consul {

class SessionCalls {
 public:
  SessionCalls(service::Service& service, std::chrono::milliseconds ttl_min)
      : service_(service), ttl_min_(ttl_min) {}

  std::chrono::milliseconds ttl_min() const { return ttl_min_; }
  void set_ttl_min(std::chrono::milliseconds ttl_min) { ttl_min_ = ttl_min; }
  static bool has(std::string_view path) { return path.starts_with("/v1/session/"); }
  // As FrontEnd::answer(). The node's store is there.
  Subscription answer(const http::Request& request, const http::Target& target,
                      asio::any_io_executor executor, Reply done);

 private:
  // This function may run on any thread.
  static std::variant<Session, http::Response> read_session(std::string_view body, const Nodes& nodes,
                                                            std::chrono::milliseconds ttl_min);
  void create(const http::Request& request, Reply done);
  void open_at_host(Session session, const service::GrantPtr& grant, const TraceParent& trace, Reply done);
  void open(Session session, const service::GrantPtr& grant, const TraceParent& trace, Reply done);
  void renew(std::string_view id, const service::GrantPtr& grant, Reply done);
  void show(const SessionId& id, service::StoreService::Freshness freshness, const service::GrantPtr& grant,
            Reply done);
  void destroy(std::string_view id, const http::Request& request, Reply done);
  Subscription list(const http::Target& target, const service::GrantPtr& grant,
                    asio::any_io_executor executor, Reply done);

  service::Service& service_;
  std::chrono::milliseconds ttl_min_;
};

}  // namespace bellwether::consul

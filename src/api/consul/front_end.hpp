// api/consul/front_end.hpp: Consul's HTTP calls for keys, transactions, sessions, services and status, so that programs with
// its clients need another address and nothing else.
// Source:  https://developer.hashicorp.com/consul/api-docs, and what its clients rely on (docs/store.md).
// Threads: the I/O thread.
#pragma once

#include <asio/any_io_executor.hpp>
#include <chrono>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "access/grant.hpp"
#include "api/catalog/hosts.hpp"
#include "api/consul/agent_calls.hpp"
#include "api/consul/answer.hpp"
#include "api/consul/call_names.hpp"
#include "api/consul/host_calls.hpp"
#include "api/consul/kv_query.hpp"
#include "api/consul/session_calls.hpp"
#include "api/http/front_end.hpp"
#include "api/http/request.hpp"
#include "protocol/command.hpp"
#include "service/service.hpp"
#include "transport/address.hpp"

namespace bellwether::consul {

class FrontEnd : public http::FrontEnd {
 public:
  static constexpr std::size_t key_bytes_max = 8 * 1024;
  static constexpr std::size_t value_bytes_max = 512 * 1024;

  // `ttl_min`: no session may promise to renew more often. `dns` is where this node answers DNS, if it does.
  FrontEnd(service::Service& service, std::chrono::milliseconds ttl_min,
           std::optional<transport::HostAndPort> dns = {})
      : service_(service),
        sessions_(service, ttl_min),
        agent_(service),
        hosts_(service, ttl_min),
        dns_(std::move(dns)) {}

  // An agent shows what it has heard from a member.
  void set_ttl_min(std::chrono::milliseconds ttl_min) { sessions_.set_ttl_min(ttl_min); }

  bool has(std::string_view path) const override;
  Subscription answer(const http::Request& request, asio::any_io_executor executor, OnResponse done) override;
  std::string route_of(const http::Request& request) const override {
    return names_.route_of(request.method, http::target_of(request));
  }
  access::Right right_for(std::string_view) const override { return access::Right::token; }
  std::string_view audited_protocol(std::string_view /*path*/) const override { return "Consul"; }
  std::size_t body_bytes_max(std::string_view path) const override {
    return HostCalls::has(path) ? catalog::host_bytes_max : http::limits::body_bytes_max;
  }
  void reword(const http::Request& request, http::Refusal& refusal) const override;

 private:
  Subscription answer_keys(const http::Request& request, const http::Target& target,
                           asio::any_io_executor executor, Reply done);
  void put(const http::Request& request, const KvQuery& query, Reply done);
  void write(command::Operation operation, const http::Request& request, Reply done, SessionId session = {});
  void answer_txn(const http::Request& request, Reply done);
  std::optional<http::Response> answer_at_once(const http::Request& request, std::string_view path);
  http::Response leader(const http::Request& request);
  http::Response peers(const http::Request& request);
  http::Response self();

  service::Service& service_;
  const CallNames names_;
  SessionCalls sessions_;
  AgentCalls agent_;
  HostCalls hosts_;
  const std::optional<transport::HostAndPort> dns_;
};

}  // namespace bellwether::consul

// api/consul/agent_calls.hpp: Consul's calls that register services and checks, remove them, and report on them. In Consul an agent
// on each machine takes them; here every member does.
// Source:  https://developer.hashicorp.com/consul/api-docs/agent/service, .../agent/check and .../catalog
// Threads: the I/O thread.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "api/catalog/registry.hpp"
#include "api/consul/answer.hpp"
#include "api/http/request.hpp"
#include "service/service.hpp"

namespace bellwether::consul {

class AgentCalls {
 public:
  static constexpr std::size_t body_bytes_max = 512 * 1024;

  explicit AgentCalls(service::Service& service) : service_(service), registry_(service) {}

  // Whether this call changes something. Old clients send some of these as a GET.
  static bool has(std::string_view path);
  const catalog::UnwrittenOutputs& unwritten_outputs() const { return registry_.unwritten_outputs(); }
  // As FrontEnd::answer(). The node's store is there.
  void answer(const http::Request& request, const http::Target& target, Reply done);

 private:
  void register_service(const http::Request& request, std::string_view query, Reply done);
  void register_check(const http::Request& request, Reply done);
  void register_external(const http::Request& request, Reply done);
  void deregister_external(const http::Request& request, Reply done);
  // An empty id stands for this member.
  void maintain(const std::string& service_id, std::string_view query, const http::Request& request,
                Reply done);

  service::Service& service_;
  catalog::Registry registry_;
};

}  // namespace bellwether::consul

// api/consul/host_calls.hpp: PUT and DELETE of /v1/hosts/NAME, by which an agent announces, renews and removes its
// host (docs/internals/agent.md, AG9). These calls are Bellwether's own.
// Threads: the I/O thread.
#pragma once

#include <chrono>
#include <string>
#include <string_view>

#include "api/catalog/registry.hpp"
#include "api/consul/answer.hpp"
#include "api/http/request.hpp"
#include "service/service.hpp"

namespace bellwether::consul {

// Returns why no host can have this name, or an empty string.
std::string why_no_host_name(std::string_view name);

class HostCalls {
 public:
  static constexpr std::string_view path_prefix = "/v1/hosts/";

  HostCalls(service::Service& service, std::chrono::milliseconds ttl_min)
      : service_(service), registry_(service), ttl_min_(ttl_min) {}

  static bool has(std::string_view path) { return path.starts_with(path_prefix); }
  // As FrontEnd::answer(). The node's store is there.
  void answer(const http::Request& request, const http::Target& target, Reply done);

 private:
  void announce(const std::string& name, const http::Request& request, Reply done);
  // Returns a callback that responds with what an agent needs to know about the cluster.
  catalog::Registry::OnFingerprint with_cluster(const std::string& name, const http::Request& request,
                                                Reply done);

  service::Service& service_;
  catalog::Registry registry_;
  const std::chrono::milliseconds ttl_min_;
};

}  // namespace bellwether::consul

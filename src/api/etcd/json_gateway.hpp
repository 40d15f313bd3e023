// api/etcd/json_gateway.hpp: etcd's calls as JSON by HTTP/1.1. Patroni knows no other way.
// Source:  https://etcd.io/docs/v3.5/dev-guide/api_grpc_gateway/
// Threads: the I/O thread.
#pragma once

#include <cstddef>
#include <memory>
#include <string_view>
#include <utility>

#include "api/etcd/service.hpp"
#include "api/http/front_end.hpp"
#include "base/step_name.hpp"
#include "service/service.hpp"

namespace bellwether::etcd {

class JsonGateway : public http::FrontEnd {
 public:
  JsonGateway(service::Service& node, std::shared_ptr<Service> service)
      : node_(node), service_(std::move(service)) {}

  bool has(std::string_view path) const override;
  Subscription answer(const http::Request& request, asio::any_io_executor executor, OnResponse done) override;
  std::string route_of(const http::Request& request) const override;
  access::Right right_for(std::string_view path) const override;
  std::string_view audited_protocol(std::string_view /*path*/) const override { return {}; }
  std::size_t body_bytes_max(std::string_view path) const override;
  void reword(const http::Request& request, http::Refusal& refusal) const override;

 private:
  http::Response answer_probe(http::Method method, std::string_view path) const;

  service::Service& node_;
  const std::shared_ptr<Service> service_;
  const StepName version_name_{"GET /version"};
  const StepName health_name_{"GET /health"};
  const StepName liveness_name_{"GET /livez"};
};

}  // namespace bellwether::etcd

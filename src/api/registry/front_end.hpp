// api/registry/front_end.hpp: the schema registry's calls by HTTP (docs/internals/schema-registry.md).
// Source:  the API of Confluent's Schema Registry. POST /v1/decode is Bellwether's own, and has the errors of /v1.
// Threads: the I/O thread.
#pragma once

#include <asio/any_io_executor.hpp>
#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "api/http/front_end.hpp"
#include "api/http/schema_decoding.hpp"
#include "api/registry/limits.hpp"
#include "api/registry/runner.hpp"
#include "base/step_name.hpp"
#include "service/service.hpp"
#include "transport/admission.hpp"

namespace bellwether::registry {

class FrontEnd : public http::FrontEnd, public http::SchemaDecoding {
 public:
  struct Options {
    std::uint64_t store_bytes_max = 0;
    std::chrono::milliseconds timeout = turn_within;
  };

  FrontEnd(service::Service& service, const asio::any_io_executor& executor, const Options& options);

  bool has(std::string_view path) const override;
  Subscription answer(const http::Request& request, asio::any_io_executor executor, OnResponse done) override;
  std::string route_of(const http::Request& request) const override;
  access::Right right_for(std::string_view /*path*/) const override { return access::Right::token; }
  std::string_view audited_protocol(std::string_view /*path*/) const override { return "registry"; }
  transport::Admission* admission_for(std::string_view /*path*/) override { return &admission_; }
  std::chrono::milliseconds membership_timeout(std::string_view /*path*/) const override {
    return membership_within;
  }
  void reword(const http::Request& request, http::Refusal& refusal) const override;

  Subscription with_decoder(const std::string& topic, const std::shared_ptr<const access::Grant>& grant,
                            Work work, http::SchemaDecoding::OnDone done) override;

 private:
  service::Service& service_;
  const std::uint64_t store_bytes_max_;
  Runner runner_;
  transport::Admission admission_;
  // The names are in the order of the routes.
  std::vector<StepName> steps_;
};

}  // namespace bellwether::registry

// api/dns/http_front_end.hpp: POST /v1/dns, by which an agent forwards a DNS message (docs/internals/agent.md, AG5).
// Source:  the bodies and their type are those of RFC 8484.
// Threads: the I/O thread.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "api/dns/limits.hpp"
#include "api/dns/responder.hpp"
#include "api/http/front_end.hpp"
#include "base/step_name.hpp"

namespace bellwether::dns {

constexpr std::string_view http_path = "/v1/dns";
constexpr std::string_view message_type = "application/dns-message";

class HttpFrontEnd : public http::FrontEnd {
 public:
  explicit HttpFrontEnd(std::shared_ptr<Responder> responder) : responder_(std::move(responder)) {}

  bool has(std::string_view path) const override { return path == http_path; }
  Subscription answer(const http::Request& request, asio::any_io_executor executor, OnResponse done) override;
  std::string route_of(const http::Request& /*request*/) const override { return std::string(http_path); }
  access::Right right_for(std::string_view /*path*/) const override { return access::Right::token; }
  std::size_t body_bytes_max(std::string_view /*path*/) const override { return query_bytes_max; }
  void reword(const http::Request& /*request*/, http::Refusal& /*refusal*/) const override {}

 private:
  const std::shared_ptr<Responder> responder_;
  const StepName name_{"POST /v1/dns"};
};

}  // namespace bellwether::dns

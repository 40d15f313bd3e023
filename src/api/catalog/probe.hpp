// api/catalog/probe.hpp: looks once whether a service works, as an HTTP, TCP or gRPC check says.
// Source:  https://developer.hashicorp.com/consul/docs/services/usage/checks
// Threads: the one that runs the io_context.
#pragma once

#include <asio/awaitable.hpp>
#include <string>

#include "api/catalog/service.hpp"
#include "service/work_service.hpp"
#include "transport/reach.hpp"

namespace bellwether::catalog {

constexpr int redirects_max = 10;

struct Vantage {
  transport::Reach reach = transport::Reach::own;
  std::string client;  // the host that the check was registered from
  // The member on another machine that this one stands in for, if there is one. A loopback address means that machine.
  std::string absent_member;

  friend bool operator==(const Vantage&, const Vantage&) = default;
};

// A target that cannot be reached makes the check critical, and the output says why.
asio::awaitable<Finding> probe(Check check, Vantage vantage, service::WorkService& workers);

}  // namespace bellwether::catalog

// tracing/collector_response.hpp: what a collector's HTTP response says about a batch of spans.
// Source:  OpenTelemetry Protocol, "Partial Success".
// Errors:  a sentence about the collector, for the operator.
// Threads: no state.
#pragma once

#include <cstdint>
#include <string>

#include "base/result.hpp"
#include "transport/http_response.hpp"

namespace bellwether::tracing {

// The spans that a collector has rejected although it has accepted the request.
struct Rejection {
  std::uint64_t spans = 0;
  // The collector's own words, safe to print. They may be empty.
  std::string reason = {};
};

// Returns true if more bytes would not change the verdict.
bool has_verdict(const transport::HttpResponseParser& parser);

// Fails if the collector has refused the whole request.
Result<Rejection> verdict_of(const transport::HttpResponse& response);

}  // namespace bellwether::tracing

// tracing/collector_response.hpp: what a collector's HTTP response says about a batch of spans.
// Source:  OpenTelemetry Protocol, "Partial Success"; RFC 9112, section 6.3 (where a body ends).
// Errors:  a sentence about the collector, for the operator.
// Threads: no state.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/result.hpp"

namespace bellwether::tracing {

// The spans that a collector has rejected although it has accepted the request.
struct Rejection {
  std::uint64_t spans = 0;
  // The collector's own words, safe to print. They may be empty.
  std::string reason = {};
};

// Returns true if more bytes would not change the verdict. A body without a length ends only with its connection.
bool is_complete_response(std::string_view response);

// Fails if the collector has refused the whole request.
Result<Rejection> verdict_of(std::string_view response);

}  // namespace bellwether::tracing

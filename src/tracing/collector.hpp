// tracing/collector.hpp: where spans are sent, as a user names it.
// Source:  OpenTelemetry, "Protocol Exporter", on the URLs for OTLP over HTTP.
// Errors:  `what` says how to write it. It repeats neither a URL nor a header, which may hold a password.
// Threads: none, values.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "base/result.hpp"
#include "transport/url.hpp"

namespace bellwether::tracing {

struct Collector : transport::Url {
  // Further lines for the head of each request, each with its line break.
  std::string headers = {};
};

// Adds /v1/traces to the URL unless it ends so.
Result<Collector> read_collector(std::string_view url);

// Returns the lines "NAME: VALUE" of a text as Collector::headers has them. Empty lines and those that begin with # are left out.
Result<std::string> read_headers(std::string_view text);
Result<std::string> read_headers_file(const std::string& path);

}  // namespace bellwether::tracing

// api/http/topics/library_commit.hpp: the call by which the C++ library of version 0.3.0 commits a group's offsets.
// Programs that were linked with that library have to keep working, so this one call keeps its former names. It is
// undocumented, and goes when 0.3.0 is no longer the previous release.
#pragma once

#include <asio/awaitable.hpp>
#include <string_view>

#include "api/http/exchange.hpp"
#include "api/http/response.hpp"

namespace bellwether::http {

constexpr std::string_view library_commit_path = "/v1/readers/{group}/{topic}";
constexpr std::string_view library_commit_fields = "next,part,log_id";

// The library reads only the status of the response, and the hint of a refusal to move back.
asio::awaitable<Response> commit_for_library(Request request, Manner& manner, Exchange& exchange);

}  // namespace bellwether::http

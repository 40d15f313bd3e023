// api/consul/not_built.hpp: Consul's calls and parameters that this cluster does not serve (docs/store.md, "What is not supported"). To
// ignore such a parameter would answer another question than the client has asked.
// Threads: no state.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "api/http/request.hpp"
#include "api/http/response.hpp"

namespace bellwether::consul {

bool is_call_not_built(std::string_view path);

// Returns a refusal unless the requested datacenter is empty, or is this one.
std::optional<http::Response> refuse_datacenter(std::string_view requested, const std::string& own);

// Returns a refusal if the call is not built, or asks for another datacenter, namespace, partition or peer.
std::optional<http::Response> refuse_not_built(const http::Request& request, const http::Target& target,
                                               const std::string& datacenter);

}  // namespace bellwether::consul

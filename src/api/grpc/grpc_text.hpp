// api/grpc/grpc_text.hpp: the texts in the headers and trailers of gRPC.
// Source:  gRPC over HTTP/2, "Requests" and "Responses".
// Threads: no state.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <string_view>

#include "api/grpc/call.hpp"

namespace bellwether::grpc {

// Reads "997320u", the header grpc-timeout. Returns nullopt for anything else.
std::optional<std::chrono::nanoseconds> read_timeout(std::string_view text);

bool is_grpc(std::string_view content_type);  // whose messages are protobufs

// A text as the trailer grpc-message has it: printable ASCII, and everything else as %XX.
std::string percent_encoded(std::string_view text);

std::string_view number_of(Code code);  // "14"
std::string_view name_of(Code code);    // "UNAVAILABLE"

}  // namespace bellwether::grpc

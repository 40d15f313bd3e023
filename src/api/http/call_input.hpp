// api/http/call_input.hpp: what a call of our own API reads from its request, and the refusal of everything else.
// A call that ignored a part of its request could report success for something that the client has not asked for.
// Threads: no state.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "api/http/request.hpp"

namespace bellwether::http {

struct CallInput {
  enum class Body : std::uint8_t { none, optional, required };

  // These two are lists with commas: the names in the query, and the fields of a body that is a JSON object.
  std::string_view parameters = {};
  std::string_view fields = {};
  Body body = Body::none;
  // A refusal gives this hint if it has no name to suggest.
  std::string_view advice = {};
  // Probes, browsers and other servers' clients send what they like, so their calls refuse nothing.
  bool is_tolerant = false;
};

// Returns a refusal if the request has a parameter or a body that the call does not apply, a parameter twice, or a
// flag that is neither true nor false. The fields of a body are checked when it is parsed.
std::optional<Refusal> refuse_unapplied(const CallInput& input, std::string_view query,
                                        std::string_view body);

// Returns a refusal unless the name is among the fields, which are a list with commas.
std::optional<Refusal> refuse_unknown_field(std::string_view name, std::string_view fields);

// Clients that have to send some body send nothing, {} or null.
bool is_no_body(std::string_view body);

}  // namespace bellwether::http

// api/http/response.hpp: answers as bytes for the socket.
// Threads: no state.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "access/missing_credential.hpp"
#include "api/http/pieces.hpp"
#include "api/http/request.hpp"

namespace bellwether::http {

struct Response {
  int status = 200;
  std::string type;  // of the body; empty: there is none
  std::string body;
  std::string allowed;  // the header Allow
  std::optional<ErrorCode> refused = {};
  // A page gets headers that tell the browser to load nothing from other addresses.
  bool is_page = false;
  // These come after the headers that every answer has.
  std::vector<Header> headers = {};
  // In the place of `body`, behind a status of 200; null: none.
  std::shared_ptr<Pieces> pieces = {};
  // If this is set, the status lists the client among the refused ones.
  std::optional<access::MissingCredential> client_lacks = {};
  // The audit line of a 403 gives this reason.
  std::string denial = {};
};

// How the request wants its answer.
struct Manner {
  bool has_body = true;      // not of HEAD
  bool keeps_alive = false;  // the connection goes on
  bool takes_chunks = true;  // HTTP/1.1
  bool gzip = false;         // where that is worth it
};

Manner manner_of(const Request& request);

struct EncodedResponse {
  std::string head;
  std::string body;
};

// Returns whether encoding the response packs its body.
bool is_packed(const Response& response, const Manner& manner);
// `now_ms`: since 1970, for the Date header.
EncodedResponse encode(Response response, const Manner& manner, std::uint64_t now_ms);

// The head of an answer whose length nobody knows yet: in chunks, or up to the end of the connection.
std::string encode_stream_head(std::string_view type, const Manner& manner, std::uint64_t now_ms,
                               const std::vector<Header>& headers = {});
// Return what stands in front of a chunk of that size, and behind it.
std::string chunk_front(std::size_t bytes, const Manner& manner);
std::string_view chunk_back(std::size_t bytes, const Manner& manner);
std::string encode_stream_end(const Manner& manner);

Response response_of(const Refusal& refusal);
Response response_of(const Packet& answer);  // an ErrorAnswer gets the status of its code
int status_of(ErrorCode code);

}  // namespace bellwether::http

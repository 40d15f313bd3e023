// transport/http_response.hpp: parses an HTTP/1.x response from the chunks in which it arrives.
// Source:  RFC 9112, sections 2.2 (line ends), 6.3 (where a body ends) and 7.1 (chunked coding).
// Bounds:  the parser bounds the head and each line. The caller bounds the body: it stops adding input.
// Threads: values. No I/O.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace bellwether::transport {

struct HttpResponse {
  // The status is 0 until the head of the final response is complete.
  int status = 0;
  // The status line and the header lines, each with CRLF.
  std::string head;
  std::string body;
};

// Returns the value of the first header with this name, whatever its case, or an empty string.
std::string header_of(const HttpResponse& response, std::string_view name);
// Returns the status code and the reason phrase, such as "200 OK". The response must have a status.
std::string status_text_of(const HttpResponse& response);

class HttpResponseParser {
 public:
  static constexpr std::size_t response_head_bytes_max = 64 * 1024;

  // The response to a HEAD request has no body, whatever its headers say.
  explicit HttpResponseParser(bool has_body = true) : has_body_(has_body) {}

  void add(std::string_view bytes);
  // Reports the end of the connection, which completes a body that has no declared length.
  void end();

  bool is_complete() const { return state_ == State::complete; }
  bool is_malformed() const { return state_ == State::malformed; }
  bool needs_input() const { return !is_complete() && !is_malformed(); }
  // Returns the input that follows a complete response, or that does not begin like a response.
  std::string_view unparsed() const { return input_; }
  HttpResponse& response() { return response_; }
  const HttpResponse& response() const { return response_; }

 private:
  enum class State { head, body, body_until_end, chunk_size, chunk, chunk_end, trailer, complete, malformed };

  // Both return false if more input is needed.
  bool take_body(std::string_view& input);
  bool take_line(std::string_view& input);
  // These return the next state.
  State on_line(std::string_view line);
  State on_end_of_head();

  bool has_body_;
  State state_ = State::head;
  std::string input_;
  // The heads of interim responses count, too, so that a server cannot send them forever.
  std::size_t head_bytes_ = 0;
  // The body, or the current chunk, lacks this many bytes.
  std::size_t missing_ = 0;
  HttpResponse response_;
};

}  // namespace bellwether::transport

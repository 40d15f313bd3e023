// api/http/request_parser.hpp: cuts the stream of one connection into HTTP/1.1 requests. Knows no socket: the session reads
// into space() and says how much arrived; next() hands out what is complete, one request after the other.
// Source:  RFC 9110, RFC 9112; the grammar is llhttp's, which is Node.js's parser.
// Errors:  a Refusal with the status to answer; the stream cannot be followed after that: next() says the same again,
//          so answer it and close the connection.
// Threads: one.
#pragma once

#include <cstddef>
#include <memory>
#include <span>
#include <variant>

#include "api/http/request.hpp"

namespace bellwether::http {

class Routes;

class RequestParser {
 public:
  explicit RequestParser(const Routes& routes);
  ~RequestParser();

  std::span<std::byte> space();        // never empty; valid until the next call of any member
  void grew(std::size_t bytes);        // that many of space() are filled now
  bool is_empty() const;               // nothing of a further request has arrived
  std::size_t held_bytes() const;      // of the request under way
  void limit_head(std::size_t bytes);  // of the next request; limits::head_bytes_max if it is never called
  // From now on the value of ?token= does not count towards the limit of a target, up to this many bytes.
  void allow_token_in_target(std::size_t bytes);
  // Of the request under way, whose head has come. Whoever sends more gets 413. Without this call: limits::body_bytes_max.
  void limit_body(std::size_t bytes);
  void give_up(Refusal why);  // frees them; why is what next() says from now on
  bool is_refused() const;    // next() has no request any more
  // Whether the request under way is a HEAD: its answer has no body, also if that is a refusal.
  bool wants_no_body() const;

  // The next whole request; nothing while it is incomplete. Call it until it has nothing before asking for space().
  using Next = std::variant<std::monostate, Request, Refusal>;
  Next next();

  // The head of the request under way, once, if its body has not all come.
  const Request* take_head();
  // The head of the request under way, if its sender waits for a word (Expect: 100-continue) before the body; said once.
  const Request* take_expectation();

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace bellwether::http

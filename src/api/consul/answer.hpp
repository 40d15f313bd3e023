// api/consul/answer.hpp: the answer to a call, of any length. A short one is sent whole. Of a long one the workers make the next piece
// when the socket has taken the last (docs/internals/calm.md, CA7).
// Threads: any thread may make an answer. A Reply is for the I/O thread.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "api/http/front_end.hpp"
#include "api/http/response.hpp"
#include "service/service.hpp"
#include "state/store.hpp"

namespace bellwether::consul {

// The text of an answer that is still to be sent.
class Piece {
 public:
  static constexpr std::size_t full_bytes = 128 * 1024;

  bool is_full() const { return text.size() >= full_bytes; }
  // These add an item to the answer's list, and a field to its object.
  void add(std::string_view json);
  void add(std::string_view name, std::string_view json);

  std::string text;

 private:
  bool has_items_ = false;
};

// Adds to the piece until that is full. Returns false if nothing is left to add.
using Fill = std::function<bool(Piece&)>;

struct Answer {
  Answer(http::Response whole) : response(std::move(whole)) {}  // NOLINT(google-explicit-constructor)

  http::Response response;
  // If there is a `rest`, the body is the piece and all that `rest` adds to it.
  Piece piece;
  Fill rest;
  // `rest` reads this copy of the store, or keeps so many bytes of its own.
  std::optional<state::Store> source;
  std::size_t kept_bytes = 0;
};

// Returns an answer with what `fill` adds between these two texts. It has a rest only if one piece is not enough.
Answer long_answer(std::string front, Fill fill, std::string behind,
                   std::string_view type = "application/json");
inline Answer list_answer(Fill fill) { return long_answer("[", std::move(fill), "]"); }

using Reply = std::function<void(Answer)>;
// Returns what passes an answer on to `done`, with its JSON indented if `is_pretty`. `service` outlives the answer.
Reply reply_to(service::Service& service, bool is_pretty, http::FrontEnd::OnResponse done);

}  // namespace bellwether::consul

// api/http/pieces.hpp: the body of an answer that goes on for as long as there is something to tell.
// Threads: the I/O thread.
#pragma once

#include <cstddef>
#include <functional>
#include <string>

#include "protocol/packets.hpp"

namespace bellwether::http {

class Pieces {
 public:
  struct Piece {
    std::string text;      // what there is to send since the last time, maybe nothing
    bool is_last = false;  // the body ends behind it
    // The connection is closed without the body's end, so that the client does not take what it has for the whole. Only
    // the text of a last piece is sent before that.
    bool breaks_off = false;
  };

  virtual ~Pieces() = default;
  // `on_more` is called whenever take() may have something new, and not within take().
  virtual void start(std::function<void()> on_more) = 0;
  // Called again only when the socket has taken the last piece: so a slow reader holds back whoever writes.
  virtual Piece take() = 0;
  // Replaces take() when the client has lost its permission. Returns an end that has the reason and no more data.
  virtual Piece dismiss(const ErrorAnswer&) { return {.text = {}, .breaks_off = true}; }
  // Returns how much memory this answer alone keeps for later pieces. The budget of all clients counts it.
  virtual std::size_t kept_bytes() const { return 0; }
  // Returns true if the body soon ends by itself. A client that has closed its own half of the connection still gets it then.
  virtual bool is_finite() const { return false; }
};

}  // namespace bellwether::http

// node/reading/log_session.hpp: a request for a part of the log that is being answered piece by piece, each time that it has its
// turn (tails.hpp).
// Threads: the I/O thread.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <utility>

#include "protocol/limits.hpp"

namespace bellwether::node {

class LogSession {
 public:
  static constexpr std::chrono::seconds keep_alive_every{5};
  static constexpr std::chrono::seconds repaired_within{5};  // what the log cannot give back (S6)
  // To write messages as text takes time in which this thread does nothing else.
  static constexpr std::size_t text_piece_bytes_max = 64 * limits::kib;

  struct Events {
    std::function<void()> on_ready;  // there may be something to send: it wants to take a turn
    std::function<void()> on_done;   // the last answer was given; not called by abandon()
  };

  virtual ~LogSession() = default;

  virtual void start() = 0;
  bool begins_to_wait() { return !std::exchange(waits_for_turn_, true); }  // false: it waits already
  // Its turn: sends a piece, if there is one and its reader has room. True: it wants another turn.
  bool take_turn() {
    waits_for_turn_ = false;
    return send_piece();
  }
  virtual std::uint64_t sent_bytes() const = 0;     // since it began
  virtual void on_readable() = 0;                   // what could not be read may be there again
  virtual void keep_alive() = 0;                    // called twice a second
  virtual void end(const std::string& reason) = 0;  // the node leaves, or was removed
  virtual void abandon() = 0;                       // the reader is gone
  virtual bool is_done() const = 0;
  // Returns true if the session asks for a turn by itself when it has new messages. Others get one whenever anything is decided.
  virtual bool is_woken_by_own_parts() const { return false; }

 private:
  virtual bool send_piece() = 0;

  bool waits_for_turn_ = false;
};

}  // namespace bellwether::node

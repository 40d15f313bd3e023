// node/reading/log_session.hpp: a request whose response streams a stretch of the log, one packet at a time.
// Sessions take turns (tails.hpp), so that no number of them blocks the I/O thread.
// Threads: the I/O thread.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "node/reading/tail_reader.hpp"
#include "protocol/limits.hpp"

namespace bellwether::node {

class LogSession {
 public:
  static constexpr std::chrono::seconds keep_alive_every{5};
  // A session waits this long for a damaged entry to be fetched from another member (S6).
  static constexpr std::chrono::seconds repaired_within{5};
  // Escaping messages as text blocks the I/O thread, so packets for text are small.
  static constexpr std::size_t text_piece_bytes_max = 64 * limits::kib;

  struct Events {
    // The session may have something to send, and asks for a turn.
    std::function<void()> on_ready;
    // The session has sent its last packet. abandon() does not call this function.
    std::function<void()> on_done;
  };

  explicit LogSession(std::shared_ptr<TailReader> reader) : reader_(std::move(reader)) {}
  virtual ~LogSession() = default;

  virtual void start() = 0;
  // Returns false if the session is already waiting for its turn.
  bool begins_to_wait() { return !std::exchange(waits_for_turn_, true); }
  // Sends a packet if there is one and the client can take it. Returns true to ask for another turn.
  bool take_turn() {
    waits_for_turn_ = false;
    return send_piece();
  }
  std::uint64_t sent_bytes() const { return sent_bytes_; }
  // Is called when damaged entries have been repaired.
  virtual void on_readable() = 0;
  // Is called twice a second.
  virtual void keep_alive() = 0;
  // Ends the response, because the node stops or was removed.
  virtual void end(const std::string& reason) = 0;
  // Stops without a last packet, because the client is gone.
  virtual void abandon() = 0;
  virtual bool is_done() const = 0;

  // The owner sets these before start().
  Events events;

 protected:
  void send_last(const Packet& packet) {
    abandon();
    reader_->end(packet);
    events.on_done();
  }
  void fail(const ErrorAnswer& error) { send_last(Packet(error)); }

  const std::shared_ptr<TailReader> reader_;
  std::uint64_t sent_bytes_ = 0;

 private:
  virtual bool send_piece() = 0;

  bool waits_for_turn_ = false;
};

}  // namespace bellwether::node

// transport/peer_link.hpp: the connection that this node dials to one member and sends on (consensus.md
// section 3, "Link"). Says hello, waits for the other's hello, reconnects with backoff and jitter for as
// long as it lives. What is sent while it is down is dropped: no rule of the core relies on delivery.
// E15:     a lost connection is reported down only after an immediate reconnect failed (refused, or too late).
//          If that reconnect succeeds, on_up comes again without an on_down between: what was under way may
//          be lost.
// E20:     a connection whose packets do not arrive is replaced as soon as a new one can be made. The link stays up
//          meanwhile.
// Names:   while the member's host name leads nowhere, every other attempt dials the numeric address at which the member was
//          last reached. Somebody else may be there by now, and refuses the hello, which names cluster and member.
// Threads: the I/O thread. The io_context outlives the link.
#pragma once

#include <asio/io_context.hpp>
#include <cstddef>
#include <functional>
#include <memory>
#include <string>

#include "protocol/codec.hpp"
#include "protocol/packets.hpp"

namespace bellwether::transport {

class PeerLink {
 public:
  // Called from the io_context, never from within a call of PeerLink's. Each may destroy the link.
  struct Events {
    std::function<void(const Hello& theirs)> on_up;
    std::function<void()> on_down;  // only after an on_up
    std::function<void(const ErrorAnswer& why)>
        on_refused;                         // the other refused our hello; it keeps trying, slowly
    std::function<void(Packet)> on_packet;  // anything else that the other says on this connection
    // The other machine has acknowledged nothing for a while. This is said once, until packets arrive again.
    std::function<void()> on_stalled = [] {};
    // The link has become stuck, or moves again (PathState).
    std::function<void(bool is_stuck)> on_stuck = [](bool) {};
  };

  PeerLink(asio::io_context& io, std::string address, Hello hello, Events events);
  ~PeerLink();  // closes; no event after it

  void set_address(std::string address);  // used at the next attempt
  void retry_now();                       // ends a wait between attempts: the other was just heard of
  void send(EncodedPacket packet);        // drops it while down, or when output_bytes_max is queued
  void send_first(EncodedPacket packet);  // the same, ahead of what send() has queued: heartbeats
  bool is_up() const;                     // what is sent now goes out
  // Returns true if the packets to the other machine get lost, whether the link counts as up or not.
  bool is_stalled() const;
  // Returns true if the peer's machine says that nothing listens at the port.
  bool is_down() const;
  std::size_t output_bytes() const;

  // The IP:PORT at which the member last answered. It is empty if it is not known, or if somebody else is there now.
  const std::string& last_reached() const;
  void set_last_reached(std::string address);
  // Returns true in on_up if the connection was made to last_reached(), because the name led nowhere.
  bool is_without_name() const;

  static constexpr std::size_t output_bytes_max = 64 * 1024 * 1024;

 private:
  struct Impl;
  std::shared_ptr<Impl> impl_;
};

}  // namespace bellwether::transport

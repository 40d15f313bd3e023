// transport/connection.hpp: one accepted connection that speaks JSON packets. Reads and cuts out packets,
// keeps one write under way, holds answers in the order of their requests, enforces the limits. Knows no
// rule of the cluster. What a client makes it hold counts in the node's budget: if it has to give way, what it sends is
// answered with `busy` and dropped, or it is closed if it does not take its answers.
// Errors:  a packet that cannot be decoded is answered with its error and the next one is read; where the
//          stream cannot be followed any more, the answers owed still go out, then it is closed. The other
//          may close its side: all answers owed are still sent.
// Threads: the I/O thread. The io_context outlives every connection.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "base/lifetime.hpp"
#include "protocol/packets.hpp"
#include "transport/limits.hpp"
#include "transport/memory_budget.hpp"
#include "transport/standing.hpp"
#include "transport/stream.hpp"

namespace bellwether::transport {

class Connection;

// What the node does with what arrives. It may answer and close from within these calls, and outlives the
// io_context's run.
class PacketHandler {
 public:
  virtual ~PacketHandler() = default;
  // A decoded packet. `slot` is where its answer goes (Connection::answer); messages of members need none.
  // Each slot gets exactly one answer() or no_answer(), at any time.
  // The packet is passed by reference because each move of it costs more than 100 instructions.
  virtual void on_packet(const std::shared_ptr<Connection>& connection, std::uint64_t slot,
                         Packet&& packet) = 0;
  // All that had arrived so far has been handed over: a good moment to seal what was collected.
  virtual void on_batch_end() = 0;
  // Once for each started connection, whoever closed it; never from within a call of Connection's.
  virtual void on_closed(const std::shared_ptr<Connection>& connection) = 0;
  // An answer that is an error goes out, whoever made it: to count them.
  virtual void on_refused(ErrorCode reason) { static_cast<void>(reason); }
  // A client asks by TLS for a host that this node's certificate does not name, and will refuse it. Once for each name.
  virtual void on_missing_name(const std::string& name) { static_cast<void>(name); }
  // A client was refused for lack of TLS or of a token. RecentLogins::refuse() bounds how often this is called.
  virtual void on_locked_out(const std::string& /*client*/) {}
};

class Connection : public std::enable_shared_from_this<Connection> {
 public:
  Connection(Stream stream, PacketHandler& handler, const ConnectionLimits& limits,
             std::shared_ptr<MemoryBudget> memory, Standing standing = {});
  ~Connection();

  void start();
  // The answer to the request in `slot`; it is sent once those of earlier requests are. An answer that
  // carries the request's "id" gets it from the connection. On a closed connection these three do nothing.
  void answer(std::uint64_t slot, const Packet& packet);
  // A stream of answers to one request (tail): every part but the last keeps the slot open.
  void answer_part(std::uint64_t slot, const Packet& packet);
  // Adds a part that was encoded on another thread, with the request's id that id_of() has returned.
  void answer_line(std::uint64_t slot, Bytes line);
  std::string id_of(std::uint64_t slot) const;
  // Nothing is owed for this slot (a member's message).
  void no_answer(std::uint64_t slot);
  // A handler calls these two around the time in which another thread works on a packet of so many bytes, the first one from within
  // on_packet(). No packet is handed over between them, so none overtakes that one.
  void pause_input(std::size_t packet_bytes);
  void resume_input();
  // Takes no further request, sends what has been answered so far, then closes. Requests after the last
  // answered one get no answer; an answered one still waits for those before it.
  void close_after_output();
  void close();

  bool is_open() const;
  // Returns false once the connection is closed, or the other side has closed its half.
  bool takes_input() const;
  std::size_t output_bytes() const;         // queued and not yet taken by the system
  std::size_t output_share() const;         // of output that may be queued before its maker had better wait
  bool is_output_full(std::uint64_t slot);  // who answers in it had better wait until on_output_drained
  std::function<void()> on_output_drained;  // output fell below it
  void hold_beside(std::size_t bytes);      // what is in memory for this client and not queued yet
  const std::string& remote() const;        // ADDRESS:PORT, for diagnostics
  const Standing& standing() const;         // who is at the other end, as far as this node knows

  // After a valid hello, bodies may be larger and there is no idle limit. While a packet is slow to arrive, the
  // connection calls `on_receiving` every few milliseconds in which it has grown.
  void become_peer(std::function<void()> on_receiving = {});
  bool is_peer() const;  // since then
  Reservation place;     // released when it closes: how the listener counts

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace bellwether::transport

// service/forwarded_writes.hpp: counts the writes that agents have forwarded to this member. An agent cannot retry a
// write in doubt, so a member that stops finishes these writes first (docs/internals/agent.md, AG3). The takes of
// HTTP workers count as well, because the jobs of a lost response would stay locked (QU21).
// Threads: the I/O thread.
#pragma once

#include <memory>

namespace bellwether::service {

class ForwardedWrites {
 public:
  // A write is in flight as long as its ticket exists.
  using Ticket = std::shared_ptr<const void>;

  // Returns null after close().
  Ticket admit() const { return is_open_ ? ticket_ : nullptr; }
  void close() { is_open_ = false; }
  bool are_in_flight() const { return ticket_.use_count() > 1; }

 private:
  Ticket ticket_ = std::make_shared<char>();
  bool is_open_ = true;
};

}  // namespace bellwether::service

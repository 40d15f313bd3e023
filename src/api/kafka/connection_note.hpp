// api/kafka/connection_note.hpp: a lower bound on when a connection's next transactional request was sent, by which the
// leader recognizes a request that its client has abandoned (docs/internals/transactions.md, TX6).
// Threads: one.
#pragma once

#include <cstdint>

#include "protocol/ids.hpp"

namespace bellwether::kafka {

class ConnectionNote {
 public:
  ConnectionNote() = default;
  explicit ConnectionNote(Index decided) : seen_(decided) {}

  // The next transactional request was sent after this entry was decided.
  Index seen() const { return seen_; }

  // This node has responded to a transactional request, in the leader epoch `epoch`.
  void on_transaction_response(Index decided, bool leads, std::int32_t epoch) {
    seen_ = decided;
    belief_ = leads ? Belief::coordinator : Belief::other_member;
    epoch_ = epoch;
  }

  // This node has responded to FindCoordinator while it was not the leader.
  void on_other_coordinator_named() { belief_ = Belief::other_member; }

  // This node has responded to Metadata or Produce as a follower. Java keeps its coordinator in spite of that.
  void on_other_leader_named() {
    if (belief_ == Belief::unknown) belief_ = Belief::other_member;
  }

  // A client that was sent elsewhere comes back only after it has heard of this leadership.
  void on_leading(Index decided) {
    if (belief_ != Belief::other_member) return;
    seen_ = decided;
    belief_ = Belief::unknown;
  }

  // Returns true if another leadership lies between the last response and `epoch`. A request that was delayed since then
  // looks like a new one, and kafkajs does not retry after a refusal. So the caller closes the connection.
  bool is_outdated_in(std::int32_t epoch) const {
    return belief_ == Belief::coordinator && epoch - 1 > epoch_;
  }

 private:
  // The responses on this connection have told the client that this node has this role.
  enum class Belief : std::uint8_t { unknown, coordinator, other_member };

  Index seen_ = 0;
  std::int32_t epoch_ = 0;
  Belief belief_ = Belief::unknown;
};

}  // namespace bellwether::kafka

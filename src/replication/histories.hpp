// replication/histories.hpp: finds out whether this member and the others keep the log of one history. A member whose disk went
// back in time may have forgotten entries (OC6, OC7), or have decided others in their place (OC8, OC9).
// Threads: none, no lock.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <span>

#include "protocol/messages.hpp"
#include "replication/log.hpp"

namespace bellwether::replication {

class Histories {
 public:
  explicit Histories(const Log& log) : log_(log) {}

  // `named` is the last entry that is decided and durable at `from`, as its heartbeat says. Returns what the reply has to say of
  // that: an earlier claim of `from` that is greater, or another entry that is decided here. Both are nullopt as a rule.
  struct Objection {
    std::optional<EntryName> told;
    std::optional<EntryName> other;
  };
  Objection compare(NodeId from, const EntryName& named);

  // OC9: the logs of that member and this one differ from the decided entry `index` on, or before it.
  void estrange(NodeId member, Index index) { strangers_.emplace(member, index); }
  bool is_stranger(NodeId member) const { return strangers_.contains(member); }
  const std::map<NodeId, Index>& strangers() const { return strangers_; }
  std::size_t strangers_among(std::span<const NodeId> members) const;
  // `member` is in doubt: what it said before means nothing any more.
  void forget(NodeId member);
  // This member is in doubt itself.
  void forget_strangers() { strangers_.clear(); }

 private:
  const Log& log_;
  std::map<NodeId, EntryName> told_;  // the greatest entry that each member has named
  std::map<NodeId, Index> strangers_;
};

}  // namespace bellwether::replication

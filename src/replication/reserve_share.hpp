// replication/reserve_share.hpp: how much a leader appends while messages are refused for lack of disk space (consensus.md S5).
// Consumer groups have to go on then, so that they can work off a backlog, and an operator has to be able to delete topics.
// A follower reports only that it is short of space, and not how short. If it used up its reserve it would refuse these entries,
// and nothing after them could be committed. So the leader counts what it appends, and stops well before that.
// Threads: none, no lock.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>

#include "protocol/command.hpp"

namespace bellwether::replication {

class ReserveShare {
 public:
  // This is half of what a disk takes between Room::low and Room::none.
  static constexpr std::uint64_t bytes_max = std::uint64_t{8} * 1024 * 1024;
  // Trims and settings may go on up to this bound, so that consumer groups cannot keep a disk full (RT12).
  static constexpr std::uint64_t bytes_with_changes_max = bytes_max / 2 * 3;
  // An entry needs at most this much on the disk beside its contents: its headers, and the record that marks it as committed.
  static constexpr std::uint64_t entry_overhead_bytes = 256;

  // Returns true if consumer groups need this group of commands. A member sends the commands of many clients together, so one for
  // a reader takes the others along. Before its first command a member sends an empty one (KV15).
  static bool is_for(std::span<const std::byte> commands) {
    std::string empty;
    command::write(empty, command::Transaction());
    return command::has_one_for_readers(commands) ||
           std::ranges::equal(commands, std::as_bytes(std::span(empty)));
  }

  bool has(std::size_t bytes, std::uint64_t bound = bytes_max) const {
    return used_bytes_ + entry_overhead_bytes + bytes <= bound;
  }
  void use(std::size_t bytes) { used_bytes_ += entry_overhead_bytes + bytes; }
  void renew() { used_bytes_ = 0; }

 private:
  std::uint64_t used_bytes_ = 0;
};

}  // namespace bellwether::replication

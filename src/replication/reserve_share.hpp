// replication/reserve_share.hpp: how much a leader appends when even the kept space is gone (consensus.md S5), as after
// another program has filled the disks. Locks and consumer groups should go on then, and an operator has to delete topics.
// A follower reports only that it is short of space, and not how short. If it used up its reserve it would refuse these entries,
// and nothing after them could be committed. So the leader counts what it appends, and stops well before that.
// Threads: none, no lock.
#pragma once

#include <cstddef>
#include <cstdint>

namespace bellwether::replication {

class ReserveShare {
 public:
  // This is half of what a disk takes between Room::low and Room::none.
  static constexpr std::uint64_t bytes_max = std::uint64_t{8} * 1024 * 1024;
  // Trims and settings may go on up to this bound, so that commands cannot keep a disk full (RT12).
  static constexpr std::uint64_t bytes_with_changes_max = bytes_max / 2 * 3;
  // An entry needs at most this much on the disk beside its contents: its headers, and the record that marks it as committed.
  static constexpr std::uint64_t entry_overhead_bytes = 256;

  // Larger groups of commands would use up the share in a moment.
  static constexpr std::uint64_t group_bytes_max = std::uint64_t{128} * 1024;

  bool has(std::size_t bytes, std::uint64_t bound = bytes_max) const {
    return used_bytes_ + entry_overhead_bytes + bytes <= bound;
  }
  void use(std::size_t bytes) { used_bytes_ += entry_overhead_bytes + bytes; }
  void renew() { used_bytes_ = 0; }

 private:
  std::uint64_t used_bytes_ = 0;
};

}  // namespace bellwether::replication

// compaction/key_map.hpp: finds the latest offset of each key in bounded memory (docs/internals/compaction.md,
// RT16). The caller adds all records in each round, and a round keeps only the keys of one range of hashes.
// Bounds:  24 bytes for each of `keys_max`, and a byte or two for each key of the finished rounds.
// Threads: one at a time. A call may take seconds.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/ids.hpp"

namespace bellwether::compaction {

class KeyMap {
 public:
  // The caller numbers its partitions from 0. `keys_max` is at least 2.
  KeyMap(std::size_t partitions, std::size_t keys_max, std::uint64_t seed);

  void add(std::uint16_t partition, std::string_view key, Offset offset);
  // Returns true if no further round is needed.
  bool end_round();
  // May be called after the last round, with ascending offsets for each partition.
  bool is_latest(std::uint16_t partition, Offset offset);

 private:
  // The lowest 16 bits are the partition, so keys of different partitions never collide.
  struct Hash {
    std::uint64_t high = 0;
    std::uint64_t low = 0;
    friend auto operator<=>(const Hash&, const Hash&) = default;
  };
  struct Latest {
    Hash hash;
    Offset offset = 0;
  };
  // The latest offsets that one round has found in one partition, as varints of their differences.
  struct Survivors {
    std::string deltas;
    std::size_t read_bytes = 0;
    // This is the last offset that was read, plus one.
    Offset next = 0;
  };

  void remove_superseded();
  void make_space();

  std::size_t keys_max_;
  std::uint64_t seed_;
  // The round takes the hashes [from_, until_).
  Hash from_;
  std::optional<Hash> until_;
  // Records are appended, and sorted only when they have doubled, so few keys touch little memory.
  std::vector<Latest> latest_;
  std::size_t distinct_ = 0;
  std::vector<std::vector<Survivors>> survivors_;
};

}  // namespace bellwether::compaction

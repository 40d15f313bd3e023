// storage/archive/usage.hpp: what a segment or packed file holds of each partition. With a table of live data
// this tells how much of the file is dead, without reading the file (docs/internals/retention.md, RT5).
// Threads: none, no lock.
#pragma once

#include <cstdint>
#include <string>
#include <unordered_map>
#include <vector>

#include "protocol/entry.hpp"
#include "protocol/entry_fields.hpp"
#include "protocol/stored_batch.hpp"

namespace bellwether::storage {

struct UsageLine {
  PartitionId partition{};
  Offset first = 0;
  Offset next = 0;
  std::uint64_t bytes = 0;
  // These are the bytes with their share of the file's headers.
  std::uint64_t stored_bytes = 0;
  // A packed file has the partition's list of blocks at this position.
  std::uint64_t list_at = 0;

  void add(Offset offset, std::uint32_t count, std::uint64_t batch_bytes, std::uint64_t header_bytes) {
    if (stored_bytes == 0) first = offset;
    next = offset + count;
    bytes += batch_bytes;
    stored_bytes += batch_bytes + header_bytes;
  }
};

// The usage of the entries (from, to].
struct Usage {
  Index from = 0;
  Index to = 0;
  std::vector<UsageLine> lines;  // ascending by partition
  // A usage that is not exact may include truncated entries or lack damaged ones. It is never stored.
  bool is_exact = true;

  const UsageLine* find(PartitionId partition) const;
};

std::string encode_usage(const Usage& usage);
Result<Usage> decode_usage(const Bytes& bytes);

constexpr std::string_view usage_suffix = ".usage";
std::string usage_name(std::uint64_t segment_number);

// Counts the entries of one segment.
class UsageTally {
 public:
  // `offset` is that of the entry's first message in the topic `messages`.
  void add(Index index, const Entry& entry, Offset offset);
  void truncate(Index from);
  void spoil() { is_exact_ = false; }

  Usage usage() const;

 private:
  Index from_ = 0;
  Index to_ = 0;
  bool is_exact_ = true;
  std::unordered_map<PartitionId, UsageLine> lines_;
};

}  // namespace bellwether::storage

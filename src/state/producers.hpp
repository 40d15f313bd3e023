// state/producers.hpp: what the cluster remembers of each producer, so that a repeated append is stored
// once and gets the offset of the first time (consensus.md P1 to P3).
// Bounds:  producers_max producers (the least recently active goes first), groups_per_producer_max groups
//          each and groups_max in all (the one longest superseded by a newer group of its producer goes
//          first, so that a producer's newest group is never forgotten). Only log positions decide, no clock.
// Cost:    constant for a group; beyond groups_max logarithmic in the producers, amortised. So is adding a producer.
// Threads: none, no lock.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "protocol/entry.hpp"
#include "protocol/ids.hpp"

namespace bellwether {
class FieldReader;
class FieldWriter;
}  // namespace bellwether

namespace bellwether::state {

// These are the bounds of TX13 (docs/internals/transactions.md). The simulator lowers them.
struct TransactionLimits {
  std::size_t open_max = 10'000;
  std::size_t open_partitions_max = 100'000;
  std::size_t ids_of_a_kind_max = 50'000;
  std::uint16_t epoch_max = 32'766;
};

struct ProducerLimits {  // of all that is remembered of appends
  std::size_t producers_max = 10'000;
  std::size_t groups_per_producer_max = 1'024;
  std::size_t groups_max = 262'144;
  std::size_t keys_max = 65'536;   // keys.hpp
  std::size_t pairs_max = 65'536;  // batch_numbers.hpp
  TransactionLimits transactions = {};
};

struct PlacedGroup {
  Sequence sequence = 0;
  Index index = 0;
  Offset offset = 0;
  std::uint32_t count = 0;
  // The number of the part within its log.
  std::uint32_t part = 0;
  // Other parts had used so many offsets before this group. With `offset` that orders the groups of all parts.
  std::uint64_t elsewhere = 0;

  std::uint64_t position() const { return offset + elsewhere; }
  friend bool operator==(const PlacedGroup&, const PlacedGroup&) = default;
};

class Producers {
 public:
  explicit Producers(ProducerLimits limits = {}) : limits_(limits) {}

  void add(ProducerId id, Index index, std::string owner = {});  // a `reg` entry
  // Returns false, and changes nothing, if this is not the next group of a known producer.
  bool place(ProducerId id, const PlacedGroup& group);

  bool knows(ProducerId id) const { return table_.contains(id); }
  // Whether it is there and this client may append under it: only its owner may, by name (P9).
  bool knows(ProducerId id, const ClientName& client) const;
  Sequence last_sequence(ProducerId id) const;                      // id is known; 0: none yet
  Index last_activity(ProducerId id) const;                         // likewise: its newest entry
  const PlacedGroup* find(ProducerId id, Sequence sequence) const;  // null: forgotten, or not there yet
  std::size_t size() const { return table_.size(); }
  const ProducerLimits& limits() const { return limits_; }
  std::size_t remembered_groups() const { return remembered_; }

  // state_encoding.hpp; decode() into an empty one, false: not as it is written.
  void encode(FieldWriter& out, bool with_parts = false) const;
  bool has_owners() const;
  void encode_owners(FieldWriter& out) const;
  bool decode_owners(FieldReader& in);  // behind decode()
  bool decode(FieldReader& in, Index applied, std::uint64_t total, bool with_parts = false);

 private:
  struct Producer {
    Sequence last_sequence = 0;
    Index last_activity = 0;
    std::string owner;                // empty: nobody's
    std::deque<PlacedGroup> groups;   // the newest ones, consecutive sequences
    std::optional<Offset> queued_at;  // its place in by_oldest_
  };

  void queue(ProducerId id, Producer& producer);
  void note_activity(ProducerId id, Index index);
  void drop_least_active();
  void forget_longest_superseded();

  ProducerLimits limits_;
  std::unordered_map<ProducerId, Producer> table_;
  // Each producer that has a superseded group, by the position of the group that superseded its oldest one: groups are
  // placed in the order of their positions. Or by that of an earlier one: it is put right when it comes to the front.
  std::set<std::pair<Offset, ProducerId>> by_oldest_;
  // This heap has each producer once, by an activity that may be outdated. An entry is corrected when it reaches the front, so
  // appends cost nothing.
  std::vector<std::pair<Index, ProducerId>> by_activity_;
  std::size_t remembered_ = 0;
};

}  // namespace bellwether::state

// state/batch_numbers.hpp: the last record batches of each pair of a Kafka producer and a partition, so that a retried batch is stored
// only once (docs/internals/kafka.md, KA6).
// Bounds:  pairs_max pairs. The pair whose last batch is the oldest in the replicated log is evicted first. No clock is used.
//          The pairs of open transactions are pinned: they stay, and do not count (TX4).
// Cost:    logarithmic for a batch; a copy costs nothing.
// Threads: none, no lock.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "protocol/entry.hpp"
#include "protocol/topic_ids.hpp"
#include "state/tree.hpp"

namespace bellwether {
class FieldReader;
class FieldWriter;
}  // namespace bellwether

namespace bellwether::state {

// A Kafka client has at most this many batches in flight for a partition.
constexpr std::size_t batches_remembered = 5;
// A producer's sequence numbers wrap around to 0 at this value.
constexpr std::uint32_t batch_numbers_end = std::uint32_t{1} << 31;

struct PlacedBatch {
  // This is the sequence number of the first message.
  std::uint32_t first = 0;
  std::uint32_t count = 0;
  Index index = 0;
  Offset offset = 0;
  // This is the checksum that the log has for the batch, or 0.
  std::uint32_t checksum = 0;
};

class BatchNumbers {
 public:
  struct Judged {
    enum class Verdict {
      next,        // may be appended
      remembered,  // see `placed`
      stored,      // offset forgotten
      gap,
      stale_epoch,
    };
    Verdict verdict = Verdict::next;
    PlacedBatch placed = {};  // by default the pair's last batch
  };

  explicit BatchNumbers(std::size_t pairs_max) : pairs_max_(pairs_max) {}

  Judged judge(const BatchNumber& number, PartitionId partition, std::uint32_t count) const;
  // Returns true if the batch has used sequence numbers, and must not be acknowledged as a retry whatever its verdict.
  bool reuses_sequence(const Group& group) const;
  // Records the batch. Returns false, and changes nothing, unless its verdict is `next`.
  bool place(const Group& group, Index index, Offset offset);
  // Unpins the pairs of a transactional producer. The caller sets `forgets` to drop them if they are of no further use.
  void unpin(std::uint64_t producer, bool forgets);
  std::size_t size() const { return pairs_.size(); }
  // Calls `visit` with the producer, the partition, the epoch and the last batch of each pair.
  template <typename Visit>
  void visit(const Visit& visit) const {
    pairs_.visit({}, [&](const Pair& pair) {
      visit(pair.name.first, pair.name.second, pair.epoch, pair.batches.at(pair.size - 1U));
      return true;
    });
  }

  // state_encoding.hpp has the format. decode() is for an empty table, and returns false for what encode() does not write.
  void encode(FieldWriter& out) const;
  bool decode(FieldReader& in, Index applied);

 private:
  using PairName = std::pair<std::uint64_t, PartitionId>;
  struct Pair {
    PairName name;
    // All batches are numbered in order, and this is the number of the pair's last batch.
    std::uint64_t turn = 0;
    std::uint16_t epoch = 0;
    std::uint8_t size = 0;
    // This many messages up to the end of the last batch are known to be stored without a gap. The cap is half of all numbers.
    std::uint32_t known = 0;
    // The oldest batch comes first.
    std::array<PlacedBatch, batches_remembered> batches = {};

    bool is_pinned() const { return turn == pinned_turn; }
  };
  static constexpr std::uint64_t pinned_turn = ~std::uint64_t{0};
  struct OldestTurn {
    std::uint64_t turn = pinned_turn;
    std::uint32_t unpinned = 0;
    bool has_pinned = false;
  };
  struct Order {
    using Item = Pair;
    using Key = PairName;
    using Summary = OldestTurn;
    static const Key& key_of(const Pair& pair) { return pair.name; }
    static Summary summary_of(const Pair& pair) {
      return {pair.turn, pair.is_pinned() ? 0U : 1U, pair.is_pinned()};
    }
    static Summary join(const Summary& left, const Summary& right) {
      return {std::min(left.turn, right.turn), left.unpinned + right.unpinned,
              left.has_pinned || right.has_pinned};
    }
  };

  void forget_oldest();

  std::size_t pairs_max_;
  std::uint64_t turns_ = 0;
  Tree<Order> pairs_;
};

}  // namespace bellwether::state

#include "state/batch_numbers.hpp"

#include <span>

#include "protocol/entry_fields.hpp"
#include "state/producers.hpp"

namespace bellwether::state {
namespace {

constexpr std::uint32_t known_numbers_max = batch_numbers_end / 2;
// This bit in the encoded number of a pair's batches says that they have checksums.
constexpr unsigned with_checksums_bit = 128;

// Other producers have an odd hash or a number up to 2^63, so none of them shares a transaction's sequence numbers.
std::uint64_t table_name_of(const BatchNumber& number) {
  return number.is_transactional ? std::uint64_t{1} << 63U | number.producer << 1U : number.producer;
}

bool has_checksums(std::span<const PlacedBatch> batches) {
  return std::ranges::any_of(batches, [](const PlacedBatch& batch) { return batch.checksum != 0; });
}

}  // namespace

BatchNumbers::Judged BatchNumbers::judge(const BatchNumber& number, PartitionId partition,
                                         std::uint32_t count) const {
  using enum Judged::Verdict;
  const Pair* pair = pairs_.find({table_name_of(number), partition});
  if (pair == nullptr) return {next};
  const PlacedBatch& last = pair->batches[pair->size - 1];
  if (number.epoch < pair->epoch) return {stale_epoch, last};
  if (number.epoch > pair->epoch) return {number.first == 0 ? next : gap, last};
  for (const PlacedBatch& batch : std::span(pair->batches).first(pair->size)) {
    if (batch.first == number.first && batch.count == count) return {remembered, batch};
  }
  const std::uint32_t behind = (last.first + last.count - number.first) % batch_numbers_end;
  if (behind == 0) return {next, last};
  // A pair begins with any number. What stands before that number was perhaps never stored, and must not be called so.
  return {behind >= count && behind <= pair->known ? stored : gap, last};
}

// Tables::place() inlines all that it calls. With the trees behind this function that makes megabytes of code, for which GCC needs
// more than ten minutes.
[[gnu::noinline]] bool BatchNumbers::place(const Group& group, Index index, Offset offset) {
  if (judge(group.number, group.part, group.count).verdict != Judged::Verdict::next) return false;
  const PairName name{table_name_of(group.number), group.part};
  const Pair* known = pairs_.find(name);
  const bool goes_on = known != nullptr && known->epoch == group.number.epoch;
  Pair pair = goes_on ? *known : Pair{.name = name, .epoch = group.number.epoch};
  if (pair.size == batches_remembered) {
    std::shift_left(pair.batches.begin(), pair.batches.end(), 1);
    --pair.size;
  }
  pair.batches[pair.size++] = {group.number.first, group.count, index, offset, group.checksum};
  pair.known = std::min(pair.known + group.count, known_numbers_max);
  pair.turn = group.number.is_transactional ? pinned_turn : ++turns_;
  pairs_.put(pair);
  if (pairs_.summary().unpinned > pairs_max_) forget_oldest();
  return true;
}

// kafkajs and librdkafka give the sequence numbers of a batch whose response was lost to other records.
bool BatchNumbers::reuses_sequence(const Group& group) const {
  const auto [verdict, placed] = judge(group.number, group.part, group.count);
  if (verdict == Judged::Verdict::remembered)
    return placed.checksum != 0 && placed.checksum != group.checksum;
  // Nothing proves that any other batch with used numbers is stored, and a transaction can be aborted and retried.
  if (verdict == Judged::Verdict::next || !group.number.is_transactional) return false;
  const std::uint32_t distance = (placed.first + placed.count - group.number.first) % batch_numbers_end;
  return distance <= known_numbers_max &&
         pairs_.find({table_name_of(group.number), group.part})->epoch == group.number.epoch;
}

void BatchNumbers::unpin(std::uint64_t producer, bool forgets) {
  const PairName first{table_name_of({.producer = producer, .is_transactional = true}), {}};
  const PairName end{first.first + 1, {}};
  if (forgets) return pairs_.erase_range({&first, &end});
  const auto has_pinned = [](const OldestTurn& below) { return below.has_pinned; };
  // An end has no time to search for the oldest pair once for each partition (TX17). Later batches forget one each
  // instead, so the table is never larger than it was with the pinned pairs.
  pairs_.change({&first, &end}, has_pinned, [this](Pair pair) {
    if (pair.is_pinned()) pair.turn = ++turns_;
    return pair;
  });
}

void BatchNumbers::forget_oldest() {
  const std::uint64_t turn = pairs_.summary().turn;
  PairName oldest;
  const auto has_it = [turn](const OldestTurn& below) { return below.turn == turn; };
  pairs_.visit({}, has_it, [&](const Pair& pair) {
    oldest = pair.name;
    return pair.turn != turn;
  });
  pairs_.erase(oldest);
}

void BatchNumbers::encode(FieldWriter& out) const {
  out.put_all(turns_, static_cast<std::uint32_t>(pairs_.size()));
  const auto all = [](const OldestTurn&) { return true; };
  pairs_.visit({}, all, [&out](const Pair& pair) {
    const auto batches = std::span(pair.batches).first(pair.size);
    const bool with_checksums = has_checksums(batches);
    out.put_all(pair.name.first, number(pair.name.second), pair.turn, pair.epoch, pair.known,
                static_cast<std::uint8_t>(pair.size | (with_checksums ? with_checksums_bit : 0U)));
    for (const PlacedBatch& batch : batches) {
      out.put_all(batch.first, batch.count, batch.index, batch.offset);
      if (with_checksums) out.put(batch.checksum);
    }
    return true;
  });
}

bool BatchNumbers::decode(FieldReader& in, Index applied) {
  turns_ = in.take<std::uint64_t>();
  const auto count = in.take<std::uint32_t>();

  PairName before{0, messages_part};
  for (std::uint32_t i = 0; i < count; ++i) {
    Pair pair;
    pair.name.first = in.take<std::uint64_t>();
    pair.name.second = PartitionId{in.take<std::uint32_t>()};
    pair.turn = in.take<std::uint64_t>();
    pair.epoch = in.take<std::uint16_t>();
    pair.known = in.take<std::uint32_t>();
    const unsigned size_and_bit = in.take<std::uint8_t>();
    const bool with_checksums = (size_and_bit & with_checksums_bit) != 0;
    pair.size = static_cast<std::uint8_t>(size_and_bit & ~with_checksums_bit);
    const bool fits = pair.name.first != 0 && pair.name > before &&
                      (pair.turn <= turns_ || pair.turn == pinned_turn) && pair.known <= known_numbers_max &&
                      pair.size > 0 && pair.size <= batches_remembered;
    if (!fits) return false;
    for (PlacedBatch& batch : std::span(pair.batches).first(pair.size)) {
      batch.first = in.take<std::uint32_t>();
      batch.count = in.take<std::uint32_t>();
      batch.index = in.take<std::uint64_t>();
      batch.offset = in.take<std::uint64_t>();
      if (with_checksums) batch.checksum = in.take<std::uint32_t>();
      if (batch.first >= batch_numbers_end || batch.count == 0 || batch.index > applied) return false;
    }
    if (with_checksums != has_checksums(pair.batches)) return false;
    before = pair.name;
    pairs_.put(pair);
  }
  return pairs_.size() <= pairs_max_ + TransactionLimits{}.open_partitions_max;
}

}  // namespace bellwether::state

// replication/producer_aliases.hpp: lets an idempotent producer of Kafka's go on after a restore or a forced recovery (KA6).
// The cluster has lost batches that the producer has seen acknowledged, so its next batch follows a gap, and to be told so is fatal for
// it. The leader stores that batch under an alias of the producer's id, which begins with any number, as each new id does. Members
// see only another producer, so the replicated state follows the same rules in every release.
// Threads: none, no lock.
#pragma once

#include <algorithm>
#include <cstdint>

#include "protocol/entry.hpp"
#include "state/tables.hpp"

namespace bellwether::replication {

// Returns the id under which the numbered batch is to be judged and stored.
inline std::uint64_t producer_after_recoveries(const state::Tables& tail, const Group& group) {
  if (tail.epoch() == 0) return group.number.producer;
  // This is a step of Knuth's linear congruential generator. The id 0 would stand for no producer.
  const auto alias_of = [](std::uint64_t id) {
    return std::max<std::uint64_t>(id * 6364136223846793005U + 1442695040888963407U, 1);
  };
  const auto judge = [&](std::uint64_t id) {
    return tail.batch_numbers().judge({id, group.number.first, group.number.epoch}, group.part, group.count);
  };
  // Each recovery may have given the producer a further alias.
  std::uint64_t latest = group.number.producer;
  std::uint64_t alias = latest;
  for (std::size_t recovery = 0; recovery < tail.former().size(); ++recovery) {
    alias = alias_of(alias);
    if (judge(alias).placed.count > 0) latest = alias;
  }
  // Any other gap is the producer's own, and its batch must not overtake the missing ones.
  const auto [verdict, last] = judge(latest);
  const bool follows_lost_batches =
      verdict == state::BatchNumbers::Judged::Verdict::gap && last.index < tail.recovered_at();
  return follows_lost_batches ? alias_of(latest) : latest;
}

}  // namespace bellwether::replication

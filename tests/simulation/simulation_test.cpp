// A short selection of random lives; bellwether-simulate plays more.
#include <gtest/gtest.h>

#include <algorithm>
#include <ostream>
#include <stdexcept>
#include <string>
#include <vector>

#include "job.hpp"
#include "last_words.hpp"
#include "seeds.hpp"
#include "world/violation.hpp"

namespace bellwether::simulation::simulation_test {
namespace {

Life life(std::uint64_t seed) {
  Life life;
  life.seed = seed;
  return life;
}

// Plays the seeds of a generator in order and each only once, since a life takes seconds under a sanitizer.
class Generators : public testing::TestWithParam<Generator> {
 protected:
  Outcome play(std::uint64_t seed) {
    Job job;
    job.generator = &GetParam();
    job.life = life(seed);
    now_running(replay_command(job));
    try {
      return run(job);
    } catch (const Violation& violation) {
      throw std::runtime_error(violation.what() + ("\nreplay: " + replay_command(job)));
    }
  }

  Totals totals_upto(std::uint64_t last_seed) {
    Totals totals;
    for (std::uint64_t seed = 1; seed <= last_seed; ++seed) totals += outcome_of(seed).totals;
    return totals;
  }

  Outcome outcome_of(std::uint64_t seed) {
    while (outcomes_.size() < seed) outcomes_.push_back(play(outcomes_.size() + 1));
    return outcomes_.at(seed - 1);
  }

 private:
  std::vector<Outcome> outcomes_;
};

void expect_decisions_and_elections(Totals totals) {
  EXPECT_GT(totals.elections, 30u);
  EXPECT_GT(totals.acknowledged, 100u);
  EXPECT_GT(totals.faults[Fault::cut] + totals.faults[Fault::crash], 10u);
}

void expect_every_kind_of_damage(Totals totals) {
  EXPECT_GT(totals.faults[Fault::crash], 300u);
  for (const Fault fault :
       {Fault::flipped_bytes, Fault::misdirected_write, Fault::full_disk, Fault::compaction}) {
    EXPECT_GT(totals.faults[fault], 5u) << name_of(fault);
  }
  EXPECT_GT(totals.salvaged, 0u);
  EXPECT_GT(totals.repaired, 0u);
}

void expect_every_kind_of_cleaning(const Totals& totals) {
  EXPECT_GT(totals.packed, 0u);
  EXPECT_GT(totals.rewritten, 0u);
  EXPECT_GT(totals.cuts, 0u);
  EXPECT_GT(totals.chunks_of_followers, 0u);
  EXPECT_GT(totals.chunks_of_candidates, 0u);
  EXPECT_GT(totals.repaired_files, 0u);
  EXPECT_GT(totals.crashed_cleaners, 0u);
  EXPECT_GT(totals.archived_reads, 0u);
}

void expect_every_end_of_a_transaction(const Totals& totals) {
  for (const std::uint64_t ends : totals.transaction_ends) EXPECT_GT(ends, 0u);
  EXPECT_GT(totals.transaction_ends.front(), 200u);
}

TEST_P(Generators, KeepEveryInvariantInEventfulAndRepeatableLives) {
  totals_upto(seeds_of_each_generator());

  expect_decisions_and_elections(totals_upto(20));
  if (GetParam().run == files) expect_every_kind_of_damage(totals_upto(30));
  if (GetParam().run == archives) expect_every_kind_of_cleaning(totals_upto(20));
  if (GetParam().run == transactions) expect_every_end_of_a_transaction(totals_upto(40));

  const Outcome again = play(7);
  EXPECT_EQ(again.fingerprint, outcome_of(7).fingerprint);
  EXPECT_EQ(again.events, outcome_of(7).events);
  EXPECT_NE(again.fingerprint, outcome_of(8).fingerprint);
}

INSTANTIATE_TEST_SUITE_P(All, Generators, testing::ValuesIn(generators),
                         [](const auto& instance) { return std::string(instance.param.name); });

// The checkers are worth something only if they fail when something is wrong: each deliberate fault has to be
// seen within that many seeds, taken from all generators in turn.
struct Prey {
  Mutant mutant;
  std::uint64_t seeds_max;
  bool strict;  // false: by its outcome alone, without looking at disks when messages are sent
  // If this is set, only this generator takes the seeds, because most lives of the others cannot show the fault.
  Outcome (*generator)(const Life&) = nullptr;
};

std::string name_of(const Prey& prey) {
  return std::string(name_of(prey.mutant)) + (prey.strict ? "" : "_by_outcome");
}
void PrintTo(const Prey& prey, std::ostream* out) { *out << name_of(prey); }  // GoogleTest

class Mutants : public testing::TestWithParam<Prey> {};

TEST_P(Mutants, AreCaught) {
  const Prey prey = GetParam();
  for (std::uint64_t seed = 1; seed <= prey.seeds_max; ++seed) {
    Job job;
    job.generator = prey.generator == nullptr
                        ? &generators[seed % generators_in_turn]
                        : std::ranges::find(generators, prey.generator, &Generator::run);
    job.life = life(seed);
    job.life.mutant = prey.mutant;
    job.life.strict = prey.strict;
    now_running(replay_command(job));
    try {
      run(job);
    } catch (const Violation&) {
      return;
    }
  }
  FAIL() << name_of(prey.mutant) << " survived " << prey.seeds_max << " seeds";
}

constexpr Prey all_prey[] = {
    {Mutant::durable_before_sync, 10, true},
    {Mutant::durable_before_sync, 50, false, campaign},
    {Mutant::promises_forgotten, 10, true},
    {Mutant::synced_entries_lost, 60, false},
    {Mutant::directory_emptied, 10, false},
    {Mutant::durable_match_is_match, 10, true},
    {Mutant::durable_match_is_match, 300, false},
    {Mutant::promises_look_empty, 50, false},
    {Mutant::promises_forged, 50, false},
    {Mutant::decided_exaggerated, 10, false},
    {Mutant::wrong_entries_attached, 10, false},
    {Mutant::reads_unconfirmed, 50, false},
    {Mutant::removal_told_early, 20, false},
    {Mutant::answered_twice, 5, false},
    {Mutant::heartbeats_after_entries, 20, false, load},
};

INSTANTIATE_TEST_SUITE_P(All, Mutants, testing::ValuesIn(all_prey),
                         [](const auto& instance) { return name_of(instance.param); });

}  // namespace
}  // namespace bellwether::simulation::simulation_test

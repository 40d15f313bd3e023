// Counts the requests of three members with a write every 10 s (docs/backup.md, "What it costs").
#include <iostream>

#include "world.hpp"

namespace bellwether::bucket::test {
namespace {

class BucketCost : public BucketTest {
 protected:
  // Adds a series of empty restore points, each one entry after the last.
  void add_series(std::uint64_t series, std::size_t objects) {
    const Folder folder = world_.folder();
    for (ObjectName name; objects > 0; --objects) {
      log_.push_back(log_.back());
      world_.now_ms += 8000;
      name = {series, log_.size(), world_.now_ms, Ending::run, leader_->new_id(), name.id};
      const ObjectHeader header{state::retention_level, true, ballot, log_.size(), log_.back()->sum};
      world_.objects[folder.key_of(name)] = folder.encrypt(name, BodyWriter(name.id).finish(header)).text();
    }
  }

  void run(std::size_t objects, std::uint64_t time_ms) {
    add_series(1, objects / 2);
    add_series(2, objects / 2);
    Process second(world_, log_);
    Process third(world_, log_);
    for (std::uint64_t seconds = 0; seconds < time_ms / 1000; ++seconds) {
      pass(1000, seconds % 10 == 0 ? 1 : 0);
      second.work();
      third.work();
    }
    EXPECT_EQ(leader_->warnings + leader_->problems() + second.problems(), "");
  }
};

TEST_F(BucketCost, OnlyTheLeaderListsEverythingAndNotEachMinute) {
  run(6000, 10 * minute);
  EXPECT_LT(world_.traffic.listed_keys, 2 * 6000U);
  EXPECT_LT(world_.traffic.gets.load(), 240U);
}

// This is a measurement. Run it with --gtest_also_run_disabled_tests.
TEST_F(BucketCost, DISABLED_OfADay) {
  run(120'000, day);
  const Traffic& traffic = world_.traffic;
  std::cout << traffic.puts << " PUT, " << traffic.pages << " LIST with " << traffic.listed_keys << " keys, "
            << traffic.gets << " GET with " << traffic.read_bytes << " bytes\n";
}

}  // namespace
}  // namespace bellwether::bucket::test

// A range that has not changed keeps its index when the history is compacted (KV16).
#include <gtest/gtest.h>

#include <map>
#include <random>

#include "state/tables.hpp"
#include "store_samples.hpp"

namespace bellwether::state::deletion_map_test {
namespace {

using Cause = command::Compact::Cause;

class DeletionMapTest : public testing::Test, protected store_samples::Writer {
 protected:
  DeletionMapTest() { store.raise_level(deletion_map_level); }

  Revision put(const std::string& key) { return run(store_samples::put(key, "x")).revision; }
  Revision put_and_delete(const std::string& key) {
    put(key);
    return run(store_samples::remove(one_key(key))).revision;
  }
  void compact(Cause cause = Cause::limit) { run(command::Compact{store.revision(), cause}); }
  void restart() {
    const std::string bytes = store_samples::encoded(store);
    FieldReader in(std::as_bytes(std::span(bytes)));
    store = {};
    store.raise_level(deletion_map_level);
    ASSERT_TRUE(store.decode(in, index) && in.complete());
    EXPECT_TRUE(store_samples::encoded(store) == bytes);
  }

  std::mt19937 random_{1};
};

TEST_F(DeletionMapTest, QuietRangesKeepTheirIndexesAmongManyDeletions) {
  std::map<std::string, Revision> indexes{{"empty/", 1}, {"gone/", put_and_delete("gone/a")}};
  const auto tenant = [](std::size_t number) { return "tenants/" + std::to_string(number % 200); };
  for (std::size_t i = 0; i < 200; ++i) indexes[tenant(i) + "/config/"] = put(tenant(i) + "/config/a");
  for (std::size_t i = 1; i <= 10'000; ++i) {
    put_and_delete((i % 3 == 0 ? "a" : tenant(i)) + "/jobs/" + std::to_string(random_()));
    if (i % 500 == 0) compact(i % 1'000 == 0 ? Cause::client : Cause::limit);
  }
  restart();
  for (const auto& [prefix, before] : indexes)
    EXPECT_EQ(store.index_of(keys_with_prefix(prefix)), before) << prefix;
}

TEST_F(DeletionMapTest, AFullMapMissesNoDeletionAndTakesNoIndexBack) {
  std::map<std::string, Revision> indexes;
  for (int round = 0; round < 4; ++round) {
    for (int i = 0; i < (round == 2 ? 4'500 : 1'500); ++i) {
      std::string key(i % 4 == 0 ? DeletionMap::prefix_bytes_max - 4 : 1, '\xff');
      for (auto left = random_() % 12; left > 0; --left)
        key += std::string_view("\0ab\xff", 4)[random_() % 4];
      indexes[key] = put_and_delete(key);
    }
    compact();
    restart();
    EXPECT_LE(store.deletions().size(), DeletionMap::intervals_max);
    for (auto& [key, before] : indexes) {
      ASSERT_GE(store.index_of(one_key(key)), before);
      before = store.index_of(one_key(key));
    }
  }
}

TEST_F(DeletionMapTest, AClientMayCompactWhatTheLimitHasDroppedAlready) {
  put_and_delete("a");
  compact();
  EXPECT_EQ(run(command::Compact{2}).verdict, Outcome::Verdict::done);
  EXPECT_EQ(run(command::Compact{2}).verdict, Outcome::Verdict::failed);
  restart();
  EXPECT_EQ(store.compacted_explicitly(), 2U);
  EXPECT_EQ(store.compacted(), 3U);
}

TEST_F(DeletionMapTest, APurgeErasesTheNamesOfDeletedKeys) {
  const Revision deleted = put_and_delete("users/alice");
  compact(Cause::client);
  compact(Cause::purge);
  restart();
  EXPECT_EQ(store_samples::encoded(store).find("alice"), std::string::npos);
  EXPECT_EQ(store.index_of(keys_with_prefix("users/")), deleted);
}

}  // namespace
}  // namespace bellwether::state::deletion_map_test

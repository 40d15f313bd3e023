#include "node/store/watches.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <random>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "../../service/held_back_work.hpp"
#include "../../state/store_samples.hpp"

namespace bellwether::node::watches_test {
namespace {

using store_samples::put;

class WatchesTest : public testing::Test {
 protected:
  using Names = std::multiset<std::string>;

  WatchesTest() { watches_.on_store(writer_.store); }
  std::shared_ptr<void> watch(const std::string& name, KeyRange range) {
    return watches_.add(std::move(range), [this, name] { woken_.insert(name); });
  }
  void change(const command::Command& command) {
    writer_.run(command);
    watches_.on_store(writer_.store);
  }
  Names woken_by(const command::Command& command) {
    woken_.clear();
    change(command);
    run_all();
    return woken_;
  }
  void run_all() {
    do {
      io_.restart();
      io_.run();
    } while (work_.run_all() > 0);
  }
  // Adds so many keys below the prefix in one revision.
  static command::Command puts(const std::string& prefix, std::vector<std::string>& keys, std::size_t count) {
    std::vector<command::Operation> operations;
    keys.resize(count);
    for (std::size_t i = 0; i < count; ++i) {
      keys[i] = prefix + std::to_string(i);
      operations.emplace_back(command::Put{keys[i], "x"});
    }
    return store_samples::transaction(std::move(operations));
  }

  store_samples::Writer writer_;
  asio::io_context io_;
  service::HeldBackWork work_;
  // Each turn wakes one watch.
  Watches watches_{io_, work_, Watches::Clock::duration::zero()};
  Names woken_;
};

TEST_F(WatchesTest, AChangeWakesThoseWhoWatchItsKey) {
  const auto key = watch("key", one_key("a"));
  const auto other = watch("other", one_key("b"));
  const auto prefix = watch("prefix", keys_with_prefix("a"));
  EXPECT_EQ(woken_by(put("a", "1")), (Names{"key", "prefix"}));
  EXPECT_EQ(woken_by(put("ab", "1")), (Names{"prefix"}));
  EXPECT_EQ(woken_by(put("ab", "1")), Names{}) << "nothing has changed";
}

TEST_F(WatchesTest, OneOfManyWhoWatchAKeyEndsAlone) {
  const auto first = watch("first", one_key("a"));
  auto second = watch("second", one_key("a"));
  const auto third = watch("third", one_key("a"));
  second.reset();
  EXPECT_EQ(watches_.size(), 2U);
  EXPECT_EQ(woken_by(put("a", "1")), (Names{"first", "third"}));
}

TEST_F(WatchesTest, AWatchThatIsWokenMayEndOthers) {
  std::vector<std::shared_ptr<void>> all(2);
  int woken = 0;
  for (auto& each : all) {
    each = watches_.add(one_key("a"), [&] {
      ++woken;
      all.clear();
    });
  }
  woken_by(put("a", "1"));
  EXPECT_EQ(woken, 1);
  EXPECT_EQ(watches_.size(), 0U);
}

// A watch that is up to date may begin there, however old its last event is.
TEST_F(WatchesTest, SayUpToWhereAllWereTold) {
  std::vector<Revision> told;
  const auto one = watches_.add(one_key("a"), [&] { told.push_back(watches_.told_upto()); });
  woken_by(put("b", "1"));
  woken_by(put("a", "1"));
  EXPECT_EQ(told, std::vector<Revision>{writer_.store.revision() - 1});
  EXPECT_EQ(watches_.told_upto(), writer_.store.revision());
}

TEST_F(WatchesTest, ExactlyTheRangesThatHaveAChangedKeyAreWokenOnce) {
  std::mt19937 random(1);
  const auto any_key = [&] { return std::to_string(random() % 300); };
  std::vector<KeyRange> ranges(100);
  std::vector<std::shared_ptr<void>> all(ranges.size());
  for (int round = 0; round < 500; ++round) {
    const std::vector<KeyRange> kinds = {
        one_key(any_key()), keys_with_prefix(any_key()), {any_key(), any_key()}, {any_key(), ""}};
    const std::size_t replaced = random() % all.size();
    ranges[replaced] = kinds[random() % kinds.size()];
    all[replaced] = watch(std::to_string(replaced), ranges[replaced]);
    const std::vector<std::string> keys = {any_key(), any_key(), any_key()};
    Names expected;
    for (std::size_t at = 0; at < all.size(); ++at) {
      const auto is_watched = [&](const std::string& key) { return ranges[at].has(key); };
      if (all[at] && std::ranges::any_of(keys, is_watched)) expected.insert(std::to_string(at));
    }
    const std::string value = std::to_string(round);
    writer_.run(put(keys[0], value));
    writer_.run(put(keys[1], value));
    ASSERT_EQ(woken_by(put(keys[2], value)), expected) << "round " << round;
  }
}

TEST_F(WatchesTest, AreWokenInTurnsAndKeepTheirPlaceInLine) {
  const auto first = watch("first", one_key("a"));
  const auto second = watch("second", one_key("a"));
  const Revision before = writer_.store.revision();
  change(put("a", "1"));
  change(put("a", "2"));
  EXPECT_EQ(woken_, Names{"first"});
  EXPECT_EQ(watches_.told_upto(), before);
  io_.run_one();
  EXPECT_EQ(woken_, (Names{"first", "second"}));
  EXPECT_EQ(watches_.told_upto(), before + 1);
  io_.run();
  EXPECT_EQ(woken_, (Names{"first", "first", "second"}));
  EXPECT_EQ(watches_.told_upto(), before + 2);
}

TEST_F(WatchesTest, NoCompactionTakesTheEventsOfAWatchThatIsInLine) {
  const auto first = watch("first", one_key("a"));
  std::uint64_t events = 0;
  const auto second = watches_.add(one_key("a"), [&] {
    ASSERT_NE(watches_.store_before_compaction(), nullptr);
    events = watches_.store_before_compaction()->history().events();
  });
  change(put("a", "1"));
  change(put("b", "1"));
  change(command::Compact{writer_.store.revision()});
  run_all();
  EXPECT_EQ(events, 1U);
  EXPECT_EQ(watches_.store_before_compaction(), nullptr);
  EXPECT_EQ(watches_.told_upto(), writer_.store.revision());
}

TEST_F(WatchesTest, AFewWatchesAreComparedWithTheStoreAtOnceHoweverManyKeysChange) {
  const auto inside = watch("inside", one_key("k7"));
  const auto outside = watch("outside", keys_with_prefix("l"));
  const auto sessions = watch("sessions", one_key(""));
  std::vector<std::string> keys;
  change(puts("k", keys, 2'000));
  EXPECT_EQ(work_.waiting(), 0U);
  EXPECT_EQ(woken_, Names{"inside"});
  EXPECT_EQ(woken_by(store_samples::remove(keys_with_prefix("k"))), Names{"inside"});
}

// With 300 watches the search goes through the watches, and with 3,000 through the events.
TEST_F(WatchesTest, ALongSearchIsAJobAndLaterChangesWaitBehindIt) {
  for (const int count : {300, 3'000}) {
    const std::string prefix = std::to_string(count) + "/";
    std::vector<std::shared_ptr<void>> all{watch("many", one_key(prefix + "7")),
                                           watch("later", one_key("a"))};
    for (int i = 0; i < count; ++i) all.push_back(watch("other", keys_with_prefix("w" + std::to_string(i))));
    auto ended = watch("ended", keys_with_prefix(prefix));
    const Revision before = writer_.store.revision();
    std::vector<std::string> keys;
    woken_.clear();
    change(puts(prefix, keys, 2'000));
    change(put("a", prefix));
    ended.reset();
    EXPECT_EQ(work_.waiting(), 1U);
    EXPECT_EQ(woken_, Names{});
    EXPECT_EQ(watches_.told_upto(), before);
    run_all();
    EXPECT_EQ(woken_, (Names{"many", "later"}));
    EXPECT_EQ(watches_.told_upto(), before + 2);
  }
}

TEST_F(WatchesTest, VeryManyWatchesOfOneKeyAreFoundByAJob) {
  std::vector<std::shared_ptr<void>> all(Watches::found_at_once_max + 1);
  for (auto& each : all) each = watch("one", one_key("a"));
  change(put("a", "1"));
  EXPECT_EQ(work_.waiting(), 1U);
  run_all();
  EXPECT_EQ(woken_.size(), all.size());
}

TEST_F(WatchesTest, EachCompactionThatOvertakesTheWatchesLeavesThemItsEvents) {
  work_.small = {};
  std::vector<std::string> values;
  const auto one = watches_.add(one_key("a"), [&] {
    const state::Store* earlier = watches_.store_before_compaction();
    (earlier != nullptr ? *earlier : writer_.store)
        .history()
        .visit_after(watches_.told_upto(), [&](const auto& event) {
          values.push_back(event.after->value);
          return true;
        });
  });
  for (const char* value : {"1", "2", "3"}) {
    change(put("a", value));
    change(command::Compact{writer_.store.revision()});
  }
  run_all();
  EXPECT_EQ(values, (std::vector<std::string>{"1", "2", "3"}));
}

TEST_F(WatchesTest, AWatchThatIsWokenMayChangeTheStore) {
  const auto writing = watches_.add(one_key("a"), [this] { change(put("b", "1")); });
  const auto other = watch("other", one_key("b"));
  EXPECT_EQ(woken_by(put("a", "1")), Names{"other"});
  EXPECT_EQ(watches_.told_upto(), writer_.store.revision());
}

TEST_F(WatchesTest, AllAreWokenAtOnceWhenTheNodeEnds) {
  const auto first = watch("first", one_key("a"));
  const auto second = watch("second", keys_with_prefix("b"));
  watches_.wake_all();
  EXPECT_EQ(woken_, (Names{"first", "second"}));
}

}  // namespace
}  // namespace bellwether::node::watches_test

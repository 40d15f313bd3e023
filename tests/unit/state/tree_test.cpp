#include "state/tree.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <cmath>
#include <limits>
#include <map>
#include <random>
#include <utility>
#include <vector>

namespace bellwether::tree_test {
namespace {

struct Pair {
  int key;
  int value;
  friend bool operator==(const Pair&, const Pair&) = default;
};

struct PairOrder {
  using Item = Pair;
  using Key = int;
  struct Summary {
    int greatest_value = std::numeric_limits<int>::min();
    std::size_t items = 0;
  };
  static Key key_of(const Item& item) { return item.key; }
  static Summary summary_of(const Item& item) { return {item.value, 1}; }
  static Summary join(const Summary& left, const Summary& right) {
    return {std::max(left.greatest_value, right.greatest_value), left.items + right.items};
  }
};

using Pairs = state::Tree<PairOrder>;
using Model = std::map<int, int>;

constexpr auto all = [](const PairOrder::Summary&) { return true; };

std::vector<Pair> items_of(const Pairs& pairs, Pairs::Range range = {}) {
  std::vector<Pair> items;
  pairs.visit(range, all, [&](const Pair& item) {
    items.push_back(item);
    return true;
  });
  return items;
}

std::vector<Pair> items_of(const Model& model, int first, int end) {
  std::vector<Pair> items;
  for (auto at = model.lower_bound(first); at != model.end() && at->first < end; ++at)
    items.push_back({at->first, at->second});
  return items;
}

constexpr int keys = 300;

// A seed each, so that a failure names the one to look at.
class TreeBesideMap : public testing::TestWithParam<unsigned> {
 protected:
  int draw(int below) { return static_cast<int>(random_() % static_cast<unsigned>(below)); }

  void change() {
    const int key = draw(keys);
    switch (draw(16)) {
      case 0:
        pairs_.prune(all, [&](const Pair& item) { return item.value % 7 == 0 && item.key < key; });
        std::erase_if(model_, [&](const auto& item) { return item.second % 7 == 0 && item.first < key; });
        break;
      case 1: {
        const int end = key + draw(40);
        pairs_.change({&key, &end}, all, [](const Pair& item) { return Pair{item.key, item.value + 1}; });
        for (auto at = model_.lower_bound(key); at != model_.end() && at->first < end; ++at) ++at->second;
        break;
      }
      case 4: {
        const int end = key + draw(20);
        pairs_.erase_range({&key, &end});
        model_.erase(model_.lower_bound(key), model_.lower_bound(end));
        break;
      }
      case 5:
        if (model_.contains(key))
          pairs_.update(key, [&](Pair& item) { item.value = model_[key] = draw(2000); });
        break;
      case 2:
      case 3:
        pairs_.erase(key);
        model_.erase(key);
        break;
      default:
        model_[key] = draw(1000);
        pairs_.put({key, model_[key]});
    }
  }

  void compare() {
    ASSERT_EQ(pairs_.size(), model_.size());
    ASSERT_EQ(items_of(pairs_), items_of(model_, 0, keys));
    const int first = draw(keys);
    const int end = draw(keys);
    const auto expected = items_of(model_, first, end);
    ASSERT_EQ(items_of(pairs_, {&first, &end}), expected);
    const auto summary = pairs_.summary({&first, &end});
    ASSERT_EQ(summary.items, expected.size());
    const auto greatest = std::ranges::max_element(expected, {}, &Pair::value);
    if (greatest != expected.end()) {
      ASSERT_EQ(summary.greatest_value, greatest->value);
    }
    const auto found = model_.find(first);
    const Pair* item = pairs_.find(first);
    ASSERT_EQ(item != nullptr, found != model_.end());
    if (item != nullptr) {
      ASSERT_EQ(item->value, found->second);
    }
  }

  std::mt19937 random_{GetParam()};
  Pairs pairs_;
  Model model_;
};

TEST_P(TreeBesideMap, DoesTheSame) {
  for (int step = 0; step < 2'000; ++step) {
    change();
    ASSERT_NO_FATAL_FAILURE(compare()) << "after step " << step;
  }
}

// Trees that share nodes take turns: each is changed as if there were no other one.
TEST_P(TreeBesideMap, CopiesDoNotSeeEachOthersChanges) {
  std::vector<std::pair<Pairs, Model>> copies(4);
  for (int step = 0; step < 1'000; ++step) {
    change();
    auto& [pairs, model] = copies[static_cast<std::size_t>(draw(4))];
    if (draw(20) == 0) {
      pairs = pairs_;
      model = model_;
    } else if (draw(20) == 0) {
      std::swap(pairs, pairs_);
      std::swap(model, model_);
    }
    for (const auto& copy : copies) ASSERT_EQ(items_of(copy.first), items_of(copy.second, 0, keys)) << step;
  }
}

INSTANTIATE_TEST_SUITE_P(Seeds, TreeBesideMap, testing::Range(1u, 9u));

// Counts how many summaries are joined: the number of nodes that a search passes grows with the depth.
TEST(Tree, StaysFlatWhateverTheOrderOfTheKeys) {
  constexpr int count = 4'096;
  Pairs ascending;
  for (int key = 0; key < count; ++key) ascending.put({key, key});
  for (int key = 0; key < count; key += 2) ascending.erase(key);
  int looked_at = 0;
  const int last = count - 1;
  ascending.visit(
      {&last, nullptr},
      [&](const PairOrder::Summary&) {
        ++looked_at;
        return true;
      },
      [](const Pair&) { return true; });
  EXPECT_LE(looked_at, static_cast<int>(2.5 * std::log2(count)));
}

TEST(Tree, IsBuiltFromSortedItems) {
  std::vector<Pair> sorted;
  for (int key = 0; key < 1'000; ++key) sorted.push_back({key, -key});
  EXPECT_EQ(items_of(Pairs::of(sorted)), sorted);
  EXPECT_EQ(Pairs::of({}).size(), 0u);
}

TEST(Tree, AVisitEndsWhenItIsToldTo) {
  const Pairs pairs = Pairs::of({{1, 1}, {2, 2}, {3, 3}});
  int seen = 0;
  EXPECT_FALSE(pairs.visit({}, all, [&](const Pair& item) {
    ++seen;
    return item.key < 2;
  }));
  EXPECT_EQ(seen, 2);
}

}  // namespace
}  // namespace bellwether::tree_test

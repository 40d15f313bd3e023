// The shares of topics, partitions and keys (SH5 to SH7). tests/cluster/overload/shares_test.py tries each protocol.
#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "fake_node.hpp"
#include "service/key_shares.hpp"
#include "service/topic_shares.hpp"

namespace bellwether::service::shares_test {
namespace {

using Action = ChangeTopicRequest::Action;

access::Grant team_with(const std::string& rights) { return access::Grant::read("team " + rights).value(); }

std::optional<ErrorCode> code_of(const Reply<Reservation>& reserved) {
  return reserved ? std::nullopt : std::optional(reserved.error().code);
}

class TopicsOfTeams : public testing::Test {
 protected:
  Reply<Reservation> ask(const std::string& rights, const std::string& name, std::uint32_t partitions = 1,
                         Action action = Action::set) {
    const access::Grant grant = team_with(rights);
    return shares.reserve(&grant, ChangeTopicRequest{.action = action, .log = name, .parts = partitions});
  }
  void create(const std::string& name, std::uint32_t partitions = 1) {
    ASSERT_TRUE(topics.set({name, partitions}, TopicId{topics.all().size() + 100}));
  }
  void create_many(const std::string& prefix, int count, std::uint32_t partitions = 1) {
    for (int number = 0; number < count; ++number) create(prefix + std::to_string(number), partitions);
  }

  state::Topics topics;
  std::size_t members = 1;
  TopicShares shares{{[this]() -> const state::Topics& { return topics; }, [this] { return members; }}};
};

TEST_F(TopicsOfTeams, APrefixLeavesATwentiethOfItsTopics) {
  create_many("clicks-", 952);
  EXPECT_TRUE(ask("append=clicks", "clicks-a"));
  create("clicks-a");
  const auto refused = ask("append=clicks", "clicks-b");
  ASSERT_EQ(code_of(refused), ErrorCode::log_limit);
  EXPECT_EQ(
      refused.error().message,
      "the prefix clicks has 953 of the cluster's 1000 topics, and the last 47 are kept for other prefixes");
  EXPECT_TRUE(ask("append=orders", "orders"));
  EXPECT_TRUE(ask("manage=clicks", "clicks-a", 2));
  const access::Grant grant = team_with("append=clicks");
  EXPECT_TRUE(shares.reserve(&grant, Destination{.log = "clicks-a"}));
  EXPECT_FALSE(shares.reserve(&grant, Destination{.log = "clicks-b"}));
}

TEST_F(TopicsOfTeams, TheShortestPrefixHoldsAndATokenWithoutOneIsSpared) {
  create_many("clicks-", 960);
  EXPECT_TRUE(ask("append=clicks-new", "clicks-new"));
  EXPECT_FALSE(ask("append=clicks-new manage=cl", "clicks-new"));
  for (const char* rights : {"append", "append=clicks operate", "append-topic=clicks-new"})
    EXPECT_TRUE(ask(rights, "clicks-new")) << rights;
  EXPECT_TRUE(shares.reserve(nullptr, Destination{.log = "clicks-new"}));
}

TEST_F(TopicsOfTeams, EnlargementCountsAndOtherChangesPass) {
  create_many("clicks-", 38, 250);
  create("clicks-a");
  EXPECT_TRUE(ask("manage=clicks", "clicks-a", 24));
  EXPECT_EQ(code_of(ask("manage=clicks", "clicks-a", 25)), ErrorCode::log_limit);
  EXPECT_TRUE(ask("manage=clicks", "clicks-0", 250));
  // The leader says that the topic exists.
  EXPECT_TRUE(ask("manage=clicks", "clicks-a", 200, Action::make));
  ASSERT_EQ(shares.used_up().size(), 1U);
  ASSERT_TRUE(topics.remove({topics.find("clicks-0")->id}));
  EXPECT_TRUE(shares.used_up().empty());
}

TEST_F(TopicsOfTeams, ARequestInFlightCountsOnce) {
  std::vector<Reservation> in_flight;
  for (int number = 0; number < 38; ++number) {
    const std::string name = "clicks-" + std::to_string(number);
    in_flight.push_back(ask("append=clicks", name, 250).value());
    in_flight.push_back(ask("append=clicks", name, 250).value());
    if (number % 2 == 0) create(name, 250);
  }
  EXPECT_EQ(code_of(ask("append=clicks", "clicks-a", 250)), ErrorCode::log_limit);
  in_flight.clear();
  EXPECT_TRUE(ask("append=clicks", "clicks-a", 250));
}

TEST_F(TopicsOfTeams, EachMemberAdmitsOnlyItsPartOfWhatIsLeft) {
  members = 3;
  create_many("clicks-", 923);
  std::vector<Reservation> in_flight;
  for (int number = 0; number < 10; ++number)
    in_flight.push_back(ask("append=clicks", "clicks-new" + std::to_string(number)).value());
  EXPECT_EQ(code_of(ask("append=clicks", "clicks-a")), ErrorCode::busy);
  EXPECT_TRUE(ask("append=orders", "orders"));
  EXPECT_TRUE(shares.used_up().empty());
}

class KeysOfTeams : public testing::Test {
 protected:
  static constexpr std::size_t kb = 1'000;

  Reply<Reservation> ask(const std::string& rights, command::Operation operation) {
    const access::Grant grant = team_with(rights);
    return shares.reserve(&grant, command::Transaction{{std::move(operation)}});
  }
  // The value is such that the key counts for this many bytes.
  command::Put put(std::string_view key, std::size_t counted) const {
    return {key, std::string_view(filler).substr(0, counted - key_record_overhead_bytes - key.size())};
  }
  void store(const command::Operation& operation) {
    keys.run(command::Transaction{{operation}}, [](const auto&) {});
  }

  const std::string filler = std::string(2'100 * kb, 'x');
  FakeStore keys;
  std::size_t members = 1;
  KeyShares shares{
      {[this]() -> const state::Store& { return keys.store; }, [this] { return members; }, 2'100 * kb}};
};

TEST_F(KeysOfTeams, APrefixLeavesATwentiethOfItsBytes) {
  store(put("cache/a", 1'999 * kb));
  EXPECT_TRUE(ask("put=cache/", put("cache/b", kb)));
  const auto refused = ask("put=cache/", put("cache/b", kb + 1));
  ASSERT_EQ(code_of(refused), ErrorCode::store_full);
  EXPECT_EQ(refused.error().cause, ErrorAnswer::Cause::key_share);
  EXPECT_TRUE(ask("put=cache/ put=locks/", put("locks/a", 90 * kb)));
  EXPECT_TRUE(ask("put=cache/b", put("cache/b", 90 * kb)));
  EXPECT_FALSE(ask("put=cache/b put=ca", put("cache/b", 90 * kb)));
  EXPECT_TRUE(ask("all", put("cache/b", 90 * kb)));
  ASSERT_EQ(shares.used_up().size(), 2U);
  store(command::Delete{keys_with_prefix("cache/")});
  EXPECT_TRUE(shares.used_up().empty());
}

TEST_F(KeysOfTeams, OnlyWritesThatAddBytesAreRefused) {
  store(put("cache/a", 2'050 * kb));
  EXPECT_TRUE(ask("put=cache/", put("cache/a", 2'050 * kb)));
  EXPECT_TRUE(ask("put=cache/", command::Delete{keys_with_prefix("cache/")}));
  EXPECT_TRUE(ask("put=cache/", command::Release{"cache/lock", "", 0, {1, 2}}));
  EXPECT_FALSE(ask("put=cache/", command::Acquire{"cache/lock", "", 0, {1, 2}}));
  const command::Transaction inner{.operations = {}, .otherwise = {put("cache/b", kb)}};
  EXPECT_FALSE(ask("put=cache/", command::Nested{std::make_shared<command::Transaction>(inner)}));
}

TEST_F(KeysOfTeams, WritesInFlightCount) {
  auto first = ask("put=cache/", put("cache/a", 1'000 * kb));
  EXPECT_TRUE(ask("put=cache/", put("cache/b", 1'000 * kb)));
  EXPECT_EQ(code_of(ask("put=cache/", put("cache/b", 1'001 * kb))), ErrorCode::store_full);
  members = 3;
  EXPECT_EQ(code_of(ask("put=cache/", put("cache/b", kb))), ErrorCode::busy);
  EXPECT_TRUE(ask("put=locks/", put("locks/a", kb)));
  first->reset();
  EXPECT_TRUE(ask("put=cache/", put("cache/b", 2'000 * kb)));
}

TEST(RefusedHolders, AreForgottenAfterAWhileAndBounded) {
  RefusedHolders refused;
  const RefusedHolders::Clock::time_point now;
  for (int number = 0; number < 100; ++number)
    refused.note({UsedUpShare::Of::keys, std::to_string(number / 2), ""}, 1, now);
  const auto never = [](const UsedUpShare&, std::uint64_t) { return false; };
  EXPECT_EQ(refused.list(never, now).size(), RefusedHolders::holders_max);
  EXPECT_TRUE(refused.list(never, now + RefusedHolders::shown_for).empty());
}

}  // namespace
}  // namespace bellwether::service::shares_test

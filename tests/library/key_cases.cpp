#include <atomic>
#include <future>
#include <thread>

#include "stage.hpp"

namespace bellwether::key_cases {
namespace {

using namespace stage;
using Kind = ClientError::Kind;
using namespace std::chrono_literals;

constexpr std::size_t largest_value = 512 * 1024;

// Adds one to a number by put_if(). A write that ran twice, or that ran and was told false, would add more.
void count_up(Client& client, const std::string& key) {
  for (;;) {
    const KeyValue seen = client.get(key).value_or(KeyValue{.key = key, .value = "0"});
    if (client.put_if(key, std::to_string(std::stoi(seen.value) + 1), seen.revision)) return;
  }
}

TEST(Keys, ArePutReadListedAndRemoved) {
  Client client;
  EXPECT_FALSE(client.get("app/a"));
  EXPECT_TRUE(client.list("app/").empty());
  client.put("app/b", "");
  client.put("app/a", "5");
  client.put("apq", "beside");
  EXPECT_EQ(order({"ctl", "get", "app/a"}), "5");
  const std::vector<KeyValue> all = client.list("app/");
  ASSERT_EQ(all.size(), 2);
  EXPECT_THAT(all[0], testing::FieldsAre("app/a", "5", client.get("app/a")->revision));
  EXPECT_THAT(all[1], testing::FieldsAre("app/b", "", client.get("app/b")->revision));
  EXPECT_GE(client.list("").size(), 3);
  client.remove("app/a");
  client.remove("app/a");
  EXPECT_FALSE(client.get("app/a"));
}

TEST(Keys, ARevisionIsGoodForOneWrite) {
  Client client;
  EXPECT_TRUE(client.put_if(own_name(), "a", 0));
  EXPECT_FALSE(client.put_if(own_name(), "b", 0));
  const std::uint64_t revision = client.get(own_name())->revision;
  EXPECT_TRUE(client.put_if(own_name(), "a", revision));
  EXPECT_FALSE(client.put_if(own_name(), "c", revision));
  EXPECT_EQ(client.get(own_name())->value, "a");
}

TEST(Keys, MayBeOddAndValuesAnyBytes) {
  Client client;
  std::string longest;
  while (longest.size() < 2048) longest += "ä";
  const std::string bytes("\0\xff\r\n", 4);
  for (const std::string& key : std::vector<std::string>{" a b+c ", "100%25", "what?raw&x#y", "/größe//../.",
                                                         std::string("a\0\r\nb", 5), longest}) {
    client.put(key, bytes);
    EXPECT_EQ(client.get(key).value().value, bytes) << key;
    EXPECT_EQ(client.list(key).at(0).key, key);
    EXPECT_EQ(*client.watch(key).next(), bytes) << key;
    client.remove(key);
    EXPECT_FALSE(client.get(key)) << key;
  }
  const std::string large(largest_value, 'x');
  client.put("large/1", large);
  client.put("large/2", large);
  EXPECT_TRUE(client.get("large/1")->value == large);
  EXPECT_TRUE(client.list("large/").at(1).value == large);
}

TEST(Keys, ThatCannotBeAreRefusedBeforeAnythingIsSent) {
  Client client(order({"unused_address"}));
  for (const auto& [key, words] :
       std::vector<std::pair<std::string, std::string>>{{"", "empty"},
                                                        {std::string(2049, 'k'), "2048"},
                                                        {std::string("\0a", 2), "zero byte"},
                                                        {"\xff", "UTF-8"}}) {
    EXPECT_TRUE(fails(client.try_get(key), Kind::invalid, words));
    EXPECT_TRUE(fails(client.try_put(key, ""), Kind::invalid, words));
    EXPECT_TRUE(fails(client.try_remove(key), Kind::invalid, words));
    EXPECT_TRUE(fails(client.watch(key).try_next(), Kind::invalid, words));
    EXPECT_TRUE(fails(client.try_lead(key), Kind::invalid, words));
    EXPECT_TRUE(fails(client.try_find(key), Kind::invalid, words));
    EXPECT_TRUE(fails(client.try_announce(key, {}), Kind::invalid, words));
  }
  EXPECT_TRUE(fails(client.try_put("a", std::string(largest_value + 1, 'x')), Kind::invalid, "524288"));
}

TEST(Keys, ManyThreadsShareAClient) {
  Client client;
  std::vector<std::jthread> threads;
  for (const std::string& thread : numbers(0, 40)) {
    threads.emplace_back([&client, key = "threads/" + thread] {
      for (const std::string& value : numbers(0, 10)) {
        client.put(key, value);
        EXPECT_EQ(client.get(key)->value, value);
      }
    });
  }
  threads.clear();
  EXPECT_EQ(client.list("threads/").size(), 40);
}

TEST(Keys, AWatchTellsEachNewValueUntilItIsStopped) {
  Client client;
  Watch watch = client.watch(own_name());
  EXPECT_EQ(*watch.next(), std::nullopt);
  for (const Watch::Value& value : std::vector<Watch::Value>{"a", "", std::nullopt}) {
    auto next = std::async(std::launch::async, [&] { return *watch.next(); });
    value ? client.put(own_name(), *value) : client.remove(own_name());
    EXPECT_EQ(next.get(), value);
  }
  auto next = std::async(std::launch::async, [&] { return watch.next(); });
  EXPECT_EQ(next.wait_for(50ms), std::future_status::timeout);
  watch.stop();
  EXPECT_EQ(next.get(), nullptr);
}

TEST(Keys, WithoutAClusterEachCallEndsWithThePatience) {
  Client client({.members = order({"unused_address"}), .patience = 100ms});
  EXPECT_TRUE(fails(client.try_get("a"), Kind::unavailable, "100 ms"));
  EXPECT_TRUE(fails(client.try_list("a"), Kind::unavailable, "100 ms"));
  EXPECT_TRUE(fails(client.try_put("a", ""), Kind::unavailable, "100 ms"));
  EXPECT_TRUE(fails(client.watch("a").try_next(), Kind::unavailable, "100 ms"));
  EXPECT_TRUE(fails(client.try_lead("a"), Kind::unavailable, "100 ms"));
  EXPECT_TRUE(fails(client.try_announce("a", {}), Kind::unavailable, "100 ms"));
  EXPECT_TRUE(fails(client.try_find("a"), Kind::unavailable, "100 ms"));
}

TEST(KeysThroughDeaths, EachWriteCountsOnceAndAWatchNeverGoesBack) {
  Client client;
  client.put(own_name(), "0");
  std::atomic<int> counted = 0, watched = -1;
  const auto wait_for_more = [&] {
    for (const int goal = counted + 10; counted < goal;) client.get(own_name());
  };
  std::jthread watcher([&, key = own_name()] {
    for (const Watch::Value& value : client.watch(key)) {
      if (!value) return;
      EXPECT_GT(std::stoi(*value), watched);
      watched = std::stoi(*value);
    }
  });
  std::vector<std::jthread> threads;
  for (int i = 0; i < 4; ++i) {
    threads.emplace_back([&, key = own_name()](const std::stop_token& stop) {
      for (; !stop.stop_requested(); ++counted) count_up(client, key);
    });
  }
  for (const char* blow : {"kill_leader", "stop_leader", "kill_leader"}) {
    wait_for_more();
    order({blow});
    wait_for_more();
    while (watched < counted - 10) client.get(own_name());
    order({"bring_back"});
  }
  threads.clear();
  EXPECT_EQ(client.get(own_name())->value, std::to_string(counted));
  client.remove(own_name());
}

// The stopped leader has the put in its socket, and reads it when it goes on.
TEST(KeysThroughDeaths, APutAtAStoppedLeaderDoesNotReviveARemovedKey) {
  Client client;
  client.remove(own_name());
  order({"stop_leader"});
  EXPECT_TRUE(client.put_if(own_name(), "a", 0));
  client.remove(own_name());
  order({"bring_back"});
  client.put("behind", "it");
  EXPECT_FALSE(client.get(own_name()));
}

TEST(KeysThroughDeaths, CloseEndsEveryCallThatWaits) {
  Client client({.patience = 1h});
  client.put(own_name(), "a");
  Watch watch = client.watch(own_name());
  watch.next();
  order({"stop_all"});
  const auto later = [](auto call) { return std::async(std::launch::async, call); };
  auto put = later([&] { return client.try_put("a", "b"); });
  auto get = later([&] { return client.try_get("a"); });
  auto list = later([&] { return client.try_list("a"); });
  auto lead = later([&] { return client.try_lead("a"); });
  auto announcement = later([&] { return client.try_announce("a", {}); });
  auto found = later([&] { return client.try_find("a"); });
  auto value = later([&] { return watch.next(); });
  auto instances = later([&] { return client.watch_service("a").next(); });
  EXPECT_EQ(put.wait_for(200ms), std::future_status::timeout);
  client.close();
  // The put was sent unless its thread was slow to start.
  EXPECT_THAT(put.get().error().kind(), testing::AnyOf(Kind::unknown, Kind::closed));
  EXPECT_TRUE(fails(get.get(), Kind::closed, "closed"));
  EXPECT_TRUE(fails(list.get(), Kind::closed, "closed"));
  EXPECT_TRUE(fails(lead.get(), Kind::closed, "closed"));
  EXPECT_TRUE(fails(announcement.get(), Kind::closed, "closed"));
  EXPECT_TRUE(fails(found.get(), Kind::closed, "closed"));
  EXPECT_EQ(value.get(), nullptr);
  EXPECT_EQ(instances.get(), nullptr);
  EXPECT_TRUE(fails(client.try_remove("a"), Kind::closed, "closed"));
  order({"bring_back"});
}

TEST(Closed, ATokenReachesItsKeysAndIsToldWhichRightItLacks) {
  Client client({.token_file = order({"token", "app", "put=app/", "get=shared/"})});
  client.put("app/a", "1");
  EXPECT_EQ(order({"ctl", "get", "app/a"}), "1");
  const Lead lead = client.lead("app/leader");
  EXPECT_TRUE(client.put_if("app/a", "2", client.get("app/a")->revision, {.while_leading = &lead}));
  EXPECT_FALSE(client.get("shared/a"));
  EXPECT_TRUE(fails(client.try_put("shared/a", "1"), Kind::refused, "put=shared/a"));
  EXPECT_TRUE(fails(client.try_remove("shared/a"), Kind::refused, "put=shared/a"));
  EXPECT_TRUE(fails(client.try_get("other"), Kind::refused, "get=other"));
  EXPECT_TRUE(fails(client.try_list(""), Kind::refused, "get for all keys"));
  EXPECT_TRUE(fails(client.watch("other").try_next(), Kind::refused, "get=other"));
  EXPECT_TRUE(fails(client.try_lead("shared/leader"), Kind::refused, "lacks a permission"));
  EXPECT_TRUE(fails(client.try_announce("web", {}), Kind::refused, "services"));
  EXPECT_TRUE(fails(Client().try_get("app/a"), Kind::refused, ""));
  EXPECT_TRUE(fails(Client().try_put("app/a", "3"), Kind::refused, "token"));
  order({"ctl", "revoke", "app", "--yes"});
  EXPECT_FALSE(lead.holds_after(1h));
  EXPECT_THAT(client.try_put("app/a", "3").error().what(), testing::HasSubstr("revoked"));
}

}  // namespace
}  // namespace bellwether::key_cases

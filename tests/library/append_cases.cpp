#include <atomic>
#include <future>
#include <map>
#include <thread>

#include "stage.hpp"

namespace bellwether::append_cases {
namespace {

using namespace stage;
using Kind = ClientError::Kind;
using namespace std::chrono_literals;
using testing::ElementsAre;

constexpr std::size_t largest_message = 8 * 1024 * 1024 - 4;

TEST(Appending, TellsWhereEachMessageIs) {
  Client client;
  std::vector<std::future<Expected<Stored>>> futures;
  for (const std::string& text : numbers(0, 3000)) futures.push_back(client.append_later(own_name(), text));
  for (std::uint64_t i = 0; i < futures.size(); ++i) ASSERT_EQ(futures[i].get()->offset, i);
  EXPECT_EQ(client.append(own_name(), "3000").offset, 3000);
  EXPECT_EQ(texts_in(client, own_name()), numbers(0, 3001));
}

TEST(Appending, KeepsAnyBytesUpToTheLargestMessage) {
  Client client;
  const std::vector<std::string> texts = {"", std::string("\0\xff\n", 3), std::string(largest_message, 'x'),
                                          "z"};
  for (const std::string& text : texts) client.send(own_name(), text);
  client.append(own_name(), std::string(largest_message - 129, 'y'), {.key = "k"});
  std::vector<std::string> stored = texts_in(client, own_name());
  ASSERT_EQ(stored.size(), 5);
  stored.pop_back();
  EXPECT_TRUE(stored == texts);
}

TEST(Appending, AKeyOrANumberChoosesThePart) {
  order({"ctl", "topic", own_name(), "--partitions", "4"});
  Client client;
  // Kafka's Java client sends this key to part 2 of 4.
  EXPECT_EQ(client.append(own_name(), "a", {.key = "foobar"}).part, 2);
  EXPECT_EQ(client.append(own_name(), "b", {.part = 3}).part, 3);
  EXPECT_TRUE(fails(client.try_append(own_name(), "c", {.part = 4}), Kind::refused, "part"));
  for (const std::string& text : numbers(0, 500)) client.send(own_name(), text, {.key = text});
  client.flush();
  int keyed = 0;
  for (const auto& message : client.follow(own_name(), {.stops_at_end = true}))
    keyed += message.key == message.text;
  EXPECT_EQ(keyed, 500);
}

TEST(Appending, ANamedMessageIsStoredOnceByAllClients) {
  Client client;
  client.append(own_name(), "first");
  EXPECT_EQ(client.append(own_name(), "a", {.once = "order-17"}).offset, 1);
  EXPECT_EQ(Client().append(own_name(), "a", {.once = "order-17"}).offset, 1);
  EXPECT_EQ(client.append(own_name(), "c", {.key = "k", .once = "order-18"}).offset, 2);
  EXPECT_EQ(Client().append(own_name(), "c", {.key = "k", .once = "order-18"}).offset, 2);
  EXPECT_THAT(texts_in(client, own_name()), ElementsAre("first", "a", "c"));
}

TEST(Appending, AReusedNameFailsOnlyItsOwnMessage) {
  Client client;
  client.append(own_name(), "paid", {.once = "17"});
  std::string outcomes;
  const auto note = [&](const Expected<Stored>& stored) {
    outcomes += fails(stored, Kind::refused, "at offset 0") ? 'r' : stored ? 's' : '?';
  };
  for (const char* name : {"16", "17", "18"}) client.append_then(own_name(), "shipped", note, {.once = name});
  client.flush();
  EXPECT_EQ(outcomes, "srs");
  EXPECT_THAT(texts_in(client, own_name()), ElementsAre("paid", "shipped", "shipped"));
}

TEST(Appending, WhatIsWrongIsRefusedAtOnceAndHarmsNoOtherMessage) {
  Client client;
  client.send(own_name(), "a");
  EXPECT_TRUE(fails(client.try_send("a/b", "x"), Kind::invalid, "letters, digits"));
  EXPECT_TRUE(fails(client.try_append("", "x"), Kind::invalid, "letters, digits"));
  EXPECT_TRUE(fails(client.try_send(own_name(), std::string(largest_message + 1, 'x')), Kind::invalid,
                    "may have 8388604"));
  EXPECT_TRUE(fails(client.try_send(own_name(), "x", {.key = std::string(65537, 'k')}), Kind::invalid,
                    "may have 65536"));
  EXPECT_TRUE(fails(client.try_send(own_name(), "x", {.part = 256}), Kind::invalid, "255"));
  EXPECT_TRUE(fails(client.try_send(own_name(), "x", {.once = "n"}), Kind::invalid, "append_then"));
  EXPECT_TRUE(fails(client.try_append(own_name(), "x", {.once = "\n"}), Kind::invalid, "printable"));
  client.send(own_name(), "b", {.traceparent = "nonsense\r\n"});
  client.flush();
  EXPECT_THAT(texts_in(client, own_name()), ElementsAre("a", "b"));
}

TEST(Appending, AFailureOfSendStaysUntilResume) {
  Client client;
  client.append(own_name(), "a");
  client.send(own_name(), "lost", {.part = 7});
  EXPECT_TRUE(fails(client.try_flush(), Kind::refused, "none is stored"));
  EXPECT_TRUE(fails(client.try_send(own_name(), "not taken"), Kind::refused, "none is stored"));
  EXPECT_FALSE(client.try_flush());
  client.append(own_name(), "b");
  client.resume();
  client.send(own_name(), "c");
  client.flush();
  EXPECT_THAT(texts_in(client, own_name()), ElementsAre("a", "b", "c"));
}

TEST(Appending, NoFailureOfSendHidesAnother) {
  Client client;
  // The client's thread sends both, so that neither fails before the other is taken.
  client.append_then(own_name(), "a", [&](const Expected<Stored>&) {
    for (const char* log : {"first-log", "second-log"}) client.send(log, "lost", {.part = 7});
  });
  (void)client.try_flush();
  const Expected<void> flushed = client.try_flush();
  EXPECT_TRUE(fails(flushed, Kind::refused, "sent to first-log"));
  EXPECT_TRUE(fails(flushed, Kind::refused, "sent to second-log"));
  client.resume();
  client.send(own_name(), "lost", {.part = 7});
  EXPECT_FALSE(client.try_append(own_name(), "lost behind it", {.part = 7}));
  client.resume();
  EXPECT_FALSE(client.try_flush()) << "resume() has forgotten a failure that no call had told";
}

TEST(Appending, TheEndOfAClientWaitsForItsMessages) {
  {
    Client client;
    for (const std::string& text : numbers(0, 20'000)) client.send(own_name(), text);
  }
  Client client;
  client.send(own_name(), "20000");
  client.close();
  EXPECT_TRUE(fails(client.try_append(own_name(), "late"), Kind::closed, "closed"));
  client = Client();
  EXPECT_EQ(texts_in(client, own_name()), numbers(0, 20'001));
}

TEST(Appending, ACallbackMayAppendButNotWait) {
  Client client;
  std::promise<void> ended;
  client.append_then(own_name(), "a", [&, log = own_name()](const Expected<Stored>&) {
    EXPECT_TRUE(fails(client.try_append(log, "x"), Kind::invalid, "another thread"));
    EXPECT_TRUE(fails(client.try_flush(), Kind::invalid, "another thread"));
    client.append_then(log, "b", [&](const Expected<Stored>&) { ended.set_value(); });
  });
  ended.get_future().wait();
  EXPECT_THAT(texts_in(client, own_name()), ElementsAre("a", "b"));
}

TEST(Appending, ACallbackMayDestroyItsClient) {
  auto client = std::make_unique<Client>();
  std::promise<void> handed_over;
  const auto last = std::make_shared<std::promise<Expected<Stored>>>();
  client->append_then(own_name(), "a", [&, last, log = own_name()](const Expected<Stored>&) {
    handed_over.get_future().wait();
    client->append_then(log, "b", [last](const Expected<Stored>& stored) { last->set_value(stored); });
    client.reset();
  });
  handed_over.set_value();
  EXPECT_FALSE(last->get_future().get());
}

// Each thread writes in its own way into a log of its own, and all of them write into a common one.
TEST(AppendingThroughDeaths, EachMessageIsStoredOnceAndInOrder) {
  Client client;
  const std::string common = own_name();
  const std::vector<std::function<void(const std::string& log, const std::string& text)>> ways = {
      [&](auto& log, auto& text) { client.append(log, text); },
      [&](auto& log, auto& text) { client.append(log, text, {.once = text}); },
      [&](auto& log, auto& text) { client.send(log, text, {.key = text}); },
      [&](auto& log, auto& text) {
        client.append_then(log, text, [](auto& stored) { EXPECT_TRUE(stored); });
      }};
  std::atomic<bool> is_over = false;
  std::vector<std::future<int>> writers;
  for (std::size_t way = 0; way < ways.size(); ++way) {
    writers.push_back(std::async(std::launch::async, [&, way] {
      int count = 0;
      for (; !is_over; ++count) {
        ways[way](common + std::to_string(way), std::to_string(count));
        if (count % 20 == 0) client.append(common, std::to_string(way) + std::to_string(count / 20));
      }
      return count;
    }));
  }
  for (const char* death : {"kill_leader", "stop_leader", "kill_leader"}) {
    client.append("between-deaths", death);
    order({death});
    client.append("between-deaths", death);
    order({"bring_back"});
  }
  is_over = true;
  std::vector<int> counts;
  for (auto& writer : writers) counts.push_back(writer.get());
  client.flush();
  std::map<int, std::vector<std::string>> in_common;
  for (const std::string& text : texts_in(client, common)) in_common[text[0] - '0'].push_back(text.substr(1));
  for (int way = 0; const int count : counts) {
    EXPECT_TRUE(texts_in(client, common + std::to_string(way)) == numbers(0, count)) << way;
    EXPECT_EQ(in_common[way++], numbers(0, (count + 19) / 20));
  }
}

TEST(AppendingThroughDeaths, WhatHadNoAnswerIsUnknownAndWhatNeverLeftIsNotStored) {
  Client client({.patience = 1s});
  while (!client.try_append(own_name(), "a", {.once = "a"})) {
  }
  while (!client.try_append("between-deaths", "connected")) {
  }
  order({"stop_all"});
  auto sent = client.append_later("between-deaths", "b");
  EXPECT_TRUE(
      fails(client.try_append(own_name(), "b", {.once = "b"}), Kind::unknown, "may be stored or not"));
  EXPECT_TRUE(fails(sent.get(), Kind::unknown, "has not answered for 1 s"));
  // More than the client has room for, so that the sender has to be woken by the failure.
  Expected<void> sending;
  while (sending) sending = client.try_send(own_name(), std::string(100'000, 'x'));
  EXPECT_TRUE(fails(sending, Kind::unavailable, "none is stored"));
  order({"bring_back"});
  Client patient;
  patient.append(own_name(), "b", {.once = "b"});
  EXPECT_THAT(texts_in(patient, own_name()), ElementsAre("a", "b"));
}

}  // namespace
}  // namespace bellwether::append_cases

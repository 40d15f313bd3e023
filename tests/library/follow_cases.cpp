#include <future>
#include <stdexcept>
#include <thread>

#include "stage.hpp"

namespace bellwether::follow_cases {
namespace {

using namespace stage;
using Kind = ClientError::Kind;
using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::HasSubstr;

static_assert(std::ranges::input_range<Following>);

void fill(Client& client, int count) {
  for (const std::string& text : numbers(0, count)) client.send(own_name(), text);
  client.flush();
}

std::vector<std::string> rest_of(Client& client, FollowOptions options) {
  options.stops_at_end = true;
  std::vector<std::string> texts;
  for (const auto& message : client.follow(own_name(), options)) texts.emplace_back(message.text);
  return texts;
}

TEST(Following, AGroupPassesAnAbortedTransactionThatOnlyAnUncommittedReadShows) {
  Client client;
  fill(client, 1);
  order({"abort", own_name(), "aborted"});
  EXPECT_EQ(rest_of(client, {.reader = own_name()}), numbers(0, 1));
  EXPECT_EQ(client.follow_uncommitted(own_name(), {.offset = 1}).next()->text, "aborted");
  EXPECT_EQ(client.follow_uncommitted(own_name(), {.reader = own_name(), .stops_at_end = true}).next(),
            nullptr);
}

TEST(Following, AShareGroupIsRefused) {
  Client client;
  fill(client, 1);
  order({"ctl", "group", own_name(), "--topic", own_name(), "--to", "earliest", "--create", "--share"});
  EXPECT_TRUE(
      fails(client.follow(own_name(), {.reader = own_name()}).try_next(), Kind::refused, "is a share group"));
}

TEST(Following, AReaderGoesOnWithTheMessageThatItHasNotFinished) {
  Client client;
  fill(client, 10);
  const std::string reader = "billing/eu 1%";
  const auto work = [&] {
    for (const auto& message : client.follow(own_name(), reader))
      if (message.text == "4") throw std::runtime_error("the worker fails");
  };
  EXPECT_THROW(work(), std::runtime_error);
  Following second = client.follow(own_name(), reader);
  EXPECT_EQ(second.next()->text, "4");
  second.done();
  EXPECT_EQ(rest_of(client, {.reader = reader}), numbers(5, 10));
  EXPECT_EQ(rest_of(client, {.reader = reader}), numbers(0, 0));
  // The reader is further by now than this one knows, and stays there.
  EXPECT_EQ(second.next()->text, "5");
  second.done();
  EXPECT_EQ(rest_of(client, {.reader = reader}), numbers(0, 0));
}

// A second loop once counted the message as done at which the first one had failed.
TEST(Following, ASecondLoopBeginsWithTheMessageAtWhichTheFirstHasEnded) {
  Client client;
  fill(client, 3);
  for (const char* reader : {"", "retrying"}) {
    Following following = client.follow(own_name(), {.reader = reader, .stops_at_end = true});
    std::vector<std::string> seen;
    for (const auto& message : following)
      if (seen.emplace_back(message.text) == "1") break;
    for (const auto& message : following) seen.emplace_back(message.text);
    EXPECT_THAT(seen, ElementsAre("0", "1", "1", "2"));
  }
}

TEST(Following, ThePlaceIsSavedWhileTheReaderWaits) {
  Client client;
  fill(client, 3);
  Following following = client.follow(own_name(), "waiting");
  auto count = std::async(std::launch::async, [&] { return std::ranges::distance(following); });
  while (client.follow(own_name(), {.reader = "waiting", .stops_at_end = true}).next() != nullptr) {
  }
  following.stop();
  EXPECT_EQ(count.get(), 3);
}

TEST(Following, EachPartHasItsPlaceAlsoWhenPartsAreAdded) {
  order({"ctl", "topic", own_name(), "--partitions", "2"});
  Client client;
  for (std::uint32_t i = 0; i < 4; ++i) client.append(own_name(), std::to_string(i), {.part = i % 2});
  EXPECT_EQ(rest_of(client, {.reader = "parts"}), numbers(0, 4));
  order({"ctl", "topic", own_name(), "--partitions", "3"});
  for (std::uint32_t i = 4; i < 6; ++i) client.append(own_name(), std::to_string(i), {.part = i % 2});
  EXPECT_EQ(rest_of(client, {.reader = "parts"}), numbers(4, 6));
  EXPECT_EQ(rest_of(client, {.reader = "parts"}), numbers(0, 0));
  EXPECT_THAT(rest_of(client, {.offset = 1, .part = 1}), ElementsAre("3", "5"));
}

TEST(Following, BeginsWhereTheOptionsSay) {
  Client client;
  fill(client, 5);
  EXPECT_EQ(rest_of(client, {.offset = 1}), numbers(1, 5));
  EXPECT_EQ(rest_of(client, {.last = 2}), numbers(3, 5));
  const auto now = std::chrono::system_clock::now();
  EXPECT_EQ(rest_of(client, {.since = now - 1h}), numbers(0, 5));
  EXPECT_EQ(rest_of(client, {.since = now + 1h}), numbers(0, 0));
  Following news = client.follow(own_name(), {.last = 0});
  client.append(own_name(), "new");
  const StoredMessage* message = news.next();
  EXPECT_EQ(message->offset, 5);
  EXPECT_LT(std::chrono::abs(message->time - now), 1h);
}

TEST(Following, WaitsForALogThatIsNotThereYet) {
  std::promise<std::string> told;
  std::once_flag once;
  Client client({.on_waiting = [&](std::string_view why) {
    std::call_once(once, [&] { told.set_value(std::string(why)); });
  }});
  Following news = client.follow(own_name(), {.last = 0});
  EXPECT_THAT(told.get_future().get(), HasSubstr(own_name()));
  EXPECT_TRUE(fails(client.follow(own_name(), {.stops_at_end = true}).try_next(), Kind::refused, "no-log"));
  client.append(own_name(), "first");
  EXPECT_EQ(news.next()->text, "first");
  order({"ctl", "topic", own_name(), "--remove", "--yes"});
  EXPECT_TRUE(fails(news.try_next(), Kind::refused, "removed"));
}

TEST(Following, RefusesWhatCannotBeMeant) {
  Client client;
  EXPECT_TRUE(fails(client.follow("a b").try_next(), Kind::invalid, "letters, digits"));
  EXPECT_TRUE(
      fails(client.follow("a", {.reader = "r", .last = 1}).try_next(), Kind::invalid, "more than one"));
  EXPECT_TRUE(fails(client.follow("a", std::string(256, 'r')).try_next(), Kind::invalid, "255"));
}

TEST(Following, ClosingTheClientEndsALoopAndKeepsItsPlace) {
  Client client;
  fill(client, 2);
  std::promise<void> has_all;
  auto loop = std::async(std::launch::async, [&, log = own_name()] {
    for (const auto& message : client.follow(log, "closing"))
      if (message.offset == 1) has_all.set_value();
  });
  has_all.get_future().wait();
  client.close();
  loop.get();
  client = Client();
  EXPECT_EQ(rest_of(client, {.reader = "closing"}), numbers(0, 0));
}

// The log is four times as large as the inbox, and the reader rests until all of it is written.
TEST(Following, ASlowReaderGetsEverythingAndOutlivesItsClient) {
  const std::string padding(100'000, '.');
  Following following = Client().follow(own_name(), {.last = 0});
  Client client;
  client.append(own_name(), "first");
  EXPECT_EQ(following.next()->text, "first");
  for (const std::string& text : numbers(0, 320)) client.send(own_name(), text + padding);
  client.flush();
  for (const std::string& text : numbers(0, 320))
    ASSERT_TRUE(following.next()->text == text + padding) << text;
}

TEST(FollowingThroughDeaths, NoMessageIsLeftOutOrComesTwice) {
  Client client;
  Following following = client.follow(own_name(), "survivor");
  int count = 0;
  for (const char* node : {"0", "1", "2"}) {
    for (const std::string& text : numbers(count, count + 1000)) client.send(own_name(), text);
    for (const std::string& text : numbers(count, count + 1000)) {
      if (text.ends_with("500")) order({"kill", node});
      ASSERT_EQ(following.next()->text, text);
    }
    count += 1000;
    following.done();
    order({"bring_back"});
  }
  EXPECT_EQ(rest_of(client, {.reader = "survivor"}), numbers(0, 0));
}

// The time for which the log was idle once counted against the patience, so that the death of one member was an error.
TEST(FollowingThroughDeaths, AMemberThatDiesAfterARestIsNoError) {
  Client writer;
  fill(writer, 1);
  Following following = Client({.patience = 3s}).follow(own_name());
  EXPECT_EQ(following.next()->text, "0");
  std::this_thread::sleep_for(3100ms);  // the rest itself is what is tested
  order({"kill", "0"});
  writer.append(own_name(), "1");
  EXPECT_EQ(following.next()->text, "1");
  order({"bring_back"});
}

TEST(FollowingThroughDeaths, ClosingTheClientEndsTheWaitForAPlace) {
  Client client({.patience = 1h});
  fill(client, 1);
  Following following = client.follow(own_name(), "unheard");
  following.next();
  order({"stop_all"});
  auto done = std::async(std::launch::async, [&] { return following.try_done(); });
  EXPECT_EQ(done.wait_for(100ms), std::future_status::timeout);
  client.close();
  EXPECT_TRUE(fails(done.get(), Kind::unknown, "has not yet confirmed"));
  order({"bring_back"});
}

TEST(FollowingThroughDeaths, GoesOnAfterTheClusterWasAway) {
  Client writer;
  fill(writer, 1);
  Following following = Client({.patience = 300ms}).follow(own_name());
  const auto next = [&] {
    Expected<const StoredMessage*> message = following.try_next();
    while (!message) message = following.try_next();
    return (*message)->text;
  };
  EXPECT_EQ(next(), "0");
  for (const char* node : {"0", "1", "2"}) order({"kill", node});
  EXPECT_TRUE(fails(following.try_next(), Kind::unavailable, "no member has served"));
  order({"bring_back"});
  writer.append(own_name(), "1");
  EXPECT_EQ(next(), "1");
}

}  // namespace
}  // namespace bellwether::follow_cases

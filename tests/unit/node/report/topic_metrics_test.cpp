#include "node/report/topic_metrics.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

namespace bellwether::node::topic_metrics_test {
namespace {

using testing::HasSubstr;
using testing::Not;

class LogMetrics : public testing::Test {
 protected:
  // Makes a log whose parts have so many messages, of ten bytes each.
  std::vector<PartitionId> make(const std::string& name, const std::vector<std::uint32_t>& counts) {
    EXPECT_TRUE(
        topics.set({name, static_cast<std::uint32_t>(counts.size())}, TopicId{topics.all().size() + 100}));
    const std::vector<PartitionId> partitions = topics.find(name)->partitions;
    for (std::size_t i = 0; i < counts.size(); ++i)
      EXPECT_NE(topics.place({.count = counts[i], .bytes = 10 * counts[i], .part = partitions[i]}, true),
                nullptr);
    return partitions;
  }
  void put(const std::string& group, PartitionId partition, Offset next) {
    EXPECT_FALSE(groups.run(command::CommitOffsets{group, {{partition, next}}}).has_value());
  }
  TopicCensus census() const { return {topics, groups, view}; }

  state::Topics topics;
  state::ConsumerGroups groups;
  TopicCensus::View view{[](std::string_view) { return true; }, [](PartitionId) { return Offset{0}; }};
};

std::size_t series_in(const std::string& text, const std::string& name) {
  std::size_t count = 0;
  for (auto at = text.find("\n" + name + "{"); at != std::string::npos;
       at = text.find("\n" + name + "{", at + 1))
    ++count;
  return count;
}

TEST_F(LogMetrics, AddThePartsOfALogUp) {
  make("orders", {10, 20});
  view.first_kept = [](PartitionId) { return Offset{4}; };
  const std::string text = census().text();
  EXPECT_THAT(text, HasSubstr("\nbellwether_logs 2\n"));
  EXPECT_THAT(text, HasSubstr("\nbellwether_log_parts{log=\"orders\"} 2\n"));
  EXPECT_THAT(text, HasSubstr("\nbellwether_log_messages_total{log=\"orders\"} 30\n"));
  EXPECT_THAT(text, HasSubstr("\nbellwether_log_message_bytes_total{log=\"orders\"} 300\n"));
  EXPECT_THAT(text, HasSubstr("\nbellwether_log_kept_messages{log=\"orders\"} 22\n"));
  EXPECT_THAT(text, HasSubstr("\nbellwether_log_kept_messages{log=\"messages\"} 0\n"));
}

TEST_F(LogMetrics, AddUpTheSizesOfThePartitionsThatTheCleanerHasSeen) {
  const auto partitions = make("orders", {1, 1, 1});
  const auto disk = std::make_shared<storage::DiskReport>();
  disk->partitions[partitions[0]] = {.live_bytes = 1, .disk_bytes = 10};
  disk->partitions[partitions[2]] = {.live_bytes = 2, .disk_bytes = 20};
  const std::string text = TopicCensus(topics, groups, view, {}, disk).text();
  EXPECT_THAT(text, HasSubstr("\nbellwether_log_live_bytes{log=\"orders\"} 3\n"));
  EXPECT_THAT(text, HasSubstr("\nbellwether_log_disk_bytes{log=\"orders\"} 30\n"));
}

TEST_F(LogMetrics, AReaderIsBehindByWhatItCanStillRead) {
  const auto partitions = make("orders", {10, 20, 30, 40});
  view.first_kept = [](PartitionId) { return Offset{4}; };
  put("billing", partitions[0], 7);
  put("billing", partitions[1], 1);    // before what is kept
  put("billing", partitions[2], 99);   // behind the end
  put("billing", PartitionId{77}, 5);  // in a log that is gone
  const std::string text = census().text();
  EXPECT_THAT(text, HasSubstr("\nbellwether_reader_behind_messages{reader=\"billing\",log=\"orders\"} " +
                              std::to_string(3 + 16 + 0 + 36) + "\n"));
  EXPECT_EQ(series_in(text, "bellwether_reader_behind_messages"), 1U);
}

TEST_F(LogMetrics, DivideTheLagOfAShareGroupIntoItsJobs) {
  using State = state::ShareRecord::State;
  const auto partitions = make("emails", {20, 5});
  view.first_kept = [](PartitionId) { return Offset{2}; };
  // Of the two deleted records, only the first was unfinished. The second partition has no start.
  state::ShareWindow window{.totals = {.dead_letters = 30, .skipped = 40, .lost = 50}, .runs = {}};
  window.append({});
  window.append({State::done}, 4);
  window.append({State::rejected, 1}, 2);
  const std::string metadata = window.encode();
  EXPECT_FALSE(groups.run(
      command::CommitOffsets{"mailers", {{partitions[0], 0, metadata}}, false, {.is_share = true}}));
  const auto has = [](const std::string& name, int value) {
    return HasSubstr(name + R"({reader="mailers",log="emails"} )" + std::to_string(value) + "\n");
  };
  TopicCensus counted = census();
  EXPECT_THAT(counted.text(), testing::AllOf(has("behind_messages", 15 + 3), has("dead_letters_total", 30),
                                             has("skipped_jobs_total", 40), has("lost_jobs_total", 51)));
  EXPECT_EQ(series_in(counted.text(), "bellwether_queue_waiting_jobs"), 0U);

  state::LockCounts::value_type locks;
  locks["mailers"][partitions[0]].records = 6;
  counted.set_locks(locks);
  EXPECT_THAT(counted.text(), testing::AllOf(has("waiting_jobs", 15 + 3 - 6 - 2), has("running_jobs", 6)));

  view.may_name = [](std::string_view) { return false; };
  EXPECT_THAT(census().text(), Not(HasSubstr("mailers")));
  EXPECT_EQ(series_in(census().text(), "bellwether_queue_skipped_jobs_total"), 1U);
}

TEST_F(LogMetrics, NameTheBusiestLogsAndTheReadersThatAreFurthestBehind) {
  for (std::uint32_t i = 1; i <= series_by_name_max; ++i) {
    const PartitionId partition = make("log" + std::to_string(i), {i + 1})[0];
    put("slow", partition, 0);
    put("quick", partition, i + 1);
  }
  const std::string text = census().text();
  EXPECT_EQ(series_in(text, "bellwether_log_messages_total"), series_by_name_max);
  EXPECT_THAT(text, Not(HasSubstr("log=\"messages\"")));
  EXPECT_EQ(series_in(text, "bellwether_reader_behind_messages"), series_by_name_max);
  EXPECT_THAT(text, Not(HasSubstr("quick")));
  EXPECT_THAT(text, HasSubstr("\nbellwether_logs 1001\n"));
  EXPECT_GT(census().cost().records, 1000U) << "a worker makes so long a text (CA1)";
}

TEST_F(LogMetrics, NameARunningGroupBeforeAbandonedOnesWithGreaterLags) {
  const PartitionId partition = make("orders", {100})[0];
  for (std::size_t i = 0; i < series_by_name_max; ++i) put("abandoned" + std::to_string(i), partition, 0);
  put("running", partition, 99);
  ASSERT_FALSE(groups.run(command::StoreAssignment{.reader = "running", .members = 1, .bytes = ""}));
  EXPECT_THAT(census().text(), HasSubstr("reader=\"running\""));
}

TEST_F(LogMetrics, ATokenSeesNoNamesOfOtherLogsButTheirGreatestLag) {
  put("billing", make("orders", {10})[0], 9);
  put("payroll", make("salaries", {50})[0], 8);
  put("taxes", topics.find("salaries")->partitions[0], 45);
  view.may_name = [](std::string_view topic) { return topic == "orders"; };
  const std::string text = census().text();
  EXPECT_THAT(text, HasSubstr("_behind_messages{reader=\"billing\",log=\"orders\"} 1\n"));
  EXPECT_THAT(text, HasSubstr("_behind_messages{reader=\"(hidden)\",log=\"(hidden)\"} 42\n"));
  for (const char* name : {"salaries", "payroll", "taxes"}) EXPECT_THAT(text, Not(HasSubstr(name)));
}

TEST_F(LogMetrics, EachNameOfAReaderBecomesALabelOfItsOwn) {
  const PartitionId partition = make("orders", {1})[0];
  put("a\"\xFF\n", partition, 0);
  put("a\"\\xFF\\n", partition, 1);
  const std::string text = census().text();
  EXPECT_THAT(text, HasSubstr(R"(_behind_messages{reader="a\"\\xFF\\n",log="orders"} 1)"));
  EXPECT_THAT(text, HasSubstr(R"(_behind_messages{reader="a\"\\\\xFF\\\\n",log="orders"} 0)"));
}

}  // namespace
}  // namespace bellwether::node::topic_metrics_test

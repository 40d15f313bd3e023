#include "node/reading/read_session.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "../../records/make_batch.hpp"
#include "../../service/fake_node.hpp"
#include "protocol/entry_fields.hpp"
#include "protocol/topic_message.hpp"

namespace bellwether::node::read_session_test {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

constexpr TopicId orders{7};

Bytes plain(const std::vector<std::string>& messages) {
  FieldWriter out;
  for (const std::string& message : messages) out.put_long(message);
  return Bytes::of(out.take());
}

// Gives two groups at a time, so that every test needs several reads.
class FakeLogs : public service::IdleLogs {
 public:
  void confirm(OnDone done) override { has_leader ? done(Done{}) : void(unconfirmed = std::move(done)); }
  std::optional<service::PartitionBounds> span(PartitionId partition) const override {
    return spans.contains(partition) ? spans.at(partition) : service::PartitionBounds{};
  }
  void read(std::vector<service::ReadPosition> partitions, const service::ReadLimits&, OnRead done) override {
    service::ReadResult answer;
    answer.lease = lease;
    for (const service::ReadPosition& from : partitions) {
      const service::PartitionBounds kept = *span(from.partition);
      const service::ReadError fault = from.offset < kept.first    ? service::ReadError::dropped
                                       : from.partition == damaged ? service::ReadError::unreadable
                                                                   : service::ReadError::none;
      answer.partitions.push_back({fault, kept, std::max(from.offset, kept.end_offset)});
    }
    for (const StoredBatch& batch : batches) {
      const auto from = std::ranges::find(partitions, batch.part, &service::ReadPosition::partition);
      if (from == partitions.end() || batch.next() <= from->offset || answer.batches.size() == 2) continue;
      service::PartitionResult& partition =
          answer.partitions[static_cast<std::size_t>(from - partitions.begin())];
      if (partition.error != service::ReadError::none) continue;
      answer.batches.push_back(batch);
      partition.next = batch.next();
    }
    done(std::move(answer));
  }
  void find_times(std::vector<service::TimeLookup> partitions, OnTimes done) override {
    std::vector<service::OffsetAndTime> times;
    for (const service::TimeLookup& since : partitions) {
      const auto batch = std::ranges::find_if(batches, [&](const StoredBatch& one) {
        return one.part == since.partition && one.time_ms >= since.time_ms;
      });
      times.push_back({service::ReadError::none,
                       batch == batches.end() ? span(since.partition)->end_offset : batch->offset,
                       std::nullopt});
    }
    done(std::move(times));
  }
  Subscription wait(const std::vector<service::ReadPosition>&, std::function<void()> woken) override {
    const auto kept = std::make_shared<std::function<void()>>(std::move(woken));
    waiter = kept;
    return kept;
  }
  void wake() {
    if (const auto woken = std::exchange(waiter, {}).lock()) (*woken)();
  }

  bool has_leader = true;
  OnDone unconfirmed;
  std::vector<StoredBatch> batches;
  std::map<PartitionId, service::PartitionBounds> spans;
  std::optional<PartitionId> damaged;
  const std::shared_ptr<int> lease = std::make_shared<int>();
  std::weak_ptr<std::function<void()>> waiter;
};

// Keeps large work until the test lets it run.
class HeldWork : public service::WorkService {
 public:
  bool takes_at_once(const Cost& cost) override { return cost.is_within({.records = 100, .bytes = 4096}); }
  void add(std::unique_ptr<Job> job, service::Requester requester) override {
    jobs_.emplace_back(std::move(job), std::move(requester));
  }
  bool run_one() {
    if (jobs_.empty()) return false;
    const auto [job, requester] = std::move(jobs_.front());
    jobs_.pop_front();
    job->work();
    if (!requester.is_gone()) job->finish();
    return true;
  }

 private:
  std::deque<std::pair<std::unique_ptr<Job>, service::Requester>> jobs_;
};

struct Member : service::FakeNode {
  service::TopicService* logs() override { return &stored; }
  service::WorkService& workers() override { return held; }

  FakeLogs stored;
  HeldWork held;
};

struct Listener : TailReader {
  bool is_full() const override { return pieces.size() >= pieces_max; }
  std::size_t share() const override { return share_bytes; }
  void hold(std::size_t bytes) override { held = bytes; }
  void add(Packet&& packet) override {
    if (const auto* place = std::get_if<ReadPlace>(&packet)) return places.push_back(place->next);
    pieces.push_back(std::get<LogMessages>(packet));
    for_each_log_message(pieces.back(), [this](const Stamp& stamp, const TopicMessage& message) {
      const std::string key = message.key ? std::string(*message.key) + "=" : "";
      messages.push_back(std::to_string(stamp.part) + "/" + std::to_string(stamp.offset) + " " + key +
                         std::string(message.value.value_or("null")));
    });
  }
  void end(const Packet& packet) override { last = packet; }

  std::size_t pieces_max = SIZE_MAX;
  std::size_t share_bytes = limits::mib;
  std::size_t held = 0;
  std::vector<LogMessages> pieces;
  std::vector<std::string> messages;
  std::vector<std::vector<Offset>> places;
  std::optional<Packet> last;
};

class ReadSessionTest : public testing::Test {
 protected:
  ReadSessionTest() {
    member.stored.table.set({"orders", 2}, orders);
    store(1, {"a", "b"});
    store(0, {"c"});
    store(1, {"d"});
    store(0, {"e", "f"});
  }

  PartitionId partition(std::size_t number) const {
    return member.stored.table.find(orders)->partitions.at(number);
  }
  service::PartitionBounds& span(std::size_t number) { return member.stored.spans[partition(number)]; }
  // The time of a group is its number.
  void store(std::size_t number, std::uint32_t count, Bytes bytes, bool is_record_batch) {
    auto& batches = member.stored.batches;
    batches.push_back({partition(number), span(number).end_offset, count, is_record_batch, 0, batches.size(),
                       std::move(bytes)});
    span(number).end_offset += count;
    member.stored.wake();
  }
  void store(std::size_t number, const std::vector<std::string>& messages) {
    store(number, static_cast<std::uint32_t>(messages.size()), plain(messages), false);
  }

  void open(ReadRequest request) {
    heard = std::make_shared<Listener>();
    session = std::make_shared<ReadSession>(member, heard, std::move(request), nullptr,
                                            std::make_shared<DecompressedBatches>());
    session->events = {[this] { wants_turn = true; }, [] {}};
    session->start();
  }
  void take_turns() {
    for (wants_turn = true; std::exchange(wants_turn, false);) {
      if (session->take_turn()) wants_turn = true;
    }
  }
  const std::vector<std::string>& read(ReadRequest request) {
    open(std::move(request));
    do take_turns();
    while (member.held.run_one());
    return heard->messages;
  }
  const ReadPlace& last_place() const { return std::get<ReadPlace>(heard->last.value()); }
  const ErrorAnswer& error() const { return std::get<ErrorAnswer>(heard->last.value()); }
  static ReadFrom last(std::uint64_t count) { return {ReadFrom::Kind::last, count}; }

  Member member;
  std::shared_ptr<Listener> heard;
  std::shared_ptr<ReadSession> session;
  bool wants_turn = false;
};

// A hundred tails that never read once made every other reader wait for 20 s.
TEST_F(ReadSessionTest, AClientThatDoesNotReadHoldsNoLeaseAndLittleMemory) {
  const std::string large(100'000, 'x');
  store(0, {large, large, large});
  open({.log = "orders", .offsets = {3, 3}});
  heard->share_bytes = 50'000;
  for (heard->pieces_max = 1; heard->pieces_max <= 3; ++heard->pieces_max) {
    take_turns();
    EXPECT_EQ(member.stored.lease.use_count(), 1);
    EXPECT_EQ(heard->held, 0u);
  }
  EXPECT_THAT(heard->messages, ElementsAre("0/3 " + large, "0/4 " + large, "0/5 " + large));
}

TEST_F(ReadSessionTest, KeepsTheLeaseOfARecordBatchUntilItsClientHasTakenTheMessages) {
  const std::string value(100, 'v');
  store(0, 3, records::make_batch(std::vector(3, records::Message{.value = value})), true);
  open({.log = "orders", .offsets = {3, 3}, .follow = true});
  heard->share_bytes = 50;
  heard->pieces_max = 1;
  take_turns();
  EXPECT_EQ(member.stored.lease.use_count(), 2);
  heard->pieces_max = SIZE_MAX;
  take_turns();
  EXPECT_EQ(heard->messages.size(), 3u);
  EXPECT_EQ(member.stored.lease.use_count(), 1);
}

TEST_F(ReadSessionTest, AFollowerThatBeganAtTheEndHearsThatItsFirstMessageWasDropped) {
  read({.log = "orders", .part = 0, .from = last(0), .follow = true});
  store(0, {"missed"});
  store(0, {"kept"});
  span(0).first = 4;
  take_turns();
  EXPECT_THAT(heard->messages, IsEmpty());
  EXPECT_EQ(error().code, ErrorCode::offset_dropped);
}

TEST_F(ReadSessionTest, GoesOnFromEveryPlaceWithoutAGapOrADouble) {
  const std::vector<std::string> all = read({.log = "orders"});
  ASSERT_THAT(all, ElementsAre("1/0 a", "1/1 b", "0/0 c", "1/2 d", "0/1 e", "0/2 f"));
  EXPECT_EQ(last_place().end, "caught-up");
  for (std::uint64_t limit = 0; limit <= all.size(); ++limit) {
    std::vector<std::string> joined = read({.log = "orders", .limit = limit});
    ASSERT_EQ(joined.size(), limit);
    const auto& rest = read({.log = "orders", .log_id = orders, .offsets = last_place().next});
    joined.insert(joined.end(), rest.begin(), rest.end());
    EXPECT_EQ(joined, all) << limit;
  }
}

TEST_F(ReadSessionTest, TheLastMessagesAreThoseOfAllPartsTogether) {
  const std::vector<std::string> all = read({.log = "orders"});
  for (std::ptrdiff_t count = 1; count <= 7; ++count) {
    const std::vector<std::string> wanted(all.end() - std::min<std::ptrdiff_t>(count, 6), all.end());
    EXPECT_EQ(read({.log = "orders", .from = last(static_cast<std::uint64_t>(count))}), wanted) << count;
  }
  read({.log = "orders", .from = last(3), .follow = true});
  EXPECT_THAT(heard->places, ElementsAre(ElementsAre(1, 2)));
}

TEST_F(ReadSessionTest, PassesOverTheGapsOfAForcedRecovery) {
  span(0).end_offset += 1'000'000;
  span(1).end_offset += 1'000'000;
  store(0, {"g", "h"});
  EXPECT_THAT(read({.log = "orders", .offsets = {2, 3}}), ElementsAre("0/2 f", "0/1000003 g", "0/1000004 h"));
  EXPECT_THAT(last_place().next, ElementsAre(1'000'005, 1'000'003));
  EXPECT_THAT(read({.log = "orders", .from = last(2)}), ElementsAre("0/1000003 g", "0/1000004 h"));
}

TEST_F(ReadSessionTest, BeginsAtATimeInOnePartOrAtThePlacesOfAReader) {
  EXPECT_THAT(read({.log = "orders", .from = ReadFrom{ReadFrom::Kind::time, 2}}),
              ElementsAre("1/2 d", "0/1 e", "0/2 f"));
  EXPECT_THAT(read({.log = "orders", .part = 1, .from = ReadFrom{.value = 1}}),
              ElementsAre("1/1 b", "1/2 d"));
  EXPECT_THAT(last_place().next, ElementsAre(3));
  member.keys.run(command::CommitOffsets{"billing", {{partition(1), 3}}}, [](const auto&) {});
  EXPECT_THAT(read({.log = "orders", .reader = "billing"}), ElementsAre("0/0 c", "0/1 e", "0/2 f"));
  EXPECT_EQ(member.keys.asked, service::StoreService::Freshness::latest);
}

TEST_F(ReadSessionTest, EndsAtWhatWasDecidedWhenTheLeaderAnswered) {
  member.stored.has_leader = false;
  open({.log = "orders", .offsets = {3, 3}});
  store(0, {"before"});
  member.stored.unconfirmed(Done{});
  store(0, {"after"});
  take_turns();
  EXPECT_THAT(heard->messages, ElementsAre("0/3 before"));
  EXPECT_THAT(last_place().next, ElementsAre(4, 3));
}

TEST_F(ReadSessionTest, AFollowerThatKnowsTheIdNeedsNoLeaderUnlessItsLogSeemsGone) {
  member.stored.has_leader = false;
  EXPECT_THAT(read({.log = "orders", .log_id = orders, .offsets = {2, 3}, .follow = true}),
              ElementsAre("0/2 f"));
  EXPECT_THAT(read({.log = "orders", .log_id = TopicId{8}, .follow = true}), IsEmpty());
  EXPECT_FALSE(heard->last);
  member.stored.unconfirmed(Done{});
  EXPECT_EQ(error().code, ErrorCode::no_log);
}

TEST_F(ReadSessionTest, AFollowerGetsNewPartsInTheirOrderAndIsToldOfTheRemoval) {
  read({.log = "orders", .from = ReadFrom{ReadFrom::Kind::end}, .follow = true});
  member.stored.table.set({"orders", 3}, no_log_id);
  store(2, {"new"});
  store(0, {"later"});
  take_turns();
  EXPECT_THAT(heard->messages, ElementsAre("2/0 new", "0/3 later"));
  EXPECT_THAT(heard->places, ElementsAre(ElementsAre(3, 3), ElementsAre(3, 3, 0)));
  member.stored.table.remove({orders});
  member.stored.wake();
  take_turns();
  EXPECT_THAT(error().message, HasSubstr("was removed"));
}

TEST_F(ReadSessionTest, OnlyWhoHasNamedNoOffsetAndGotNothingGoesOnBehindWhatIsDropped) {
  open({.log = "orders", .part = 1});
  span(1).first = 1;
  take_turns();
  EXPECT_THAT(heard->messages, ElementsAre("1/1 b", "1/2 d"));

  read({.log = "orders", .offsets = {0, 0}});
  EXPECT_EQ(error().first_offset, 1u);
  EXPECT_THAT(heard->places, IsEmpty());

  open({.log = "orders"});
  heard->pieces_max = 1;
  take_turns();
  span(0).first = 2;
  heard->pieces_max = SIZE_MAX;
  take_turns();
  EXPECT_THAT(heard->messages, ElementsAre("1/1 b", "0/0 c"));
  EXPECT_EQ(error().code, ErrorCode::offset_dropped);
}

TEST_F(ReadSessionTest, WaitsForARepairAndLetsNoOtherPartOvertake) {
  member.stored.damaged = partition(1);
  EXPECT_THAT(read({.log = "orders"}), IsEmpty());
  member.stored.damaged.reset();
  session->on_readable();
  take_turns();
  EXPECT_THAT(heard->messages, ElementsAre("1/0 a", "1/1 b", "0/0 c", "1/2 d", "0/1 e", "0/2 f"));
}

TEST_F(ReadSessionTest, ASlowReaderGetsLargeMessagesUncopiedAndIsChargedForTheRest) {
  const std::string large(100'000, 'x');
  store(0, {large, large, large});
  open({.log = "orders", .offsets = {3, 3}});
  heard->share_bytes = 150'000;
  heard->pieces_max = 2;
  take_turns();
  ASSERT_EQ(heard->messages.size(), 2u);
  const Bytes& stored = member.stored.batches.back().bytes;
  EXPECT_EQ(heard->pieces[1].body.at(0).data(), stored.data() + 100'004);
  EXPECT_THAT(heard->held, testing::AllOf(testing::Gt(stored.size()), testing::Lt(stored.size() + 200)));
  session->end("leaving");
  EXPECT_THAT(last_place().next, ElementsAre(5, 3));
  EXPECT_EQ(heard->held, 0u);
}

TEST_F(ReadSessionTest, ASlowReaderIsChargedForTakenBatchesThatMayShareABufferWithTheRest) {
  const std::string large(100'000, 'x');
  store(0, {large});
  store(0, {large});
  open({.log = "orders", .offsets = {3, 3}});
  heard->share_bytes = 150'000;
  heard->pieces_max = 1;
  take_turns();
  ASSERT_EQ(heard->messages.size(), 1u);
  EXPECT_GT(heard->held, 2 * large.size());
  heard->pieces_max = 2;
  take_turns();
  ASSERT_EQ(heard->messages.size(), 2u);
  EXPECT_EQ(heard->held, 0u);
}

TEST_F(ReadSessionTest, AWorkerUnpacksALargeBatchAndAnEndMeanwhileCountsNoneOfIt) {
  std::vector<records::Message> messages(5'000, {.key = "k", .value = "v"});
  messages.back().value.reset();
  store(0, 5'000, records::make_batch(messages), true);
  open({.log = "orders", .offsets = {3, 3}});
  take_turns();
  session->end("leaving");
  EXPECT_TRUE(member.held.run_one());
  EXPECT_THAT(heard->messages, IsEmpty());
  EXPECT_THAT(last_place().next, ElementsAre(3, 3));

  ASSERT_EQ(read({.log = "orders", .offsets = {4, 3}}).size(), 4'999u);
  EXPECT_EQ(heard->messages.front(), "0/4 k=v");
  EXPECT_EQ(heard->messages.back(), "0/5002 k=null");
}

TEST_F(ReadSessionTest, GoesOnBehindABatchThatCannotBeRead) {
  store(0, 2, Bytes::copy_of("no batch"), true);
  store(0, {"behind"});
  EXPECT_THAT(read({.log = "orders", .offsets = {3, 3}}),
              ElementsAre(HasSubstr("0/3 "), HasSubstr("0/4 "), "0/5 behind"));
}

TEST_F(ReadSessionTest, HasNoPlaceToTellBeforeItHasBegun) {
  member.stored.has_leader = false;
  open({.log = "orders"});
  session->end("leaving");
  member.stored.unconfirmed(Done{});
  EXPECT_EQ(error().code, ErrorCode::leaving);
  EXPECT_THAT(heard->places, IsEmpty());
}

}  // namespace
}  // namespace bellwether::node::read_session_test

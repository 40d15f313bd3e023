#include "node/reading/tails.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <asio/ip/tcp.hpp>
#include <asio/write.hpp>
#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "../../service/held_back_work.hpp"
#include "../../service/idle_service.hpp"
#include "../entries.hpp"
#include "../memory_log.hpp"
#include "node/member_topics.hpp"
#include "node/reading/reading.hpp"
#include "node/reading/tail_adapter.hpp"
#include "protocol/codec.hpp"
#include "protocol/topic_message.hpp"
#include "records/builder.hpp"

namespace bellwether::node::tails_test {
namespace {

using asio::ip::tcp;
using testing::ElementsAre;
using testing::HasSubstr;

constexpr NodeId self{1};
constexpr Ballot ballot{1, 0, self};

// The read path of a member, from the sessions down to the engine.
struct Member : service::IdleService {
  Member(asio::io_context& io, Engine& its_engine)
      : engine(its_engine), tails(io, engine, *this), member_logs(io, self, engine, states, tails) {}

  Packet members() override {
    return MembersAnswer{std::vector<MemberStatus>(engine.replica().tail_state().members().all().size())};
  }
  service::WorkService& workers() override { return engine.workers(); }
  service::LogService* logs() override { return &member_logs; }

  Engine& engine;
  MemberStates states{self, "", "", std::chrono::milliseconds(100)};
  Tails tails;
  MemberLogs member_logs;
};

// Whoever reads over a real connection: every packet that it sends is a request for the log.
class TailsTest : public testing::Test, public transport::PacketHandler {
 protected:
  TailsTest() {
    replication::StableState stable;
    add(stable, make_entry(1, ballot, 0, InitCluster{"owls", "token", "127.0.0.1:1", 0}));
    add(stable, test::batch(2, {{"a", "bb"}, {"ccc"}}));
    add(stable, test::noop(3));
    add(stable, test::batch(4, {{"dddd"}}));
    EXPECT_TRUE(stable.replay(replication::DecidedRecord{4}));
    stable_ = stable;
    begin();
    tcp::acceptor acceptor(io_, tcp::endpoint(asio::ip::address_v4::loopback(), 0));
    reader_.connect(acceptor.local_endpoint());
    reader_.non_blocking(true);
    connection_ = std::make_shared<transport::Connection>(acceptor.accept(), *this, limits_, memory_);
    connection_->start();
  }
  ~TailsTest() override { connection_->close(); }

  void begin() {
    replication::Options options;
    options.self = self;
    member_.reset();
    engine_ = std::make_unique<Engine>(io_, options, stable_, log_, events());
    member_ = std::make_unique<Member>(io_, *engine_);
    tails_ = &member_->tails;
  }
  void add(replication::StableState& stable, const EntryPtr& entry) {
    log_.append(entry);
    EXPECT_TRUE(stable.replay(replication::AppendRecord{log_.entries.size(), {entry}}));
  }
  Engine::Events events() {
    Engine::Events events;
    events.send = [](NodeId, const Message&) {};
    events.on_installed = [](const replication::Snapshot&) {};
    events.on_decided = [this](const replication::DecidedEntry& decided) {
      member_->member_logs.on_decided(*decided.entry);
    };
    events.on_answer = [](const Asker& asker, const replication::Answer& answer) { asker.callback(answer); };
    events.on_notice = [](const std::string&) {};
    events.on_step = [] {};
    return events;
  }
  void on_packet(const std::shared_ptr<transport::Connection>& connection, std::uint64_t slot,
                 Packet&& packet) override {
    const Asker reader{connection, slot, {}};
    if (const auto* backup = std::get_if<BackupRequest>(&packet)) return tails_->add(reader, *backup);
    tails_->add(reader, std::get<TailRequest>(packet));
  }
  void on_batch_end() override {}
  void on_closed(const std::shared_ptr<transport::Connection>& connection) override {
    if (member_) tails_->on_closed(*connection);
  }

  // The node leads its cluster alone, and has decided its noop and the floor's level.
  void lead() {
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(60);
    while (engine_->replica().decided() < 6 && std::chrono::steady_clock::now() < deadline) {
      io_.run_for(std::chrono::milliseconds(5));
      if (log_.written > 0) engine_->on_durable(log_.written);
    }
    EXPECT_EQ(engine_->replica().decided(), 6u);
  }

  Packet next_of(TailReading& reading) {
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(60);
    while (std::chrono::steady_clock::now() < deadline) {
      if (auto packet = reading.take()) return *std::move(packet);
      io_.run_for(std::chrono::milliseconds(1));
      log_.let_reads_through();
    }
    return Done{};
  }

  void ask(const std::string& line) { asio::write(reader_, asio::buffer(line + "\n")); }

  // What arrives until `lines` line breaks are there.
  std::vector<std::string> read_lines(std::size_t lines) {
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(60);
    std::vector<std::string> found;
    while (found.size() < lines && std::chrono::steady_clock::now() < deadline) {
      io_.run_for(std::chrono::milliseconds(5));
      log_.let_reads_through();
      std::array<char, 4096> buffer{};
      std::error_code error;
      received_.append(buffer.data(), reader_.read_some(asio::buffer(buffer), error));
      for (auto end = received_.find('\n'); end != received_.npos; end = received_.find('\n')) {
        found.push_back(received_.substr(0, end));
        received_.erase(0, end + 1);
      }
    }
    return found;
  }

  asio::io_context io_;
  transport::ConnectionLimits limits_;
  std::shared_ptr<transport::MemoryBudget> memory_ = std::make_shared<transport::MemoryBudget>(limits_);
  test::MemoryLog log_;
  replication::StableState stable_;
  std::unique_ptr<Engine> engine_;
  std::unique_ptr<Member> member_;
  Tails* tails_ = nullptr;
  tcp::socket reader_{io_};
  std::shared_ptr<transport::Connection> connection_;
  std::string received_;
};

TEST_F(TailsTest, ReadsFromTheDiskWhatMemoryNoLongerHolds) {
  ask(R"({"type":"tail","from":0,"local":true,"text":true})");
  EXPECT_THAT(read_lines(5), ElementsAre(R"({"type":"message","offset":0,"message":"a"})",
                                         R"({"type":"message","offset":1,"message":"bb"})",
                                         R"({"type":"message","offset":2,"message":"ccc"})",
                                         R"({"type":"message","offset":3,"message":"dddd"})",
                                         R"({"type":"end","next":4,"reason":"caught-up"})"));
}

TEST_F(TailsTest, BeginsAndEndsInTheMiddleOfAnEntry) {
  ask(R"({"type":"tail","from":1,"limit":1,"local":true,"text":true})");
  EXPECT_THAT(read_lines(2), ElementsAre(R"({"type":"message","offset":1,"message":"bb"})",
                                         R"({"type":"end","next":2,"reason":"limit"})"));
}

TEST_F(TailsTest, FindsAMessageFarIntoAnEntry) {
  std::vector<std::string> many(300'000);
  many[299'998] = "far";
  add(stable_, test::batch(5, {many}));
  ASSERT_TRUE(stable_.replay(replication::DecidedRecord{5}));
  begin();
  ask(R"({"type":"tail","from":{"last":2},"local":true,"text":true})");
  EXPECT_THAT(read_lines(3), ElementsAre(R"({"type":"message","offset":300002,"message":"far"})",
                                         R"({"type":"message","offset":300003,"message":""})",
                                         R"({"type":"end","next":300004,"reason":"caught-up"})"));
}

class TailsWithLogs : public TailsTest {
 protected:
  // Entry 7 and those behind it have these groups. Their first message has the offset 4.
  void decide(const std::vector<std::vector<test::AnyGroup>>& entries) {
    constexpr Ballot later{2, 0, self};
    add(stable_, make_entry(5, later, 0, RaiseLevel{state::logs_level}));
    add(stable_, make_entry(6, later, 0, SetLog{"orders"}));
    for (const auto& groups : entries) add(stable_, test::mixed(log_.entries.size() + 1, groups));
    ASSERT_TRUE(stable_.replay(replication::DecidedRecord{log_.entries.size()}));
    begin();
  }
  static test::AnyGroup batch_of(const std::vector<std::string>& values) {
    records::BatchBuilder builder;
    for (const std::string& value : values) builder.add({.key = "k", .value = value});
    return test::batch_group(std::move(builder).finish(), values.size());
  }
  static std::string line(Offset offset, const std::string& message) {
    return R"({"type":"message","offset":)" + std::to_string(offset) + R"(,"message":")" + message + "\"}";
  }
};

TEST_F(TailsWithLogs, ShowsTheValuesOfBatchesBetweenPlainMessagesAndNoOtherLog) {
  decide({{test::plain_group({"order"}, PartId{1}), batch_of({"e", "f"}), test::plain_group({"g"})},
          {test::plain_group({"order"}, PartId{1}, 1)},
          {test::batch_group(Bytes::of("no batch"), 2), batch_of({"j"})},
          {test::plain_group({"k"})}});
  ask(R"({"type":"tail","from":5,"local":true,"text":true})");
  EXPECT_THAT(read_lines(7), ElementsAre(line(5, "f"), line(6, "g"), HasSubstr("cannot be read"),
                                         HasSubstr("cannot be read"), line(9, "j"), line(10, "k"),
                                         HasSubstr(R"("next":11,)")));
}

TEST_F(TailsWithLogs, LargeBatchesComeFromAWorkerInTheirOrder) {
  std::vector<std::string> values;
  for (int number = 0; number < 1'500; ++number)
    values.push_back(std::to_string(number) + std::string(700, '.'));
  decide({{batch_of(values), batch_of(values)}});
  ask(R"({"type":"tail","from":1304,"limit":400,"local":true,"text":true})");
  const auto lines = read_lines(401);
  ASSERT_EQ(lines.size(), 401u);
  for (Offset at = 0; at < 400; ++at) ASSERT_EQ(lines[at], line(1304 + at, values[(1300 + at) % 1500]));
}

TEST_F(TailsWithLogs, APacketEndsWhereTheFormOfTheMessagesChanges) {
  decide({{test::plain_group({"e"}), batch_of({"f", "g"}), batch_of({"h"})}, {test::plain_group({"i"})}});
  TailReading reading(*tails_, TailRequest{.from = {.value = 4}, .local = true, .details = true}, nullptr,
                      nullptr);
  std::vector<std::string> packets;
  for (auto packet = next_of(reading); std::holds_alternative<Messages>(packet); packet = next_of(reading)) {
    std::string& text = packets.emplace_back(std::get<Messages>(packet).is_detailed ? "detailed" : "plain");
    for_each_log_message(std::get<Messages>(packet), [&text](const Stamp& stamp, const LogMessage& message) {
      text += " " + std::to_string(stamp.offset) + std::string(message.key.value_or("")) + "=" +
              std::string(*message.value);
    });
  }
  EXPECT_THAT(packets, ElementsAre("plain 4=e", "detailed 5k=f 6k=g 7k=h", "plain 8=i"));
}

TEST_F(TailsTest, APacketTakesMoreSmallBatchesThanTheHeaderOfAReadCouldList) {
  for (Index index = 5; index < 5'005; ++index) add(stable_, test::batch(index, {{"x"}}));
  ASSERT_TRUE(stable_.replay(replication::DecidedRecord{5'004}));
  begin();
  TailReading reading(*tails_, TailRequest{.from = {.value = 4}, .local = true}, nullptr, nullptr);
  EXPECT_EQ(std::get<Messages>(next_of(reading)).count, limits::messages_answer_count_max);
  EXPECT_EQ(std::get<Messages>(next_of(reading)).offset, 4 + limits::messages_answer_count_max);
  EXPECT_EQ(std::get<End>(next_of(reading)).next, 5'004u);
}

TEST_F(TailsTest, ALongLineFromAWorkerKeepsItsPlaceAndItsId) {
  const std::string text(70'000, 'x');
  add(stable_, test::batch(5, {{text, "z"}}));
  ASSERT_TRUE(stable_.replay(replication::DecidedRecord{5}));
  begin();
  ask(R"({"type":"tail","id":7,"from":3,"local":true,"text":true})");
  EXPECT_THAT(read_lines(4), ElementsAre(R"({"type":"message","id":7,"offset":3,"message":"dddd"})",
                                         R"({"type":"message","id":7,"offset":4,"message":")" + text + "\"}",
                                         R"({"type":"message","id":7,"offset":5,"message":"z"})",
                                         R"({"type":"end","id":7,"next":6,"reason":"caught-up"})"));
}

// The client goes on at another member from `next`, and would otherwise miss the message.
TEST(TailAdapter, DoesNotCountAMessageThatAWorkerStillHasAsSent) {
  struct Client : TailReader {
    bool is_full() const override { return false; }
    std::size_t share() const override { return limits::mib; }
    void hold(std::size_t bytes) override { held = bytes; }
    void add(Packet&&) override { ADD_FAILURE(); }
    void add_line(Bytes) override { ADD_FAILURE(); }
    void end(const Packet& packet) override { last = packet; }
    std::size_t held = 0;
    Packet last;
  };
  const auto client = std::make_shared<Client>();
  service::HeldBackWork workers;
  const auto adapter =
      std::make_shared<TailAdapter>(client, TailRequest{.from = {.value = 7}, .text = true}, workers);
  adapter->add(ReadPlace{messages_log, {7}});
  adapter->add(LogMessages{{{.offset = 7, .count = 1}}, {test::packed({std::string(70'000, 'x')})}});
  EXPECT_TRUE(adapter->is_full());
  EXPECT_EQ(client->held, 70'004u);
  adapter->end(ReadPlace{messages_log, {8}, {}, "leaving"});
  EXPECT_EQ(std::get<End>(client->last).next, 7u);
  EXPECT_EQ(client->held, 0u);
}

TEST_F(TailsTest, BodyHoldsTheMessagesAsTheyWereSent) {
  ask(R"({"type":"tail","from":2,"limit":1,"local":true})");
  const auto lines = read_lines(2);
  ASSERT_EQ(lines.size(), 2u);
  EXPECT_THAT(lines[0], HasSubstr(R"("offset":2,"count":1)"));
  EXPECT_THAT(lines[0], HasSubstr(R"("bytes":7)"));
  EXPECT_THAT(lines[0], HasSubstr(R"("times":[1002])"));
  EXPECT_TRUE(lines[1].starts_with(test::packed({"ccc"}).text()));
}

TEST_F(TailsTest, BeyondTheEndItEnds) {
  ask(R"({"type":"tail","from":9,"local":true})");
  EXPECT_THAT(read_lines(1), ElementsAre(R"({"type":"end","next":9,"reason":"caught-up"})"));
}

TEST_F(TailsTest, BeginsSoManyMessagesBeforeTheEnd) {
  ask(R"({"type":"tail","from":{"last":2},"local":true,"text":true})");
  EXPECT_THAT(read_lines(3), ElementsAre(HasSubstr("ccc"), HasSubstr("dddd"), HasSubstr("caught-up")));
  ask(R"({"type":"tail","from":{"last":3},"limit":1,"local":true,"text":true})");
  EXPECT_THAT(read_lines(2), ElementsAre(HasSubstr("bb"), R"({"type":"end","next":2,"reason":"limit"})"));
}

TEST_F(TailsTest, BeginsWithTheFirstThatIsKeptWhereThereAreNotSoMany) {
  ask(R"({"type":"tail","from":{"last":100},"limit":1,"local":true,"text":true})");
  EXPECT_THAT(read_lines(2), ElementsAre(HasSubstr("\"a\""), HasSubstr("limit")));
  log_.drop_messages_before(3);
  begin();
  ask(R"({"type":"tail","from":{"last":100},"local":true,"text":true})");
  EXPECT_THAT(read_lines(2), ElementsAre(HasSubstr("dddd"), HasSubstr("caught-up")));
}

TEST_F(TailsTest, BeginsBehindTheLastMessage) {
  ask(R"({"type":"tail","from":"end","local":true})");
  EXPECT_THAT(read_lines(1), ElementsAre(R"({"type":"end","next":4,"reason":"caught-up"})"));
}

// Else it would miss what comes before it has asked another member.
TEST_F(TailsTest, AFollowerThatNamedNoOffsetIsToldItAtOnce) {
  ask(R"({"type":"tail","from":"end","local":true,"follow":true})");
  EXPECT_THAT(read_lines(1), ElementsAre(HasSubstr(R"("offset":4,"count":0,"times":[],"next":4)")));
}

// Batches of these messages were taken at 1002 ms and 1004 ms.
TEST_F(TailsTest, BeginsWithTheFirstMessageThatIsNotOlder) {
  ask(R"({"type":"tail","from":{"time":1003},"local":true,"text":true})");
  EXPECT_THAT(read_lines(2), ElementsAre(HasSubstr("dddd"), HasSubstr("caught-up")));
  ask(R"({"type":"tail","from":{"time":1002},"limit":1,"local":true,"text":true})");
  EXPECT_THAT(read_lines(2), ElementsAre(HasSubstr("\"a\""), HasSubstr("limit")));
  ask(R"({"type":"tail","from":{"time":1005},"local":true,"text":true})");
  EXPECT_THAT(read_lines(1), ElementsAre(R"({"type":"end","next":4,"reason":"caught-up"})"));
}

TEST_F(TailsTest, ATimeThatCannotBeLookedForIsWaitedForLikeAMessage) {
  add(stable_, make_entry(5, ballot, 0, AddMember{NodeId{2}, "second", "127.0.0.1:2", 0, false}));
  EXPECT_TRUE(stable_.replay(replication::DecidedRecord{5}));
  begin();
  log_.is_damaged = true;
  ask(R"({"type":"tail","from":{"time":1003},"local":true,"text":true})");
  while (log_.damaged_reads == 0) {
    io_.run_for(std::chrono::milliseconds(5));
    log_.let_reads_through();
  }
  io_.run_for(std::chrono::milliseconds(5));
  log_.is_damaged = false;
  tails_->on_readable();
  EXPECT_THAT(read_lines(2), ElementsAre(HasSubstr("dddd"), HasSubstr("caught-up")));
}

TEST_F(TailsTest, BelowTheFirstOffsetItIsToldWhichThatIs) {
  log_.drop_messages_before(3);
  begin();
  ask(R"({"type":"tail","from":2,"follow":true,"id":7})");
  const auto lines = read_lines(1);
  ASSERT_EQ(lines.size(), 1u);
  EXPECT_THAT(lines[0], HasSubstr(R"("code":"offset-dropped")"));
  EXPECT_THAT(lines[0], HasSubstr(R"("first_offset":3)"));
  EXPECT_THAT(lines[0], HasSubstr(R"("hint":")"));
  EXPECT_THAT(lines[0], HasSubstr(R"("id":7)"));
  ask(R"({"type":"tail","from":3,"local":true,"text":true})");
  EXPECT_THAT(read_lines(2), ElementsAre(HasSubstr("dddd"), HasSubstr("caught-up")));
}

TEST_F(TailsTest, OvertakenWhileItReadsItEndsWithThatError) {
  ask(R"({"type":"tail","from":0,"follow":true,"text":true})");
  while (log_.reads.empty()) io_.run_for(std::chrono::milliseconds(1));
  const auto& replica = engine_->replica();
  engine_->step()->compact(std::make_shared<const replication::Snapshot>(replication::Snapshot{
      .index = replica.decided(),
      .ballot = replica.ballot_at(replica.decided()),
      .state = Bytes::copy_of(state::encode({replica.decided_state(), replica.store()}))}));
  const auto lines = read_lines(1);
  EXPECT_THAT(lines, ElementsAre(HasSubstr(R"("code":"offset-dropped")")));
  EXPECT_THAT(lines, ElementsAre(HasSubstr("message 0 is no longer kept here, the first one is 4")));
}

TEST_F(TailsTest, WhatCannotBeReadIsWaitedForAndThenSent) {
  const auto began = std::chrono::steady_clock::now();
  add(stable_, make_entry(5, ballot, 0, AddMember{NodeId{2}, "second", "127.0.0.1:2", 0, false}));
  EXPECT_TRUE(stable_.replay(replication::DecidedRecord{5}));
  begin();
  log_.is_damaged = true;
  ask(R"({"type":"tail","from":3,"local":true,"text":true})");
  while (log_.damaged_reads == 0) {
    io_.run_for(std::chrono::milliseconds(5));
    log_.let_reads_through();
  }
  io_.run_for(std::chrono::milliseconds(5));
  // The session looks again at each keep-alive, twice a second.
  EXPECT_TRUE(log_.reads.empty() ||
              std::chrono::steady_clock::now() - began >= std::chrono::milliseconds(500))
      << "it asks again without need";
  log_.is_damaged = false;
  tails_->on_readable();
  EXPECT_THAT(read_lines(2), ElementsAre(HasSubstr("dddd"), HasSubstr("caught-up")));
}

TEST_F(TailsTest, WhatCannotBeReadAndNobodyElseHasIsAnErrorAtOnce) {
  log_.is_damaged = true;
  ask(R"({"type":"tail","from":3,"local":true,"text":true})");
  const auto lines = read_lines(1);
  ASSERT_EQ(lines.size(), 1u);
  EXPECT_THAT(lines[0], HasSubstr(R"("code":"retry")"));
  EXPECT_THAT(lines[0], HasSubstr("it is damaged"));
}

TEST_F(TailsTest, SeveralOnOneConnectionAreAnsweredInOrder) {
  ask(R"({"type":"tail","from":3,"local":true,"text":true,"id":1})");
  ask(R"({"type":"tail","from":2,"limit":1,"local":true,"text":true,"id":2})");
  EXPECT_THAT(read_lines(4),
              ElementsAre(HasSubstr("dddd"), HasSubstr("end"), HasSubstr("ccc"), HasSubstr("limit")));
}

TEST_F(TailsTest, FollowingWaitsAtTheEndUntilTheNodeLeaves) {
  ask(R"({"type":"tail","from":3,"follow":true,"text":true})");
  EXPECT_EQ(read_lines(1).size(), 1u);
  tails_->end_all("leaving");
  EXPECT_THAT(read_lines(1), ElementsAre(R"({"type":"end","next":4,"reason":"leaving"})"));
}

TEST_F(TailsTest, AFollowerIsWokenByEachNewMessage) {
  lead();
  ask(R"({"type":"tail","from":"end","follow":true})");
  ASSERT_THAT(read_lines(1), ElementsAre(HasSubstr(R"("next":4)")));
  for (const std::string offset : {"4", "5"}) {
    engine_->append({.connection = nullptr, .callback = [](const replication::Answer&) {}},
                    Group{.count = 1, .bytes = 5}, test::packed({"e"}), {});
    const Index next = engine_->replica().decided() + 1;
    while (engine_->replica().decided() < next) {
      io_.run_for(std::chrono::milliseconds(1));
      engine_->on_durable(log_.written);
    }
    EXPECT_THAT(read_lines(1), ElementsAre(HasSubstr(R"("offset":)" + offset + R"(,"count":1)")));
  }
}

TEST_F(TailsTest, ABackupGetsWhatItLacksAsEntries) {
  lead();
  ask(R"({"type":"backup","level":12,"after":2,"ballot":{"round":2,"priority":0,"id":1}})");
  std::vector<std::string> lines;
  while (lines.empty() || !lines.back().ends_with(R"({"type":"done"})")) {
    const auto more = read_lines(1);
    ASSERT_FALSE(more.empty()) << "the answer has no end";
    lines.insert(lines.end(), more.begin(), more.end());
  }
  ASSERT_GE(lines.size(), 3u);
  EXPECT_EQ(lines[0], R"({"type":"backup","upto":6})");
  EXPECT_THAT(lines[1], HasSubstr(R"({"type":"entries","prev":2,"pb":[2,0,1],"n":)"));
}

TEST_F(TailsTest, ABackupOfAnotherHistoryIsRefused) {
  lead();
  ask(R"({"type":"backup","level":12,"after":4,"ballot":{"round":7,"priority":0,"id":2}})");
  EXPECT_THAT(read_lines(1), ElementsAre(HasSubstr(R"("code":"wrong-cluster")")));
  ask(R"({"type":"backup","level":12,"after":7,"ballot":{"round":2,"priority":0,"id":1}})");
  EXPECT_THAT(read_lines(1), ElementsAre(HasSubstr(R"("code":"wrong-cluster")")));
}

TEST_F(TailsTest, AReadingIsTakenPieceByPieceToItsEnd) {
  TailRequest request;
  request.from.value = 1;
  request.local = true;
  int told = 0;
  TailReading reading(*tails_, request, nullptr, [&told] { ++told; });
  Offset next = 1;
  std::string reason;
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(60);
  while (reason.empty() && std::chrono::steady_clock::now() < deadline) {
    io_.run_for(std::chrono::milliseconds(1));
    log_.let_reads_through();
    const auto packet = reading.take();
    if (!packet) continue;
    EXPECT_GT(told, 0);
    if (const auto* messages = std::get_if<Messages>(&*packet)) {
      EXPECT_EQ(messages->offset, next);
      next += messages->count;
    } else {
      reason = std::get<End>(*packet).reason;
    }
  }
  EXPECT_EQ(next, 4U);
  EXPECT_EQ(reason, "caught-up");
}

TEST_F(TailsTest, AReadingThatIsGivenUpHearsNothingMore) {
  TailRequest request;
  request.from.value = 4;
  request.follow = true;
  int told = 0;
  auto reading = std::make_unique<TailReading>(*tails_, request, nullptr, [&told] { ++told; });
  reading.reset();
  tails_->end_all("leaving");
  EXPECT_EQ(told, 0);
}

TEST_F(TailsTest, AReadingMayOutliveTheNode) {
  TailRequest request;
  request.from.value = 4;
  request.follow = true;
  TailReading reading(*tails_, request, nullptr, nullptr);
  member_.reset();
  engine_.reset();
  EXPECT_FALSE(reading.take().has_value());
}

}  // namespace
}  // namespace bellwether::node::tails_test

// The texts here are those of etcd 3.4.
#include <etcd.pb.h>

#include "fixture.hpp"
#include "state/tables.hpp"

namespace bellwether::etcd::watch_test {
namespace {

using etcdserverpb::WatchRequest;
using etcdserverpb::WatchResponse;

class EtcdWatch : public EtcdTest {
 protected:
  void put(const std::string& key, std::string_view value = "x") {
    command::Transaction transaction;
    transaction.operations.push_back(command::Put{.key = key, .value = value, .always = true});
    node.store()->run(transaction, nullptr, [](const auto&) {});
  }
  void remove(const std::string& key) {
    command::Transaction transaction;
    transaction.operations.push_back(command::Delete{one_key(key)});
    node.keys.run(transaction, [](const auto&) {});
  }
  static WatchRequest create(const std::string& key, const std::string& end = {}, std::int64_t start = 0) {
    WatchRequest request;
    request.mutable_create_request()->set_key(key);
    request.mutable_create_request()->set_range_end(end);
    request.mutable_create_request()->set_start_revision(start);
    return request;
  }
  std::string next() { return without_ids(answered->pieces->take().text); }
};

std::string events_of(const std::vector<WatchResponse>& responses) {
  std::string text;
  for (const WatchResponse& response : responses) {
    text += "[" + std::to_string(response.watch_id());
    if (response.created()) text += " created";
    if (response.canceled()) text += " canceled";
    if (response.fragment()) text += " fragment";
    for (const auto& event : response.events())
      text += " " + event.kv().key() + (event.type() != 0 ? "-" : "");
    text += "]";
  }
  return text;
}

TEST_F(EtcdWatch, TellsEventsAsEtcdDoes) {
  EXPECT_EQ(post("/watch", R"({"create_request": {"key": "dy8=", "range_end": "dzA=", "prev_kv": true}})"),
            "200 {\"result\":{\"header\":{\"revision\":\"1\"},\"created\":true}}\n");
  put("w/1");
  EXPECT_EQ(
      next(),
      R"({"result":{"header":{"revision":"2"},"events":[{"kv":{"key":"dy8x","create_revision":"2","mod_revision":"2","version":"1","value":"eA=="}}]}})"
      "\n");
  put("w/1", "y");
  EXPECT_EQ(
      next(),
      R"({"result":{"header":{"revision":"3"},"events":[{"kv":{"key":"dy8x","create_revision":"2","mod_revision":"3","version":"2","value":"eQ=="},"prev_kv":{"key":"dy8x","create_revision":"2","mod_revision":"2","version":"1","value":"eA=="}}]}})"
      "\n");
  remove("w/1");
  EXPECT_EQ(
      next(),
      R"({"result":{"header":{"revision":"4"},"events":[{"type":"DELETE","kv":{"key":"dy8x","mod_revision":"4"},"prev_kv":{"key":"dy8x","create_revision":"2","mod_revision":"3","version":"2","value":"eQ=="}}]}})"
      "\n");
  put("other");
  EXPECT_EQ(next(), "");
}

// A client that has put a key and watches from then on must not be told of that put, also by a member that lags behind.
TEST_F(EtcdWatch, WaitsForTheLatestStoreIfThereIsALeader) {
  FakeCall call(*service, "/etcdserverpb.Watch/Watch");
  call.ask(create("a"));
  EXPECT_EQ(node.keys.asked, service::StoreService::Freshness::latest);
  node.keys.error.emplace().code = ErrorCode::no_leader;
  call.ask(create("b"));
  EXPECT_EQ(node.keys.asked, service::StoreService::Freshness::stale)
      << "without a leader it is what this member has";
}

// A follower once reported a put that another member had acknowledged before the watch was sent.
TEST_F(EtcdWatch, FromNowOnLeavesOutWhatAnotherMemberHasAcknowledged) {
  node.keys.own_copy = node.keys.store;
  put("a");
  FakeCall call(*service, "/etcdserverpb.Watch/Watch");
  call.ask(create("a", "z"));
  EXPECT_EQ(events_of(call.take<WatchResponse>()), "[0 created]");
}

// jetcd does not wait for `created`, and missed the put that was committed while its watch waited for the leader.
TEST_F(EtcdWatch, FromNowOnReportsAWriteThatFollowsItUnlessTheMemberIsBehind) {
  put("a");
  node.keys.before_next_read = [this] { put("b"); };
  FakeCall call(*service, "/etcdserverpb.Watch/Watch");
  call.ask(create("a", "z"));
  const auto responses = call.take<WatchResponse>();
  EXPECT_EQ(events_of(responses), "[0 created][0 b]");
  EXPECT_EQ(responses.at(0).header().revision(), 2);
  node.sync = service::SyncState::behind;
  node.keys.before_next_read = [this] { put("z"); };
  call.ask(create("z"));
  EXPECT_EQ(events_of(call.take<WatchResponse>()), "[1 created]");
}

TEST_F(EtcdWatch, BeginsInThePast) {
  for (const char* key : {"a", "b", "a"}) put(key);
  FakeCall call(*service, "/etcdserverpb.Watch/Watch");
  call.ask(create("a", {}, 3));
  EXPECT_EQ(events_of(call.take<WatchResponse>()), "[0 created][0 a]");
  call.ask(create("a", {}, 2));
  EXPECT_EQ(events_of(call.take<WatchResponse>()), "[1 created][1 a a]");
}

TEST_F(EtcdWatch, BeginsInTheFuture) {
  FakeCall call(*service, "/etcdserverpb.Watch/Watch");
  call.ask(create("a", {}, 3));
  put("a");
  EXPECT_EQ(events_of(call.take<WatchResponse>()), "[0 created]");
  put("a");
  EXPECT_EQ(events_of(call.take<WatchResponse>()), "[0 a]");
}

TEST_F(EtcdWatch, SaysUpToWhereTheHistoryIsGone) {
  for (int i = 0; i < 5; ++i) put("a");
  node.keys.run(command::Compact{4}, [](const auto&) {});
  FakeCall call(*service, "/etcdserverpb.Watch/Watch");
  call.ask(create("a", {}, 2));
  const auto answers = call.take<WatchResponse>();
  ASSERT_EQ(events_of(answers), "[0 created][0 canceled]");
  call.ask(create("a", {}, answers[1].compact_revision()));  // as clients go on
  EXPECT_EQ(events_of(call.take<WatchResponse>()), "[1 created][1 a][1 a a]");
}

// Patroni reads its keys, and watches from the revision of that answer on.
TEST_F(EtcdWatch, BeginsAtTheCompactedRevision) {
  FakeCall call(*service, "/etcdserverpb.Watch/Watch");
  call.ask(create("a", "c", 1));  // the store is new
  put("a");
  EXPECT_EQ(events_of(call.take<WatchResponse>()), "[0 created][0 a]");
  put("b");
  node.keys.run(command::Compact{3}, [](const auto&) {});
  put("b");
  call.take<WatchResponse>();
  call.ask(create("a", "c", 3));
  EXPECT_EQ(events_of(call.take<WatchResponse>()), "[1 created][1 b][1 b]");
}

// The watch of a quiet key was cancelled when it reconnected after other keys had filled the history.
TEST_F(EtcdWatch, ResumesBeforeTheHistoryUnlessItHasMissedAnEvent) {
  node.keys.store.raise_level(state::deletion_map_level);
  for (const char* key : {"a", "b", "c", "c", "d"}) put(key);
  for (const char* key : {"b", "d"}) remove(key);
  for (const char* key : {"a", "b"}) put(key);
  node.keys.run(command::Compact{8, command::Compact::Cause::limit}, [](const auto&) {});
  const auto resumed = [this](const std::string& key, const std::string& end, std::int64_t start) {
    FakeCall call(*service, "/etcdserverpb.Watch/Watch");
    call.ask(create(key, end, start));
    return events_of(call.take<WatchResponse>()).substr(std::string_view("[0 created]").size());
  };
  EXPECT_EQ(resumed("a", "b", 3), "[0 a]");
  EXPECT_EQ(resumed("a", {}, 2), "[0 a][0 a]");
  EXPECT_EQ(resumed("x", "y", 1), "");
  EXPECT_EQ(resumed("b", {}, 4), "[0 canceled]") << "the key was deleted and written again";
  EXPECT_EQ(resumed("c", {}, 4), "[0 canceled]");
  EXPECT_EQ(resumed("d", {}, 8), "[0 canceled]") << "the deletion is the last event that was dropped";
  node.keys.run(command::Compact{4}, [](const auto&) {});
  EXPECT_EQ(resumed("a", {}, 3), "[0 canceled]");
  EXPECT_EQ(resumed("a", {}, 4), "[0 a]");
}

// It has missed nothing, although its position is older than the history.
TEST_F(EtcdWatch, ACompactionEndsNoWatchThatIsUpToDate) {
  FakeCall call(*service, "/etcdserverpb.Watch/Watch");
  call.ask(create("a"));
  for (int i = 0; i < 5; ++i) put("b");
  node.keys.run(command::Compact{6}, [](const auto&) {});
  put("a");
  EXPECT_EQ(events_of(call.take<WatchResponse>()), "[0 created][0 a]");
}

TEST_F(EtcdWatch, ASlowReaderGetsEverythingInItsTime) {
  FakeCall call(*service, "/etcdserverpb.Watch/Watch");
  call.ask(create("a", "c"));
  call.room = 1;
  for (const char* key : {"a", "b", "a"}) put(key);
  EXPECT_EQ(events_of(call.take<WatchResponse>()), "[0 created]");
  call.handler->on_room();
  EXPECT_EQ(events_of(call.take<WatchResponse>()), "[0 a b a]");
}

TEST_F(EtcdWatch, ManyShareAStream) {
  FakeCall call(*service, "/etcdserverpb.Watch/Watch");
  call.ask(create("a"));
  WatchRequest chosen = create("b");
  chosen.mutable_create_request()->set_watch_id(7);
  call.ask(chosen);
  call.ask(chosen);
  EXPECT_EQ(events_of(call.take<WatchResponse>()), "[0 created][7 created][-1 created canceled]");
  put("b");
  WatchRequest cancel;
  cancel.mutable_cancel_request()->set_watch_id(7);
  call.ask(cancel);
  call.ask(cancel);  // an unknown id has no answer
  put("b");
  put("a");
  EXPECT_EQ(events_of(call.take<WatchResponse>()), "[7 b][7 canceled][0 a]");
}

TEST_F(EtcdWatch, AnEmptyRangeIsRefused) {
  EXPECT_EQ(post("/watch", R"({"create_request": {"key": "eg==", "range_end": "YQ=="}})"),
            "200 "
            "{\"result\":{\"header\":{\"revision\":\"1\"},\"watch_id\":\"-1\",\"created\":true,\"canceled\":"
            "true,\"cancel_"
            "reason\":\"mvcc: watcher range is empty\"}}\n");
}

TEST_F(EtcdWatch, FiltersDropEventsAndNotTheRevision) {
  FakeCall call(*service, "/etcdserverpb.Watch/Watch");
  WatchRequest request = create("a");
  request.mutable_create_request()->add_filters(etcdserverpb::WatchCreateRequest::NOPUT);
  call.ask(request);
  put("a");
  remove("a");
  const auto answers = call.take<WatchResponse>();
  ASSERT_EQ(events_of(answers), "[0 created][0 a-]");
  EXPECT_EQ(answers.back().header().revision(), 3);
}

TEST_F(EtcdWatch, ALargeRevisionCanComeInFragments) {
  const std::string value(1'000'000, 'x');
  command::Transaction transaction;
  for (const char* key : {"a", "b", "c"})
    transaction.operations.push_back(command::Put{.key = key, .value = value, .always = true});
  FakeCall call(*service, "/etcdserverpb.Watch/Watch");
  call.ask(create("a", "d"));
  WatchRequest request = create("a", "d");
  request.mutable_create_request()->set_fragment(true);
  call.ask(request);
  call.take<WatchResponse>();
  node.keys.run(transaction, [](const auto&) {});
  EXPECT_EQ(events_of(call.take<WatchResponse>()), "[0 a b c][1 fragment a][1 fragment b][1 c]");
}

// Its revision holds for all watches of the stream.
TEST_F(EtcdWatch, ProgressIsToldWhenAllHaveCaughtUp) {
  FakeCall call(*service, "/etcdserverpb.Watch/Watch");
  call.ask(create("a"));
  call.room = 1;
  put("a");
  WatchRequest request;
  request.mutable_progress_request();
  call.ask(request);
  EXPECT_EQ(events_of(call.take<WatchResponse>()), "[0 created]");
  call.room = 1'000;
  call.handler->on_room();
  const auto answers = call.take<WatchResponse>();
  ASSERT_EQ(events_of(answers), "[0 a][-1]");
  EXPECT_EQ(answers.back().header().revision(), 2);
}

TEST_F(EtcdWatch, ProgressWaitsForTheWatchesThatAreStillToBeWoken) {
  FakeCall call(*service, "/etcdserverpb.Watch/Watch");
  call.ask(create("a"));
  put("a");
  node.keys.told = 1;
  WatchRequest request;
  request.mutable_progress_request();
  call.ask(request);
  EXPECT_EQ(events_of(call.take<WatchResponse>()), "[0 created][0 a]");
  node.keys.told = 2;
  io.restart();
  while (call.sent.empty() && io.run_one() > 0) continue;
  const auto answers = call.take<WatchResponse>();
  ASSERT_EQ(events_of(answers), "[-1]");
  EXPECT_EQ(answers.back().header().revision(), 2);
}

TEST_F(EtcdWatch, GetsTheEventsThatWereCompactedBeforeItsTurn) {
  FakeCall call(*service, "/etcdserverpb.Watch/Watch");
  call.ask(create("a"));
  const auto in_line = std::exchange(node.keys.watches, {});
  put("a");
  put("b");
  node.keys.overtaken = node.keys.store;
  node.keys.run(command::Compact{3}, [](const auto&) {});
  node.keys.watches = in_line;
  node.keys.told = 1;
  node.keys.wake_all();
  EXPECT_EQ(events_of(call.take<WatchResponse>()), "[0 created][0 a]");
}

// With large values the leader compacts a moment after the puts, and ended watches that were a few events behind.
TEST_F(EtcdWatch, ASlowReaderLosesNothingToCompactions) {
  FakeCall call(*service, "/etcdserverpb.Watch/Watch");
  call.ask(create("a", "d"));
  call.take<WatchResponse>();
  call.room = 0;
  for (const char* key : {"a", "x", "b", "c", "x", "x", "a"}) {
    put(key);
    node.keys.run(command::Compact{node.keys.store.revision()}, [](const auto&) {});
  }
  call.room = 1'000;
  call.handler->on_room();
  EXPECT_EQ(events_of(call.take<WatchResponse>()), "[0 a][0 b][0 c][0 a]");
}

TEST_F(EtcdWatch, ASlowReaderKeepsNoCopyThatIsTooOld) {
  struct AgingStore : service::FakeStore {
    bool is_too_old(const state::Store& copy) const override {
      return copy.revision() + 1 < store.revision();
    }
  };
  struct AgingNode : service::FakeNode {
    service::StoreService* store() override { return &aging; }
    AgingStore aging;
  } member;
  Service calls(member, io.get_executor(), {});
  FakeCall call(calls, "/etcdserverpb.Watch/Watch");
  call.ask(create("a"));
  call.room = 0;
  for (const char* key : {"a", "x", "x"})
    member.aging.run(command::Transaction{{command::Put{.key = key, .always = true}}}, [](const auto&) {});
  member.aging.run(command::Compact{4}, [](const auto&) {});
  ASSERT_EQ(io.run_one(), 1U) << "the stream looks at the age of its copies";
  call.room = 1'000;
  call.handler->on_room();
  const auto answers = call.take<WatchResponse>();
  ASSERT_EQ(events_of(answers), "[0 created][0 canceled]");
  EXPECT_EQ(answers[1].compact_revision(), 4);
}

TEST_F(EtcdWatch, IsToldOfADeletionThatWasCompactedBeforeAnybodySawIt) {
  put("a");
  FakeCall call(*service, "/etcdserverpb.Watch/Watch");
  call.ask(create("a"));
  const auto in_line = std::exchange(node.keys.watches, {});
  remove("a");
  node.keys.run(command::Compact{3}, [](const auto&) {});
  node.keys.watches = in_line;
  node.keys.told = 2;
  node.keys.wake_all();
  EXPECT_EQ(events_of(call.take<WatchResponse>()), "[0 created][0 canceled]");
}

TEST_F(EtcdWatch, EndsWithItsMember) {
  FakeCall call(*service, "/etcdserverpb.Watch/Watch");
  call.ask(create("a"));
  node.keys.ends = true;
  node.keys.wake_all();
  ASSERT_TRUE(call.ended);
  EXPECT_EQ(call.ended->code, grpc::Code::unavailable);
}

}  // namespace
}  // namespace bellwether::etcd::watch_test

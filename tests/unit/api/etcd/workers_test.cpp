// Large work is left to the workers, and small work is done at once (docs/internals/calm.md, CA1).
#include <etcd.pb.h>

#include <random>

#include "../../service/held_back_work.hpp"
#include "api/etcd/json.hpp"
#include "api/etcd/keys.hpp"
#include "fixture.hpp"

namespace bellwether::etcd::workers_test {
namespace {

using etcdserverpb::RangeRequest;
using etcdserverpb::RangeResponse;
using etcdserverpb::TxnRequest;
using etcdserverpb::TxnResponse;
using etcdserverpb::WatchRequest;
using etcdserverpb::WatchResponse;

class EtcdWorkers : public EtcdTest {
 protected:
  EtcdWorkers() { node.keys.work = &work; }

  void run(command::Operation operation) {
    command::Transaction transaction;
    transaction.operations.push_back(std::move(operation));
    node.keys.run(transaction, [](const auto&) {});
  }
  void put(const std::string& key, std::string_view value = "x") {
    run(command::Put{.key = key, .value = value, .always = true});
  }
  // The keys are k10000 and the next ones.
  void fill(int count, std::string_view value = "x") {
    for (int i = 0; i < count; ++i) put("k" + std::to_string(10'000 + i), value);
  }
  static RangeRequest all_keys() {
    RangeRequest request;
    request.set_key("k");
    request.set_range_end("l");
    return request;
  }
  static WatchRequest watch_of_all() {
    WatchRequest request;
    request.mutable_create_request()->set_key("k");
    request.mutable_create_request()->set_range_end("l");
    return request;
  }
  // Returns the answer, and notes in `jobs` how many jobs it took.
  template <typename Response, typename Request>
  Response ask(const std::string& method, const Request& request) {
    FakeCall call(*service, "/etcdserverpb." + method);
    call.ask(request);
    jobs = work.run_all();
    EXPECT_EQ(call.ended.value_or(Status{Code::unknown, "no answer"}).text, "");
    const auto answers = call.take<Response>();
    return answers.empty() ? Response() : answers.front();
  }
  RangeResponse range(const RangeRequest& request) { return ask<RangeResponse>("KV/Range", request); }
  // Returns the whole body of the last answer by JSON, and notes in `pieces` how many pieces it had.
  std::string take_pieces() {
    std::string text;
    pieces = 0;
    for (work.run_all(); answered->pieces; work.run_all()) {
      const auto piece = answered->pieces->take();
      text += piece.text;
      if (!piece.text.empty()) ++pieces;
      if (piece.is_last || piece.text.empty()) break;
    }
    return text;
  }

  service::HeldBackWork work;
  int jobs = 0;
  int pieces = 0;
};

TEST_F(EtcdWorkers, SmallRangesOfALargeStoreAreAnsweredAtOnce) {
  fill(3'000);
  RangeRequest one;
  one.set_key("k10007");
  RangeRequest page = all_keys();
  page.set_limit(500);
  RangeRequest count = all_keys();
  count.set_count_only(true);
  RangeRequest unchanged = one;
  unchanged.set_revision(20);
  for (const RangeRequest& request : {one, page, count, unchanged}) {
    EXPECT_EQ(range(request).count(), request.range_end().empty() ? 1 : 3'000);
    EXPECT_EQ(jobs, 0) << request.DebugString();
  }
}

TEST_F(EtcdWorkers, RangesThatLookAtManyKeysAreAJob) {
  fill(3'000);
  RangeRequest sorted = all_keys();
  sorted.set_limit(1);
  RangeRequest filtered = sorted;
  RangeRequest earlier = sorted;
  sorted.set_sort_target(RangeRequest::MOD);
  sorted.set_sort_order(RangeRequest::DESCEND);
  filtered.set_min_mod_revision(2'002);
  earlier.set_revision(10);
  for (const auto& [request, first] :
       {std::pair{all_keys(), "k10000"}, {sorted, "k12999"}, {filtered, "k12000"}, {earlier, "k10000"}}) {
    EXPECT_EQ(range(request).kvs(0).key(), first);
    EXPECT_EQ(jobs, 1) << request.DebugString();
  }
}

TEST_F(EtcdWorkers, APageIsAsLargeAsItsOwnValues) {
  fill(900);
  fill(2, std::string(1'000'000, 'v'));
  RangeRequest request = all_keys();
  request.set_limit(2);
  EXPECT_EQ(range(request).kvs_size(), 2);
  EXPECT_EQ(jobs, 1);
  request.set_keys_only(true);
  EXPECT_EQ(range(request).kvs_size(), 2);
  EXPECT_EQ(jobs, 0);
}

TEST_F(EtcdWorkers, AJobSeesTheStoreOfItsTimeAndIsDroppedWithItsCall) {
  fill(2'000);
  FakeCall(*service, "/etcdserverpb.KV/Range").ask(all_keys());
  FakeCall call(*service, "/etcdserverpb.KV/Range");
  call.ask(all_keys());
  run(command::Delete{keys_with_prefix("k")});
  EXPECT_EQ(work.run_all(), 1);
  const auto answer = call.take<RangeResponse>().at(0);
  EXPECT_EQ(answer.kvs_size(), 2'000);
  EXPECT_EQ(answer.header().revision(), 2'001);
}

TEST_F(EtcdWorkers, AnEarlierRevisionIsToldAsItWasThen) {
  std::mt19937 random(1);
  const auto any_key = [&] { return "k" + std::to_string(random() % 40); };
  std::vector<std::pair<RangeRequest, RangeResponse>> seen;
  for (int i = 0; i < 600; ++i) {
    const std::string key = any_key();
    random() % 3 == 0 ? run(command::Delete{keys_with_prefix(key)}) : put(key, std::to_string(i));
    RangeRequest request = all_keys();
    request.set_key(any_key());
    request.set_limit(static_cast<std::int64_t>(random() % 4));
    request.set_count_only(random() % 5 == 0);
    if (random() % 5 == 0) request.set_sort_target(RangeRequest::MOD);
    const RangeResponse then = range(request);
    request.set_revision(then.header().revision());
    seen.emplace_back(request, then);
  }
  for (auto& [request, then] : seen) {
    TxnRequest transaction;
    transaction.add_success()->mutable_request_range()->CopyFrom(seen[300].first);
    transaction.add_success()->mutable_request_range()->CopyFrom(request);
    then.clear_header();
    for (RangeResponse now :
         {range(request), ask<TxnResponse>("KV/Txn", transaction).responses(1).response_range()}) {
      now.clear_header();
      ASSERT_EQ(now.DebugString(), then.DebugString()) << request.DebugString();
    }
  }
}

TEST_F(EtcdWorkers, ATransactionIsAsLargeAsWhatItReads) {
  fill(2'000);
  TxnRequest request;
  request.add_success()->mutable_request_range()->set_key("k10000");
  ask<TxnResponse>("KV/Txn", request);
  EXPECT_EQ(jobs, 0);
  TxnRequest comparing = request;
  comparing.add_compare()->set_key("k");
  comparing.mutable_compare(0)->set_range_end("l");
  EXPECT_FALSE(ask<TxnResponse>("KV/Txn", comparing).succeeded());
  EXPECT_EQ(jobs, 1);
  *request.add_success()->mutable_request_range() = all_keys();
  for (const bool writes : {false, true}) {
    if (writes) request.add_success()->mutable_request_put()->set_key("a");
    EXPECT_EQ(ask<TxnResponse>("KV/Txn", request).responses(1).response_range().kvs_size(), 2'000);
    EXPECT_EQ(jobs, 1);
  }
}

TEST_F(EtcdWorkers, ATransactionThatWritesReadsEarlierRevisionsInAJob) {
  for (int i = 0; i < 2'000; ++i) put("a", std::to_string(i));
  TxnRequest request;
  request.add_success()->mutable_request_put()->set_key("a");
  auto& earlier = *request.add_success()->mutable_request_range();
  earlier.set_key("a");
  earlier.set_revision(12);
  EXPECT_EQ(ask<TxnResponse>("KV/Txn", request).responses(1).response_range().kvs(0).value(), "10");
  EXPECT_EQ(jobs, 1);
}

TEST_F(EtcdWorkers, TheHashAndThePreviousValuesOfManyKeysAreAJob) {
  fill(2'000);
  etcdserverpb::HashKVRequest hash_request;
  const auto hash = ask<etcdserverpb::HashKVResponse>("Maintenance/HashKV", hash_request);
  EXPECT_EQ(jobs, 1);
  etcdserverpb::DeleteRangeRequest request;
  request.set_key("k");
  request.set_range_end("l");
  request.set_prev_kv(true);
  const auto deleted = ask<etcdserverpb::DeleteRangeResponse>("KV/DeleteRange", request);
  EXPECT_EQ(jobs, 1);
  EXPECT_EQ(deleted.deleted(), 2'000);
  EXPECT_EQ(deleted.prev_kvs(1'999).key(), "k11999");
  hash_request.set_revision(hash.hash_revision());
  EXPECT_EQ(ask<etcdserverpb::HashKVResponse>("Maintenance/HashKV", hash_request).hash(), hash.hash());
  EXPECT_EQ(jobs, 1);
}

TEST_F(EtcdWorkers, ManyLeasesAndManyKeysOfALeaseAreAJob) {
  etcdserverpb::LeaseGrantRequest lease;
  for (int i = 1; i <= 1'100; ++i) {
    lease.set_id(i);
    ask<etcdserverpb::LeaseGrantResponse>("Lease/LeaseGrant", lease);
    const std::string key = std::to_string(i);
    run(command::Put{.key = key, .lease = 1});
  }
  const auto all =
      ask<etcdserverpb::LeaseLeasesResponse>("Lease/LeaseLeases", etcdserverpb::LeaseLeasesRequest());
  EXPECT_EQ(all.leases_size(), 1'100);
  EXPECT_EQ(jobs, 1);
  etcdserverpb::LeaseTimeToLiveRequest request;
  request.set_id(1);
  for (const int keys : {0, 1'100}) {
    request.set_keys(keys > 0);
    EXPECT_EQ(ask<etcdserverpb::LeaseTimeToLiveResponse>("Lease/LeaseTimeToLive", request).keys_size(), keys);
    EXPECT_EQ(jobs, keys > 0 ? 1 : 0);
  }
}

TEST_F(EtcdWorkers, ALongBodyIsParsedInAJobUnlessThatIsOnlyACopy) {
  TxnRequest request;
  auto& one = *request.add_success()->mutable_request_put();
  one.set_key("a");
  one.set_value(std::string(100'000, 'v'));
  EXPECT_TRUE(ask<TxnResponse>("KV/Txn", request).succeeded());
  EXPECT_EQ(jobs, 1);
  ask<etcdserverpb::PutResponse>("KV/Put", one);
  EXPECT_EQ(jobs, 0);
  EXPECT_EQ(post("/kv/put", json_of(one.SerializeAsString(), "etcdserverpb.PutRequest")), "0 ");
  EXPECT_EQ(work.run_all(), 1);
  EXPECT_EQ(without_ids(answered->body), R"({"header":{"revision":"4"}})");
}

TEST_F(EtcdWorkers, LongJsonIsWrittenAsTheClientTakesIt) {
  fill(300, std::string(10'000, 'v'));
  TxnRequest transaction;
  *transaction.add_success()->mutable_request_range() = all_keys();
  const std::string of_range = json_of(range(all_keys()).SerializeAsString(), "etcdserverpb.RangeResponse");
  const std::string of_txn =
      json_of(ask<TxnResponse>("KV/Txn", transaction).SerializeAsString(), "etcdserverpb.TxnResponse");
  call(http::Method::post, "/v3/kv/range", R"({"key":"aw==","range_end":"bA=="})");
  EXPECT_LE(work.run_all(), 4) << "the other pieces wait for the client";
  EXPECT_TRUE(take_pieces() == of_range);
  EXPECT_GE(pieces, 10);
  call(http::Method::post, "/v3/kv/txn",
       R"({"success":[{"request_range":{"key":"aw==","range_end":"bA=="}}]})");
  EXPECT_TRUE(take_pieces() == of_txn);
  EXPECT_GE(pieces, 5);
}

TEST_F(EtcdWorkers, ALargeRevisionIsToldByAJobAndNothingOvertakesIt) {
  fill(2'000);
  FakeCall call(*service, "/etcdserverpb.Watch/Watch");
  call.ask(watch_of_all());
  call.take<WatchResponse>();
  run(command::Delete{keys_with_prefix("k")});
  put("k");
  WatchRequest progress;
  progress.mutable_progress_request();
  call.ask(progress);
  EXPECT_TRUE(call.sent.empty());
  EXPECT_EQ(work.run_all(), 1);
  const auto answers = call.take<WatchResponse>();
  ASSERT_EQ(answers.size(), 3U);
  EXPECT_EQ(answers[0].events_size(), 2'000);
  EXPECT_EQ(answers[0].header().revision(), 2'002);
  EXPECT_EQ(answers[1].events(0).kv().mod_revision(), 2'003);
  EXPECT_EQ(answers[2].watch_id(), -1);
  EXPECT_EQ(answers[2].header().revision(), 2'003);
}

TEST_F(EtcdWorkers, TheEventsOfACancelledWatchAreNotToldToTheNextOneOfItsId) {
  fill(2'000);
  FakeCall call(*service, "/etcdserverpb.Watch/Watch");
  WatchRequest request = watch_of_all();
  request.mutable_create_request()->set_watch_id(7);
  call.ask(request);
  run(command::Delete{keys_with_prefix("k")});
  WatchRequest cancel;
  cancel.mutable_cancel_request()->set_watch_id(7);
  call.ask(cancel);
  call.ask(request);
  call.take<WatchResponse>();
  put("k");
  work.run_all();
  const auto answers = call.take<WatchResponse>();
  ASSERT_EQ(answers.size(), 1U);
  EXPECT_EQ(answers[0].events_size(), 1);
}

TEST_F(EtcdWorkers, AStreamOfJsonKeepsItsOrderAroundALongLine) {
  fill(2'000, std::string(500, 'v'));
  call(http::Method::post, "/v3/watch",
       R"({"create_request":{"key":"aw==","range_end":"bA==","prev_kv":true}})");
  take_pieces();
  run(command::Delete{keys_with_prefix("k")});
  put("k");
  const std::string text = take_pieces();
  const auto lines = split(text);
  ASSERT_EQ(lines.size(), 2U);
  EXPECT_EQ(std::ranges::count(text, '\n'), 2);
  std::vector<int> events;
  for (const std::string_view line : lines) {
    const std::string_view result = line.substr(line.find(':') + 1, line.size() - line.find(':') - 2);
    WatchResponse response;
    ASSERT_TRUE(response.ParseFromString(message_of(result, "etcdserverpb.WatchResponse").value()));
    events.push_back(response.events_size());
  }
  EXPECT_EQ(events, (std::vector{2'000, 1}));
}

TEST_F(EtcdWorkers, AWatchFromLongAgoLooksThroughThePastInAJob) {
  for (int i = 0; i < 5'000; ++i) put(i % 1'000 == 0 ? "k" : "b");
  FakeCall call(*service, "/etcdserverpb.Watch/Watch");
  WatchRequest request = watch_of_all();
  request.mutable_create_request()->set_start_revision(2);
  call.ask(request);
  put("k");
  EXPECT_EQ(call.take<WatchResponse>().size(), 1U);
  work.run_all();
  std::vector<std::int64_t> revisions;
  for (const auto& response : call.take<WatchResponse>()) {
    for (const auto& event : response.events()) revisions.push_back(event.kv().mod_revision());
  }
  EXPECT_EQ(revisions, (std::vector<std::int64_t>{2, 1'002, 2'002, 3'002, 4'002, 5'002}));
}

TEST_F(EtcdWorkers, JsonAndGrpcShareTheNameOfACall) {
  ask<TxnResponse>("KV/Txn", TxnRequest());
  EXPECT_EQ(StepName::all()[StepName::current().number()], "KV/Txn");
  StepName().begin();
  post("/kv/txn", "{}");
  EXPECT_EQ(StepName::all()[StepName::current().number()], "KV/Txn");
}

}  // namespace
}  // namespace bellwether::etcd::workers_test

// The I/O thread also sends the cluster's heartbeats: no request may keep it for long, nor take all memory.
#include <etcd.pb.h>

#include "api/etcd/keys.hpp"
#include "api/etcd/txn.hpp"
#include "fixture.hpp"

namespace bellwether::etcd::costs_test {
namespace {

using etcdserverpb::RequestOp;
using etcdserverpb::TxnRequest;

class EtcdCosts : public EtcdTest {
 protected:
  void put(const std::string& key, std::string_view value = "x") {
    command::Transaction transaction;
    transaction.operations.push_back(command::Put{.key = key, .value = value, .always = true});
    node.keys.run(transaction, [](const auto&) {});
  }
  static etcdserverpb::RangeRequest range_at(Revision revision) {
    etcdserverpb::RangeRequest request;
    request.set_key("a");
    request.set_revision(static_cast<std::int64_t>(revision));
    return request;
  }
  std::string status_of(const TxnRequest& request) {
    FakeCall call(*service, "/etcdserverpb.KV/Txn");
    call.ask(request);
    return call.ended ? call.ended->text : "none";
  }
};

TEST_F(EtcdCosts, ATransactionTellsManyEarlierRevisions) {
  for (int i = 0; i < 300; ++i) put("a", std::to_string(i));
  TxnRequest request;
  for (const Revision revision : {250, 20, 130, 20})
    *request.add_success()->mutable_request_range() = range_at(revision);
  FakeCall call(*service, "/etcdserverpb.KV/Txn");
  call.ask(request);
  std::string values;
  const auto answers = call.take<etcdserverpb::TxnResponse>();
  for (const auto& one : answers.at(0).responses()) values += one.response_range().kvs(0).value() + " ";
  EXPECT_EQ(values, "248 18 128 18 ");
}

// All puts were compared with all deletions, which took minutes.
TEST_F(EtcdCosts, ATransactionHasFewOperationsInAll) {
  TxnRequest request;
  for (int i = 0; i < 60; ++i) {
    TxnRequest& nested = *request.add_success()->mutable_request_txn();
    for (int j = 0; j < 60; ++j) {
      const std::string key = std::to_string(i * 60 + j);
      nested.add_success()->mutable_request_put()->set_key(key);
    }
  }
  EXPECT_EQ(status_of(request), "");
  for (int i = 0; i < 60; ++i) {
    TxnRequest& nested = *request.add_failure()->mutable_request_txn();
    for (int j = 0; j < 60; ++j) nested.add_success()->mutable_request_delete_range()->set_key("z");
  }
  EXPECT_EQ(status_of(request), "etcdserver: too many operations in txn request");
}

TEST_F(EtcdCosts, OperationsAreCountedBeforeTheyAreParsed) {
  TxnRequest request;
  TxnRequest& nested = *request.add_failure()->mutable_request_txn();
  nested.add_compare();
  for (int i = 2; i < all_operations_max; ++i) nested.add_success()->mutable_request_put()->set_key("a");
  EXPECT_FALSE(has_too_many_operations(request.SerializeAsString()));
  nested.add_compare();
  std::string message = request.SerializeAsString();
  EXPECT_TRUE(has_too_many_operations(message));
  message.pop_back();
  EXPECT_TRUE(has_too_many_operations(message)) << "the message is cut short";
}

TEST_F(EtcdCosts, LevelsAreCountedBeforeTheyAreParsed) {
  TxnRequest request;
  TxnRequest* innermost = &request;
  for (std::size_t level = 1; level <= command::nesting_max + 1; ++level) {
    innermost = innermost->add_success()->mutable_request_txn();
    EXPECT_EQ(has_too_many_operations(request.SerializeAsString()), level > command::nesting_max);
  }
}

// Deletions are joined to ranges that do not touch. Each way to join them has to find the same clashes.
TEST_F(EtcdCosts, APutClashesWithEachDeletionThatHasItsKey) {
  const std::vector<std::pair<std::string, std::string>> ranges = {
      {"b", "d"}, {"f", "h"}, {"c", "g"}, {"a", ""}, {"j", "k"}, {"k", "l"}, {"n", std::string(1, '\0')},
      {"z", "y"}};
  for (std::size_t chosen = 0; chosen < 1U << ranges.size(); ++chosen) {
    std::vector<KeyRange> deleted;
    TxnRequest request;
    for (std::size_t i = 0; i < ranges.size(); ++i) {
      if ((chosen >> i & 1) == 0) continue;
      deleted.push_back(range_of(ranges[i].first, ranges[i].second));
      auto& removal = *request.add_success()->mutable_request_delete_range();
      removal.set_key(ranges[i].first);
      removal.set_range_end(ranges[i].second);
    }
    for (const char* key : {"a", "a1", "b", "d", "e", "g", "h", "j", "k", "l", "m", "z"}) {
      const bool clashes = std::ranges::any_of(deleted, [&](const auto& range) { return range.has(key); });
      for (const bool is_first : {false, true}) {
        TxnRequest both = request;
        both.add_success()->mutable_request_put()->set_key(key);
        if (is_first) both.mutable_success()->SwapElements(0, both.success_size() - 1);
        EXPECT_EQ(status_of(both) == "etcdserver: duplicate key given in txn request", clashes)
            << chosen << " " << key;
      }
    }
  }
}

TEST_F(EtcdCosts, TheWholeAnswerOfATransactionHasALimit) {
  put("a", std::string(1'000'000, 'x'));
  TxnRequest request;
  for (int i = 0; i < 66; ++i) request.add_success()->mutable_request_range()->set_key("a");
  EXPECT_EQ(status_of(request), "");
  for (int i = 0; i < 2; ++i) request.add_success()->mutable_request_range()->set_key("a");
  EXPECT_NE(status_of(request).find("over 64 MiB"), std::string::npos);
  const Revision before = node.keys.store.revision();
  request.add_success()->mutable_request_put()->set_key("b");
  EXPECT_NE(status_of(request).find("over 64 MiB"), std::string::npos);
  EXPECT_EQ(node.keys.store.revision(), before);  // nothing was written that nobody is told of
}

// Kubernetes fills its cache with 10,000 objects a call, however large they are.
TEST_F(EtcdCosts, APageEndsEarlyWhereAnyOtherAnswerIsTooLarge) {
  for (int i = 10; i < 80; ++i) put("k" + std::to_string(i), std::string(1'000'000, 'x'));
  const auto ask = [this](std::int64_t limit, etcdserverpb::RangeRequest::SortTarget target) {
    etcdserverpb::RangeRequest request;
    request.set_key("k");
    request.set_range_end("l");
    request.set_limit(limit);
    request.set_sort_target(target);
    FakeCall call(*service, "/etcdserverpb.KV/Range");
    call.ask(request);
    return call.take<etcdserverpb::RangeResponse>();
  };
  EXPECT_TRUE(ask(0, etcdserverpb::RangeRequest::KEY).empty());
  EXPECT_TRUE(ask(10'000, etcdserverpb::RangeRequest::MOD).empty());
  const auto pages = ask(10'000, etcdserverpb::RangeRequest::KEY);
  EXPECT_EQ(pages.at(0).kvs_size(), 67);
  EXPECT_TRUE(pages.at(0).more());
  EXPECT_EQ(pages.at(0).count(), 70);
}

TEST_F(EtcdCosts, AConnectionHasALimitOfWatches) {
  FakeCall call(*service, "/etcdserverpb.Watch/Watch");
  etcdserverpb::WatchRequest request;
  request.mutable_create_request()->set_key("a");
  for (std::size_t i = 0; i < WatchStream::watches_per_client_max; ++i) call.ask(request);
  call.take<etcdserverpb::WatchResponse>();
  call.ask(request);
  const auto refused = call.take<etcdserverpb::WatchResponse>().at(0);
  EXPECT_TRUE(refused.canceled());
  EXPECT_EQ(refused.cancel_reason(), "etcdserver: too many requests");
  EXPECT_FALSE(call.ended);  // the others go on
  FakeCall other(*service, "/etcdserverpb.Watch/Watch");
  other.ask(request);
  EXPECT_FALSE(other.take<etcdserverpb::WatchResponse>().at(0).canceled());
  request.mutable_cancel_request()->set_watch_id(0);
  call.ask(request);
  request.mutable_create_request()->set_key("a");
  call.ask(request);
  EXPECT_FALSE(call.take<etcdserverpb::WatchResponse>().at(1).canceled());
}

}  // namespace
}  // namespace bellwether::etcd::costs_test

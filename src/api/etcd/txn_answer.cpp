#include "api/etcd/txn_answer.hpp"

#include <etcd.pb.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "api/etcd/costs.hpp"
#include "api/etcd/keys.hpp"
#include "api/etcd/past.hpp"
#include "api/etcd/range.hpp"
#include "api/etcd/txn.hpp"
#include "state/transaction.hpp"

namespace bellwether::etcd {
namespace {

using etcdserverpb::RequestOp;
using etcdserverpb::ResponseOp;
using etcdserverpb::TxnRequest;
using etcdserverpb::TxnResponse;

// The keys that the ranges of a transaction ask for.
struct TxnKeys {
  std::map<Revision, state::KeyTree> past;
  const state::KeyTree* present = nullptr;  // null: the outcome has the records
};

// Each revision is reached from the next later one, so that all of them take one pass through the history.
std::map<Revision, state::KeyTree> past_keys(const TxnRequest& request, const state::Store& store) {
  std::map<Revision, state::KeyTree> past;
  state::KeyTree keys = store.keys();
  Revision later = store.revision();
  for (auto revisions = revisions_in(request); !revisions.empty(); revisions.pop_back()) {
    take_back(store, revisions.back(), later, keys_with_prefix({}), keys);
    later = revisions.back();
    past.emplace(later, keys);
  }
  return past;
}

std::uint32_t count_of(const google::protobuf::RepeatedPtrField<RequestOp>& operations) {
  std::uint32_t count = 0;
  for (const RequestOp& operation : operations) {
    ++count;
    if (!operation.has_request_txn()) continue;
    count += count_of(operation.request_txn().success()) + count_of(operation.request_txn().failure());
  }
  return count;
}

// Goes through the operations that ran, by the numbers that the outcome gives them.
class Telling {
 public:
  Telling(const Outcome& outcome, const TxnKeys& keys) : outcome_(outcome), keys_(keys) {}

  std::optional<Status> tell(const TxnRequest& request, bool holds, TxnResponse& response) {
    response.set_succeeded(holds);
    if (!holds) next_ += count_of(request.success());
    for (const RequestOp& operation : holds ? request.success() : request.failure()) {
      if (auto refused = tell(operation, *response.add_responses())) return refused;
    }
    if (holds) next_ += count_of(request.failure());
    return std::nullopt;
  }

 private:
  std::optional<Status> tell(const RequestOp& operation, ResponseOp& response) {
    const std::uint32_t number = next_++;
    const auto records = std::ranges::equal_range(outcome_.records, number, {}, &ToldRecord::operation);
    const auto revision = static_cast<std::int64_t>(outcome_.revision);
    if (operation.has_request_range()) {
      auto& told = *response.mutable_response_range();
      told.mutable_header()->set_revision(revision);
      const auto& range = operation.request_range();
      const auto past = keys_.past.find(static_cast<Revision>(range.revision()));
      if (past != keys_.past.end()) return answer(range, past->second, told, bytes_left_);
      if (keys_.present != nullptr) return answer(range, *keys_.present, told, bytes_left_);
      std::vector<const KeyRecord*> found;
      for (const ToldRecord& one : records) found.push_back(one.record.get());
      return show(range, std::move(found), told, bytes_left_);
    }
    if (operation.has_request_put()) {
      auto& told = *response.mutable_response_put();
      told.mutable_header()->set_revision(revision);
      if (operation.request_put().prev_kv() && !records.empty())
        fill(*told.mutable_prev_kv(), *records.front().record);
    } else if (operation.has_request_delete_range()) {
      auto& told = *response.mutable_response_delete_range();
      told.mutable_header()->set_revision(revision);
      told.set_deleted(finding_of(number));
      for (const ToldRecord& one : records) fill(*told.add_prev_kvs(), *one.record);
    } else {
      auto& told = *response.mutable_response_txn();
      told.mutable_header();
      return tell(operation.request_txn(), finding_of(number) != 0, told);
    }
    return std::nullopt;
  }

  std::uint32_t finding_of(std::uint32_t operation) const {
    const auto found = std::ranges::lower_bound(outcome_.findings, operation, {}, &Finding::operation);
    return found == outcome_.findings.end() || found->operation != operation ? 0 : found->number;
  }

  const Outcome& outcome_;
  const TxnKeys& keys_;
  std::size_t bytes_left_ = answer_bytes_max;
  std::uint32_t next_ = 0;
};

Answer whole_answer(const TxnRequest& request, const Outcome& outcome, const TxnKeys& keys,
                    const Stamp& stamp) {
  TxnResponse response;
  if (auto refused = Telling(outcome, keys).tell(request, outcome.holds, response))
    return std::unexpected(*std::move(refused));
  stamp.fill(*response.mutable_header(), outcome.revision);
  return response.SerializeAsString();
}

void add_reading(const TxnRequest& request, const state::Store& store, Cost& cost) {
  for (const auto& compare : request.compare()) {
    const bool is_one_key = compare.range_end().empty();
    const std::uint64_t keys =
        is_one_key ? 1 : store.keys().summary_of_range(range_of(compare.key(), compare.range_end())).keys + 1;
    cost += Cost{.records = keys} + copying(keys * compare.value().size());
  }
  for (const auto* branch : {&request.success(), &request.failure()}) {
    for (const RequestOp& operation : *branch) {
      if (is_counted_out(cost)) return;
      if (operation.has_request_txn()) add_reading(operation.request_txn(), store, cost);
      if (operation.has_request_range()) cost += cost_of(operation.request_range(), store);
    }
  }
}

}  // namespace

Cost cost_of_reading(const TxnRequest& request, const state::Store& store) {
  Cost cost{.records = operations_in(request)};
  if (is_counted_out(cost)) return cost;
  add_reading(request, store, cost);
  if (const auto revisions = revisions_in(request); !revisions.empty())
    cost += cost_of_past(store, revisions.front(), keys_with_prefix({}));
  return cost;
}

// The transaction runs on a copy of the keys, which costs nothing, to see which branches it takes.
Answer answer(const TxnRequest& request, const state::Store& store, const Stamp& stamp) {
  if (auto refused = check_revisions(request, store)) return std::unexpected(*std::move(refused));
  if (auto refused = check_cost(request, store.keys())) return std::unexpected(*std::move(refused));
  state::KeyTree keys = store.keys();
  std::vector<state::Event> none;
  Outcome outcome =
      state::run(command_of(request, false), store.revision() + 1, store.sessions(), keys, none);
  outcome.revision = store.revision();
  return whole_answer(request, outcome, {past_keys(request, store), &keys}, stamp);
}

Answer answer(const TxnRequest& request, const Outcome& outcome, const state::Store* before,
              const Stamp& stamp) {
  TxnKeys keys;
  if (before != nullptr) keys.past = past_keys(request, *before);
  return whole_answer(request, outcome, keys, stamp);
}

}  // namespace bellwether::etcd

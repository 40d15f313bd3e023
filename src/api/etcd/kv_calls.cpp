#include "api/etcd/kv_calls.hpp"

#include <etcd.pb.h>

#include <optional>
#include <string>
#include <utility>

#include "api/etcd/errors.hpp"
#include "api/etcd/keys.hpp"
#include "api/etcd/range.hpp"
#include "api/etcd/txn.hpp"
#include "api/etcd/txn_answer.hpp"
#include "api/etcd/with_leader.hpp"

namespace bellwether::etcd {
namespace {

command::Transaction one(command::Operation operation) {
  command::Transaction transaction;
  transaction.operations.push_back(std::move(operation));
  return transaction;
}

std::string put_answer(const Outcome& outcome, const Stamp& stamp) {
  etcdserverpb::PutResponse response;
  stamp.fill(*response.mutable_header(), outcome.revision);
  for (const ToldRecord& told : outcome.records) fill(*response.mutable_prev_kv(), *told.record);
  return response.SerializeAsString();
}

std::string deletion_answer(const Outcome& outcome, const Stamp& stamp) {
  etcdserverpb::DeleteRangeResponse response;
  stamp.fill(*response.mutable_header(), outcome.revision);
  for (const Finding& finding : outcome.findings) response.set_deleted(finding.number);
  std::string message = response.SerializeAsString();
  mvccpb::KeyValue shown;
  for (const ToldRecord& told : outcome.records) {
    fill(shown, *told.record);
    append_field(message, etcdserverpb::DeleteRangeResponse::kPrevKvsFieldNumber, shown);
  }
  return message;
}

// What the store says about a transaction before it enters the log.
struct Forecast {
  std::optional<Status> refused;
  // A transaction that reads earlier revisions keeps the store, and reads them when it has run.
  std::optional<state::Store> before;
  Cost cost;
};

}  // namespace

void KvCalls::range(const Ptr<etcdserverpb::RangeRequest>& request, const Asker& asker) {
  if (auto refused = check(*request)) return asker.fail(*std::move(refused));
  const KeyRange keys = range_of(request->key(), request->range_end());
  answers_.from_store(
      asker, request->serializable() ? Freshness::stale : Freshness::latest, &keys,
      [request](const state::Store& store) { return cost_of(*request, store); },
      [request](const state::Store& store, const Stamp& stamp) { return answer(*request, store, stamp); });
}

void KvCalls::put(const Ptr<etcdserverpb::PutRequest>& request, const Asker& asker) {
  if (auto refused = check(*request)) return asker.fail(*std::move(refused));
  answers_.from_command(asker, one(command_of(*request)), put_answer);
}

void KvCalls::delete_range(const Ptr<etcdserverpb::DeleteRangeRequest>& request, const Asker& asker) {
  if (auto refused = check(*request)) return asker.fail(*std::move(refused));
  auto run = [this, request](const Asker& waiting, bool is_too_large) {
    if (is_too_large) return waiting.fail(errors::answer_too_large);
    command::Transaction transaction = one(command_of(*request));
    transaction.with_records = true;  // which also says how many keys were deleted
    answers_.from_command(waiting, std::move(transaction), deletion_answer);
  };
  if (!request->prev_kv()) return run(asker, false);
  // The answer shows all that was deleted. Nobody could take it back if that were too much.
  const command::Transaction deletion = one(command_of(*request));
  auto look = [request](const state::Store& store) {
    return store.keys().summary_of_range(command_of(*request).keys).bytes > answer_bytes_max;
  };
  ask_for(asker, *service_.store(), Freshness::present, &deletion, service::StoreService::glance,
          std::move(look), std::move(run));
}

// The cheap checks come first, so that a request without the right to run costs the node next to nothing.
void KvCalls::txn(const Ptr<etcdserverpb::TxnRequest>& request, const Asker& asker) {
  if (auto refused = check_size(*request)) return asker.fail(*std::move(refused));
  using Made = std::expected<Ptr<command::Command>, Status>;
  auto make = [request, grant = asker.grant]() -> Made {
    auto command = std::make_shared<const command::Command>(command_of(*request));
    if (const auto why = service::refuse_command(grant, *command)) return std::unexpected(status_of(*why));
    if (auto refused = check(*request)) return std::unexpected(*std::move(refused));
    return command;
  };
  auto go_on = [this, request, asker](const Made& command) {
    if (!command) return asker.fail(command.error());
    only_reads(*request) ? read_txn(request, **command, asker) : write_txn(request, *command, asker);
  };
  service_.workers().run({.records = operations_in(*request)}, std::move(make), std::move(go_on),
                         asker.reply->requester());
}

void KvCalls::read_txn(const Ptr<etcdserverpb::TxnRequest>& request, const command::Command& command,
                       const Asker& asker) {
  Freshness freshness = is_serializable(*request) ? Freshness::stale : Freshness::latest;
  if (!has_ranges(*request)) freshness = latest_if_led(service_);
  answers_.from_store(
      asker, freshness, &std::get<command::Transaction>(command),
      [request](const state::Store& store) { return cost_of_reading(*request, store); },
      [request](const state::Store& store, const Stamp& stamp) { return answer(*request, store, stamp); });
}

void KvCalls::write_txn(const Ptr<etcdserverpb::TxnRequest>& request, const Ptr<command::Command>& command,
                        const Asker& asker) {
  const bool needs_past = reads_past(*request);
  // An operation may need the summary of a range, which takes as long as to look at two records.
  const auto size = [operations = operations_in(*request)](const state::Store&) {
    return Cost{.records = 2 * operations};
  };
  auto look = [request, needs_past](const state::Store& store) {
    Forecast forecast{check_revisions(*request, store), std::nullopt, {.records = operations_in(*request)}};
    if (!forecast.refused) forecast.refused = check_cost(*request, store.keys());
    if (forecast.refused || !needs_past) return forecast;
    forecast.before = store;
    forecast.cost = cost_of_reading(*request, store);
    return forecast;
  };
  auto go_on = [this, request, command](const Asker& waiting, Forecast forecast) {
    if (forecast.refused) return waiting.fail(*std::move(forecast.refused));
    auto show = [request, before = std::move(forecast.before)](const Outcome& outcome, const Stamp& stamp) {
      return answer(*request, outcome, before ? &*before : nullptr, stamp);
    };
    answers_.from_command(waiting, *command, std::move(show), forecast.cost);
  };
  ask_for(asker, *service_.store(), needs_past ? Freshness::latest : Freshness::present,
          &std::get<command::Transaction>(*command), size, std::move(look), std::move(go_on));
}

void KvCalls::compact(const Ptr<etcdserverpb::CompactionRequest>& request, const Asker& asker) {
  if (request->revision() <= 0) return asker.fail(errors::compacted);
  const command::Compact compaction{static_cast<Revision>(request->revision())};
  answers_.from_command(asker, compaction, header_alone<etcdserverpb::CompactionResponse>);
}

}  // namespace bellwether::etcd

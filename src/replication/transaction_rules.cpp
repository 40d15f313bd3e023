#include "replication/transaction_rules.hpp"

#include <algorithm>
#include <utility>

namespace bellwether::replication {

// A recovery may have lost acknowledged records, so no earlier producer may commit (TX16).
bool TransactionRules::is_former(const txn::Producer& producer) const {
  return producer.id < tail_.first_producer_id();
}

txn::Status TransactionRules::check(const Id* id, const txn::Producer& producer) const {
  if (id == nullptr) return txn::Status::unknown_id;
  return producer == id->current && !is_former(producer) ? txn::Status::ok : txn::Status::fenced;
}

txn::Producer TransactionRules::next_producer(const Id* id) const {
  if (id != nullptr && id->current.epoch < table_.limits().epoch_max && !is_former(id->current))
    return {id->current.id, static_cast<std::uint16_t>(id->current.epoch + 1)};
  return {std::max(table_.last_producer_id(), tail_.first_producer_id()) + 1, 0};
}

Ruling TransactionRules::judge(const txn::Request& request) const {
  using Action = txn::Request::Action;
  const Id* id = table_.find(request.id);
  if (request.action == Action::init) return init(request, id);
  if (id == nullptr) return {txn::Status::unknown_id};
  if (request.action == Action::evict)
    return id->is_open ? close(*id, txn::EndCause::evicted, true) : Ruling{txn::Status::invalid_state};
  if (request.action == Action::commit || request.action == Action::abort) return end(request, *id);
  if (const txn::Status status = check(id, request.producer); status != txn::Status::ok) return {status};
  if (request.action == Action::stage) return stage(request, *id);
  if (request.seen < id->ended_at) return {txn::Status::late};
  return add(*id, request.partitions, false, request.bearer);
}

Ruling TransactionRules::judge(const Group& batch, const AppendTerms& terms) const {
  const Id* id = table_.find(terms.transactional_id);
  const txn::Status status = check(id, {batch.number.producer, batch.number.epoch});
  if (status != txn::Status::ok || table_.find_added(batch.number.producer, batch.part) != nullptr)
    return {status};
  return terms.adds_partition ? add(*id, {batch.part}, true, terms.bearer)
                              : Ruling{txn::Status::invalid_state};
}

bool TransactionRules::has_ended_in_epoch(const AppendTerms& terms) const {
  return table_.find(terms.transactional_id)->last_end != Id::LastEnd::none;
}

// In later transactions of an epoch, an unknown sequence may also be one that was forgotten (KA6).
bool TransactionRules::skips_first_batch(const Group& batch, const AppendTerms& terms) const {
  return batch.number.first != 0 && !has_ended_in_epoch(terms) &&
         tail_.batch_numbers().judge(batch.number, batch.part, batch.count).placed.count == 0;
}

// After an abort, librdkafka reuses the sequence numbers of a batch whose response was lost. If the new batch counted as
// a duplicate of the aborted one, its transaction would commit without it, even if both have the same records.
bool TransactionRules::repeats_ended_batch(const Group& batch) const {
  const auto [verdict, placed] = tail_.batch_numbers().judge(batch.number, batch.part, batch.count);
  if (verdict != state::BatchNumbers::Judged::Verdict::remembered) return false;
  const state::AddedPartition* added = table_.find_added(batch.number.producer, batch.part);
  return added == nullptr || !added->has_records() || placed.offset < added->first;
}

// A request without a producer comes from a successor. It erases the previous producer, which could otherwise ask
// for the successor's epoch (TX3).
Ruling TransactionRules::init(const txn::Request& request, const Id* id) const {
  if (id != nullptr && request.producer.id != 0) {
    if (is_former(id->current)) return {txn::Status::fenced};
    if (request.producer != id->current)
      return request.producer == id->previous ? Ruling{.producer = id->current} : Ruling{txn::Status::fenced};
  }
  Ruling ruling{.producer = next_producer(id)};
  if (id != nullptr && id->is_open) {
    const bool has_offsets = table_.find_open(id->current.id)->has_offsets;
    ruling.operations.emplace_back(txn::End{id->current.id, txn::EndCause::new_producer, true, has_offsets});
  }
  const bool has_committed = id != nullptr && !id->is_open && id->last_end == Id::LastEnd::commit;
  ruling.operations.emplace_back(
      txn::SetEpoch{request.id, ruling.producer, request.producer, has_committed, request.timeout_ms});
  return ruling;
}

Ruling TransactionRules::add(const Id& id, std::vector<PartitionId> partitions, bool is_version_2,
                             std::string_view bearer) const {
  std::ranges::sort(partitions);
  partitions.erase(std::ranges::unique(partitions).begin(), partitions.end());
  if (partitions.size() > txn::partitions_max || std::ranges::binary_search(partitions, messages_part))
    return {txn::Status::not_allowed};
  std::erase_if(partitions, [&](PartitionId partition) {
    return table_.find_added(id.current.id, partition) != nullptr;
  });
  Ruling ruling{.producer = id.current};
  if (id.is_open && partitions.empty()) return ruling;
  if (table_.partition_count_of(id.current.id) + partitions.size() > txn::partitions_max)
    return {txn::Status::not_allowed};
  if ((!id.is_open && table_.open_count() >= table_.limits().open_max) ||
      table_.open_partition_count() + partitions.size() > table_.limits().open_partitions_max)
    return {txn::Status::tables_full};
  if (id.is_open) bearer = {};
  ruling.operations.emplace_back(
      txn::Add{id.name, std::move(partitions), is_version_2, clock_ms_, wall_ms_, std::string(bearer)});
  return ruling;
}

Ruling TransactionRules::stage(const txn::Request& request, const Id& id) const {
  if (!id.is_open && !request.is_version_2) return {txn::Status::invalid_state};
  if (request.seen < id.staged_at) return {txn::Status::late};
  Ruling ruling = add(id, {}, request.is_version_2, request.bearer);
  if (ruling.status == txn::Status::ok)
    ruling.operations.emplace_back(txn::Stage{id.current.id, request.offsets, true});
  return ruling;
}

// The cases follow the table of TX5.
Ruling TransactionRules::end(const txn::Request& request, const Id& id) const {
  const bool commits = request.action == txn::Request::Action::commit;
  const bool is_retry =
      id.previous.id != 0 && request.producer == id.previous && commits == id.previous_has_committed;
  if (is_retry && !is_former(id.current)) return {.producer = id.current};
  if (const txn::Status status = check(&id, request.producer); status != txn::Status::ok) return {status};
  if (const state::OpenTransaction* open = table_.find_open(id.current.id)) {
    if (id.last_end != Id::LastEnd::none && request.seen < open->opened_at) return {txn::Status::late};
    return close(id, commits ? txn::EndCause::commit : txn::EndCause::abort,
                 request.is_version_2 || open->is_version_2);
  }
  // A batch may still be in flight, and would open the transaction that the producer has just given up.
  if (request.is_version_2 && !commits) return close(id, txn::EndCause::abort, true);
  if (id.last_end == (commits ? Id::LastEnd::commit : Id::LastEnd::abort)) return {.producer = id.current};
  // The request that was to open the transaction may have been lost. But success would mislead a client that aborts after
  // a commit whose response was lost.
  return {commits ? txn::Status::invalid_state : txn::Status::nothing_to_abort};
}

// A producer from before a recovery keeps its epoch, because it would learn the new one as the previous producer.
Ruling TransactionRules::close(const Id& id, txn::EndCause cause, bool raises_epoch) const {
  raises_epoch = raises_epoch && !is_former(id.current);
  Ruling ruling{.producer = raises_epoch ? next_producer(&id) : id.current};
  if (const state::OpenTransaction* open = table_.find_open(id.current.id))
    ruling.operations.emplace_back(txn::End{id.current.id, cause, raises_epoch, open->has_offsets});
  if (raises_epoch)
    ruling.operations.emplace_back(
        txn::SetEpoch{id.name, ruling.producer, id.current, cause == txn::EndCause::commit, id.timeout_ms});
  return ruling;
}

Ruling TransactionRules::next_expiry(std::uint64_t vouched_clock_ms) const {
  const state::OpenTransaction* lowest = nullptr;
  table_.visit_open([&lowest](const state::OpenTransaction& open) {
    lowest = &open;
    return false;
  });
  if (lowest == nullptr) return {};
  if (is_former(lowest->producer)) return close(*table_.find(lowest->id), txn::EndCause::recovery, false);
  const state::OpenTransaction& first = *table_.first_to_expire();
  if (first.deadline_ms >= vouched_clock_ms) return {};
  return close(*table_.find(first.id), txn::EndCause::timeout, true);
}

}  // namespace bellwether::replication

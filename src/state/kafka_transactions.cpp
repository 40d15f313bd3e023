#include "state/kafka_transactions.hpp"

#include <variant>

namespace bellwether::state {

namespace {

constexpr std::uint8_t ends_of_a_lasting_id = 2;

std::size_t kind_of(const TransactionalId& id) { return id.ends < ends_of_a_lasting_id ? 0 : 1; }

}  // namespace

Transactions::IdOrder::Summary Transactions::IdOrder::summary_of(const Item& id) {
  Summary summary;
  summary.at(kind_of(id)) = {1, id.is_open ? never : id.turn};
  return summary;
}

Transactions::IdOrder::Summary Transactions::IdOrder::join(const Summary& left, const Summary& right) {
  const auto both = [](const OfKind& one, const OfKind& other) {
    return OfKind{one.count + other.count, std::min(one.oldest_turn, other.oldest_turn)};
  };
  return {both(left[0], right[0]), both(left[1], right[1])};
}

// ---- changes

bool Transactions::apply(const txn::Operation& operation, const Scope& scope) {
  return std::visit([this, &scope](const auto& one) { return run(one, scope); }, operation);
}

EvictionSamples Transactions::sample_ids(std::size_t kind) const {
  const auto count_in = [kind](const IdOrder::Summary& some) { return some.at(kind).count; };
  return take_samples(count_in(ids_.summary()), [&](std::uint64_t position) {
    const TransactionalId& id = ids_.at(position, count_in);
    return EvictionSample{id.name, id.turn, !id.is_open && id.turn < turns_};
  });
}

// Stores the id, and forgets others of its kind if there are too many (TX13).
void Transactions::store(TransactionalId id, const Scope& scope) {
  const std::size_t kind = kind_of(id);
  id.turn = ++turns_;
  ids_.put(std::move(id));
  while (ids_.summary().at(kind).count > limits_.ids_of_a_kind_max) {
    const std::uint64_t turn = ids_.summary().at(kind).oldest_turn;
    if (turn >= turns_) return;
    std::string oldest;
    const auto has_it = [&](const IdOrder::Summary& below) { return below.at(kind).oldest_turn == turn; };
    ids_.visit({}, has_it, [&](const TransactionalId& one) {
      oldest = one.name;
      return one.turn != turn;
    });
    const auto victim = scope.evicts_fairly ? choose_victim(sample_ids(kind), oldest, {}) : std::nullopt;
    const std::string name(victim.value_or(oldest));
    if (kind == 1) evictions_ = {evictions_.count + 1, name};
    ids_.erase(name);
  }
}

void Transactions::store_added(const AddedPartition& added) {
  if (added_.find(added.producer) == nullptr) added_.put({added.producer});
  added_.update(added.producer, [&added](ByProducer::Item& item) {
    std::vector<AddedPartition>& all = item.partitions.own();
    const auto place = std::ranges::lower_bound(all, added.partition, {}, &AddedPartition::partition);
    if (place != all.end() && place->partition == added.partition) {
      *place = added;
    } else {
      all.insert(place, added);
    }
  });
}

bool Transactions::run(const txn::SetEpoch& set, const Scope& scope) {
  const TransactionalId* known = find(set.id);
  const bool keeps_producer = known != nullptr && known->current.id == set.current.id;
  const bool is_later =
      keeps_producer ? set.current.epoch > known->current.epoch : set.current.id > last_producer_id_;
  if (!is_later || (known != nullptr && known->is_open)) return false;
  last_producer_id_ = std::max(last_producer_id_, set.current.id);
  store({.name = set.id,
         .current = set.current,
         .previous = set.previous,
         .previous_has_committed = set.previous_has_committed,
         .timeout_ms = set.timeout_ms,
         .ends = known == nullptr ? std::uint8_t{0} : known->ends},
        scope);
  return true;
}

bool Transactions::run(const txn::Add& add, const Scope& scope) {
  const TransactionalId* known = find(add.id);
  if (known == nullptr) return false;
  for (const PartitionId partition : add.partitions) {
    if (find_added(known->current.id, partition) != nullptr) return false;
    store_added({known->current.id, partition});
  }
  if (known->is_open) return true;
  open_.put({add.id, known->current, scope.index, add.clock_ms + known->timeout_ms, add.wall_ms,
             add.is_version_2, false, add.bearer});
  TransactionalId id = *known;
  id.is_open = true;
  store(std::move(id), scope);
  return true;
}

bool Transactions::run(const txn::Stage& stage, const Scope& scope) {
  const OpenTransaction* found = find_open(stage.producer);
  if (found == nullptr) return false;
  OpenTransaction open = *found;
  TransactionalId id = *find(open.id);
  open.has_offsets = true;
  id.staged_at = scope.index;
  open_.put(std::move(open));
  store(std::move(id), scope);
  return true;
}

bool Transactions::run(const txn::End& end, const Scope& scope) {
  const OpenTransaction* open = find_open(end.producer);
  if (open == nullptr || open->has_offsets != end.has_offsets) return false;
  for (const AddedPartition& added : partitions_of(end.producer)) {
    if (!added.has_records()) continue;
    // Only the partition of a deleted topic has got no marker (TX15).
    Partition* partition = scope.topics.find_for_transactions(added.partition);
    if (release(added, partition) && partition != nullptr) return false;
    if (partition != nullptr && end.commits())
      partition->uncommitted_tail = std::min(partition->uncommitted_tail, partition->next - added.end);
  }
  added_.erase(end.producer);
  scope.numbers.unpin(end.producer, end.raises_epoch);
  TransactionalId id = *find(open->id);
  id.is_open = false;
  id.last_end = end.commits() ? TransactionalId::LastEnd::commit : TransactionalId::LastEnd::abort;
  id.ended_at = scope.index;
  if (id.ends < ends_of_a_lasting_id) ++id.ends;
  open_.erase(end.producer);
  store(std::move(id), scope);
  return true;
}

bool Transactions::run(const txn::Clock& clock, const Scope& /*scope*/) {
  clock_ms_ = clock.clock_ms;
  return was_ever_used();
}

// Tables::place() inlines all that it calls, which would make megabytes of code out of the trees.
[[gnu::noinline]] bool Transactions::place(const Group& group, const Scope& scope) {
  const AddedPartition* found = find_added(group.number.producer, txn::partition_of(group.part));
  Partition* partition = scope.topics.find_for_transactions(txn::partition_of(group.part));
  if (found == nullptr || partition == nullptr || (group.is_marker && group.count != 1)) return false;
  if (txn::is_abort_list(group.part)) {
    partition->aborts_end = partition->next;
    return group.is_marker && group.offset + 1 == partition->next;
  }
  if (scope.topics.place(group, true) == nullptr) return false;
  if (group.is_marker) return found->has_records() && release(*found, partition);
  AddedPartition added = *found;
  if (!added.has_records()) {
    added.first = group.offset;
    hold(added, *partition);
  }
  added.end = partition->next;
  store_added(added);
  return scope.numbers.place(group, scope.index, group.offset);
}

void Transactions::hold(const AddedPartition& added, Partition& partition) {
  holds_.put({added.partition, added.first}, added.producer);
  partition.held_from = std::min(added.first, partition.held_from.value_or(added.first));
}

// Returns false if the transaction did not hold the partition back. `partition` is null if its topic was deleted.
bool Transactions::release(const AddedPartition& added, Partition* partition) {
  if (!holds_.erase({added.partition, added.first})) return false;
  if (partition == nullptr) return true;
  partition->held_from.reset();
  visit_holders(added.partition, [partition](std::uint64_t /*producer*/, Offset first) {
    partition->held_from = first;
    return false;
  });
  return true;
}

// ---- queries

const OpenTransaction* Transactions::first_to_expire() const {
  const std::uint64_t deadline_ms = open_.summary().deadline_ms;
  const OpenTransaction* first = nullptr;
  const auto has_it = [deadline_ms](const OpenOrder::Summary& below) {
    return below.deadline_ms == deadline_ms;
  };
  open_.visit({}, has_it, [&](const OpenTransaction& open) {
    first = &open;
    return open.deadline_ms != deadline_ms;
  });
  return first;
}

const AddedPartition* Transactions::find_added(std::uint64_t producer, PartitionId partition) const {
  const std::span<const AddedPartition> all = partitions_of(producer);
  const auto found = std::ranges::lower_bound(all, partition, {}, &AddedPartition::partition);
  return found != all.end() && found->partition == partition ? &*found : nullptr;
}

std::span<const AddedPartition> Transactions::partitions_of(std::uint64_t producer) const {
  const ByProducer::Item* item = added_.find(producer);
  return item == nullptr ? std::span<const AddedPartition>() : *item->partitions;
}

void Transactions::visit_ids(const std::function<bool(const TransactionalId&)>& visit) const {
  ids_.visit({}, visit);
}

void Transactions::visit_open(const std::function<bool(const OpenTransaction&)>& visit) const {
  open_.visit({}, visit);
}

void Transactions::visit_holders(PartitionId partition,
                                 const std::function<bool(std::uint64_t, Offset)>& visit) const {
  holds_.visit(partition, visit);
}

}  // namespace bellwether::state

#include "checks/transaction_checks.hpp"

#include <algorithm>
#include <iterator>
#include <variant>

#include "checks/archive_checks.hpp"
#include "checks/epoch_model.hpp"
#include "checks/failing.hpp"
#include "protocol/byte_fields.hpp"
#include "records/abort_filter.hpp"
#include "records/batch.hpp"

namespace bellwether::simulation {
namespace {

// The type of a marker is the last byte of its key, which follows five fields of one byte.
bool is_commit_marker(const Bytes& control) { return control.text()[records::batch_header_bytes + 8] == 1; }

std::string encoded_transactions(const state::Tables& tables) {
  FieldWriter out;
  tables.transactions().encode(out);
  tables.logs().encode_transaction_ends(out);
  tables.batch_numbers().encode(out);
  return out.take();
}

}  // namespace

Offset committed_input_of(const state::Store& store) {
  const state::ConsumerGroup* group = store.readers().find(group_of_workers);
  const state::CommittedOffset* committed = group == nullptr ? nullptr : group->find(messages_part);
  return committed == nullptr ? 0 : committed->next;
}

// ---- the log

void TransactionChecks::follow() {
  for (Index index = state_.applied() + 1; index <= cluster_.history().last(); ++index) {
    const Entry& entry = cluster_.history().entry(index);
    if (const auto* batch = std::get_if<Batch>(&entry.content)) follow(index, entry, *batch);
    state_.apply(index, entry);
    if (index <= adopted_) outputs_[index] = committed_input_of(state_.store());
  }
}

void TransactionChecks::follow(Index index, const Entry& entry, const Batch& batch) {
  std::map<Tag, std::vector<Tag>> commits;
  const Bytes messages = messages_of(entry);
  std::size_t position = 0;
  for (const Group& group : batch.groups) {
    const Bytes bytes = messages.slice(std::exchange(position, position + group.bytes), group.bytes);
    if (!group.number.is_transactional || txn::is_abort_list(group.part)) continue;
    auto& unmarked = unmarked_[{group.number.producer, group.part}];
    if (!group.is_marker) {
      const Tag tag = tag_of(group, bytes);
      if (!unmarked.empty() && unmarked.rbegin()->second > tag)
        throw Violation("TX4: a batch has overtaken another one" + at(index));
      unmarked[group.offset] = tag;
      fates_[{group.part, group.offset}] = {};
      continue;
    }
    for (const auto& [offset, tag] : std::exchange(unmarked, {})) {
      fates_[{group.part, offset}] = {index, is_commit_marker(bytes)};
      if (is_commit_marker(bytes)) commits[std::prev(intents_.upper_bound(tag))->first].push_back(tag);
    }
  }
  if (index <= adopted_) return;
  for (const auto& [name, tags] : commits) check_commit(index, name, tags);
  for (const txn::PlacedOperation& placed : batch.operations) {
    const auto* end = std::get_if<txn::End>(&placed.operation);
    if (end == nullptr) continue;
    ++cluster_.totals.transaction_ends.at(static_cast<std::size_t>(end->cause));
    if (end->cause == txn::EndCause::timeout) check_timeout(index, end->producer);
  }
}

void TransactionChecks::check_commit(Index index, Tag name, const std::vector<Tag>& tags) {
  const Intent& intent = intents_.at(name);
  if (!intent.asks_to_commit)
    throw Violation("atomic: a batch is committed against its client's will" + at(index));
  committed_.insert(name);
  for (const auto& [tag, partition] : intent.batches) {
    if (cluster_.history().logs_at(index).has(partition) && std::ranges::count(tags, tag) != 1)
      throw Violation("atomic: a transaction is torn" + at(index));
  }
  if (intent.input_end == 0) return;
  if (intent.input_first != outputs_.rbegin()->second)
    throw Violation("each input once: an input has two outputs, or none" + at(index));
  outputs_[index] = intent.input_end;
}

void TransactionChecks::check_timeout(Index index, std::uint64_t producer) const {
  const state::OpenTransaction* open = state_.transactions().find_open(producer);
  const auto is_young = [&](const auto& named) {
    return named.second.producer == open->producer && cluster_.now() < named.second.began + timeout_;
  };
  if (open == nullptr || std::ranges::any_of(intents_, is_young))
    throw Violation("TX8: a transaction times out early" + at(index));
}

bool TransactionChecks::is_anything_open() {
  follow();
  return state_.transactions().open_count() > 0 || std::ranges::any_of(unmarked_, [this](const auto& one) {
           return !one.second.empty() && cluster_.history().logs().has(one.first.second);
         });
}

// ---- responses

void TransactionChecks::on_response(const Machine& machine, Tag client, Tag intent,
                                    const txn::Request& request, const replication::TransactionDone& done) {
  follow();
  const bool commits = request.action == txn::Request::Action::commit;
  if (done.status == txn::Status::ok) {
    if (commits && !committed_.contains(intent))
      fail(machine, "TX2: acknowledges a commit that is not decided");
    if (owners_.try_emplace({done.producer.id, done.producer.epoch}, client).first->second != client)
      fail(machine, "TX3: gives one producer id and epoch to two clients");
    return;
  }
  const state::TransactionalId* id = state_.transactions().find(request.id);
  if (id == nullptr || id->current.id < EpochModel(state_.epoch()).first_id()) return;
  const bool is_fenced = done.status == txn::Status::fenced || done.status == txn::Status::unknown_id;
  if (is_fenced && request.producer == id->current) fail(machine, "TX2: fences the current producer");
  // An id that was forgotten and made anew has had no end.
  const bool is_remembered =
      id->ends > 0 && (request.producer == id->current || request.producer == id->previous);
  if (commits && committed_.contains(intent) && intents_.at(intent).has_own_id && is_remembered)
    fail(machine, "TX5: refuses the retry of a commit that has succeeded");
}

// ---- consumers

void TransactionChecks::check_member(const Machine& machine, Random& random) {
  follow();
  const state::Tables& decided = machine.replica->decided_state();
  if (decided.applied() == state_.applied() && encoded_transactions(decided) != encoded_transactions(state_))
    fail(machine, "one history: other transactions" + at(decided.applied()));
  check_offsets(machine);
  for (const auto& [name, topic] : decided.logs().all()) {
    if (topic.id == messages_log) continue;
    const state::Partition& partition = *decided.logs().find(topic.partitions.front());
    check_ends(machine, partition);
    check_committed_read(machine, partition, random);
  }
}

void TransactionChecks::check_offsets(const Machine& machine) const {
  const Index ran = machine.replica->ran();
  if (committed_input_of(machine.replica->store()) != std::prev(outputs_.upper_bound(ran))->second)
    fail(machine, "each input once: the outputs and the committed offset disagree" + at(ran));
}

const TransactionChecks::Fate* TransactionChecks::fate_of(const StoredBatch& batch) const {
  const auto found = fates_.find({batch.part, batch.offset});
  return found == fates_.end() ? nullptr : &found->second;
}

void TransactionChecks::check_ends(const Machine& machine, const state::Partition& partition) const {
  const Index decided = machine.replica->decided();
  Offset stable = partition.next;
  Offset committed_end = 0;
  for (const StoredBatch& batch : cluster_.history().batches_of(partition.id)) {
    if (batch.index > decided) break;
    const Fate* fate = fate_of(batch);
    if (fate != nullptr && (fate->ended_at == 0 || fate->ended_at > decided)) {
      stable = std::min(stable, batch.offset);
    } else if (fate == nullptr ? records::has_messages(batch) : fate->is_committed) {
      committed_end = batch.next();
    }
  }
  if (partition.last_stable_offset() != std::max(stable, partition.first))
    fail(machine, "TX9: has another last stable offset" + at(decided));
  // The offsets that a recovery passes over may lie between the two ends.
  if (partition.gaps.count(0, partition.committed_end()) != partition.gaps.count(0, committed_end))
    fail(machine, "TX12: counts the lag up to another offset" + at(decided));
}

// The batches come from the history, since check_read() shows that the disks return the same. Now and then the abort
// list has lost an item, and only then may the read fail.
void TransactionChecks::check_committed_read(const Machine& machine, const state::Partition& partition,
                                             Random& random) const {
  const auto within = [this](PartitionId id, Offset first, Offset end) {
    return batches_within(cluster_.history(), id, first, end);
  };
  auto batches =
      within(partition.id, std::max(partition.first, partition.copied_end()), partition.last_stable_offset());
  if (batches.empty()) return;
  batches = batches.subspan(random.below(batches.size()));
  batches = batches.first(std::min<std::size_t>(batches.size(), 1 + random.below(20)));
  records::AbortFilter filter(partition.aborts_end);
  for (const StoredBatch& batch : batches) filter.add(batch);
  bool is_damaged = false;
  for (const StoredBatch& item :
       within(txn::abort_list_of(partition.id), filter.wants().value_or(0), partition.aborts_end)) {
    if (!filter.wants()) break;
    if (random.chance(0.1)) {
      is_damaged = true;
    } else if (!filter.take(item)) {
      break;
    }
  }
  if (filter.wants() && is_damaged) return;
  if (filter.wants()) fail(machine, "TX11: cannot follow an undamaged abort list");
  for (StoredBatch batch : batches) {
    filter.apply(batch);
    const Fate* fate = fate_of(batch);
    const bool is_aborted = fate != nullptr && !fate->is_committed;
    if (records::is_omitted(batch) != is_aborted)
      fail(machine,
           (is_aborted ? "TX10: returns an aborted batch" : "TX10: omits a batch that was not aborted") +
               at(batch.index));
  }
}

}  // namespace bellwether::simulation

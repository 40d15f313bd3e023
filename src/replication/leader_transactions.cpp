// The leader's part in Kafka's transactions: it appends what TransactionRules has decided, with the markers, and
// responds (docs/internals/transactions.md).
#include <algorithm>
#include <utility>

#include "records/markers.hpp"
#include "replication/leader.hpp"

namespace bellwether::replication {
namespace {

// While a transaction is open, the log gets the clock this often (TX8). Full disks have only their reserve for it.
constexpr std::uint64_t clock_interval_ms = 1'000;
constexpr std::uint64_t clock_interval_without_space_ms = 60'000;

// Returns at least the bytes that the operation takes without markers, and the number of items that it changes.
Cost size_in_entry(const txn::Operation& operation, const state::Transactions& table) {
  constexpr std::size_t fixed_bytes_max = 40;
  Cost size{.records = 1, .bytes = fixed_bytes_max};
  if (const auto* set = std::get_if<txn::SetEpoch>(&operation)) size.bytes += set->id.size();
  if (const auto* stage = std::get_if<txn::Stage>(&operation)) size.bytes += stage->offsets.size();
  if (const auto* end = std::get_if<txn::End>(&operation))
    size.records += table.partition_count_of(end->producer);
  if (const auto* add = std::get_if<txn::Add>(&operation))
    size += {.records = add->partitions.size(),
             .bytes = add->id.size() + add->bearer.size() + add->partitions.size() * sizeof(PartitionId)};
  return size;
}

}  // namespace

TransactionRules Leader::transaction_rules() const {
  return {core_.log.tail_state(), inherited_clock_ms_ + deadlines_.clock(), core_.wall_ms};
}

void Leader::transact(RequestId request, const txn::Request& call) {
  using Action = txn::Request::Action;
  if (call.offsets.size() > limits::client_body_bytes_max) return core_.refuse(request, ErrorCode::too_large);
  Ruling ruling = transaction_rules().judge(call);
  const TransactionDone done{ruling.status, ruling.producer};
  if (ruling.operations.empty()) {
    // A deposed leader might miss a later transaction, so not even a retry's success is certain (TX2).
    return answer_once_confirmed(request, done);
  }
  if (!take_room_for(ruling.operations.front())) return core_.refuse(request, ErrorCode::disk_full);
  const Index index = append_operations(std::move(ruling.operations));
  if (call.action != Action::stage) return core_.waiters.add(index, core_.promised, request, done, core_.now);
  core_.waiters.add(index, core_.promised, request, RunDone{.count = 1, .outcomes = {}}, core_.now,
                    {.commands = static_cast<std::uint32_t>(batch_.operation_count() - 1)});
}

// Returns false if the batch has got its response, or will get it.
bool Leader::admit_to_transaction(RequestId request, const Group& group, const AppendTerms& terms) {
  const TransactionRules rules = transaction_rules();
  Ruling ruling = rules.judge(group, terms);
  if (ruling.status != txn::Status::ok)
    return answer_once_confirmed(request, TransactionDone{ruling.status}), false;
  if (rules.skips_first_batch(group, terms)) return refuse_gap(request), false;
  if (rules.repeats_ended_batch(group)) return refuse_reused_sequence(request), false;
  if (answer_out_of_turn(request, group)) return false;
  if (!has_room_for_messages()) return core_.refuse(request, ErrorCode::disk_full), false;
  if (refuse_for_share(request, group, terms)) return false;
  if (!ruling.operations.empty()) append_operations(std::move(ruling.operations));
  return true;
}

// Nothing opens without the kept space, so there are only so many ends, and they need no share of the reserve (TX15).
bool Leader::take_room_for(const txn::Operation& first) {
  if (has_kept_space() || std::holds_alternative<txn::End>(first)) return true;
  const std::size_t bytes = size_in_entry(first, core_.log.tail_state().transactions()).bytes;
  if (!std::holds_alternative<txn::SetEpoch>(first) || !may_use_reserve(bytes)) return false;
  reserve_.use(bytes);
  return true;
}

// Puts all operations and their markers into one entry (TX1), and returns its index.
Index Leader::append_operations(std::vector<txn::Operation> operations) {
  const state::Transactions& table = core_.log.tail_state().transactions();
  if (const auto clock = due_clock(); clock && std::holds_alternative<txn::Add>(operations.front()))
    operations.insert(operations.begin(), *clock);
  Cost all;
  for (const txn::Operation& operation : operations) all += size_in_entry(operation, table);
  if (batch_.transaction_work() + all.records > txn::partitions_max ||
      batch_.bytes_with(all.bytes + all.records * txn::marker_bytes_max) > core_.options.batch_bytes_max)
    seal();
  for (txn::Operation& operation : operations) {
    const Cost size = size_in_entry(operation, table);
    if (const auto* end = std::get_if<txn::End>(&operation)) append_markers(*end);
    // A request may have passed its permission check just before the revocation.
    const auto* add = std::get_if<txn::Add>(&operation);
    if (add != nullptr && core_.store().revoked().has(add->bearer)) revoked_seen_.reset();
    core_.log.open_tail().place_operation(operation);
    batch_.add(std::move(operation), size.bytes, size.records);
  }
  return core_.log.last() + 1;
}

void Leader::append_markers(const txn::End& end) {
  const state::Tables& tail = core_.log.tail_state();
  const txn::Producer producer = tail.transactions().find_open(end.producer)->producer;
  const auto append_marker = [&](PartitionId id, Offset offset, const Bytes& bytes) {
    const Group marker{
        .count = 1,
        .bytes = static_cast<std::uint32_t>(bytes.size()),
        .part = id,
        .is_record_batch = !txn::is_abort_list(id),
        .is_marker = true,
        .offset = offset,
        .number = {.producer = producer.id, .epoch = producer.epoch, .is_transactional = true}};
    core_.log.open_tail().place_group(marker);
    batch_.add(marker, bytes);
  };
  const Bytes control = records::control_batch(producer, end.commits(), core_.wall_ms);
  for (const state::AddedPartition& added : tail.transactions().partitions_of(end.producer)) {
    const state::Partition* partition = tail.logs().find(added.partition);
    if (partition == nullptr || !added.has_records()) continue;
    const Offset offset = partition->next;
    append_marker(added.partition, offset, control);
    if (end.commits()) continue;
    const records::AbortedRange range{producer.id, added.first,
                                      partition->held_from.value_or(partition->next), partition->aborts_end};
    append_marker(txn::abort_list_of(added.partition), offset, records::write_aborted_range(range));
  }
}

std::optional<txn::Clock> Leader::due_clock() const {
  const std::uint64_t now_ms = inherited_clock_ms_ + deadlines_.vouched_clock();
  const std::uint64_t interval_ms = has_kept_space() ? clock_interval_ms : clock_interval_without_space_ms;
  if (now_ms < core_.log.tail_state().transactions().clock_ms() + interval_ms) return std::nullopt;
  return txn::Clock{now_ms};
}

void Leader::note_revocations() {
  const state::Revoked& revoked = core_.store().revoked();
  if (std::exchange(revoked_seen_, revoked.version()) == revoked.version()) return;
  revoked_producers_.clear();
  core_.log.tail_state().transactions().visit_open([&](const state::OpenTransaction& open) {
    if (revoked.has(open.bearer)) revoked_producers_.push_back(open.producer.id);
    return true;
  });
}

// Returns no operations if no revoked token has a transaction left (TX20).
Ruling Leader::next_revoked_abort() {
  for (; !revoked_producers_.empty(); revoked_producers_.pop_back()) {
    const auto* open = core_.log.tail_state().transactions().find_open(revoked_producers_.back());
    if (open != nullptr && core_.store().revoked().has(open->bearer))
      return transaction_rules().judge({.action = txn::Request::Action::evict, .id = open->id});
  }
  return {};
}

// One round aborts a few hundred transactions or partitions, and leaves the rest to the next rounds (TX17).
void Leader::expire_transactions() {
  const state::Transactions& table = core_.log.tail_state().transactions();
  if (table.open_count() == 0) return;
  note_revocations();
  std::uint64_t work = 0;
  while (work < txn::partitions_max / 4) {
    Ruling expiry = transaction_rules().next_expiry(inherited_clock_ms_ + deadlines_.vouched_clock());
    if (expiry.operations.empty()) expiry = next_revoked_abort();
    if (expiry.operations.empty()) break;
    work += size_in_entry(expiry.operations.front(), table).records;
    append_operations(std::move(expiry.operations));
  }
  const auto clock = due_clock();
  if (clock) append_operations({*clock});
  if (clock || work > 0) seal();
}

}  // namespace bellwether::replication

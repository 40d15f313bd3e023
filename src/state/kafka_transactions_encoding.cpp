// The transactions within the encoded state (state_encoding.hpp):
//
//   u64 last producer id, u64 clock, u64 turns, u32 count of the ids, then each, ascending by name: fields_of_id(),
//   and if it is open: fields_of_open(), u32 count of its partitions, then each, ascending: u32 id, u64 first, u64 end
#include "protocol/byte_fields.hpp"
#include "state/kafka_transactions.hpp"

namespace bellwether::state {
namespace {

void fields_of_id(auto& io, auto& id) {
  io.text(id.name);
  io.numbers(id.current.id, id.current.epoch, id.previous.id, id.previous.epoch, id.timeout_ms, id.last_end,
             id.ended_at, id.staged_at, id.ends, id.turn);
  io.options(id.previous_has_committed, id.is_open);
  io.require(id.current.id != 0 && id.last_end <= TransactionalId::LastEnd::abort);
}

void fields_of_open(auto& io, auto& open) {
  io.numbers(open.opened_at, open.deadline_ms, open.opened_wall_ms);
  bool has_bearer = !open.bearer.empty();
  io.options(open.is_version_2, open.has_offsets, has_bearer);
  if (!has_bearer) return;
  io.text(open.bearer);
  io.require(!open.bearer.empty());
}

}  // namespace

void Transactions::encode(FieldWriter& out) const {
  ByteWriter io(out);
  io.numbers(last_producer_id_, clock_ms_, turns_, static_cast<std::uint32_t>(ids_.size()));
  visit_ids([&](const TransactionalId& id) {
    fields_of_id(io, id);
    if (!id.is_open) return true;
    fields_of_open(io, *find_open(id.current.id));
    const std::span<const AddedPartition> partitions = partitions_of(id.current.id);
    io.numbers(static_cast<std::uint32_t>(partitions.size()));
    for (const AddedPartition& added : partitions) io.numbers(added.partition, added.first, added.end);
    return true;
  });
}

bool Transactions::decode(FieldReader& in, Topics& topics) {
  ByteReader io(in);
  const auto decode_open = [&](const TransactionalId& id) {
    OpenTransaction open{id.name, id.current};
    fields_of_open(io, open);
    io.require(find_open(id.current.id) == nullptr);
    open_.put(std::move(open));
    AddedPartition added{.producer = id.current.id};
    for (auto left = in.take<std::uint32_t>(); left > 0 && !io.has_refused(); --left) {
      const PartitionId before = added.partition;
      io.numbers(added.partition, added.first, added.end);
      io.require(added.partition > before && added.first <= added.end);
      store_added(added);
      Partition* partition = topics.find_for_transactions(added.partition);
      if (partition == nullptr || !added.has_records()) continue;
      io.require(added.end <= partition->next);
      hold(added, *partition);
    }
  };

  io.numbers(last_producer_id_, clock_ms_, turns_);
  std::vector<TransactionalId> ids;
  for (auto left = in.take<std::uint32_t>(); left > 0 && !io.has_refused(); --left) {
    TransactionalId id;
    fields_of_id(io, id);
    io.require((ids.empty() || ids.back().name < id.name) && id.current.id <= last_producer_id_ &&
               id.turn <= turns_);
    if (id.is_open) decode_open(id);
    ids.push_back(std::move(id));
  }
  ids_ = Tree<IdOrder>::of(ids);
  return !io.has_refused() && was_ever_used();
}

}  // namespace bellwether::state

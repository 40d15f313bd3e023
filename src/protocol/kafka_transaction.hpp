// protocol/kafka_transaction.hpp: what producers ask of the transaction coordinator, and the operations by which
// the log records it. docs/internals/transactions.md has the rules (TX) and the format.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "protocol/topic_ids.hpp"

namespace bellwether::txn {

constexpr std::size_t id_bytes_max = 512;
constexpr std::uint32_t timeout_ms_max = 24 * 60 * 60 * 1000;
// One transaction has at most this many partitions, and one entry about as many markers (TX17).
constexpr std::size_t partitions_max = 2'048;
// At its end a partition gets at most a control batch and an item of its abort list, each with its header.
constexpr std::size_t marker_bytes_max = 200;

// The aborted transactions of a partition are stored like a partition of their own, under an id with this bit (TX11).
constexpr std::uint32_t abort_list_bit = 0x8000'0000;
constexpr PartitionId abort_list_of(PartitionId partition) {
  return PartitionId{number(partition) | abort_list_bit};
}
constexpr bool is_abort_list(PartitionId id) { return (number(id) & abort_list_bit) != 0; }
constexpr PartitionId partition_of(PartitionId abort_list) {
  return PartitionId{number(abort_list) & ~abort_list_bit};
}

// These are Kafka's producer id and epoch. The id 0 stands for no producer.
struct Producer {
  std::uint64_t id = 0;
  std::uint16_t epoch = 0;

  friend bool operator==(const Producer&, const Producer&) = default;
};

// The caller has checked the id and the timeout against the limits above.
struct Request {
  // `evict` is an operator's abort, which fences the producer as a timeout does. It needs only the id.
  enum class Action : std::uint8_t { init, add, stage, commit, abort, evict };

  Action action = Action::init;
  std::string id = {};
  Producer producer = {};
  // The request follows KIP-890: it opens the transaction by itself, or raises the epoch at its end.
  bool is_version_2 = false;
  // The request's connection was accepted, or got its last response, when this entry was decided (TX6).
  Index seen = 0;
  // Only `init` has a timeout.
  std::uint32_t timeout_ms = 0;
  // `add` adds these partitions. Without any it only opens the transaction, as AddOffsetsToTxn does.
  std::vector<PartitionId> partitions = {};
  // `stage` has the bytes of one valid command::CommitOffsets, which the commit will carry out.
  std::string offsets = {};
  // This names the request's token as state::Revoked would. It is empty without a token.
  std::string bearer = {};
};

enum class Status : std::uint8_t {
  ok,
  unknown_id,
  fenced,
  // No transaction is open, the partition was not added, or a commit follows an abort.
  invalid_state,
  // The request may belong to an earlier transaction. A live client retries it (TX6).
  late,
  // The partition is that of `messages`, or one more than partitions_max.
  not_allowed,
  // Too many transactions or partitions are open in the cluster (TX13).
  tables_full,
  // The batch has sequence numbers that other records (KA6) or an ended transaction (TX19) may have used.
  reused_sequence,
  // An abort of version 1 finds no open transaction, and is no retry (TX5).
  nothing_to_abort,
};

// ---- operations

// Gives the id its next producer. No transaction of the id is open.
struct SetEpoch {
  std::string id;
  Producer current;
  Producer previous;
  bool previous_has_committed = false;
  std::uint32_t timeout_ms = 0;

  friend bool operator==(const SetEpoch&, const SetEpoch&) = default;
};

// Adds partitions that the transaction lacks. The other fields count only if this operation opens it.
struct Add {
  std::string id;
  std::vector<PartitionId> partitions;
  bool is_version_2 = false;
  std::uint64_t clock_ms = 0;
  std::uint64_t wall_ms = 0;
  // See Request::bearer.
  std::string bearer = {};

  friend bool operator==(const Add&, const Add&) = default;
};

struct Stage {
  std::uint64_t producer = 0;
  // See Request::offsets.
  std::string offsets;
  // The commit leaves an offset alone that was sent after these (TX21).
  bool is_ordered = false;

  friend bool operator==(const Stage&, const Stage&) = default;
};

// Every cause but the first one aborts.
enum class EndCause : std::uint8_t { commit, abort, timeout, new_producer, evicted, recovery };

// Follows the transaction's markers in the same entry (TX1).
struct End {
  std::uint64_t producer = 0;
  EndCause cause = EndCause::commit;
  // A SetEpoch follows, so the sequence numbers are of no further use.
  bool raises_epoch = false;
  bool has_offsets = false;

  bool commits() const { return cause == EndCause::commit; }
  friend bool operator==(const End&, const End&) = default;
};

// Records the clock by which transactions time out, so that the next leader can go on from it (TX8).
struct Clock {
  std::uint64_t clock_ms = 0;

  friend bool operator==(const Clock&, const Clock&) = default;
};

// The order is the kind number of the format.
using Operation = std::variant<SetEpoch, Add, Stage, End, Clock>;

// Returns true if the operation has a field that needs level 6.
inline bool has_details(const Operation& operation) {
  if (const auto* add = std::get_if<Add>(&operation)) return !add->bearer.empty();
  const auto* stage = std::get_if<Stage>(&operation);
  return stage != nullptr && stage->is_ordered;
}

struct PlacedOperation {
  // This many batches of the entry come before the operation.
  std::uint32_t position = 0;
  Operation operation;

  friend bool operator==(const PlacedOperation&, const PlacedOperation&) = default;
};

}  // namespace bellwether::txn

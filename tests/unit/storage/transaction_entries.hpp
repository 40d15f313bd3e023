// Adds the entries of transactions to a LogOfParts, as a leader would. Each producer has one transaction, with one
// record in one partition.
#pragma once

#include "../records/transactional_batch.hpp"
#include "log_of_parts.hpp"
#include "records/markers.hpp"

namespace bellwether::storage::test {

inline Group group_in_transaction(std::uint64_t producer, PartitionId partition, Offset offset,
                                  const Bytes& bytes, bool is_marker) {
  return {.count = 1,
          .bytes = static_cast<std::uint32_t>(bytes.size()),
          .part = partition,
          .is_record_batch = !txn::is_abort_list(partition),
          .is_marker = is_marker,
          .offset = offset,
          .number = {.producer = producer, .is_transactional = true}};
}

inline void open_transaction(LogOfParts& log, std::uint64_t producer, PartitionId partition) {
  const std::string id = std::to_string(producer);
  const Bytes bytes = records::test::transactional_batch(producer);
  log.add(Batch{.groups = {group_in_transaction(producer, partition, log.next(partition), bytes, false)},
                .operations = {{0, txn::SetEpoch{id, {producer}, {}}}, {0, txn::Add{id, {partition}}}}},
          {bytes});
}

// No other transaction is open in the partition.
inline void abort_transaction(LogOfParts& log, std::uint64_t producer, PartitionId id) {
  const state::Partition& partition = *log.topics().find(id);
  const Bytes marker = records::control_batch({producer}, false, 0);
  const Bytes item = records::write_aborted_range(
      {producer, partition.last_stable_offset(), partition.next + 1, partition.aborts_end});
  log.add(
      Batch{.groups = {group_in_transaction(producer, id, partition.next, marker, true),
                       group_in_transaction(producer, txn::abort_list_of(id), partition.next, item, true)},
            .operations = {{2, txn::End{producer, txn::EndCause::abort}}}},
      {marker, item});
}

}  // namespace bellwether::storage::test

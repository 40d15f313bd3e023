// state/state_encoding.hpp: the replicated state as bytes and back, canonical: equal states have equal bytes,
// on every member.
//
// Format, version 1, little-endian; a text is a u16 length and its bytes:
//   u32 version, u32 flags (1: it was recovered, 2: it has keys, 4: it has a store, 8: producers have
//              owners, 16: it has level 3, 32: level 4, 64: level 5, 128: it has had transactions, 256: level 6, 512: level 7,
//              1024: level 8, 2048: level 9, 4096: level 12), u64 applied, u64 next offset, u64 epoch, text cluster
//   the gaps of `messages`, only with flag 4096: u8 gaps, then each: u64 first offset, u64 end
//   logs, only with flag 16: u64 offsets used by all parts, u64 bytes of `messages`, u32 next id of a part,
//              u32 count of the logs beside `messages`, then each, ascending by name:
//                text name, u64 id, u64 retain_ms, u32 parts, then each: u32 id, u64 first offset, u64 next offset, u64 bytes
//              only with flag 128, for each part in that order: u64 aborts_end, u64 uncommitted_tail (part.hpp)
//              u64 leaderships, u64 numbered batches so far, u32 count of pairs, then each, ascending:
//                u64 producer, u32 part, u64 turn, u16 epoch, u32 known, u8 batches, then each: u32 first, u32 count, u64 index, u64 offset
//                If one of them has a checksum (level 7), `batches` is increased by 128, and each ends with: u32 checksum or 0
//              only with flag 128: the transactions, as kafka_transactions_encoding.cpp has them
//              With flag 16 each group of a producer and each key below ends with: u32 part, u64 elsewhere
//   former clusters, only with that flag: u32 count, not 0, then each, the newest last: text cluster
//   members:   u64 next id, u64 index of the last change, u32 count, then each, ascending by id:
//              u64 id, u8 flags (1 votes, 2 stays a learner), u32 priority, text token, text address
//   producers: u32 count, then each, ascending by id:
//              u64 id, u64 last sequence, u64 last activity, u32 groups, then each group, the last one's
//              sequence being `last sequence`: u64 index, u64 offset, u32 count
//   keys, only with that flag: u32 count, not 0, then each, in the log's order:
//              u64 high, u64 low, u64 index, u64 offset, u32 count, and only with flag 4096, at the very end: u32 digest or 0
//   owners, only with that flag: u32 count, not 0, then each, ascending by id: u64 id of the producer, text owner, not empty
//   only with flag 32: u64 entry of the last recovery, then for each log, ascending by name: text configs and, except for
//              `messages`, u64 origin and for each part: u8 gaps, then each: u64 first offset, u64 end
//   only with flag 64: u64 retain_ms and u64 first offset of `messages`, then for each other part, in the same order:
//              u64 passed_ms, u8 1 if a pass has ever begun, and then u64 pass_end, u64 passed_bytes, and the fields of the
//              new and of the old Generation (part.hpp)
//   only with flag 256: for each part but that of `messages`, in the order of the ids: u64 first and u64 end of its empty range
//   store, only with that flag: u32 level, u64 revision, u64 compacted revision, u64 revision of the last forgotten deletion,
//              only with flag 512: u64 revision of the last explicit compaction, u32 intervals of the deletion map, then each,
//                ascending: text first key, u64 revision
//              u64 count of the records at the compacted revision, then each, ascending by key:
//                text key, u64 modified, and the rest: u32 length and value, u64 created, u64 version, u64 flags,
//                  session id (two u64) of the holder, u64 lock index, u64 lease
//              u64 count of the events since, then each, in their order:
//                u64 revision, text key, u8 1 for a deletion, else 0 and the rest
//              u64 revision of the last change to the sessions
//              u64 count of the sessions and leases that were ever opened, u32 those that are there, then each, ascending by id:
//                id, u64 revision, u64 number, text name, text owner, text ttl, u64 ttl_ms, u64 lock_delay_ms, u8 deletes_keys,
//                u8 has_health_check, u64 node
//              u32 lock delays, then each, ascending by key: text key, u64 ms, u64 revision
//              u32 callers, then each, ascending by id: u64 id, u64 last entry, u64 sequence, u32 outcomes, then each:
//                u8 verdict, u64 revision, u8 1 if the store got it by the command, u8 holds, and the failed operation and the
//                findings as outcome.hpp has them
//              the consumer groups, if there are any, as consumer_groups.cpp encodes them
// Errors:  anything that encode() would not have written.
// Threads: no state; any thread.
#pragma once

#include <cstddef>
#include <functional>
#include <span>
#include <string>

#include "base/result.hpp"
#include "state/state_machine.hpp"

namespace bellwether::state {

std::string encode(const State& state);
// The same without the store, which stands behind it if the state has one (store_encoding.hpp).
std::string encode_tables(const Tables& tables);
// The batch numbers and the transactions may have many megabytes, and their copy costs nothing.
// So the I/O thread leaves them to another thread (CA1).
struct BegunTables {
  std::string front;
  // Returns the bytes of encode_tables() that stand behind `front`, on any thread. It is null if there are none.
  std::function<std::string()> encode_rest;
};
BegunTables begin_encoding_tables(const Tables& tables);
Offset next_offset_in(
    std::span<const std::byte> encoded);  // of what encode() has written, without decoding it
// The same for the named parts. They stand within the first logs_front_bytes_max of the state.
constexpr std::size_t logs_front_bytes_max = 1024 * 1024;
NextOffsets next_offsets_in(std::span<const std::byte> encoded);
OffsetGaps messages_gaps_in(std::span<const std::byte> encoded);
// Returns the level of the encoded state, without decoding it.
std::uint32_t level_in(std::span<const std::byte> encoded);
Result<State> decode_state(std::span<const std::byte> bytes, ProducerLimits limits = {});
Result<State> decode_state(FieldReader& in, ProducerLimits limits);

}  // namespace bellwether::state

// protocol/entry_body.hpp: what stands behind the header of an entry, kind by kind; for entry.cpp only.
//
// The fields in their order; a string is a u16 length and its bytes, a flag a u8 that is 0 or 1:
//   0 noop      nothing
//   1 batch     see entry.hpp
//   2 register  nothing
//   3 init      string cluster, string token, string address, u32 priority
//   4 add       u64 id, string token, string address, u32 priority, flag stays_learner
//   5 promote   u64 id
//   6 remove    u64 id
//   7 update    u64 id, string address, u32 priority
//   8 reset     string cluster, string former, u64 epoch, u64 id, string token, string address, u32 priority,
//               u32 level unless it is 0, u32 count unless it is 0, and so many u64 skipped offsets
//   9 commands  see entry.hpp
//   10 level    u32 level
//   11 set log  string name, u32 parts, u64 retain_ms, and string configs unless it is empty
//   12 remove log  u64 id
//   13 trim log u64 id, u32 count, and so many u64 first offsets
//
// Errors:  a body that is cut short, has more than its fields, or whose groups do not add up is no body.
// Threads: no state; any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

#include "protocol/entry.hpp"
#include "protocol/entry_fields.hpp"

namespace bellwether {

// A PassStep takes this many bytes, including its marker.
constexpr std::size_t pass_step_bytes = 37;

// What stands behind the group headers: the bytes of all messages or commands. 0 for the other kinds.
std::size_t payload_bytes_of(const EntryContent& content);

// Without the messages or commands, which the caller puts behind it.
void write_entry_body(FieldWriter& out, const EntryContent& content);
// Returns the bytes that follow the messages of a batch that has operations.
std::string write_operations(const std::vector<txn::PlacedOperation>& operations);

// `body` is the whole body, messages or commands included.
std::optional<EntryContent> read_entry_body(std::uint8_t kind, std::span<const std::byte> body);

}  // namespace bellwether

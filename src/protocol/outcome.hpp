// protocol/outcome.hpp: what became of a command, and the bytes that tell it to a member whose client has sent it.
//
// Format of one outcome, little-endian: u8 verdict, u64 revision, then
//   u8 holds
//   u32 findings, each: u32 operation, u32 number
//   u32 failures, each: u32 operation, u8 why, u64 modified, session id of the holder
//   u32 records, each: u32 operation, string key, u8 has_value, [long string value,] u64 created, u64 modified, u64 version,
//       u64 flags, session id of the holder, u64 lock index, u64 lease
// Errors:  bytes that no writer makes are no outcome.
// Threads: values.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "protocol/ids.hpp"
#include "protocol/key_record.hpp"

namespace bellwether {

class FieldReader;
class FieldWriter;

struct FailedOperation {
  enum class Why : std::uint8_t {
    key,  // the key was modified at another revision, or is held by another session, than the operation expects
    lock_delay,  // nobody may acquire the key yet
    session_gone,
    key_absent,  // which the put needs
    lease_gone,  // that the put names
    exists,      // a session with the id that is to be opened
    compacted,   // the revision that is to be compacted
    future,      // likewise: it is still to come
    revoked,     // the name of whoever asks for a session
    // The commands for consumer groups say when they fail for the following reasons (protocol/command.hpp).
    behind,
    has_members,
    other_generation,
    deposed,
    group_absent,
    groups_full,
    other_kind,
  };
  std::uint32_t operation = 0;  // its number in the transaction (protocol/command.hpp)
  Why why = Why::key;
  Revision modified = 0;  // when the key was last modified; 0: it is absent
  SessionId holder = {};  // of the key

  friend bool operator==(const FailedOperation&, const FailedOperation&) = default;
};

// What an operation tells beside records.
struct Finding {
  std::uint32_t operation = 0;
  std::uint32_t number =
      0;  // of a deletion: how many keys it has deleted. Of a nested transaction: 1 if all its compares hold

  friend bool operator==(const Finding&, const Finding&) = default;
};

struct ToldRecord {
  std::uint32_t operation = 0;  // which one has read, written or deleted it
  KeyRecordPtr record;
  bool has_value = true;  // else the value is not told, since the operation has brought it
};

struct Outcome {
  enum class Verdict : std::uint8_t {
    done,
    failed,     // an operation failed, and the command has changed nothing
    forgotten,  // the store does not remember the caller: the command may have been carried out
  };
  Verdict verdict = Verdict::done;
  Revision revision = 0;  // of the store after the command
  bool holds = true;      // all compares of the transaction do, so `operations` ran, and not `otherwise`
  std::vector<Finding>
      findings;  // of each nested transaction that ran, and of each deletion, if they are asked for
  std::vector<FailedOperation> failures;
  std::vector<ToldRecord> records;
};

// One of them in an outcome, and in what the store keeps of it.
void write_failure(FieldWriter& out, const FailedOperation& failure);
std::optional<FailedOperation> read_failure(FieldReader& in);
void write_findings(FieldWriter& out, const std::vector<Finding>& findings);
bool read_findings(FieldReader& in, std::vector<Finding>& findings);  // false: there are none in these bytes

// Encodes all outcomes of a batch of commands.
std::string write_outcomes(const std::vector<Outcome>& outcomes);
std::optional<std::vector<Outcome>> read_outcomes(std::span<const std::byte> bytes, std::uint32_t count);
// Returns false if the first outcome is `forgotten`, or is none. The rest is not read, since it may be long.
bool begins_with_known_outcome(std::span<const std::byte> bytes);

}  // namespace bellwether

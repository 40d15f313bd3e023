#include "protocol/command.hpp"

#include <algorithm>
#include <utility>

#include "protocol/byte_fields.hpp"
#include "protocol/login_revocation.hpp"

namespace bellwether {

void fields(auto& io, Is<std::string_view> auto& text) { io.text(text); }

void fields(auto& io, Is<SessionId> auto& id) { io.numbers(id.high, id.low); }

void fields(auto& io, Is<PartitionId> auto& part) { io.numbers(part); }

void fields(auto& io, Is<KeyRange> auto& range) {
  io.text(range.first);
  io.text(range.end);
}

}  // namespace bellwether

namespace bellwether::command {

// ---- operations

void fields(auto& io, Is<Put> auto& put) {
  bool has_flags = put.flags != 0;
  io.text(put.key);
  io.options(put.must_exist, put.keeps_value, put.always, put.with_previous, has_flags, put.expected,
             put.lease);
  if (!put.keeps_value) io.long_text(put.value);
  if (has_flags) io.numbers(put.flags);
  if (put.expected) io.numbers(*put.expected);
  if (put.lease) io.numbers(*put.lease);
  io.require(!put.key.empty());
  io.require(has_flags == (put.flags != 0));
  io.require(put.lease.value_or(no_lease) <= lease_id_max);
}

void fields(auto& io, Is<Delete> auto& removal) {
  fields(io, removal.keys);
  io.options(removal.expected, removal.with_previous);
  if (removal.expected) io.numbers(*removal.expected);
  io.require(!removal.expected || removal.keys.is_one_key());
}

void fields(auto& io, Is<Read> auto& read) {
  fields(io, read.keys);
  io.flag(read.must_exist);
}

void fields(auto& io, Is<Check> auto& check) {
  io.text(check.key);
  io.numbers(check.revision);
  io.require(!check.key.empty());
}

void fields(auto& io, Is<Acquire, Release> auto& locking) {
  io.text(locking.key);
  io.long_text(locking.value);
  io.numbers(locking.flags);
  fields(io, locking.session);
  io.require(!locking.key.empty());
}

void fields(auto& io, Is<CheckHolder> auto& check) {
  io.text(check.key);
  fields(io, check.session);
  io.require(!check.key.empty());
}

void fields(auto& io, Is<Nested> auto& nested) { io.nested(nested.transaction, nesting_max); }

// The kinds of operations, and those of commands, count from 1 in the order of the variant.
void fields(auto& io, Is<Operation> auto& operation) {
  auto kind = static_cast<std::uint8_t>(operation.index() + 1);
  io.numbers(kind);
  io.alternative(kind - 1u, operation);
}

void fields(auto& io, Is<Compare> auto& compare) {
  fields(io, compare.keys);
  io.numbers(compare.target, compare.relation);
  io.require(compare.target <= Compare::Target::lease && compare.relation <= Compare::Relation::not_equal);
  if (compare.target == Compare::Target::value) {
    io.long_text(compare.value);
  } else {
    io.numbers(compare.number);
  }
}

// ---- commands

void fields(auto& io, Is<Transaction> auto& transaction) {
  bool has_branches = !transaction.compares.empty() || !transaction.otherwise.empty();
  io.options(transaction.with_records, has_branches);
  io.list(transaction.operations);
  if (!has_branches) return;
  io.list(transaction.compares);
  io.list(transaction.otherwise);
  io.require(!transaction.compares.empty() || !transaction.otherwise.empty());
}

void fields(auto& io, Is<Open> auto& open) {
  auto& session = open.session;
  fields(io, session.id);
  io.text(session.name);
  io.text(session.owner);
  io.text(session.ttl);
  io.numbers(session.ttl_ms, session.lock_delay_ms);
  io.flag(session.deletes_keys);
  io.flag(session.has_health_check);
  io.numbers(session.node);
  io.last_text(open.bearer);
  io.require(session.id != no_session);
  if (is_lease(session.id))
    io.require(session.id.low <= lease_id_max && session.ttl_ms > 0 && session.ttl_ms <= lease_ttl_ms_max);
}

void fields(auto& io, Is<End> auto& end) { fields(io, end.session); }

void fields(auto& io, Is<Lift> auto& lift) {
  io.text(lift.key);
  io.numbers(lift.since);
}

void fields(auto& io, Is<Compact> auto& compact) {
  io.numbers(compact.revision);
  auto cause = static_cast<std::uint32_t>(compact.cause);
  io.last_number(cause);
  io.require(cause <= static_cast<std::uint32_t>(Compact::Cause::purge));
  if constexpr (std::remove_reference_t<decltype(io)>::reads) compact.cause = Compact::Cause{cause};
}

// JavaScript and jq read numbers as doubles.
void fields(auto& io, Is<SkipRevisions> auto& skip) {
  io.numbers(skip.to);
  io.require(skip.to < Revision{1} << 53);
}

// An older leader refuses the option for logins. Without it, that leader would append a command which the
// releases apply differently (LI10).
void fields(auto& io, Is<Revoke> auto& revoke) {
  io.text(revoke.name);
  bool names_login = is_of_login(revoke);
  io.options(revoke.drops_others, names_login, revoke.undoes);
  io.list(revoke.secrets);
  io.require(!revoke.name.empty() && names_login == is_of_login(revoke));
  io.require(names_login || !revoke.undoes);
}

// ---- consumer groups

void fields(auto& io, Is<GroupFence> auto& terms) {
  io.options(terms.generation, terms.epoch, terms.is_share);
  if (terms.generation) io.numbers(*terms.generation);
  if (terms.epoch) io.numbers(*terms.epoch);
}

void fields(auto& io, Is<CommittedOffset> auto& place) {
  io.numbers(place.partition, place.offset);
  io.text(place.metadata);
  io.require(place.metadata.size() <= offset_metadata_bytes_max);
}

void fields(auto& io, Is<CommitOffsets> auto& setting) {
  io.text(setting.reader);
  fields(io, setting.terms);
  io.flag(setting.may_rewind);
  io.list(setting.places);
  io.require(is_group_name(setting.reader));
}

void fields(auto& io, Is<DeleteOffsets> auto& removal) {
  io.text(removal.group);
  fields(io, removal.terms);
  io.list(removal.partitions);
}

void fields(auto& io, Is<DeleteGroup> auto& removal) { io.text(removal.group); }

void fields(auto& io, Is<StoreAssignment> auto& setting) {
  io.text(setting.reader);
  fields(io, setting.terms);
  io.numbers(setting.generation, setting.members);
  io.text(setting.protocol_type);
  io.long_text(setting.bytes);
  io.require(is_group_name(setting.reader));
}

void fields(auto& io, Is<ForgetPartitions> auto& forgetting) { io.list(forgetting.partitions); }

void fields(auto& io, Is<ConfigureGroup> auto& change) {
  io.text(change.group);
  io.text(change.edits);
  io.require(is_group_name(change.group) && change.edits.size() <= group_configs_bytes_max);
}

namespace {

template <typename Kind, std::uint8_t index = 0>
consteval std::uint8_t kind_of() {
  if constexpr (std::is_same_v<std::variant_alternative_t<index, Command>, Kind>) {
    return index + 1;
  } else {
    return kind_of<Kind, index + 1>();
  }
}

constexpr std::uint8_t compact_kind = kind_of<Compact>();
// The kinds are stored, so the order of the variant must not change.
static_assert(compact_kind == 5 && kind_of<Revoke>() == 6 && kind_of<CommitOffsets>() == 7 &&
              kind_of<ConfigureGroup>() == 12 && kind_of<SkipRevisions>() == 13);

constexpr std::uint8_t command_version = 1;
constexpr std::size_t usual_bytes = 200;  // of a command

// Unless space is reserved for a long value, appending the fields after it would copy the value once more.
std::size_t bytes_of_values(const Command& command) {
  constexpr std::size_t offset_bytes = 16;
  std::size_t bytes = 0;
  if (const auto* commit = std::get_if<CommitOffsets>(&command)) {
    for (const CommittedOffset& committed : commit->places) bytes += offset_bytes + committed.metadata.size();
  }
  const auto* transaction = std::get_if<Transaction>(&command);
  if (transaction == nullptr) return bytes;
  for (const Operation& operation : transaction->operations) {
    if (const auto* put = std::get_if<Put>(&operation)) bytes += put->key.size() + put->value.size();
  }
  return bytes;
}

struct EncodedCommand {
  std::uint8_t kind = 0;
  std::span<const std::byte> body;
};

// Takes the next command without checking or decoding it.
EncodedCommand take_encoded_command(FieldReader& in) {
  const auto kind = in.take<std::uint8_t>();
  in.take<std::uint8_t>();   // version
  in.take<std::uint16_t>();  // flags
  const std::string_view body = in.take_long_view();
  return {kind, std::as_bytes(std::span(body))};
}

}  // namespace

void write(std::string& bytes, const Command& command) {
  const std::size_t room = usual_bytes + bytes_of_values(command);
  if (bytes.capacity() - bytes.size() < room) bytes.reserve(bytes.size() + room);
  FieldWriter out(std::move(bytes));
  out.put_all(static_cast<std::uint8_t>(command.index() + 1), command_version, std::uint16_t{0},
              std::uint32_t{0});
  const std::size_t begin = out.bytes().size();
  ByteWriter(out).alternative(command.index(), command);
  out.overwrite(begin - sizeof(std::uint32_t), static_cast<std::uint32_t>(out.bytes().size() - begin));
  bytes = out.take();
}

std::optional<std::vector<Command>> read(std::span<const std::byte> bytes, std::uint32_t count) {
  std::vector<Command> commands;
  for (std::uint32_t i = 0; i < count; ++i) {
    FieldReader header(bytes);
    const auto kind = header.take<std::uint8_t>();
    const auto version = header.take<std::uint8_t>();
    const auto flags = header.take<std::uint16_t>();
    const auto size = header.take<std::uint32_t>();
    if (version != command_version || flags != 0 || size > header.left()) return std::nullopt;
    FieldReader body(bytes.last(header.left()).first(size));
    ByteReader io(body);
    io.alternative(kind - 1u, commands.emplace_back());
    if (io.has_refused() || !body.complete()) return std::nullopt;
    bytes = bytes.last(header.left() - size);
  }
  if (!bytes.empty()) return std::nullopt;
  return commands;
}

std::optional<Compact::Cause> compaction_in(std::span<const std::byte> bytes) {
  std::optional<Compact::Cause> cause;
  for (FieldReader in(bytes); in.left() > 0;) {
    const EncodedCommand encoded = take_encoded_command(in);
    if (encoded.kind != compact_kind) continue;
    FieldReader body(encoded.body);
    ByteReader io(body);
    Compact compaction;
    fields(io, compaction);
    cause = std::max(cause.value_or(compaction.cause), compaction.cause);
  }
  return cause;
}

std::uint32_t count_of(const std::vector<Operation>& operations) {
  auto count = static_cast<std::uint32_t>(operations.size());
  for (const Operation& operation : operations) {
    const auto* nested = std::get_if<Nested>(&operation);
    if (nested != nullptr)
      count += count_of(nested->transaction->operations) + count_of(nested->transaction->otherwise);
  }
  return count;
}

namespace {

bool may_any_grow(const std::vector<Operation>& operations) {
  return std::ranges::any_of(operations, [](const Operation& operation) {
    const auto* nested = std::get_if<Nested>(&operation);
    return std::holds_alternative<Put>(operation) || std::holds_alternative<Acquire>(operation) ||
           (nested != nullptr && may_grow(*nested->transaction));
  });
}

}  // namespace

bool may_grow(const Command& command) {
  if (std::holds_alternative<Open>(command)) return true;
  const auto* transaction = std::get_if<Transaction>(&command);
  return transaction != nullptr &&
         (may_any_grow(transaction->operations) || may_any_grow(transaction->otherwise));
}

}  // namespace bellwether::command

#include "protocol/entry_body.hpp"

#include <algorithm>
#include <numeric>
#include <variant>

#include "base/assert.hpp"
#include "protocol/byte_fields.hpp"
#include "protocol/command.hpp"
#include "protocol/limits.hpp"

namespace bellwether {
namespace {

constexpr std::uint8_t group_version = 1;
constexpr std::uint8_t key_flag = 1;
constexpr std::uint8_t record_batch_flag = 2;
constexpr std::uint8_t number_flag = 4;
constexpr std::uint8_t copy_flag = 8;
constexpr std::uint8_t transactional_flag = 16;
constexpr std::uint8_t marker_flag = 32;
constexpr std::uint8_t checksum_flag = 64;
// A batch with a step begins with this marker, where others have their number of groups.
constexpr std::uint32_t pass_step_marker = 0xffff'ffff;
constexpr unsigned epoch_shift = 32;

bool has_room_for_its_messages(const Group& group) {
  if (group.is_record_batch) return group.count > 0 && group.count <= limits::record_batch_messages_max;
  return group.count > 0 && group.bytes / sizeof(std::uint32_t) >= group.count;
}

template <typename Group>
std::size_t bytes_of(const std::vector<Group>& groups) {
  return std::accumulate(groups.begin(), groups.end(), std::size_t{0},
                         [](std::size_t bytes, const Group& group) { return bytes + group.bytes; });
}

// `payload` is as long as the groups say.
bool has_its_commands(const Commands& commands, std::span<const std::byte> payload) {
  for (const CommandGroup& group : commands.groups) {
    if (!command::read(payload.first(group.bytes), group.count)) return false;
    payload = payload.subspan(group.bytes);
  }
  return true;
}

}  // namespace

// A key or a batch's number stands in the place of producer and sequence.
template <typename Io>
void fields(Io& io, Is<Group> auto& group) {
  std::uint8_t flags = group.is_record_batch ? record_batch_flag : 0;
  if (group.is_copy) flags |= copy_flag;
  if (group.checksum != 0) flags |= checksum_flag;
  std::uint64_t high = number(group.producer);
  std::uint64_t low = group.sequence;
  if (!Io::reads && group.key != no_key) {
    flags |= key_flag;
    high = group.key.high;
    low = group.key.low;
  } else if (!Io::reads && group.number.producer != 0) {
    flags |= number_flag;
    if (group.number.is_transactional) flags |= transactional_flag;
    if (group.is_marker) flags |= marker_flag;
    high = group.number.producer;
    low = std::uint64_t{group.number.epoch} << epoch_shift | group.number.first;
  }
  // The version, the flags and the two reserved bytes go as one number.
  std::uint32_t front = group_version | std::uint32_t{flags} << 8;
  io.numbers(front, group.count, high, low, group.bytes, group.part);
  if (group.part != messages_part) io.numbers(group.offset);
  flags = static_cast<std::uint8_t>(front >> 8);
  if ((flags & checksum_flag) != 0) {
    io.numbers(group.checksum);
    io.require(group.checksum != 0 && (flags & (number_flag | key_flag)) != 0);
  }
  if constexpr (Io::reads) {
    group.is_record_batch = (flags & record_batch_flag) != 0;
    const int naming = flags & ~(record_batch_flag | checksum_flag);
    if (naming == 0 || naming == copy_flag) {
      group.is_copy = naming == copy_flag;
      group.producer = ProducerId{high};
      group.sequence = low;
    } else if (naming == key_flag) {
      group.key = {high, low};
      io.require(group.key != no_key);
    } else if (naming == number_flag || (naming & ~marker_flag) == (number_flag | transactional_flag)) {
      group.is_marker = (naming & marker_flag) != 0;
      group.number = {high, static_cast<std::uint32_t>(low), static_cast<std::uint16_t>(low >> epoch_shift),
                      naming != number_flag};
      io.require((group.is_record_batch || group.is_marker) && high != 0 &&
                 (low & ~std::uint64_t{0xffff'7fff'ffff}) == 0);
    } else {
      io.require(false);
    }
    io.require((front & 0xffff'00ff) == group_version && has_room_for_its_messages(group));
  } else {
    BELLWETHER_ASSERT(has_room_for_its_messages(group));
    BELLWETHER_ASSERT((flags & ~(record_batch_flag | copy_flag)) == 0 || group.producer == no_producer);
  }
}

void fields(auto& io, Is<CommandGroup> auto& group) {
  io.numbers(group.caller, group.sequence, group.count, group.bytes);
}

// An entry has hundreds of groups, and calls for each of them would cost a third more instructions.
[[gnu::flatten]] void fields(auto& io, Is<Batch, Commands> auto& body) { io.list(body.groups); }

void fields(auto& io, Is<PassStep> auto& step) {
  std::uint32_t marker = pass_step_marker;
  io.numbers(marker, step.partition, step.generation, step.from, step.to, step.agreed_ms);
  io.flag(step.has_tombstones);
}

void fields(auto&, Is<Noop> auto&) {}

// The body is empty if there is no owner, as older releases know it.
void fields(auto& io, Is<RegisterProducer> auto& registration) { io.last_text(registration.owner); }

void fields(auto& io, Is<InitCluster> auto& init) {
  io.text(init.cluster);
  io.text(init.token);
  io.text(init.address);
  io.numbers(init.priority);
}

void fields(auto& io, Is<AddMember> auto& add) {
  io.numbers(add.id);
  io.text(add.token);
  io.text(add.address);
  io.numbers(add.priority);
  io.flag(add.stays_learner);
}

void fields(auto& io, Is<PromoteMember, RemoveMember> auto& change) { io.numbers(change.id); }

void fields(auto& io, Is<UpdateMember> auto& update) {
  io.numbers(update.id);
  io.text(update.address);
  io.numbers(update.priority);
}

template <typename Io>
void fields(Io& io, Is<ResetCluster> auto& reset) {
  io.text(reset.cluster);
  io.text(reset.former);
  io.numbers(reset.epoch, reset.id);
  io.text(reset.token);
  io.text(reset.address);
  io.numbers(reset.priority);
  io.last_number(reset.level);
  auto count = static_cast<std::uint32_t>(reset.skips.size());
  io.last_number(count);
  constexpr std::size_t skips_max = limits::parts_max + 1;
  io.require(count == 0 || (reset.level != 0 && count <= skips_max));
  if constexpr (Io::reads) reset.skips.resize(std::min<std::size_t>(count, skips_max));
  for (auto& skip : reset.skips) io.numbers(skip);
}

void fields(auto& io, Is<RaiseLevel> auto& raise) { io.numbers(raise.level); }

void fields(auto& io, Is<SetLog> auto& set) {
  io.text(set.name);
  io.numbers(set.parts, set.retain_ms);
  io.last_text(set.configs);
}

void fields(auto& io, Is<RemoveLog> auto& removal) { io.numbers(removal.id); }

template <typename Io>
void fields(Io& io, Is<TrimLog> auto& trim) {
  auto count = static_cast<std::uint32_t>(trim.firsts.size());
  io.numbers(trim.id, count);
  io.require(count <= limits::log_parts_max);
  if constexpr (Io::reads) trim.firsts.resize(std::min<std::size_t>(count, limits::log_parts_max));
  for (auto& first : trim.firsts) io.numbers(first);
  auto ranges = static_cast<std::uint32_t>(trim.empty_ranges.size());
  io.last_number(ranges);
  io.require(ranges == 0 || ranges == count);
  if constexpr (Io::reads) trim.empty_ranges.resize(std::min<std::size_t>(ranges, trim.firsts.size()));
  for (auto& range : trim.empty_ranges) io.numbers(range.first, range.end);
}

void fields(auto& io, Is<txn::SetEpoch> auto& set) {
  io.text(set.id);
  io.numbers(set.current.id, set.current.epoch, set.previous.id, set.previous.epoch, set.timeout_ms);
  io.flag(set.previous_has_committed);
}

template <typename Io>
void fields(Io& io, Is<txn::Add> auto& add) {
  auto count = static_cast<std::uint16_t>(add.partitions.size());
  io.text(add.id);
  io.flag(add.is_version_2);
  io.numbers(add.clock_ms, add.wall_ms, count);
  if constexpr (Io::reads) add.partitions.resize(count);
  for (auto& partition : add.partitions) io.numbers(partition);
}

template <typename Io>
void fields(Io& io, Is<txn::Stage> auto& stage) {
  io.numbers(stage.producer);
  io.long_text(stage.offsets);
  if constexpr (Io::reads) {
    const auto commands = command::read(std::as_bytes(std::span(stage.offsets)), 1);
    io.require(commands && std::holds_alternative<command::SetPlaces>(commands->front()));
  }
}

void fields(auto& io, Is<txn::End> auto& end) {
  io.numbers(end.producer, end.cause);
  io.options(end.raises_epoch, end.has_offsets);
  io.require(end.cause <= txn::EndCause::recovery);
}

void fields(auto& io, Is<txn::Clock> auto& clock) { io.numbers(clock.clock_ms); }

void fields(auto& io, Is<txn::PlacedOperation> auto& placed) {
  constexpr unsigned details_bit = 128;
  auto kind = static_cast<std::uint8_t>(placed.operation.index() |
                                        (txn::has_details(placed.operation) ? details_bit : 0));
  io.numbers(placed.position, kind);
  io.alternative(kind & ~details_bit, placed.operation);
  if ((kind & details_bit) == 0) return;
  if (auto* add = std::get_if<txn::Add>(&placed.operation)) io.text(add->bearer);
  if (auto* stage = std::get_if<txn::Stage>(&placed.operation)) io.flag(stage->is_ordered);
  io.require(txn::has_details(placed.operation));
}

namespace {

bool read_operations(std::span<const std::byte> bytes, Batch& batch) {
  FieldReader in(bytes);
  ByteReader io(in);
  io.list(batch.operations);
  return !io.has_refused() && in.complete() && !batch.step && !batch.operations.empty() &&
         std::ranges::is_sorted(batch.operations, {}, &txn::PlacedOperation::position) &&
         batch.operations.back().position <= batch.groups.size();
}

}  // namespace

std::string write_operations(const std::vector<txn::PlacedOperation>& operations) {
  FieldWriter out;
  ByteWriter(out).list(operations);
  return out.take();
}

std::size_t payload_bytes_of(const EntryContent& content) {
  if (const auto* batch = std::get_if<Batch>(&content)) return bytes_of(batch->groups);
  if (const auto* commands = std::get_if<Commands>(&content)) return bytes_of(commands->groups);
  return 0;
}

void write_entry_body(FieldWriter& out, const EntryContent& content) {
  ByteWriter io(out);
  if (const auto* batch = std::get_if<Batch>(&content); batch != nullptr && batch->step)
    fields(io, *batch->step);
  io.alternative(content.index(), content);
}

std::optional<EntryContent> read_entry_body(std::uint8_t kind, std::span<const std::byte> body) {
  FieldReader in(body);
  ByteReader io(in);
  EntryContent content = Batch();
  if (kind == content.index() && FieldReader(body).take<std::uint32_t>() == pass_step_marker) {
    Batch& batch = std::get<Batch>(content);
    fields(io, batch.step.emplace());
    fields(io, batch);
  } else {
    io.alternative(kind, content);
  }
  const std::size_t payload_bytes = payload_bytes_of(content);
  if (io.has_refused() || in.has_run_over() || in.left() < payload_bytes) return std::nullopt;
  if (in.left() > payload_bytes) {
    auto* batch = std::get_if<Batch>(&content);
    if (batch == nullptr || !read_operations(body.last(in.left() - payload_bytes), *batch))
      return std::nullopt;
  }
  const auto* commands = std::get_if<Commands>(&content);
  if (commands != nullptr && !has_its_commands(*commands, body.last(in.left()))) return std::nullopt;
  return content;
}

}  // namespace bellwether

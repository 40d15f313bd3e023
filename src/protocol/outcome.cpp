#include "protocol/outcome.hpp"

#include "protocol/byte_fields.hpp"

namespace bellwether {

void fields(auto& io, Is<Finding> auto& finding) { io.numbers(finding.operation, finding.number); }

void fields(auto& io, Is<FailedOperation> auto& failure) {
  io.numbers(failure.operation, failure.why, failure.modified, failure.holder.high, failure.holder.low);
  io.require(failure.why <= FailedOperation::Why::other_kind);
}

template <typename Io>
void fields(Io& io, Is<ToldRecord> auto& told) {
  auto& record = io.shared(told.record);
  std::uint8_t has_value = told.has_value;  // not a flag: every byte but 1 means no
  io.numbers(told.operation);
  io.text(record.key);
  io.numbers(has_value);
  if constexpr (Io::reads) told.has_value = has_value == 1;
  if (told.has_value) io.long_text(record.value);
  io.numbers(record.created, record.modified, record.version, record.flags, record.holder.high,
             record.holder.low, record.lock_index, record.lease);
}

void fields(auto& io, Is<Outcome> auto& outcome) {
  io.numbers(outcome.verdict, outcome.revision);
  io.flag(outcome.holds);
  io.list(outcome.findings);
  io.list(outcome.failures);
  io.list(outcome.records);
  io.require(outcome.verdict <= Outcome::Verdict::forgotten);
}

void write_failure(FieldWriter& out, const FailedOperation& failure) {
  ByteWriter io(out);
  fields(io, failure);
}

std::optional<FailedOperation> read_failure(FieldReader& in) {
  ByteReader io(in);
  FailedOperation failure;
  fields(io, failure);
  return io.has_refused() ? std::nullopt : std::optional(failure);
}

void write_findings(FieldWriter& out, const std::vector<Finding>& findings) {
  ByteWriter(out).list(findings);
}

bool read_findings(FieldReader& in, std::vector<Finding>& findings) {
  ByteReader io(in);
  findings.clear();
  io.list(findings);
  return !io.has_refused();
}

std::string write_outcomes(const std::vector<Outcome>& outcomes) {
  FieldWriter out;
  ByteWriter io(out);
  for (const Outcome& outcome : outcomes) fields(io, outcome);
  return out.take();
}

bool begins_with_known_outcome(std::span<const std::byte> bytes) {
  return !bytes.empty() && bytes.front() < static_cast<std::byte>(Outcome::Verdict::forgotten);
}

std::optional<std::vector<Outcome>> read_outcomes(std::span<const std::byte> bytes, std::uint32_t count) {
  FieldReader in(bytes);
  ByteReader io(in);
  std::vector<Outcome> outcomes;
  for (std::uint32_t i = 0; i < count; ++i) {
    fields(io, outcomes.emplace_back());
    if (io.has_refused() || in.has_run_over()) return std::nullopt;
  }
  if (!in.complete()) return std::nullopt;
  return outcomes;
}

}  // namespace bellwether

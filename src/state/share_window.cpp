#include "state/share_window.hpp"

#include <algorithm>
#include <span>

#include "protocol/command.hpp"
#include "protocol/entry_fields.hpp"
#include "protocol/group_configs.hpp"

namespace bellwether::state {
namespace {

constexpr std::uint8_t share_window_version = 1;
constexpr std::size_t window_head_bytes = 1 + 3 * sizeof(std::uint64_t);
// A byte is a record's code times this number, plus the length of the run minus one.
constexpr std::uint32_t run_length_max = 8;
constexpr unsigned done_code = 3 * share_attempts_max;

static_assert(window_head_bytes + share_window_max <= command::offset_metadata_bytes_max);
static_assert((done_code + 1) * run_length_max <= 256);

// An unfinished record has had 0 to 9 attempts, and a failed record 1 to 10.
unsigned code_of_record(ShareRecord record) {
  return static_cast<unsigned>(record.state) * share_attempts_max + record.attempts -
         (record.has_failed() ? 1U : 0U);
}

ShareRecord record_of_code(unsigned code) {
  if (code > done_code) return {};
  ShareRecord record{static_cast<ShareRecord::State>(code / share_attempts_max),
                     static_cast<std::uint8_t>(code % share_attempts_max)};
  if (record.has_failed()) ++record.attempts;
  return record;
}

}  // namespace

std::string ShareWindow::encode() const {
  std::span<const Run> touched = runs;
  if (!touched.empty() && touched.back().record == ShareRecord()) touched = touched.first(touched.size() - 1);
  if (touched.empty() && totals == ShareTotals()) return {};
  FieldWriter out;
  out.put_all(share_window_version, totals.dead_letters, totals.skipped, totals.lost);
  std::string metadata = out.take();
  for (const auto& [record, length] : touched) {
    for (std::uint32_t at = 0; at < length; at += run_length_max)
      metadata += static_cast<char>(code_of_record(record) * run_length_max +
                                    std::min(length - at, run_length_max) - 1);
  }
  return metadata;
}

ShareWindow ShareWindow::decode(std::string_view metadata) {
  ShareWindow window;
  FieldReader in(std::as_bytes(std::span(metadata)));
  if (metadata.size() < window_head_bytes || in.take<std::uint8_t>() != share_window_version) return window;
  window.totals = {in.take<std::uint64_t>(), in.take<std::uint64_t>(), in.take<std::uint64_t>()};
  std::uint32_t size = 0;
  for (const char byte : metadata.substr(window_head_bytes)) {
    const unsigned run = static_cast<unsigned char>(byte);
    const std::uint32_t length = run % run_length_max + 1;
    size += length;
    if (size > share_window_max) break;
    window.append(record_of_code(run / run_length_max), length);
  }
  return window;
}

std::string_view ShareWindow::without_runs(std::string_view metadata) {
  return metadata.substr(0, window_head_bytes);
}

std::uint64_t ShareWindow::lag(Offset start, const OffsetGaps& gaps, Offset first, Offset end) const {
  std::uint64_t count = 0;
  for (const auto& [record, length] : runs) {
    if (record.state != ShareRecord::State::done)
      count += gaps.count(std::max(start, first), std::min(start + length, end));
    start += length;
  }
  return count + gaps.count(std::max(start, first), end);
}

std::uint64_t ShareWindow::awaiting_letters() const {
  std::uint64_t count = 0;
  for (const auto& [record, length] : runs) count += record.has_failed() ? length : 0;
  return count;
}

std::uint64_t ShareWindow::retried() const {
  std::uint64_t count = 0;
  for (const auto& [record, length] : runs)
    count += record.state == ShareRecord::State::unfinished && record.attempts > 0 ? length : 0;
  return count;
}

std::uint64_t ShareWindow::length() const {
  std::uint64_t count = 0;
  for (const Run& run : runs) count += run.length;
  return count;
}

}  // namespace bellwether::state

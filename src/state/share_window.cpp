#include "state/share_window.hpp"

#include <algorithm>
#include <bit>
#include <span>
#include <utility>

#include "protocol/command.hpp"
#include "protocol/entry_fields.hpp"
#include "protocol/group_configs.hpp"

namespace bellwether::state {
namespace {

constexpr std::uint8_t share_window_version = 1;
// This version adds long runs of done records. Releases below sparse_windows_level read it as an empty window.
constexpr std::uint8_t sparse_window_version = 2;
constexpr std::size_t window_head_bytes = 1 + 3 * sizeof(std::uint64_t);
// A byte is a record's code times this number, plus the length of the run minus one.
constexpr std::uint32_t run_length_max = 8;
constexpr unsigned done_code = 3 * share_attempts_max;

// The byte of a long run is this number plus the number of the length's bytes minus one.
constexpr unsigned long_run_mark = (done_code + 1) * run_length_max;
// The last gap that a window passes may add one long run to the greatest weight.
constexpr std::size_t window_weight_max = share_window_max + 1 + sizeof(std::uint64_t);
constexpr std::uint64_t window_length_max = std::uint64_t{1} << 63U;

static_assert(window_head_bytes + window_weight_max <= command::offset_metadata_bytes_max);
static_assert(long_run_mark + sizeof(std::uint64_t) == 256);

unsigned bytes_of_length(std::uint64_t length) {
  return (static_cast<unsigned>(std::bit_width(length)) + 7) / 8;
}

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
  std::uint64_t offsets = 0;
  for (const Run& run : touched) offsets += run.length;
  const bool is_sparse = offsets > share_window_max;
  FieldWriter out;
  out.put_all(is_sparse ? sparse_window_version : share_window_version, totals.dead_letters, totals.skipped,
              totals.lost);
  std::string metadata = out.take();
  for (const auto& [record, length] : touched) {
    if (is_sparse && record.state == ShareRecord::State::done && length > run_length_max) {
      metadata += static_cast<char>(long_run_mark + bytes_of_length(length) - 1);
      for (std::uint64_t rest = length; rest > 0; rest >>= 8U) metadata += static_cast<char>(rest);
      continue;
    }
    for (std::uint64_t at = 0; at < length; at += run_length_max)
      metadata += static_cast<char>(std::uint64_t{code_of_record(record)} * run_length_max +
                                    std::min<std::uint64_t>(length - at, run_length_max) - 1);
  }
  return metadata;
}

ShareWindow ShareWindow::decode(std::string_view metadata) {
  ShareWindow window;
  if (metadata.size() < window_head_bytes) return window;
  FieldReader in(std::as_bytes(std::span(metadata)));
  const auto version = in.take<std::uint8_t>();
  const bool is_sparse = version == sparse_window_version;
  if (!is_sparse && version != share_window_version) return window;
  window.totals = {in.take<std::uint64_t>(), in.take<std::uint64_t>(), in.take<std::uint64_t>()};
  std::uint64_t offsets_left = is_sparse ? window_length_max : share_window_max;
  std::uint64_t open = 0;
  while (in.left() > 0) {
    const unsigned run = in.take<std::uint8_t>();
    ShareRecord record = record_of_code(run / run_length_max);
    std::uint64_t length = run % run_length_max + 1;
    if (is_sparse && run >= long_run_mark) {
      if (in.left() < length) break;
      record = {ShareRecord::State::done};
      const std::uint64_t bytes = std::exchange(length, 0);
      for (std::uint64_t at = 0; at < bytes; ++at)
        length |= std::uint64_t{in.take<std::uint8_t>()} << (8 * at);
    }
    if (record.state != ShareRecord::State::done) open += length;
    if (length == 0 || length > offsets_left || open > share_window_max) break;
    offsets_left -= length;
    window.append(record, length);
  }
  // A client can store any text, and a later write of this window has to fit.
  if (window.weight() > window_weight_max) window.runs.clear();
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

std::uint64_t ShareWindow::open_records() const {
  std::uint64_t count = 0;
  for (const auto& [record, length] : runs) count += record.state == ShareRecord::State::done ? 0 : length;
  return count;
}

std::uint64_t ShareWindow::weight() const {
  std::uint64_t sum = 0;
  for (const auto& [record, length] : runs)
    sum += record.state == ShareRecord::State::done ? weight_of_done_run(length) : length;
  return sum;
}

std::uint32_t ShareWindow::weight_of_done_run(std::uint64_t length) {
  if (length == 0) return 0;
  return length <= run_length_max ? 1 : 1 + bytes_of_length(length);
}

}  // namespace bellwether::state

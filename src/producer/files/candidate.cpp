#include "producer/files/candidate.hpp"

#include <algorithm>
#include <utility>

namespace bellwether::producer::files {
namespace {

// A position that was moved back has no tail, and an empty fingerprint would fit every file.
bool has_fingerprint(const Content& content) { return content.place == 0 || content.tail.bytes > 0; }

}  // namespace

Result<Candidate> Candidate::of(std::unique_ptr<OpenFile> file, const FileInfo& info) {
  Candidate candidate(std::move(file), info);
  const Result<std::uint64_t> end = end_of_data(candidate.file(), 0, info.size);
  if (!end) return std::unexpected(end.error());
  Result<std::string> beginning = beginning_of(candidate.file(), *end);
  if (!beginning) return std::unexpected(beginning.error());
  const Result<Fingerprint> tail = tail_at(candidate.file(), *end);
  if (!tail) return std::unexpected(tail.error());
  if (beginning->size() < std::min<std::uint64_t>(*end, head_bytes_max) ||
      tail->bytes < std::min<std::uint64_t>(*end, tail_bytes_max))
    return failure(std::errc::illegal_byte_sequence, "it was truncated");
  candidate.end_ = *tail;
  candidate.data_bytes_ = *end;
  candidate.beginning_ = std::move(*beginning);
  return candidate;
}

bool Candidate::agrees_with(const std::string& beginning) const {
  return beginning_.starts_with(beginning) || beginning.starts_with(beginning_);
}

bool Candidate::resembles(const FileRecord& record) const {
  const Content seen = record.seen();
  return seen.head.bytes > 0 && (has_head(beginning_, seen.head) || (end_.bytes > 0 && end_ == seen.tail));
}

bool Candidate::begins_like(const Followed& known) const {
  const Fingerprint& head = known.record.content.head;
  return !beginning_.empty() &&
         (agrees_with(known.beginning) || (head.bytes > 0 && has_head(beginning_, head)));
}

Result<Overlap> Candidate::compare_with_lost(const FileRecord& record, const std::string& beginning,
                                             bool was_contained) const {
  const Content& content = record.content;
  Overlap overlap;
  if (content.head.bytes == 0 || beginning_.empty()) return overlap;
  // The fingerprint of the head can cover more bytes than this file has.
  const bool begins_alike =
      has_head(beginning_, content.head) || (beginning_.size() < content.head.bytes &&
                                             (beginning.empty() ? was_contained : agrees_with(beginning)));
  if (!begins_alike) return overlap;
  const Content seen = record.seen();
  const Result<bool> has_position =
      info_.size >= content.place && has_fingerprint(seen) ? has_tail(*file_, content) : false;
  if (!has_position) return std::unexpected(has_position.error());
  if (!*has_position) {
    const bool is_shorter = data_bytes_ < content.place;
    overlap.relation = is_shorter ? Relation::prefix : Relation::header;
    overlap.is_contained = is_shorter && (was_contained || data_bytes_ <= beginning.size());
    return overlap;
  }
  overlap.shared_bytes = content.place;
  overlap.is_contained = data_bytes_ <= content.place && content.tail.bytes > 0;
  overlap.relation = Relation::prefix;
  if (info_.size < seen.place) return overlap;
  return has_tail(*file_, seen).transform([&](bool has_seen) {
    const Relation whole = data_bytes_ == seen.place ? Relation::same : Relation::longer;
    overlap.relation = has_seen ? whole : Relation::header;
    return overlap;
  });
}

Result<Overlap> Candidate::compare_with_open(const Followed& known, const OpenFile& original) const {
  const Content& content = known.record.content;
  const Result<bool> is_contained = fits(original, whole());
  if (!is_contained) return std::unexpected(is_contained.error());
  if (*is_contained) return Overlap{.relation = Relation::prefix, .is_contained = true};
  const Result<bool> is_unchanged = fits(original, known.examined);
  if (!is_unchanged) return std::unexpected(is_unchanged.error());
  if (!*is_unchanged) return failure(std::errc::illegal_byte_sequence, "it was rewritten");
  Overlap overlap;
  if (content.head.bytes == 0 || !has_head(beginning_, content.head)) return overlap;
  overlap.relation = Relation::header;
  // A truncation goes unnoticed if the log had only its header, and the logger writes that again. The copy then
  // has what the previous look has seen, but not what this one has.
  for (const Content& part : {known.examined, known.record.seen()}) {
    const Result<bool> has_part = has_fingerprint(part) ? fits(*file_, part) : false;
    if (!has_part) return std::unexpected(has_part.error());
    if (!*has_part) continue;
    overlap.shared_bytes = part.place;
    overlap.relation = data_bytes_ == known.record.seen().place ? Relation::same : Relation::longer;
    break;
  }
  return overlap;
}

}  // namespace bellwether::producer::files

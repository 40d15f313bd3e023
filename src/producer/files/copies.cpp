#include "producer/files/copies.hpp"

#include <algorithm>

namespace bellwether::producer::files {
namespace {

bool begins_with(FileSystem& files, const std::string& path, const Content& content) {
  const auto file = files.open(path);
  return file && fits(**file, content).value_or(false);
}

// A file from the first start may be a daily log, and the next day's can have the same few lines.
bool proves_no_copy(const FileRecord& record) {
  return !record.origin.empty() && record.content.head.bytes < head_bytes_max;
}

// A file that is compared with many records. Its first bytes rule out most of them without a read.
class Candidate {
 public:
  Candidate(const OpenFile& file, std::uint64_t end)
      : file_(file), end_(end), beginning_(beginning_of(file, end)) {}

  bool has_head(const Fingerprint& head) const {
    return head.bytes > 0 && head.bytes <= beginning_.size() &&
           fingerprint_of(std::as_bytes(std::span(beginning_).first(head.bytes))) == head;
  }

  // Two logs can share a header, so a longer file continues a known one only if that fills the head's fingerprint.
  void compare(const FileRecord& record, bool can_be_read, Likeness& likeness) const {
    const Content& content = record.content;
    if (likeness.kind == Likeness::Kind::copy || !has_head(content.head)) return;
    if (end_ < content.place) {
      if (!can_be_read) likeness.kind = Likeness::Kind::unsure;
      return;
    }
    if (!fits(file_, content).value_or(false)) return;
    if (end_ == content.place) {
      likeness = {Likeness::Kind::copy, end_};
    } else if (content.place >= head_bytes_max && !record.is_ignored) {
      likeness.known_bytes = std::max(likeness.known_bytes, content.place);
    }
  }

 private:
  const OpenFile& file_;
  std::uint64_t end_;
  std::string beginning_;
};

}  // namespace

std::string beginning_of(const OpenFile& file, std::uint64_t end) {
  std::string text(std::min<std::uint64_t>(end, head_bytes_max), '\0');
  const Result<std::size_t> read = file.read(0, std::as_writable_bytes(std::span(text)));
  text.resize(read.value_or(0));
  return text;
}

bool is_beginning_of_log(FileSystem& files, const Seen& seen, const Log& log) {
  if (!log.listing.current || seen.info.size > log.listing.current->info.size) return false;
  const auto file = files.open(seen.path);
  if (!file) return false;
  const std::uint64_t end = end_of_data(**file, 0, seen.info.size).value_or(seen.info.size);
  const Result<Content> content = content_up_to(**file, end);
  return content && begins_with(files, log.listing.current->path, *content);
}

// Lines that are written between the copy and the truncation are in no file afterwards. The producer may have read them,
// so the copy can end before its position.
bool is_copy_of(FileSystem& files, const Followed& displaced, const Seen& seen, const Log& log) {
  const Content& content = displaced.record.content;
  if (content.head.bytes == 0 || seen.info.size == 0) return false;
  const bool was_noted = std::ranges::any_of(log.files, [&](const auto& each) {
    return each->record.copy_of == displaced.record.key && each->record.id == seen.info.id;
  });
  const Result<std::unique_ptr<OpenFile>> file = files.open(seen.path);
  if (!file) return was_noted;
  const std::uint64_t end = end_of_data(**file, 0, seen.info.size).value_or(seen.info.size);
  if (end == 0) return false;
  const std::string beginning = beginning_of(**file, end);
  const bool is_alike =
      was_noted || (!displaced.beginning.empty() && (beginning.starts_with(displaced.beginning) ||
                                                     displaced.beginning.starts_with(beginning)));
  if (end < content.place && is_alike) return true;
  if (seen.info.size < content.place) return false;
  const Content up_to_place{content.place, is_alike ? Fingerprint() : content.head, content.tail};
  return fits(**file, up_to_place).value_or(false);
}

Result<Likeness> compare_with_log(FileSystem& files, const Seen& seen, const std::string& path,
                                  const Log& log, const FormerFiles& former) {
  const auto file = files.open(seen.path);
  if (!file) return tl::unexpected(file.error());
  const Result<std::uint64_t> end = end_of_data(**file, 0, seen.info.size);
  if (!end) return tl::unexpected(end.error());
  if (*end == 0) return Likeness{Likeness::Kind::unsure};
  const Result<Content> whole = content_up_to(**file, *end);
  if (!whole) return tl::unexpected(whole.error());
  const Candidate candidate(**file, *end);
  Likeness likeness;
  for (const auto& each : log.files) {
    const FileRecord& record = each->record;
    if (each->is_gone || record.is_ignored || proves_no_copy(record)) continue;
    const bool may_begin_alike = *end < record.content.head.bytes || candidate.has_head(record.content.head);
    const bool is_beginning = may_begin_alike && (each->file ? fits(*each->file, *whole).value_or(false)
                                                             : begins_with(files, record.path, *whole));
    if (is_beginning) return Likeness{Likeness::Kind::copy, *end};
    candidate.compare(record, !each->missing_since, likeness);
  }
  for (const FileRecord& record : former.records()) {
    if (record.log == path && !proves_no_copy(record)) candidate.compare(record, false, likeness);
  }
  return likeness;
}

}  // namespace bellwether::producer::files

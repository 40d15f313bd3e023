#include "producer/files/examiner.hpp"

#include <algorithm>
#include <utility>

namespace bellwether::producer::files {

bool Examiner::examine(Followed& each) {
  const Result<bool> has_changed = read_changes(each);
  if (has_changed.value_or(false)) each.changed_in = look_.number;
  if (has_changed) return *has_changed;
  reports_.on_problem(each.record.path, "cannot be read: " + has_changed.error().what);
  each.is_stale = false;
  return false;
}

Result<bool> Examiner::read_changes(Followed& each) {
  const OpenFile& file = *each.file;
  const Result<FileInfo> info = file.info();
  if (!info) return std::unexpected(info.error());
  const bool seems_unchanged = *info == each.info && !each.is_stale;
  if (seems_unchanged && !each.has_trailing_zeros()) return false;
  FileRecord& record = each.record;
  const Content& content = record.content;
  // Data after a gap must be found before the producer stops, and before it closes a rotated file.
  const bool is_last_chance = look_.is_last || (each.is_complete(look_.now) && !each.has_more());
  DataEnd end = each.data_end;
  const Result<void> found = is_last_chance || each.is_stale
                                 ? end.search(file, *info, content.place, look_.now)
                                 : end.update(file, *info, content.place, look_.now);
  if (!found) return std::unexpected(found.error());
  if (seems_unchanged && end.offset() == each.data_end.offset()) {
    each.data_end = end;
    return false;
  }
  // The end is read before the beginning, so that a truncation between the two shows in the next read.
  const std::uint64_t written = std::min(info->size, end.offset());
  const Result<Fingerprint> tail = tail_at(file, written);
  if (!tail) return std::unexpected(tail.error());
  // The head of an earlier release may include trailing zeros.
  Result<std::string> beginning = beginning_of(file, std::max<std::uint64_t>(written, content.head.bytes));
  if (!beginning) return std::unexpected(beginning.error());
  const Result<bool> has_position = has_tail(file, content);
  if (!has_position) return std::unexpected(has_position.error());
  each.is_displaced = info->size < content.place || !has_head(*beginning, content.head) || !*has_position;
  // Nothing else would show that a file's first lines were truncated between the reads above.
  const Result<bool> is_whole = content.head.bytes == 0 ? has_tail(file, {written, {}, *tail}) : true;
  if (!is_whole) return std::unexpected(is_whole.error());
  const Result<bool> has_seen = record.size > content.place ? has_tail(file, record.seen()) : true;
  if (!has_seen) return std::unexpected(has_seen.error());
  each.keeps_position = !each.is_displaced && !*has_seen;
  each.is_displaced = each.is_displaced || each.keeps_position;
  const std::size_t head_bytes = std::min<std::uint64_t>(written, head_bytes_max);
  each.is_stale = !each.is_displaced && (!*is_whole || beginning->size() < head_bytes ||
                                         tail->bytes < std::min<std::uint64_t>(written, tail_bytes_max));
  if (each.is_displaced || each.is_stale) return true;
  each.info = *info;
  each.examined_ns = info->modified_ns;
  // The time of a new log is compared with those of its copies, so it must not be older than what was read.
  if (content.head.bytes == 0) each.info.modified_ns = file.info().value_or(*info).modified_ns;
  each.unchanged_since = look_.now;
  each.data_end = end;
  each.beginning = beginning->substr(0, head_bytes);
  each.examined = {written, fingerprint_of(each.beginning), *tail};
  note_birth(each);
  return true;
}

// The size tells the next start what is lost if a rotated file has gone by then.
void Examiner::note_examined(Followed& each, bool log_has_writer) {
  FileRecord& record = each.record;
  const Content& examined = each.examined;
  if (examined.head.bytes == 0 || (each.changed_in != look_.number && examined.place == record.size)) return;
  const bool has_grown = examined.place > record.size;
  // A file that was just rotated also grows, but only until its logger has opened the new one.
  if (has_grown && record.size > 0 && is_at_own_path(record))
    record.is_live = record.is_live || log_has_writer || !record.origin.empty();
  if (has_grown) table_.note_change(record);
  table_.touch(record.log);
  record.content.head = examined.head;
  record.size = examined.place;
  record.modified_ns = each.examined_ns;
  // A logger may still fill a gap in a preallocated file.
  record.end = each.has_trailing_zeros() ? Fingerprint() : examined.tail;
}

void Examiner::note_birth(Followed& each) {
  table_.update(each.record, &FileRecord::born_ns, each.info.born_ns);
}

}  // namespace bellwether::producer::files

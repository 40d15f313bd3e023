#include "producer/files/recovery.hpp"

#include <algorithm>
#include <list>
#include <set>
#include <utility>

#include "producer/files/rotated_names.hpp"

namespace bellwether::producer::files {
namespace {

// A file that is compressed long after its rotation may get the time of that moment. Its date still puts it
// before the later rotations.
std::int64_t time_among_rotations(const Log& log, const StoredFile& file) {
  const std::string name = name_of(file.plain_path());
  std::int64_t time_ns = file.modified_ns();
  if (!is_dated(name, name_of(log.path)) || !begins_with_year(name, name_of(log.path))) return time_ns;
  for (const Seen& seen : log.listing.rotated) {
    const std::string other = name_of(seen.path);
    if (differ_in_digits(name, other) && is_lower(name, other))
      time_ns = std::min(time_ns, seen.info.modified_ns - 1);
  }
  return time_ns;
}

}  // namespace

// ---- when to search

void Recovery::note_gap(Log& log, bool has_arrivals) const {
  const auto note = [&](std::int64_t since_ns) {
    log.missed_since_ns = std::min(log.missed_since_ns.value_or(since_ns), since_ns);
  };
  bool has_current = false;
  std::int64_t newest_ns = 0;
  // A file that may be a log of its own says nothing about this one.
  const auto note_newest = [&](const FileRecord& record) {
    if (record.own_path.empty() || follows_its_log(record))
      newest_ns = std::max(newest_ns, known_until_ns(record));
  };
  for (const auto& each : log.files) {
    const FileRecord& record = each->record;
    if (record.is_ignored) continue;
    note_newest(record);
    if (each->is_gone || !each->is_current) continue;
    has_current = has_current || each->is_last();
    // An empty log that has changed may have been filled, copied and truncated.
    const bool hides_rotation =
        record.content.head.bytes == 0 && each->info.modified_ns != record.modified_ns;
    if (each->is_lost() || hides_rotation) note(known_until_ns(record));
  }
  // The log had no file at the previous look, so others may have come and gone before the ones that have arrived.
  const bool has_returned =
      has_arrivals || (log.listing.current && !table_.is_claimed(log.listing.current->info.id));
  if (has_current || (!has_returned && look_.number > 1)) return;
  for (const FileRecord* former : table_.former().of_log(log.path)) {
    if (!former->is_ignored) note_newest(*former);
  }
  if (newest_ns != 0) note(newest_ns);
}

// A new file of the log keeps the time of the gap until a search has followed its examination, so that a rotation
// just before it was opened is found too.
void Recovery::close_gap(Log& log) {
  const std::optional<std::int64_t> since_ns = std::exchange(log.missed_since_ns, std::nullopt);
  for (const auto& each : log.files) {
    const bool is_first = std::exchange(each->lacks_times, false) || !log.was_looked_at;
    if (is_first && each->is_current) table_.update(each->record, &FileRecord::followed_ns, look_.now_ns);
  }
  if (!since_ns) return;
  for (const auto& each : log.files) {
    FileRecord& record = each->record;
    if (each->is_gone || !each->is_current || record.content.head.bytes > 0 || each->info.modified_ns == 0)
      continue;
    const bool keeps_gap = each->is_stale && *since_ns != 0;
    table_.update(record, &FileRecord::modified_ns, keeps_gap ? *since_ns : each->info.modified_ns);
  }
}

// A missing file is searched for at once, and again before it is given up, because its copy may have been unfinished.
bool Recovery::is_due(const Followed& each) const {
  if (each.is_gone || each.record.is_ignored || (!each.is_displaced && !each.is_missing)) return false;
  // A rotation that was shipped and closed is compressed sooner or later, and is not worth decompressing.
  // Only the time before a file went missing shows that its logger has stopped.
  const bool was_finished = each.info.id != FileId() &&
                            each.is_complete(each.missing_since.value_or(look_.now)) &&
                            each.written() <= each.record.content.place && !table_.is_awaited(each.record);
  return !was_finished && (each.is_displaced || !each.missing_since || each.is_overdue(look_));
}

void Recovery::recover(const std::vector<Log*>& logs) {
  StoredNames names(files_);
  std::list<RotationSearch> searches;
  for (Log* log : logs) {
    if (!log->is_settled) continue;
    if (log->missed_since_ns ||
        std::ranges::any_of(log->files, [&](const auto& each) { return is_due(*each); }))
      searches.emplace_back(files_, table_, patterns_, *log).run(names.of_log(log->resolved));
  }
  names.forget();
  // The archive app.1.log.gz may be found for both app.log and app.1.log. A match by content goes first.
  std::set<FileId> continued;
  for (const RotationSearch& search : searches) {
    for (const RotationSearch::Find& find : search.finds()) {
      if (find.lost != nullptr) continued.insert(find.file->info().id);
    }
  }
  for (RotationSearch& search : searches) {
    Log& log = search.log();
    search.drop_later_rotations(continued);
    log.is_settled = search.is_current(names.of_log(log.resolved)) && carry_out(search);
  }
}

// ---- what was found

// Returns false if a file has gone since the search.
bool Recovery::carry_out(const RotationSearch& search) {
  Log& log = search.log();
  std::vector<Followed*> grown;
  for (const RotationSearch::Find& find : search.finds()) {
    if (find.had_only_header) grown.push_back(find.lost);
    const Result<void> done = find.lost != nullptr ? continue_in(*find.lost, *find.file) : add(log, find);
    if (done) continue;
    if (is_missing(done.error())) return false;
    reports_.say(find.file->path() + " cannot be read: " + done.error().what + "; its lines are lost");
    table_.note_loss();
  }
  // Such a record takes its place by the time of its file. Counted files keep the order of their numbers.
  if (std::ranges::none_of(log.files, [](const auto& each) { return follows_its_log(each->record); })) {
    std::ranges::sort(grown, {}, [](const Followed* each) { return each->info.modified_ns; });
    for (Followed* each : grown) table_.move_by_age(*each, FileTable::Passing::all);
  }
  for (const auto& [path, error] : search.unreadable()) {
    if (std::ranges::contains(log.unreadable_rotations, path)) continue;
    log.unreadable_rotations.push_back(path);
    reports_.say(path + " may have lines of " + log.path +
                 " that are not shipped, but cannot be read: " + error.what);
    table_.note_loss();
  }
  if (search.unreadable().empty()) log.unreadable_rotations.clear();
  return true;
}

Result<void> Recovery::continue_in(Followed& lost, StoredFile& stored) {
  FileRecord& record = lost.record;
  const std::uint64_t end = stored.whole().place;
  Result<std::unique_ptr<OpenFile>> file = stored.open();
  if (!file) return std::unexpected(file.error());
  const std::uint64_t size = std::max(record.size, lost.examined.place);
  const std::uint64_t kept = std::max(end, record.content.place);
  if (size > kept) {
    reports_.say(record.path + " had " + std::to_string(size - kept) + " bytes after byte " +
                 std::to_string(kept) + " that are not shipped, and its successor " + stored.path() +
                 " lacks them: those are lost");
    table_.note_loss();
  }
  reports_.debug(stored.path() + " continues " + record.path + " (recovered)");
  if (end < record.content.place) record.content = stored.whole();
  const std::int64_t time_ns = time_among_rotations(table_.logs().at(record.log), stored);
  table_.unclaim(lost);
  table_.close(lost);
  adopt(lost, stored, std::move(*file), time_ns);
  return {};
}

Result<void> Recovery::add(Log& log, const RotationSearch::Find& find) {
  const StoredFile& stored = *find.file;
  Result<std::unique_ptr<OpenFile>> file = stored.open();
  if (!file) return std::unexpected(file.error());
  reports_.debug(stored.path() + " is shipped as a later rotation of " + log.path + " (recovered)");
  FileInfo info = stored.info();
  info.modified_ns = time_among_rotations(log, stored);
  Followed& added = table_.add_record(log, stored.path(), info, find.content);
  table_.unclaim(added);
  added.record.is_inside_line = find.is_inside_line;
  // A file such as app.1.log may be a log with rotations of its own.
  const std::vector<std::string> names = names_before_rotation(name_of(stored.plain_path()));
  for (const auto& each : log.files) {
    if (!each->record.is_live || !std::ranges::contains(names, name_of(each->record.own_path))) continue;
    added.record.origin = each->record.origin;
    added.record.own_path = each->record.own_path;
  }
  adopt(added, stored, std::move(*file), info.modified_ns);
  return {};
}

void Recovery::adopt(Followed& each, const StoredFile& stored, std::unique_ptr<OpenFile> file,
                     std::int64_t time_ns) {
  FileRecord& record = each.record;
  const Content& whole = stored.whole();
  each.gzip = stored.gzip();
  // No inode has the content of a gzip file, so the next start searches for it again.
  record.id = each.gzip ? FileId() : stored.info().id;
  record.born_ns = each.gzip ? 0 : stored.info().born_ns;
  record.path = stored.plain_path();
  record.target.clear();
  record.content.head = whole.head;
  record.size = whole.place;
  record.end = whole.tail;
  record.modified_ns = stored.modified_ns();
  table_.note_change(record);
  table_.take_descriptor(each, std::move(file));
  each.is_listed = each.is_current = each.is_missing = each.is_displaced = each.keeps_position =
      each.is_stale = false;
  each.info = stored.info();
  each.info.modified_ns = time_ns;
  each.info.size = whole.place;
  each.data_end = DataEnd(whole.place);
  each.beginning = stored.beginning().substr(0, whole.head.bytes);
  each.examined = whole;
  each.examined_ns = record.modified_ns;
  // A logger may still write to a file that was only moved.
  each.unchanged_since = each.gzip ? look_.now - complete_after : look_.now;
  if (!each.gzip) table_.claim(each);
  table_.spare_descriptor(each);
}

}  // namespace bellwether::producer::files

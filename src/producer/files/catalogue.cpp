#include "producer/files/catalogue.hpp"

#include <algorithm>
#include <utility>

#include "producer/files/rotated_names.hpp"

namespace bellwether::producer::files {
namespace {

constexpr std::chrono::seconds skipped_listed_every{1};
// Files that never hold still must not keep a look from ending.
constexpr int examinations_max = 10;
constexpr int rounds_max = 4;

}  // namespace

Catalogue::Catalogue(FileSystem& files, Options options, const State& known, Say say)
    : files_(files),
      options_(std::move(options)),
      reports_(std::move(say), options_.debug),
      archives_(options_.patterns, known.archives),
      lister_(files, options_.patterns, known.patterns, reports_, archives_),
      table_(files, {options_.open_files_max, options_.former_files_max}, reports_, archives_),
      examiner_(table_, reports_, look_),
      finder_(files, table_, lister_, archives_, look_),
      recovery_(files, table_, reports_, options_.patterns, look_),
      arrivals_(files, table_, lister_, examiner_, finder_, recovery_, reports_, look_, options_.from_end) {
  for (const FileRecord& record : known.former) table_.add_former(record);
  for (const FileRecord& record : known.files) {
    // A missing file is in both lists while one of its batches is in flight.
    table_.former().erase(record.key);
    table_.reserve_key(record.key);
    if (!is_named_by(options_.patterns, record.log)) {
      asleep_.push_back(record);
      continue;
    }
    auto each = std::make_unique<Followed>();
    each->record = record;
    each->is_current = is_current_by_name(record);
    each->lacks_times = record.modified_ns == 0;
    table_.claim(*each);
    Log& log = table_.log_at(record.log);
    log.was_looked_at = true;
    log.files.push_back(std::move(each));
    table_.touch(log.path);
  }
}

// ---- a look at the names

void Catalogue::look(TimePoint now, std::set<std::uint32_t> awaited) {
  look_.now = now;
  look_.now_ns = files_.now_ns();
  look_.number += 1;
  table_.begin_look(std::move(awaited));
  archives_.begin_look();
  has_files_.clear();
  for (const std::string& path : lister_.find_new_logs(table_.logs())) {
    Log& log = lister_.add_log(table_.logs(), path);
    // A log that returns is no new one, so the rotations beside it may be missed ones.
    log.was_looked_at = log.was_looked_at || !table_.former().of_log(path).empty();
  }
  std::vector<Log*> unsettled = all_logs();
  for (int round = 0; round < rounds_max && !unsettled.empty(); ++round)
    unsettled = arrivals_.settle(examine_until_steady(std::move(unsettled)));
  std::set<std::string> undecided;
  for (auto& [path, log] : table_.logs()) {
    for (const auto& [id, file] : log.undecided)
      undecided.insert(file.path == path ? log.resolved : file.path);
    if (!log.is_settled) continue;
    for (const auto& each : log.files) tidy_up(*each);
  }
  archives_.end_look(undecided);
  if (archives_.has_changes()) table_.note_change();
  if (lister_.learn_patterns()) table_.note_change();
  if (reports_.forget_vanished(table_.logs())) table_.note_loss();
  reports_.say_skipped(arrivals_.take_doubtful());
  if (look_.is_last || look_.now >= next_report_) report_skipped(look_.is_last);
}

std::vector<Log*> Catalogue::all_logs() {
  std::vector<Log*> logs;
  for (auto& [path, log] : table_.logs()) logs.push_back(&log);
  return logs;
}

void Catalogue::index_listings() {
  seen_.clear();
  for (auto& [path, log] : table_.logs()) {
    // A link may have moved on while its volume was missing.
    if (log.resolved != path && log.listing.current && !table_.is_claimed(log.listing.current->info.id)) {
      for (const FileRecord* record : table_.former().of_log(path)) {
        if (may_return(*record)) lister_.list_former_target(*record, log, log.listing);
      }
    }
    if (log.listing.current) seen_.emplace(log.listing.current->info.id, &*log.listing.current);
    for (const Seen& seen : log.listing.rotated) seen_.emplace(seen.info.id, &seen);
  }
}

// Takes steps 1 and 2 of a look, and returns the logs that it has examined.
std::vector<Log*> Catalogue::examine_until_steady(std::vector<Log*> logs) {
  lister_.list(logs);
  std::vector<Log*> due = logs;
  for (int examinations = 1; !due.empty(); ++examinations) {
    for (index_listings(); resume_former_files(); index_listings()) lister_.list(due = logs = all_logs());
    std::erase_if(due, [&](Log* log) {
      // The newest file goes first. Its lines were then written before the size of an older file is asked for, so
      // that the older file's lines are shipped before them.
      bool has_changed = false;
      for (auto each = log->files.rbegin(); each != log->files.rend(); ++each)
        has_changed = locate(*log, **each, has_changed) || has_changed;
      return !has_changed;
    });
    if (examinations == examinations_max) break;
    due = lister_.list_again(due);
  }
  for (Log* log : logs) {
    for (const auto& each : log->files) {
      if (!each->is_gone && !each->is_displaced && each->is_listed) table_.claim(*each);
    }
  }
  return logs;
}

// ---- files that return

bool Catalogue::resume_former_files() {
  bool has_resumed = false;
  for (const auto& [id, seen] : seen_) {
    if (!table_.is_claimed(id) && resume(*seen)) has_resumed = true;
  }
  return has_resumed;
}

bool Catalogue::resume(const Seen& seen) {
  for (const FileRecord* former : table_.former().with_inode(seen.info.id.inode)) {
    if (former->is_ignored && table_.logs().contains(seen.path)) continue;
    if (!is_same_file(*former, seen) || !is_named_by(options_.patterns, former->log)) continue;
    auto each = std::make_unique<Followed>();
    each->record = *former;
    each->record.id = seen.info.id;
    each->is_current = is_current_by_name(*former);
    each->info.modified_ns = seen.info.modified_ns;
    table_.former().erase(each->record.key);
    Log& log = table_.log_at(each->record.log);
    log.was_looked_at = true;
    table_.erase_files(log, [&](const Followed& gone) { return gone.record.key == each->record.key; });
    table_.claim(*each);
    table_.note_change(each->record);
    table_.insert_by_age(log, std::move(each));
    return true;
  }
  return false;
}

// ---- files that are known

// Returns true if the file has changed, or cannot be found where it was listed.
bool Catalogue::locate(Log& log, Followed& each, bool follows_change) {
  if (each.is_gone || each.is_displaced) return false;
  if (each.gzip) return locate_gzip(each), false;
  const Seen* seen = find_listed(log, each);
  each.is_listed = seen != nullptr;
  each.is_missing = false;
  if (each.is_gone || each.record.is_ignored) {
    if (seen != nullptr) locate_ignored(log, each, *seen);
    return false;
  }
  const bool is_where_it_was = seen != nullptr && seen->path == each.record.path;
  // A write into a mapped file need not change what the listing shows.
  const bool needs_descriptor =
      each.written() != each.record.content.place || (each.is_current && each.has_trailing_zeros());
  const bool seems_unchanged = is_where_it_was && seen->info == each.info && !each.is_stale;
  if (seems_unchanged && (each.file ? !follows_change && !each.has_trailing_zeros() : !needs_descriptor))
    return false;
  if (!each.file) table_.open(each, seen != nullptr ? seen->path : each.record.path);
  if (!each.file && seen == nullptr) {
    table_.unclaim(each);
    each.is_missing = true;
    each.is_stale = false;
    return false;
  }
  const bool has_changed = each.file ? examiner_.examine(each) : each.is_stale;
  table_.spare_descriptor(each);
  if (each.is_displaced) {
    table_.unclaim(each);
  } else if (seen != nullptr && !is_where_it_was && !each.is_stale) {
    table_.update(each.record, &FileRecord::path, seen->path);
  }
  return has_changed;
}

// A gzip file does not change, but a closed one may have got the next number.
void Catalogue::locate_gzip(Followed& each) {
  if (!each.file) table_.open(each, each.record.path);
  each.is_stale = false;
  each.is_missing = !each.file;
  if (each.is_missing) each.gzip.reset();
  table_.spare_descriptor(each);
}

const Seen* Catalogue::find_listed(const Log& log, Followed& each) {
  FileRecord& record = each.record;
  if (const auto found = seen_.find(record.id); found != seen_.end()) {
    const Seen& seen = *found->second;
    // No other file can get the inode number of one that is open.
    const Inode inode = each.file ? Inode::same : compare_inodes(record, seen.info);
    if (inode == Inode::other) return nullptr;
    // Nothing recognizes an empty file that has no birth time. Under another name it is judged like a new one.
    if (inode == Inode::same || record.content.head.bytes > 0 ||
        (seen.path == record.path && is_current_by_name(record)))
      return &seen;
    table_.drop(each);
    return nullptr;
  }
  // The device may have another number after a restart of the machine.
  const auto is_it = [&](const Seen& seen) {
    const bool is_in_place = seen.path == record.path && compare_inodes(record, seen.info) != Inode::other;
    return !table_.is_claimed(seen.info.id) && (is_in_place || is_same_file(record, seen));
  };
  const auto rotated = std::ranges::find_if(log.listing.rotated, is_it);
  const Seen* seen = rotated != log.listing.rotated.end() ? &*rotated : nullptr;
  if (log.listing.current && is_it(*log.listing.current)) seen = &*log.listing.current;
  if (seen == nullptr) return nullptr;
  table_.unclaim(each);
  table_.close(each);
  record.id = seen->info.id;
  table_.note_change(record);
  return seen;
}

bool Catalogue::is_same_file(const FileRecord& record, const Seen& seen) {
  const Inode inode = compare_inodes(record, seen.info);
  if (inode != Inode::same_if_content_fits) return inode == Inode::same;
  if (record.content.head.bytes == 0) return seen.path == record.path;
  const auto file = files_.open(seen.path);
  return file && fits(**file, record.content).value_or(false);
}

// A file that grows beside its archive is being decompressed, unless the archive has other lines.
bool Catalogue::may_grow_as_log(const Log& log, const FileRecord& record, const Seen& seen) {
  if (record.is_live || !record.own_path.empty() || !lister_.path_as_other_log(log, seen).empty())
    return true;
  if (lister_.matching_path(log.path, seen).empty()) return false;
  if (archives_.find(seen.path) == Facts::Archive::none) return true;
  const auto archived =
      files_.open(seen.path + ".gz").and_then([](const auto& file) { return beginning_of_gzip(*file); });
  return archived && !has_head(archived->text, record.content.head);
}

// The position of an ignored file is its size. It stays behind only if the file may be a log of its own, so that
// the file is judged again when it has grown.
void Catalogue::locate_ignored(const Log& log, Followed& each, const Seen& seen) {
  FileRecord& record = each.record;
  if (seen.path == record.log) return table_.retire(each, FileTable::Fate::deleted);
  const auto may_be_log = [&] { return may_grow_as_log(log, record, seen); };
  const bool may_be_mapped = record.content.place < seen.info.size;
  if (seen.info != each.info || (may_be_mapped && may_be_log())) {
    const auto file = open_same(files_, seen.path, record, &each.info);
    if (!file) return;
    if (!fits(**file, record.content).value_or(true)) return table_.retire(each, FileTable::Fate::deleted);
    examiner_.note_birth(each);
    // Earlier releases did not note the size of each ignored file.
    const bool lacks_size = record.content.place == 0 && record.content.head.bytes > 0;
    if (each.data_end.update(**file, each.info, record.content.place, look_.now) &&
        each.has_outgrown_verdict()) {
      if (lacks_size || !may_be_log())
        record.content = content_up_to(**file, each.written()).value_or(record.content);
      lacks_size ? table_.note_change(record) : table_.touch(record.log);
    }
  }
  table_.update(record, &FileRecord::path, seen.path);
}

// ---- files that are done

void Catalogue::tidy_up(Followed& each) {
  if (each.is_gone || each.record.is_ignored) return;
  const bool is_seen = each.is_listed;
  const bool is_done = !each.has_more() && each.is_complete(look_.now);
  if (each.file) {
    if (!is_seen && !each.has_more()) note_deletion(each);
    // When descriptors are short, a log without news leaves its descriptor to a busy one.
    const bool is_idle = is_seen && each.written() == each.record.content.place &&
                         look_.now - each.unchanged_since >= complete_after;
    const bool makes_way = is_idle && table_.lacks_descriptors();
    if (!is_done && !makes_way) return;
    if (!is_seen && table_.is_awaited(each.record)) return;
    if (!is_seen)
      table_.retire(each, each.file->is_deleted() ? FileTable::Fate::deleted : FileTable::Fate::missing);
    table_.close(each);
  } else if (is_seen) {
    each.missing_since.reset();
  } else if (!each.is_missing) {
    // Recovery has found the file, which is closed for want of descriptors.
    if (is_done && !table_.is_awaited(each.record)) table_.retire(each, FileTable::Fate::missing);
  } else {
    if (!each.missing_since) each.missing_since = look_.now;
    if (!each.is_overdue(look_)) return;
    table_.retire(each, FileTable::Fate::missing);
    // A mount point is empty or absent without its volume.
    const auto [folder, is_new] = has_files_.try_emplace(folder_of(each.record.path));
    if (is_new) folder->second = !files_.names_in(folder->first).empty();
    folder->second
        ? table_.say_lost(each, "was removed", "lost, unless the file returns")
        : table_.say_lost(each, "was removed or is not mounted", "shipped only if the file returns");
  }
}

// A rotation with compression deletes the file before a look has seen its new name. If the record kept the log's
// name, the next start would hold up the new file to look for this one, and then report a loss.
void Catalogue::note_deletion(Followed& each) {
  FileRecord& record = each.record;
  const std::optional<Seen>& successor = table_.logs().at(record.log).listing.current;
  if (record.path != record.log || !successor || !table_.is_claimed(successor->info.id) ||
      !each.file->is_deleted())
    return;
  record.path += " (deleted)";
  table_.note_change(record);
}

// The bytes before the new position are not at hand, so the tail's fingerprint is dropped.
bool Catalogue::rewind_missing(std::uint32_t key, std::uint64_t place) {
  const FileRecord* former = table_.former().find(key);
  if (former == nullptr || !may_return(*former)) return false;
  if (place >= former->content.place) return true;
  FileRecord record = *former;
  record.size = former->seen().place;
  record.end = former->seen().tail;
  record.content = {place, record.content.head, {}};
  record.is_inside_line = false;
  if (Followed* gone = find(key)) gone->record = record;
  table_.note_change(record);
  table_.former().add(std::move(record));
  return true;
}

bool Catalogue::forget_gone_files(const std::set<std::uint32_t>& needed) {
  std::size_t dropped = 0;
  for (auto& [path, log] : table_.logs()) {
    for (const auto& each : log.files) {
      if (each->is_gone) table_.close(*each);
    }
    dropped += table_.erase_files(
        log, [&](const Followed& each) { return each.is_gone && !needed.contains(each.record.key); });
  }
  std::erase_if(table_.logs(), [](const auto& each) {
    return each.second.files.empty() && !each.second.listing.current && !each.second.is_named;
  });
  return dropped > 0;
}

// ---- what others ask

bool Catalogue::reopen(Followed& each) {
  if (each.file) return true;
  table_.open(each, each.record.path);
  if (!each.file) return false;
  // The inode of a closed file may have gone to a new file since the last look. The next look then examines it.
  if (fits(*each.file, each.record.content).value_or(true)) return true;
  table_.close(each);
  each.is_put_aside = each.is_stale = true;
  return false;
}

bool Catalogue::is_as_examined(Followed& each) {
  if (!has_tail(*each.file, each.examined).value_or(true)) each.is_stale = true;
  return !each.is_stale;
}

Followed* Catalogue::find(std::uint32_t key) {
  for (auto& [path, log] : table_.logs()) {
    for (const auto& each : log.files) {
      if (each->record.key == key) return each.get();
    }
  }
  return nullptr;
}

bool Catalogue::has_undecided() const {
  return std::ranges::any_of(table_.logs(), [](const auto& each) {
    const Log& log = each.second;
    return !log.is_settled ||
           std::ranges::any_of(log.undecided, [](const auto& file) { return !file.second.is_unreadable; });
  });
}

void Catalogue::report_skipped(bool is_last) {
  next_report_ = look_.now + skipped_listed_every;
  std::vector<Skipped> skipped = lister_.unlisted(table_.logs());
  // A file may have got its name after it was shipped.
  std::erase_if(skipped, [&](const Skipped& file) {
    const auto is_shipped = [&](const FileRecord* former) {
      return former->id == file.id && !former->is_ignored;
    };
    if (is_compressed(file.path)) return !options_.reports_archives;
    return table_.is_claimed(file.id) ||
           std::ranges::any_of(table_.former().with_inode(file.id.inode), is_shipped);
  });
  for (const auto& [path, log] : table_.logs()) {
    for (const auto& each : log.files) {
      if (!each->record.is_ignored || each->is_gone) continue;
      const auto seen = seen_.find(each->record.id);
      if (seen != seen_.end() && !lister_.matching_path(path, *seen->second).empty())
        skipped.push_back(lister_.describe_skipped(log, each->record, *seen->second));
    }
  }
  reports_.on_skipped(skipped, look_.now, is_last);
}

bool Catalogue::is_all_read() {
  report_skipped(true);
  bool is_all = !table_.has_lost_lines() && reports_.problems() == 0;
  for (const auto& [path, log] : table_.logs()) {
    for (const auto& each : log.files) {
      if (!each->has_more()) continue;
      reports_.say(each->record.path + ": the last line has no newline yet, and is not sent");
      is_all = false;
    }
  }
  return is_all;
}

void Catalogue::fill_in(State& state) const {
  state.patterns = lister_.known_patterns();
  state.files = asleep_;
  state.archives = archives_.saved();
  state.former.assign(table_.former().records().begin(), table_.former().records().end());
  for (const auto& [path, log] : table_.logs()) {
    for (const auto& each : log.files) state.files.push_back(each->record);
  }
}

}  // namespace bellwether::producer::files

#include "producer/files/catalogue.hpp"

#include <algorithm>
#include <filesystem>
#include <utility>

#include "producer/files/rotated_names.hpp"

namespace bellwether::producer::files {
namespace {

// A rotation renames one file after the other, and a look in between may miss one.
constexpr std::chrono::seconds gone_after{5};
constexpr std::chrono::seconds skipped_listed_every{1};
// Files that never hold still must not keep a look from ending.
constexpr int examinations_max = 10;
constexpr int rounds_max = 4;

}  // namespace

Catalogue::Catalogue(FileSystem& files, Options options, const State& known, Say say)
    : files_(files),
      options_(std::move(options)),
      say_(std::move(say)),
      reports_(say_),
      archives_(options_.patterns, known.archives),
      lister_(files, options_.patterns, reports_, archives_, say_),
      former_files_max_(known.former.size()),
      known_patterns_(known.patterns.begin(), known.patterns.end()) {
  for (const FileRecord& record : known.former) {
    last_key_ = std::max(last_key_, record.key);
    former_.add(record);
  }
  for (const FileRecord& record : known.files) {
    // A missing file is in both lists while one of its batches is in flight.
    former_.erase(record.key);
    last_key_ = std::max(last_key_, record.key);
    if (!is_named_by(options_.patterns, record.log)) {
      asleep_.push_back(record);
      continue;
    }
    auto each = std::make_unique<Followed>();
    each->record = record;
    each->is_current = is_current_by_name(record);
    claim(*each);
    Log& log = log_at(record.log);
    log.was_looked_at = true;
    log.files.push_back(std::move(each));
  }
}

// ---- a look at the names

void Catalogue::look(TimePoint now) {
  now_ = now;
  looks_ += 1;
  former_files_max_ = std::max(former_files_max_, options_.former_files_max + claims_.size());
  archives_.begin_look();
  for (const std::string& path : lister_.find_new_logs(logs_)) add_log(path);
  std::vector<Log*> unsettled = all_logs();
  for (int round = 0; round < rounds_max && !unsettled.empty(); ++round)
    unsettled = settle(examine_until_steady(std::move(unsettled)));
  std::set<std::string> undecided;
  for (auto& [path, log] : logs_) {
    for (const auto& [id, file] : log.undecided)
      undecided.insert(file.path == path ? log.resolved : file.path);
    if (!log.is_settled) continue;
    for (const auto& each : log.files) tidy_up(*each);
  }
  archives_.end_look(undecided);
  has_changed_ = has_changed_ || archives_.has_changes();
  for (const std::string& pattern : options_.patterns)
    has_changed_ = known_patterns_.insert(pattern).second || has_changed_;
  if (reports_.forget_vanished(logs_)) note_loss();
  reports_.say_skipped(std::exchange(doubtful_, {}));
  if (is_last_look_ || now_ >= next_report_) report_skipped(is_last_look_);
}

Log& Catalogue::log_at(const std::string& path) {
  Log& log = logs_[path];
  log.path = path;
  return log;
}

Log& Catalogue::add_log(const std::string& path) {
  Log& log = log_at(path);
  // What a known pattern names anew has come since the last look.
  log.was_looked_at = known_patterns_.contains(path);
  log.is_named = std::ranges::find(options_.patterns, path) != options_.patterns.end();
  return log;
}

bool Catalogue::is_new_to_patterns(const Log& log) const {
  return !is_named_by({known_patterns_.begin(), known_patterns_.end()}, log.path);
}

std::vector<Log*> Catalogue::all_logs() {
  std::vector<Log*> logs;
  for (auto& [path, log] : logs_) logs.push_back(&log);
  return logs;
}

void Catalogue::index_listings() {
  seen_.clear();
  for (auto& [path, log] : logs_) {
    // A link may have moved on while its volume was missing.
    if (log.resolved != path && log.listing.current && !claims_.contains(log.listing.current->info.id)) {
      for (const FileRecord& record : former_.records()) {
        if (record.log == path && may_return(record)) lister_.list_former_target(record, log, log.listing);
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
      if (!each->is_gone && !each->is_displaced && each->is_listed) claim(*each);
    }
  }
  return logs;
}

// ---- files that are known

// Returns true if the file has changed, or cannot be found where it was listed.
bool Catalogue::locate(Log& log, Followed& each, bool follows_change) {
  if (each.is_gone || each.is_displaced) return false;
  const Seen* seen = find_listed(log, each);
  each.is_listed = seen != nullptr;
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
  if (!each.file) open(each, seen != nullptr ? seen->path : each.record.path);
  if (!each.file && seen == nullptr) {
    unclaim(each);
    each.is_stale = false;
    return false;
  }
  const bool has_changed = each.file ? examine(each) : each.is_stale;
  spare_descriptor(each);
  if (each.is_displaced) {
    unclaim(each);
  } else if (seen != nullptr && !is_where_it_was && !each.is_stale) {
    each.record.path = seen->path;
    has_changed_ = true;
  }
  return has_changed;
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
    drop(each);
    return nullptr;
  }
  // The device may have another number after a restart of the machine.
  const auto is_it = [&](const Seen& seen) {
    const bool is_in_place = seen.path == record.path && compare_inodes(record, seen.info) != Inode::other;
    return !claims_.contains(seen.info.id) && (is_in_place || is_same_file(record, seen));
  };
  const auto rotated = std::ranges::find_if(log.listing.rotated, is_it);
  const Seen* seen = rotated != log.listing.rotated.end() ? &*rotated : nullptr;
  if (log.listing.current && is_it(*log.listing.current)) seen = &*log.listing.current;
  if (seen == nullptr) return nullptr;
  unclaim(each);
  close(each);
  record.id = seen->info.id;
  has_changed_ = true;
  return seen;
}

bool Catalogue::is_same_file(const FileRecord& record, const Seen& seen) {
  const Inode inode = compare_inodes(record, seen.info);
  if (inode != Inode::same_if_content_fits) return inode == Inode::same;
  if (record.content.head.bytes == 0) return seen.path == record.path;
  const auto file = files_.open(seen.path);
  return file && fits(**file, record.content).value_or(false);
}

// The position of an ignored file is its size. It stays behind only if the file may be a log of its own, so that
// the file is judged again when it has grown.
void Catalogue::locate_ignored(const Log& log, Followed& each, const Seen& seen) {
  FileRecord& record = each.record;
  if (seen.path == record.log) return retire(each, Fate::deleted);
  const auto may_be_log = [&] {
    return record.is_live || !record.own_path.empty() || !path_as_other_log(log, seen).empty();
  };
  const bool may_be_mapped = record.content.place < seen.info.size;
  if (seen.info != each.info || (may_be_mapped && may_be_log())) {
    const auto file = open_same(seen.path, record, &each.info);
    if (!file) return;
    if (!fits(**file, record.content).value_or(true)) return retire(each, Fate::deleted);
    note_birth(each);
    // Earlier releases did not note the size of each ignored file.
    const bool lacks_size = record.content.place == 0 && record.content.head.bytes > 0;
    if (each.data_end.update(**file, each.info, record.content.place, now_) && each.has_outgrown_verdict()) {
      if (lacks_size || !may_be_log())
        record.content = content_up_to(**file, each.written()).value_or(record.content);
      has_changed_ = has_changed_ || lacks_size;
    }
  }
  has_changed_ = std::exchange(record.path, seen.path) != seen.path || has_changed_;
}

void Catalogue::note_birth(Followed& each) {
  has_changed_ = std::exchange(each.record.born_ns, each.info.born_ns) != each.info.born_ns || has_changed_;
}

Result<std::unique_ptr<OpenFile>> Catalogue::open_same(const std::string& path, const FileRecord& record,
                                                       FileInfo* info) {
  Result<std::unique_ptr<OpenFile>> file = files_.open(path);
  if (!file) return file;
  const Result<FileInfo> found = (*file)->info();
  if (!found) return tl::unexpected(found.error());
  if (found->id != record.id || compare_inodes(record, *found) == Inode::other)
    return failure(std::errc::no_such_file_or_directory, "it was renamed");
  if (info != nullptr) *info = *found;
  return file;
}

void Catalogue::open(Followed& each, const std::string& path) {
  Result<std::unique_ptr<OpenFile>> file = open_same(path, each.record);
  if (!file) {
    each.is_stale = is_missing(file.error());
    if (each.is_stale) return;
    each.is_put_aside = false;
    return on_problem(path, "cannot be read: " + file.error().what);
  }
  on_problem(path, {});
  open_files_ += 1;
  each.file = std::move(*file);
  each.missing_since.reset();
}

void Catalogue::close(Followed& each) {
  if (each.file) open_files_ -= 1;
  each.file.reset();
  each.is_put_aside = false;
}

void Catalogue::spare_descriptor(Followed& each) {
  if (!each.file || open_files_ <= options_.open_files_max) return;
  close(each);
  each.is_put_aside = true;
}

// Returns true if the file has changed.
bool Catalogue::examine(Followed& each) {
  const Result<bool> has_changed = read_changes(each);
  if (has_changed.value_or(false)) each.changed_in = looks_;
  if (has_changed) return *has_changed;
  on_problem(each.record.path, "cannot be read: " + has_changed.error().what);
  each.is_stale = false;
  return false;
}

Result<bool> Catalogue::read_changes(Followed& each) {
  const OpenFile& file = *each.file;
  const Result<FileInfo> info = file.info();
  if (!info) return tl::unexpected(info.error());
  const bool seems_unchanged = *info == each.info && !each.is_stale;
  if (seems_unchanged && !each.has_trailing_zeros()) return false;
  FileRecord& record = each.record;
  const Content& content = record.content;
  // Data after a gap must be found before the producer stops, and before it closes a rotated file.
  const bool is_last_chance = is_last_look_ || (each.is_complete(now_) && !each.has_more());
  DataEnd end = each.data_end;
  const Result<void> found = is_last_chance || each.is_stale ? end.search(file, *info, content.place, now_)
                                                             : end.update(file, *info, content.place, now_);
  if (!found) return tl::unexpected(found.error());
  if (seems_unchanged && end.offset() == each.data_end.offset()) {
    each.data_end = end;
    return false;
  }
  // The end is read before the beginning, so that a truncation between the two shows in the next read.
  const std::uint64_t written = std::min(info->size, end.offset());
  const Result<Fingerprint> tail = tail_at(file, written);
  if (!tail) return tl::unexpected(tail.error());
  // The head of an earlier release may include trailing zeros.
  Result<std::string> beginning = beginning_of(file, std::max<std::uint64_t>(written, content.head.bytes));
  if (!beginning) return tl::unexpected(beginning.error());
  const Result<bool> has_position = has_tail(file, content);
  if (!has_position) return tl::unexpected(has_position.error());
  each.is_displaced = info->size < content.place || !has_head(*beginning, content.head) || !*has_position;
  // Nothing else would show that a file's first lines were truncated between the reads above.
  const Result<bool> is_whole = content.head.bytes == 0 ? has_tail(file, {written, {}, *tail}) : true;
  if (!is_whole) return tl::unexpected(is_whole.error());
  const Result<bool> has_seen = record.size > content.place ? has_tail(file, record.seen()) : true;
  if (!has_seen) return tl::unexpected(has_seen.error());
  each.keeps_position = !each.is_displaced && !*has_seen;
  each.is_displaced = each.is_displaced || each.keeps_position;
  const std::size_t head_bytes = std::min<std::uint64_t>(written, head_bytes_max);
  each.is_stale = !each.is_displaced && (!*is_whole || beginning->size() < head_bytes ||
                                         tail->bytes < std::min<std::uint64_t>(written, tail_bytes_max));
  if (each.is_displaced || each.is_stale) return true;
  each.info = *info;
  // The time of a new log is compared with those of its copies, so it must not be older than what was read.
  if (content.head.bytes == 0) each.info.modified_ns = file.info().value_or(*info).modified_ns;
  each.unchanged_since = now_;
  each.data_end = end;
  each.beginning = beginning->substr(0, head_bytes);
  each.examined = {written, fingerprint_of(each.beginning), *tail};
  note_birth(each);
  return true;
}

// The size tells the next start what is lost if a rotated file has gone by then.
void Catalogue::note_examined(Followed& each, bool log_has_writer) {
  FileRecord& record = each.record;
  const Content& examined = each.examined;
  if (examined.head.bytes == 0 || (each.changed_in != looks_ && examined.place == record.size)) return;
  const bool has_grown = examined.place > record.size;
  // A file that was just rotated also grows, but only until its logger has opened the new one.
  if (has_grown && record.size > 0 && is_at_own_path(record))
    record.is_live = record.is_live || log_has_writer || !record.origin.empty();
  has_changed_ = has_changed_ || has_grown;
  record.content.head = examined.head;
  record.size = examined.place;
  // A logger may still fill a gap in a preallocated file.
  record.end = each.has_trailing_zeros() ? Fingerprint() : examined.tail;
}

// ---- files that are lost

void Catalogue::unclaim(const Followed& each) {
  const auto claim = claims_.find(each.record.id);
  if (claim != claims_.end() && claim->second == &each) claims_.erase(claim);
}

void Catalogue::drop(Followed& each) {
  unclaim(each);
  each.is_gone = has_changed_ = true;
}

std::size_t Catalogue::erase_files(Log& log, const std::function<bool(const Followed&)>& is_unwanted) {
  return std::erase_if(log.files, [&](const auto& each) {
    if (!is_unwanted(*each)) return false;
    unclaim(*each);
    close(*each);
    return true;
  });
}

void Catalogue::say_lost(const Followed& each, const std::string& what_happened, const std::string& outcome) {
  const std::uint64_t place = each.record.content.place;
  const bool was_seen = each.info.id != FileId();
  const std::uint64_t size = std::max(each.record.size, each.examined.place);
  const bool may_have_more = size > place || (!was_seen && is_current_by_name(each.record));
  if (!may_have_more || each.is_refused) return;
  const std::string how_many =
      was_seen ? std::to_string(size - place) + " bytes after byte " + std::to_string(place) + " are "
               : "whatever followed byte " + std::to_string(place) + " is ";
  say_(each.record.path + " " + what_happened + ", and no copy of it was found: " + how_many + outcome);
  note_loss();
}

// ---- files that are done

void Catalogue::tidy_up(Followed& each) {
  if (each.is_gone || each.record.is_ignored) return;
  const bool is_seen = each.is_listed;
  const bool is_done = !each.has_more() && each.is_complete(now_);
  if (each.file) {
    if (!is_seen && !each.has_more()) note_deletion(each);
    // When descriptors are short, a log without news leaves its descriptor to a busy one.
    const bool is_idle = is_seen && each.written() == each.record.content.place &&
                         now_ - each.unchanged_since >= complete_after;
    const bool makes_way = is_idle && open_files_ >= options_.open_files_max;
    if (!is_done && !makes_way) return;
    if (!is_seen) retire(each, each.file->is_deleted() ? Fate::deleted : Fate::missing);
    close(each);
  } else if (is_seen) {
    each.missing_since.reset();
  } else {
    if (!each.missing_since) each.missing_since = now_;
    if (now_ - *each.missing_since < gone_after) return;
    retire(each, Fate::missing);
    // A mount point is empty or absent without its volume.
    const bool has_neighbours =
        !files_.names_in(std::filesystem::path(each.record.path).parent_path()).empty();
    has_neighbours ? say_lost(each, "was removed", "lost, unless the file returns")
                   : say_lost(each, "was removed or is not mounted", "shipped only if the file returns");
  }
}

// A rotation with compression deletes the file before a look has seen its new name. If the record kept the log's
// name, the next start would hold up the new file to look for this one, and then report a loss.
void Catalogue::note_deletion(Followed& each) {
  FileRecord& record = each.record;
  const std::optional<Seen>& successor = logs_.at(record.log).listing.current;
  if (record.path != record.log || !successor || !claims_.contains(successor->info.id) ||
      !each.file->is_deleted())
    return;
  record.path += " (deleted)";
  has_changed_ = true;
}

void Catalogue::retire(Followed& each, Fate fate) {
  drop(each);
  FileRecord& record = each.record;
  if (fate == Fate::deleted) {
    // The fingerprints serve only to recognize a copy beside the log.
    const Log& log = logs_.at(record.log);
    const bool has_files =
        log.listing.current || !log.listing.rotated.empty() ||
        archives_.find(record.path == log.path ? log.resolved : record.path) != Facts::Archive::none;
    record.id = {};
    if (record.content.place == 0 || !has_files) return;
  }
  former_.add(record);
  former_.trim(former_files_max_);
}

// The bytes before the new position are not at hand, so the tail's fingerprint is dropped.
bool Catalogue::rewind_missing(std::uint32_t key, std::uint64_t place) {
  const FileRecord* former = former_.find(key);
  if (former == nullptr || !may_return(*former)) return false;
  if (place >= former->content.place) return true;
  FileRecord record = *former;
  record.size = former->seen().place;
  record.end = former->seen().tail;
  record.content = {place, record.content.head, {}};
  record.is_inside_line = false;
  if (Followed* gone = find(key)) gone->record = record;
  former_.add(std::move(record));
  has_changed_ = true;
  return true;
}

bool Catalogue::forget_gone_files(const std::set<std::uint32_t>& needed) {
  std::size_t dropped = 0;
  for (auto& [path, log] : logs_) {
    for (const auto& each : log.files) {
      if (each->is_gone) close(*each);
    }
    dropped += erase_files(
        log, [&](const Followed& each) { return each.is_gone && !needed.contains(each.record.key); });
  }
  std::erase_if(logs_, [](const auto& each) {
    return each.second.files.empty() && !each.second.listing.current && !each.second.is_named;
  });
  return dropped > 0;
}

// ---- what others ask

bool Catalogue::reopen(Followed& each) {
  if (each.file) return true;
  open(each, each.record.path);
  if (!each.file) return false;
  // The inode of a closed file may have gone to a new file since the last look. The next look then examines it.
  if (fits(*each.file, each.record.content).value_or(true)) return true;
  close(each);
  each.is_put_aside = each.is_stale = true;
  return false;
}

bool Catalogue::is_as_examined(Followed& each) {
  if (!has_tail(*each.file, each.examined).value_or(true)) each.is_stale = true;
  return !each.is_stale;
}

Followed* Catalogue::find(std::uint32_t key) {
  for (auto& [path, log] : logs_) {
    for (const auto& each : log.files) {
      if (each->record.key == key) return each.get();
    }
  }
  return nullptr;
}

bool Catalogue::has_undecided() const {
  return std::ranges::any_of(logs_, [](const auto& each) {
    const Log& log = each.second;
    return !log.is_settled ||
           std::ranges::any_of(log.undecided, [](const auto& file) { return !file.second.is_unreadable; });
  });
}

Skipped Catalogue::describe_skipped(const Log& log, const Followed& each, const Seen& seen) {
  const FileRecord& record = each.record;
  std::string reason;
  switch (record.skip_reason) {
    case SkipReason::unknown:
      reason = "an earlier release has taken it for a copy or an old rotation of " + log.path;
      break;
    case SkipReason::older:
      reason = "it is older than the shipped files of " + log.path;
      break;
    case SkipReason::copy:
      reason = "it is taken for a copy of " + log.path;
      break;
    case SkipReason::replacement:
      reason = "it has the name of an archive or of a finished rotation of " + log.path;
      break;
    case SkipReason::stray:
      reason = "it has appeared without a rotation of " + log.path;
      break;
  }
  if (!path_as_other_log(log, seen).empty()) reason += "; it is shipped if it gets new lines";
  const std::string matching = lister_.matching_path(log.path, seen);
  return {record.id, matching.empty() ? seen.path : matching, reason, record.key};
}

void Catalogue::report_skipped(bool is_last) {
  next_report_ = now_ + skipped_listed_every;
  std::vector<Skipped> skipped = lister_.unlisted(logs_);
  // A file may have got its name after it was shipped.
  std::erase_if(skipped, [&](const Skipped& file) {
    const auto is_shipped = [&](const FileRecord* former) {
      return former->id == file.id && !former->is_ignored;
    };
    if (is_compressed(file.path)) return !options_.reports_archives;
    return claims_.contains(file.id) || std::ranges::any_of(former_.with_inode(file.id.inode), is_shipped);
  });
  for (const auto& [path, log] : logs_) {
    for (const auto& each : log.files) {
      if (!each->record.is_ignored || each->is_gone) continue;
      const auto seen = seen_.find(each->record.id);
      if (seen != seen_.end() && !lister_.matching_path(path, *seen->second).empty())
        skipped.push_back(describe_skipped(log, *each, *seen->second));
    }
  }
  reports_.on_skipped(skipped, now_, is_last);
}

bool Catalogue::is_all_read() {
  report_skipped(true);
  bool is_all = !has_lost_lines_ && reports_.problems() == 0;
  for (const auto& [path, log] : logs_) {
    for (const auto& each : log.files) {
      if (!each->has_more()) continue;
      say_(each->record.path + ": the last line has no newline yet, and is not sent");
      is_all = false;
    }
  }
  return is_all;
}

void Catalogue::fill_in(State& state) const {
  state.patterns.assign(known_patterns_.begin(), known_patterns_.end());
  state.files = asleep_;
  state.archives = archives_.saved();
  state.former.assign(former_.records().begin(), former_.records().end());
  for (const auto& [path, log] : logs_) {
    for (const auto& each : log.files) state.files.push_back(each->record);
  }
}

}  // namespace bellwether::producer::files

#include "producer/files/catalogue.hpp"

#include <algorithm>
#include <filesystem>
#include <utility>

#include "producer/files/copies.hpp"
#include "producer/files/rotated_names.hpp"

namespace bellwether::producer::files {
namespace {

// A rotation renames one file after the other, and a look in between may miss one.
constexpr std::chrono::seconds gone_after{5};
constexpr std::chrono::seconds skipped_listed_every{1};

std::vector<Followed*> all_of(const Log& log) {
  std::vector<Followed*> files;
  for (const auto& each : log.files) files.push_back(each.get());
  return files;
}

}  // namespace

Catalogue::Catalogue(FileSystem& files, Options options, const State& known, Say say)
    : files_(files),
      options_(std::move(options)),
      say_(std::move(say)),
      reports_(say_),
      lister_(files, options_.patterns, reports_, say_),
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
    each->is_current = record.path == record.log;
    note(*each);
    Log& log = logs_[record.log];
    log.was_looked_at = true;
    log.files.push_back(std::move(each));
  }
}

// ---- a look at the names

void Catalogue::look(TimePoint now) {
  now_ = now;
  looks_ += 1;
  former_files_max_ = std::max(former_files_max_, options_.former_files_max + known_ids_.size());
  for (const std::string& path : lister_.find_new_logs(logs_)) add_log(path);
  list_all();
  while (resume_former_files()) list_all();
  known_ids_.clear();
  followed_ids_.clear();
  // From the newest to the oldest: what is in a newer file was written before the size of the older one was asked for, so
  // that the older one's lines go first.
  for (auto& [path, log] : logs_) {
    for (auto each = log.files.rbegin(); each != log.files.rend(); ++each) locate(**each);
  }
  for (auto& [path, log] : logs_) {
    for (Followed* each : all_of(log)) {  // copies are added meanwhile
      const bool is_unseen = !each->is_gone && !each->is_displaced && !seen_.contains(each->record.id);
      if (is_unseen) find_same_content(log, *each);
      if (each->is_displaced) find_copy(log, *each);
    }
  }
  for (auto& [path, log] : logs_) welcome(path, log);
  for (auto& [path, log] : logs_) {
    for (const auto& each : log.files) tidy_up(*each);
  }
  for (const std::string& pattern : options_.patterns)
    has_changed_ = known_patterns_.insert(pattern).second || has_changed_;
  if (reports_.forget_vanished(logs_)) note_loss();
  if (is_last_look_ || now_ >= next_report_) report_skipped(is_last_look_);
}

Log& Catalogue::add_log(const std::string& path) {
  Log& log = logs_[path];
  // What a known pattern names anew has come since the last look.
  log.was_looked_at = known_patterns_.contains(path);
  log.is_named = std::ranges::find(options_.patterns, path) != options_.patterns.end();
  return log;
}

void Catalogue::list_all() {
  lister_.list_all(logs_);
  seen_.clear();
  for (auto& [path, log] : logs_) {
    // A link may have moved on while its volume was missing.
    if (log.resolved != path && log.listing.current && !is_known(log.listing.current->info.id)) {
      for (const FileRecord& record : former_.records()) {
        if (record.log == path && may_return(record)) lister_.list_former_target(record, log, log.listing);
      }
    }
    if (log.listing.current) seen_.emplace(log.listing.current->info.id, &*log.listing.current);
    for (const Seen& seen : log.listing.rotated) seen_.emplace(seen.info.id, &seen);
  }
  // An ignored file whose device has another number now is resumed in the same look.
  for (auto& [path, log] : logs_) {
    for (const auto& each : log.files) {
      if (!each->record.is_ignored || each->is_gone || seen_.contains(each->record.id)) continue;
      retire(*each, Fate::missing);
      known_ids_.erase(each->record.id);
    }
  }
}

// ---- files that are known

void Catalogue::locate(Followed& each) {
  if (each.is_gone) return;
  const auto found = seen_.find(each.record.id);
  const Seen* seen = found == seen_.end() ? nullptr : found->second;
  // list_all() has retired the ignored files that it did not see.
  if (each.record.is_ignored) return seen != nullptr ? locate_ignored(each, *seen) : void();
  const bool is_where_it_was = seen != nullptr && seen->path == each.record.path;
  // A write into a mapped file need not change what the listing shows.
  const bool is_at_end =
      each.written() == each.record.content.place && !(each.is_current && each.has_trailing_zeros());
  each.was_empty = each.record.content.head.bytes == 0;
  if (!each.file && is_where_it_was && seen->info == each.info && is_at_end) {
    return note(each);
  }
  if (!each.file) open(each, seen);
  if (each.file) examine(each);
  spare_descriptor(each);
  if (each.is_displaced) return;
  note(each);
  if (seen == nullptr || is_where_it_was) return;
  each.record.path = seen->path;
  has_changed_ = true;
}

void Catalogue::note(const Followed& each) {
  known_ids_.insert(each.record.id);
  if (!each.record.is_ignored) followed_ids_.insert(each.record.id);
}

// An ignored file has an old name. If its inode is at the log itself, or holds something else, it was used again.
void Catalogue::locate_ignored(Followed& each, const Seen& seen) {
  const FileRecord& record = each.record;
  const bool may_be_mapped = record.content.place > 0 && record.content.place < seen.info.size;
  const bool is_at_log = seen.path == record.log;
  if (seen.info != each.info || may_be_mapped || (is_at_log && logs_.at(record.log).resolved != record.log)) {
    const auto file = files_.open(seen.path);
    const auto is_it = file ? fits(**file, record.content) : tl::unexpected(file.error());
    each.is_gone = is_at_log || (is_it && (!*is_it || has_outgrown_verdict(each, **file, seen)));
    each.info = seen.info;
    if (!each.is_gone) note_birth(each);
  }
  if (!each.is_gone) note(each);
  has_changed_ = has_changed_ || each.is_gone;
}

// Two logs can share a header, so a file that might be another log is judged again when it grows. A file that was
// ignored by an older release, or under a narrower pattern, stays ignored at its present size.
bool Catalogue::has_outgrown_verdict(Followed& ignored, const OpenFile& file, const Seen& seen) {
  Log& log = logs_.at(ignored.record.log);
  Content& content = ignored.record.content;
  if (path_as_other_log(ignored.record.log, log, seen).empty()) return false;
  if (!ignored.data_end.update(file, seen.info, content.place, now_)) return false;
  if (ignored.data_end.offset() <= content.place) return false;
  if (content.place == 0 && content.head.bytes > 0) {
    content = content_up_to(file, ignored.data_end.offset()).value_or(content);
    has_changed_ = true;
    return false;
  }
  log.undecided.try_emplace(seen.info.id);
  return true;
}

void Catalogue::note_birth(Followed& each) {
  has_changed_ = std::exchange(each.record.born_ns, each.info.born_ns) != each.info.born_ns || has_changed_;
}

void Catalogue::open(Followed& each, const Seen* seen) {
  const std::string& path = seen != nullptr ? seen->path : each.record.path;
  Result<std::unique_ptr<OpenFile>> file = files_.open(path);
  if (!file) {
    if (is_missing(file.error())) return;
    each.is_put_aside = false;
    return on_problem(path, "cannot be read: " + file.error().what);
  }
  const Result<FileInfo> info = (*file)->info();
  if (!info || info->id != each.record.id) return;  // renamed just now: the next look finds it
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

void Catalogue::examine(Followed& each) {
  const Result<FileInfo> info = each.file->info();
  if (!info) return on_problem(each.record.path, "cannot be read: " + info.error().what);
  Content& content = each.record.content;
  if (*info == each.info && !each.has_trailing_zeros()) return;
  // Data after a gap must be found before the producer stops, and before it closes a rotated file.
  const bool is_last_chance = is_last_look_ || (each.is_complete(now_) && !each.has_more());
  DataEnd end = each.data_end;
  const Result<void> found = is_last_chance ? end.search(*each.file, *info, content.place, now_)
                                            : end.update(*each.file, *info, content.place, now_);
  if (!found) return on_problem(each.record.path, "cannot be read: " + found.error().what);
  if (*info == each.info && end.offset() == each.data_end.offset()) return (void)(each.data_end = end);
  const Result<bool> is_it = fits(*each.file, content);
  if (!is_it) return on_problem(each.record.path, "cannot be read: " + is_it.error().what);
  each.is_displaced = info->size < content.place || !*is_it;
  if (each.is_displaced) return;
  each.info = *info;
  each.unchanged_since = now_;
  each.data_end = end;
  note_birth(each);
  (void)complete_head(*each.file, each.written(), content);
  each.beginning = beginning_of(*each.file, each.written());
}

// ---- files whose content is not where it was

// Several files may begin like the log: somebody has copied it by hand, too. The longest has all that the log had.
void Catalogue::find_copy(Log& log, Followed& displaced) {
  displaced.is_displaced = false;
  close(displaced);
  has_changed_ = true;
  const Seen* longest = nullptr;
  for (const Seen& seen : log.listing.rotated) {
    // A rotation that was edited in place is no copy of itself.
    if (seen.info.id == displaced.record.id && !displaced.is_current) continue;
    if (followed_ids_.contains(seen.info.id) || !is_copy_of(files_, displaced, seen, log)) continue;
    if (!is_known(seen.info.id)) add_file(displaced.record.log, log, seen, 0, displaced.record.key);
    if (longest == nullptr || seen.info.size > longest->info.size) longest = &seen;
  }
  if (longest != nullptr) return move_to_copy(log, displaced, *longest);
  retire(displaced, Fate::deleted);
  if (displaced.is_current) say_lost(displaced, "was truncated or rewritten");
}

void Catalogue::move_to_copy(Log& log, Followed& displaced, const Seen& copy) {
  for (const auto& each : log.files) each->is_gone = each->is_gone || each->record.id == copy.info.id;
  displaced.is_current = false;
  take_over(displaced, copy);
}

// A restart of the machine may give another number to the device. Editors, and whoever restores a file, write the same lines
// into a new inode. Both are the same log if enough of it is the same.
void Catalogue::find_same_content(Log& log, Followed& missing) {
  const Content& content = missing.record.content;
  const auto is_it = [&](const Seen& seen) {
    const bool is_likely =
        seen.info.id.inode == missing.record.id.inode || content.head.bytes == head_bytes_max;
    if (!is_likely || is_known(seen.info.id) || seen.info.size < content.place) return false;
    const Result<std::unique_ptr<OpenFile>> file = files_.open(seen.path);
    return file && fits(**file, content).value_or(false);
  };
  if (content.head.bytes == 0) return;
  if (log.listing.current && is_it(*log.listing.current)) return take_over(missing, *log.listing.current);
  const auto found = std::ranges::find_if(log.listing.rotated, is_it);
  if (found != log.listing.rotated.end()) take_over(missing, *found);
}

void Catalogue::take_over(Followed& each, const Seen& seen) {
  has_changed_ = true;
  each.record.id = seen.info.id;
  each.record.path = seen.path;
  each.info = {};
  close(each);
  note(each);
  open(each, &seen);
  if (!each.file) return;
  // A copy may be shorter than what was read from the log. Batches in doubt are read from it all the same.
  const std::uint64_t end = end_of_data(*each.file, 0, seen.info.size).value_or(seen.info.size);
  const std::uint64_t place = std::min(each.record.content.place, end);
  each.record.content = content_up_to(*each.file, place).value_or(each.record.content);
  examine(each);
  spare_descriptor(each);
}

void Catalogue::say_lost(const Followed& each, const std::string& what_happened, const std::string& outcome) {
  const std::uint64_t place = each.record.content.place;
  const bool was_seen = each.info.id == each.record.id;  // in this run
  const bool may_have_more = was_seen ? each.written() > place : each.record.path == each.record.log;
  if (!may_have_more || each.is_refused) return;
  const std::string how_many = was_seen ? std::to_string(each.written() - place) + " bytes after byte " +
                                              std::to_string(place) + " are "
                                        : "whatever followed byte " + std::to_string(place) + " is ";
  say_(each.record.path + " " + what_happened + ", and no copy of it was found: " + how_many + outcome);
  note_loss();
}

// ---- files that are done

void Catalogue::tidy_up(Followed& each) {
  if (each.is_gone || each.record.is_ignored) return;
  const bool is_seen = seen_.contains(each.record.id);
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
  if (record.path != record.log || !logs_.at(record.log).listing.current || !each.file->is_deleted()) return;
  record.path += " (deleted)";
  has_changed_ = true;
}

void Catalogue::retire(Followed& each, Fate fate) {
  each.is_gone = has_changed_ = true;
  FileRecord record = each.record;
  if (fate == Fate::deleted) {
    // The fingerprints serve only to recognize a copy beside the log.
    const Listing& listing = logs_.at(record.log).listing;
    if (record.content.place == 0 || (!listing.current && listing.rotated.empty())) return;
    record.id = {};
  }
  former_.add(std::move(record));
  former_.trim(former_files_max_);
}

// The bytes before the new position are not at hand, so the tail's fingerprint is dropped.
bool Catalogue::rewind_missing(std::uint32_t key, std::uint64_t place) {
  const FileRecord* former = former_.find(key);
  if (former == nullptr || !may_return(*former)) return false;
  if (place >= former->content.place) return true;
  FileRecord record = *former;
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
    dropped += std::erase_if(
        log.files, [&](const auto& each) { return each->is_gone && !needed.contains(each->record.key); });
  }
  std::erase_if(logs_, [](const auto& each) {
    return each.second.files.empty() && !each.second.listing.current && !each.second.is_named;
  });
  return dropped > 0;
}

// ---- what others ask

bool Catalogue::reopen(Followed& each) {
  if (each.file) return true;
  open(each, nullptr);
  if (!each.file) return false;
  // The inode of a closed file may have gone to a new file since the last look. The next look then examines it.
  if (fits(*each.file, each.record.content).value_or(true)) return true;
  close(each);
  each.is_put_aside = true;
  each.info.modified_ns = 0;
  return false;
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
  return std::ranges::any_of(logs_, [](const auto& each) { return !each.second.undecided.empty(); });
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
    return followed_ids_.contains(file.id) ||
           std::ranges::any_of(former_.with_inode(file.id.inode), is_shipped);
  });
  for (const auto& [path, log] : logs_) {
    for (const auto& each : log.files) {
      const FileRecord& record = each->record;
      if (!record.is_ignored || each->is_gone || followed_ids_.contains(record.id)) continue;
      const auto seen = seen_.find(record.id);
      const std::string matching = seen == seen_.end() ? "" : lister_.matching_path(path, *seen->second);
      if (matching.empty()) continue;
      const bool is_old = record.copy_of == copy_of_nothing;
      skipped.push_back(
          {record.id, matching,
           (is_old ? "it is older than the shipped files of " : "it is taken for a copy of ") + path});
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
  state.former.assign(former_.records().begin(), former_.records().end());
  for (const auto& [path, log] : logs_) {
    for (const auto& each : log.files) state.files.push_back(each->record);
  }
}

}  // namespace bellwether::producer::files

#include "producer/files/rotation_search.hpp"

#include <algorithm>
#include <ranges>
#include <set>
#include <utility>

#include "producer/files/lister.hpp"
#include "producer/files/rotated_names.hpp"

namespace bellwether::producer::files {
namespace {

// The examination of an open file may be newer than its record.
Content last_seen(const Followed& each) {
  const Content seen = each.record.seen();
  return each.examined.place > seen.place ? each.examined : seen;
}

bool is_same_inode(const FileRecord& record, const FileInfo& info) {
  return compare_inodes(record, info) == Inode::same;
}

// A later rotation changes a file's number, but neither its date nor the rest of its name. Returns true if the record's
// file cannot have got this file's name.
bool is_of_other_series(const FileRecord& record, const StoredFile& file) {
  const std::string name = name_of(record.path);
  const std::string other = name_of(file.plain_path());
  const std::vector<std::string> before = names_before_rotation(other);
  if (other == name || std::ranges::contains(before, name)) return false;
  // app.1.log.2 is a rotation of app.1.log, and not of app.log, unless that is a link to app.1.log.
  if (record.path == record.log)
    return std::ranges::any_of(before, [&](const std::string& each) {
      return each != name_of(record.target) && has_same_extension(each, name) &&
             std::ranges::contains(names_before_rotation(each), name);
    });
  if (names_before_rotation(name).empty()) return false;
  return is_dated(name, name_of(record.log)) || !differ_in_digits(name, other);
}

}  // namespace

void RotationSearch::run(std::vector<std::string> paths) {
  paths_ = std::move(paths);
  list();
  std::vector<Followed*> lost;
  for (const auto& each : log_.files) {
    if (!each->is_gone && !each->record.is_ignored && each->is_lost()) lost.push_back(each.get());
  }
  // A record that has only a header fits every file, so the others choose first.
  std::ranges::stable_sort(lost, std::greater(), [](const Followed* each) { return last_seen(*each).place; });
  std::vector<std::pair<Followed*, Entry*>> found;
  const auto take = [&](Followed* each, Entry* entry) {
    if (entry == nullptr) return;
    entry->is_taken = entry->is_of_record = true;
    own_folders_.insert(folder_of(entry->file.path()));
    found.emplace_back(each, entry);
  };
  for (Followed* each : lost) {
    // A file that is still open is looked for only so that its copy is not taken for a later rotation.
    take(each, find_file_of(*each));
  }
  for (Followed* each : lost) {
    const bool is_found = std::ranges::contains(found | std::views::keys, each);
    if (!is_found && each->is_displaced && each->is_last()) take(each, find_short_copy_of(*each));
  }
  std::optional<std::int64_t> since_ns = log_.missed_since_ns;
  for (auto [each, entry] : found) {
    if (!each->is_displaced && !each->is_missing) continue;
    if (each->is_current) entry = find_longest_version(entry);
    finds_.push_back({.file = &entry->file, .lost = each});
    // The state of an earlier release has no times.
    if (since_ns == 0 && each->is_current) since_ns = entry->file.modified_ns();
  }
  if (since_ns.value_or(0) != 0) find_later_rotations(*since_ns);
  for (Find& find : finds_)
    find.had_only_header = find.lost != nullptr && has_only_header(*find.lost, *find.file);
}

void RotationSearch::drop_later_rotations(const std::set<FileId>& ids) {
  std::erase_if(finds_,
                [&](const Find& find) { return find.lost == nullptr && ids.contains(find.file->info().id); });
}

bool RotationSearch::has_only_header(const Followed& lost, const StoredFile& file) {
  const Content seen = last_seen(lost);
  if (seen.place == file.whole().place) return false;
  if (seen.place == 0) return true;
  return std::ranges::any_of(entries_, [&](Entry& other) {
    return &other.file != &file && other.is_rotation && other.file.has_end() &&
           other.file.begins_with(seen).value_or(false);
  });
}

void RotationSearch::list() {
  // A file such as app.1.log may be a log with rotations of its own.
  std::set<std::string> names;
  std::set<FileId> in_use;
  own_folders_ = {folder_of(log_.resolved)};
  for (const FileRecord* record : all_records()) {
    if (!record->is_ignored) own_folders_.insert(folder_of(record->path));
  }
  for (const auto& each : log_.files) {
    if (!each->record.own_path.empty() && !each->record.is_ignored)
      names.insert(name_of(each->record.own_path));
    if (each->gzip && !each->is_gone) in_use.insert(each->gzip->compressed.id);
  }
  const auto is_listed = [&](const std::string& path) {
    return std::ranges::binary_search(paths_, path) ||
           std::ranges::contains(log_.listing.rotated, path, &Seen::path) ||
           (log_.listing.current && path == log_.resolved);
  };
  for (const std::string& path : paths_) {
    const Result<FileInfo> info = files_.info(path);
    if (!info || !info->not_a_file.empty()) continue;
    Entry& entry = entries_.emplace_back(StoredFile(files_, table_.gzip_files(), path, *info));
    const std::string plain = entry.file.plain_path();
    const bool is_beside = folder_of(path) == folder_of(log_.resolved);
    // A matching file is shipped anyway, and so is the file from which gzip is still reading.
    const bool has_plain = plain != path && plain != log_.resolved && is_listed(plain);
    const bool is_shipped_otherwise = plain == path ? is_named_by(patterns_, path) : has_plain && !is_beside;
    entry.is_in_transit = has_plain;
    const Followed* owner = table_.owner_of(info->id);
    const bool is_open = owner != nullptr && !owner->is_missing && !owner->is_displaced &&
                         (owner->file || owner->record.path == path || is_same_inode(owner->record, *info));
    entry.is_of_record = is_open || in_use.contains(info->id);
    if (is_open && owner->record.log == log_.path) own_folders_.insert(folder_of(path));
    const auto is_log_name = [&](const std::string& name) {
      const bool is_main = name == name_of(log_.path) || name == name_of(log_.resolved);
      return is_main || (names.contains(name) && !is_of_other_log(in_folder(folder_of(log_.path), name)));
    };
    const bool has_name =
        plain == log_.resolved || std::ranges::any_of(names_before_rotation(name_of(plain)), is_log_name);
    const auto is_other_log_name = [&](const std::string& name) {
      return is_of_other_log(in_folder(folder_of(log_.path), name));
    };
    // Another log's rotation may begin with the same long header.
    const bool is_foreign =
        !has_name && std::ranges::any_of(names_before_rotation(name_of(plain)), is_other_log_name);
    entry.is_taken = is_shipped_otherwise || entry.is_of_record || is_foreign;
    entry.is_rotation = has_name && !has_plain && !is_of_other_log(plain) &&
                        (is_beside || !is_listed(in_folder(folder_of(path), name_of(log_.resolved))));
  }
  // Within one tick of the clock, a rotation with a higher number or an earlier date is the older one.
  std::ranges::stable_sort(entries_, [&](const Entry& left, const Entry& right) {
    if (left.file.modified_ns() != right.file.modified_ns())
      return left.file.modified_ns() < right.file.modified_ns();
    const bool is_left_dated = is_dated(name_of(left.file.path()), name_of(log_.path));
    if (is_left_dated != is_dated(name_of(right.file.path()), name_of(log_.path))) return is_left_dated;
    return is_left_dated ? is_lower(left.file.path(), right.file.path())
                         : is_lower(right.file.path(), left.file.path());
  });
}

// A subfolder may hold the logs of a worker or of another host under the same names.
bool RotationSearch::is_in_own_folder(const Entry& entry) const {
  return own_folders_.contains(folder_of(entry.file.path()));
}

bool RotationSearch::is_of_other_log(const std::string& plain_path) const {
  if (plain_path == log_.path) return false;
  return table_.logs().contains(plain_path) || !table_.former().of_log(plain_path).empty();
}

bool RotationSearch::is_current(const std::vector<std::string>& paths) {
  if (has_met_change_ || paths != paths_) return false;
  const auto is_there = [&](const Seen& seen) {
    const FileInfo is = files_.info(seen.path).value_or(FileInfo());
    return is.id == seen.info.id && is.born_ns == seen.info.born_ns;
  };
  const auto is_entry_there = [&](const Entry& each) {
    return is_there({each.file.path(), each.file.info()});
  };
  // gzip sets an archive's time back when it has finished, and the record must get that final time.
  const auto has_final_time = [&](const Find& find) {
    const StoredFile& file = *find.file;
    return file.path() == file.plain_path() ||
           files_.info(file.path()).value_or(FileInfo()).modified_ns == file.info().modified_ns;
  };
  // An open file that has grown may have been compared with its own copy by an outdated size.
  const bool has_later = std::ranges::contains(finds_, nullptr, &Find::lost);
  // So may a log that was truncated after its examination.
  const auto is_as_examined = [&](const auto& each) {
    if (each->is_gone || each->is_displaced || each->record.is_ignored) return true;
    if (!each->is_listed)
      return !has_later || !each->file || each->file->info().value_or(each->info).size == each->info.size;
    if (!each->is_current) return true;
    const auto file = open_same(files_, each->record.path, each->record);
    return !file || fits(**file, each->examined).value_or(true);
  };
  return std::ranges::all_of(entries_, is_entry_there) && std::ranges::all_of(finds_, has_final_time) &&
         std::ranges::all_of(log_.listing.rotated, is_there) &&
         (log_.listing.current ? is_there(*log_.listing.current) : !has_later || !files_.info(log_.path)) &&
         (finds_.empty() || std::ranges::all_of(log_.files, is_as_examined));
}

// ---- reading

// The archive of a file that is still open is not needed. logback may not have finished it, or only root may read it.
bool RotationSearch::may_be_of_open_file(const Entry& entry) const {
  return std::ranges::any_of(log_.files, [&](const auto& each) {
    return each->file && !each->gzip && !each->is_listed && !each->is_gone &&
           each->info.modified_ns <= entry.file.info().modified_ns;
  });
}

bool RotationSearch::succeeds(Entry& entry, const Result<void>& result) {
  if (result) return true;
  entry.is_taken = true;
  if (is_missing(result.error())) {
    has_met_change_ = true;
  } else if (entry.is_rotation && !may_be_of_open_file(entry)) {
    unreadable_.push_back({entry.file.path(), result.error()});
  }
  return false;
}

bool RotationSearch::has(Entry& entry, const Content& content) {
  StoredFile& file = entry.file;
  if (!succeeds(entry, file.read_beginning()) || !has_head(file.beginning(), content.head)) return false;
  if (!succeeds(entry, file.read_end())) return false;
  const Result<bool> has_content = file.begins_with(content);
  return succeeds(entry, has_content.transform([](bool) {})) && *has_content;
}

// The time of the inode spares old archives from being opened.
bool RotationSearch::is_written_since(Entry& entry, std::int64_t time_ns) {
  return is_at_or_after(entry.file.modified_ns(), time_ns) && succeeds(entry, entry.file.read_beginning()) &&
         is_at_or_after(entry.file.modified_ns(), time_ns);
}

// ---- lost files

std::vector<const FileRecord*> RotationSearch::all_records() const {
  std::vector<const FileRecord*> records = table_.former().of_log(log_.path);
  for (const auto& each : log_.files) records.push_back(&each->record);
  return records;
}

// Returns the oldest file that has the record's content and is not older than the record.
RotationSearch::Entry* RotationSearch::find_file_of(const Followed& lost) {
  const FileRecord& record = lost.record;
  const Content seen = last_seen(lost);
  const bool has_time = record.modified_ns != 0;
  // An open file that is still in a folder has no copy to look for.
  if (lost.gzip ||
      (!lost.is_missing && !lost.is_displaced &&
       std::ranges::any_of(entries_, [&](const Entry& each) { return each.file.info().id == record.id; })))
    return nullptr;
  std::vector<Entry*> fitting;
  for (Entry& entry : entries_) {
    if (entry.is_taken) continue;
    if (is_same_inode(record, entry.file.info()) && has(entry, seen)) return &entry;
    // Under another name, only a full head shows that the file is not that of another log.
    const bool had_name = entry.is_in_transit && entry.file.plain_path() == record.path && seen.place > 0;
    if (!entry.is_rotation && !had_name && seen.head.bytes < head_bytes_max) continue;
    if (seen.head.bytes == 0 && !(has_time && lost.is_current && is_in_own_folder(entry))) continue;
    if (has_time && !fitting.empty()) continue;
    const std::int64_t since_ns = has_time ? record.modified_ns : static_cast<std::int64_t>(record.born_ns);
    if (!is_written_since(entry, since_ns) || !has(entry, seen) || !has(entry, record.content)) continue;
    // An edit gives an old rotation a new time, and the edited file is skipped as a replacement.
    const auto has_shipped_it = [&](const FileRecord* other) {
      return (!other->is_ignored || other->skip_reason == SkipReason::replacement) && is_twin(*other, entry);
    };
    const bool is_longer = entry.file.whole().place > seen.place;
    if (is_longer &&
        (is_of_other_series(record, entry.file) || std::ranges::any_of(all_records(), has_shipped_it)))
      continue;
    if (is_longer && !had_name && is_of_other_log(entry.file.plain_path())) continue;
    // An empty record fits every file, so the file must also pass for a later rotation.
    const bool is_new =
        entry.file.modified_ns() > record.followed_ns && !is_named_as_older(entry, since_ns - 1);
    if (seen.head.bytes > 0 || entry.file.whole().place == 0 || (is_new && !is_known(entry)))
      fitting.push_back(&entry);
  }
  // A record without a time fits several files only if it has just a header, which proves nothing.
  return fitting.size() == 1 ? fitting.front() : nullptr;
}

// Lines that were written between the copy and the truncation make the copy shorter and older than the record.
RotationSearch::Entry* RotationSearch::find_short_copy_of(const Followed& lost) {
  const Content seen = last_seen(lost);
  Entry* found = nullptr;
  // A copy that was seen beside the log goes before any file that merely begins like it.
  const auto is_its_copy = [&](const auto& each) {
    return each->record.copy_of == lost.record.key && each->is_listed && !each->is_gone;
  };
  if (seen.head.bytes == 0 || std::ranges::any_of(log_.files, is_its_copy)) return found;
  std::int64_t since_ns = lost.record.followed_ns;
  for (const FileRecord* other : all_records()) {
    if (other->key >= lost.record.key || other->is_ignored) continue;
    since_ns = std::max(since_ns, other->own_path.empty() ? known_until_ns(*other) : other->followed_ns);
  }
  for (Entry& entry : entries_) {
    if (entry.is_taken || !entry.is_rotation || !is_written_since(entry, since_ns + 1)) continue;
    if (entry.file.modified_ns() > std::max(lost.record.modified_ns, lost.info.modified_ns)) continue;
    const std::string& beginning = entry.file.beginning();
    // After a restart, the record has only a fingerprint of its head, which a shorter file cannot match.
    // The bytes before the position and the time have to do then.
    const bool is_in_head =
        !beginning.empty() && beginning.size() < seen.head.bytes &&
        (lost.beginning.empty() ? since_ns != 0 && beginning.size() >= lost.record.content.place
                                : lost.beginning.starts_with(beginning));
    if (!is_in_head && !has_head(beginning, seen.head)) continue;
    if (!succeeds(entry, entry.file.read_end()) || entry.file.whole().place >= seen.place) continue;
    const Content& position = lost.record.content;
    if (entry.file.whole().place >= position.place && !has(entry, {position.place, {}, position.tail}))
      continue;
    // Several files that fit share only a header with the record.
    if (is_known(entry, &lost.record)) continue;
    if (found != nullptr) return nullptr;
    found = &entry;
  }
  return found;
}

// A user may have copied the log before it was rotated. The rotation is then the next file.
RotationSearch::Entry* RotationSearch::find_longest_version(Entry* entry) {
  for (Entry& other : entries_) {
    const StoredFile& file = entry->file;
    if (&other <= entry || !other.is_rotation) continue;
    if (other.is_taken || file.whole().place == 0 || !has(other, file.whole())) break;
    if (other.file.whole().place == file.whole().place) continue;
    if (is_known(other)) break;
    other.is_taken = true;
    other.is_of_record = entry->is_of_record;
    entry = &other;
  }
  return entry;
}

// ---- later rotations

void RotationSearch::find_later_rotations(std::int64_t since_ns) {
  for (const FileRecord* record : all_records()) since_ns = std::max(since_ns, record->followed_ns);
  for (Entry& first : entries_) {
    if (first.is_taken || !first.is_rotation || !is_in_own_folder(first)) continue;
    if (!is_written_since(first, since_ns + 1)) continue;
    if (is_named_as_older(first, since_ns)) continue;
    if (!succeeds(first, first.file.read_end()) || first.file.whole().place == 0 || is_known(first)) continue;
    if (may_be_short_copy(first)) continue;
    first.is_taken = true;
    finds_.push_back(find_unshipped_part(*find_longest_version(&first)));
  }
}

RotationSearch::Find RotationSearch::find_unshipped_part(Entry& entry) {
  Find find{.file = &entry.file, .content = {0, entry.file.whole().head, {}}};
  // A file that was given up as lost may turn up after all.
  for (const FileRecord* former : table_.former().of_log(log_.path)) {
    const bool was_unfinished = is_current_by_name(*former) || former->size > former->content.place;
    if (former->is_ignored || !was_unfinished || former->content.place <= find.content.place) continue;
    if (!has(entry, former->seen()) || !has(entry, former->content)) continue;
    find.content = {former->content.place, find.content.head, former->content.tail};
    find.is_inside_line = former->is_inside_line;
  }
  // The log's record may have moved to a user's backup, which is the beginning of the real rotation.
  for (const auto& each : log_.files) {
    const Content seen = last_seen(*each);
    if (each->is_gone || each->is_lost() || each->is_current || each->record.is_ignored) continue;
    if (seen.place >= head_bytes_max && seen.place > find.content.place && has(entry, seen))
      find = {.file = &entry.file, .content = seen};
  }
  return find;
}

// A log that was truncated without a recognized copy may still have one, which is shorter and older than the log was.
// The loss was reported, and the copy would only repeat lines.
bool RotationSearch::may_be_short_copy(const Entry& entry) const {
  const std::vector<std::string> names = names_before_rotation(name_of(entry.file.plain_path()));
  const auto is_its_log = [&](const FileRecord& record, std::uint64_t size, std::int64_t modified_ns) {
    const bool has_name = record.path == log_.path ||
                          (is_current_by_name(record) && std::ranges::contains(names, name_of(record.path)));
    return has_name && !record.is_ignored && entry.file.whole().place < std::max(record.size, size) &&
           !is_at_or_after(entry.file.modified_ns(), std::max(record.modified_ns, modified_ns) + 1);
  };
  return std::ranges::any_of(table_.former().of_log(log_.path),
                             [&](const auto* each) { return is_its_log(*each, 0, 0); }) ||
         std::ranges::any_of(log_.files, [&](const auto& each) {
           return each->is_lost() && is_its_log(each->record, each->examined.place, each->examined_ns);
         });
}

// An edit gives an old rotation a new time, but its name still stands among those of the older ones. Numbers may
// also count upward, unless the older ones show otherwise, but the loggers that do so compress their rotations themselves.
bool RotationSearch::is_named_as_older(const Entry& entry, std::int64_t since_ns) const {
  const std::string name = entry.file.plain_path();
  bool has_lower = false;
  bool has_higher = false;
  bool counts_down = false;
  std::string previous;
  for (const Entry& other : entries_) {
    const std::string other_name = other.file.plain_path();
    const bool is_older = other.file.modified_ns() <= since_ns ||
                          (other.is_of_record && other.file.modified_ns() < entry.file.modified_ns());
    if (!other.is_rotation || !is_older || !differ_in_digits(name, other_name)) continue;
    (is_lower(other_name, name) ? has_lower : has_higher) = true;
    counts_down = counts_down || is_lower(other_name, previous);
    previous = other_name;
  }
  // Only a date that begins with its year sorts by time.
  if (is_dated(name_of(name), name_of(log_.path)))
    return has_higher && begins_with_year(name_of(name), name_of(log_.path));
  return has_lower && (has_higher || counts_down || name == entry.file.path());
}

// Returns true if the file is the record's. A nightly job may write the same few lines each night, so a short file that
// is much newer than the record counts only if no earlier file stands for the record.
bool RotationSearch::is_twin(const FileRecord& record, const Entry& entry) {
  const Content seen = record.seen();
  const StoredFile& file = entry.file;
  if (seen.place != file.whole().place || !has_head(file.beginning(), seen.head)) return false;
  if (seen.tail.bytes > 0 && seen.tail != file.whole().tail) return false;
  if (seen.place >= head_bytes_max || record.modified_ns == 0 ||
      file.modified_ns() - record.modified_ns < std::chrono::nanoseconds(complete_after).count())
    return true;
  return std::ranges::none_of(entries_, [&](Entry& other) {
    return &other < &entry && other.is_rotation && is_written_since(other, record.modified_ns) &&
           has(other, seen) && other.file.whole() == file.whole();
  });
}

// Returns true if the file's lines were shipped or skipped, or will be shipped from another file.
// Neither `lost` itself counts, nor a file that was skipped as its copy.
bool RotationSearch::is_known(Entry& entry, const FileRecord* lost) {
  const StoredFile& file = entry.file;
  const std::vector<const FileRecord*> records = all_records();
  const auto was_examined = [&](const auto& each) {
    return each->examined == file.whole() && each->is_listed;
  };
  const auto is_its_twin = [&](const FileRecord* record) {
    if (lost != nullptr && (record == lost || record->copy_of == lost->key)) return false;
    if (!is_twin(*record, entry)) return false;
    // A skipped copy has lines to ship if its original was truncated before the producer had seen them.
    const auto lacks_its_lines = [&](const FileRecord* original) {
      return original->key == record->copy_of && original->seen().place < file.whole().place;
    };
    return std::ranges::none_of(records, lacks_its_lines);
  };
  const auto is_found = [&](const Entry& other) {
    if (&other == &entry || !other.is_taken || !other.file.has_end()) return false;
    if (other.file.whole() != file.whole()) return other.file.begins_with(file.whole()).value_or(false);
    return file.whole().place >= head_bytes_max || folder_of(other.file.path()) != folder_of(file.path());
  };
  return std::ranges::any_of(records, is_its_twin) || std::ranges::any_of(log_.files, was_examined) ||
         std::ranges::any_of(entries_, is_found) || is_in_open_file(file);
}

bool RotationSearch::is_in(const Seen& seen, const StoredFile& file) {
  if (seen.info.size < file.whole().place && seen.path != log_.path) return false;
  const auto original = files_.open(seen.path);
  return original && fits(**original, file.whole()).value_or(false);
}

bool RotationSearch::is_in_listed_rotation(const StoredFile& file) {
  return std::ranges::any_of(log_.listing.rotated, [&](const Seen& seen) { return is_in(seen, file); });
}

// A copy may be unfinished, or be a backup of a file that is still there.
bool RotationSearch::is_in_open_file(const StoredFile& file) {
  const auto is_in_known = [&](const auto& each) {
    if (each->is_gone || each->is_displaced || each->is_missing) return false;
    if (each->file) return fits(*each->file, file.whole()).value_or(false);
    return !each->is_listed && !each->gzip && is_in({each->record.path, each->info}, file);
  };
  return (log_.listing.current && is_in(*log_.listing.current, file)) || is_in_listed_rotation(file) ||
         std::ranges::any_of(log_.files, is_in_known);
}

}  // namespace bellwether::producer::files

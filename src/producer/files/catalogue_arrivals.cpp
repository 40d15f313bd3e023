// The part of the catalogue that decides what an unknown file is: one that returns, a rotation, a copy or a log.
#include <algorithm>
#include <utility>

#include "producer/files/catalogue.hpp"
#include "producer/files/copies.hpp"
#include "producer/files/rotated_names.hpp"

namespace bellwether::producer::files {
namespace {

constexpr std::uint64_t at_end = UINT64_MAX;

std::uint32_t key_of_current(const Log& log) {
  const auto current = std::ranges::find_if(log.files, [&](const auto& each) {
    return log.listing.current && each->record.id == log.listing.current->info.id && !each->is_gone;
  });
  return current == log.files.end() ? copy_of_nothing : (*current)->record.key;
}

bool is_older_than_all_shipped(const Seen& seen, const Log& log) {
  return std::ranges::all_of(log.files, [&](const auto& each) {
    return each->record.is_ignored || seen.info.modified_ns < each->info.modified_ns;
  });
}

}  // namespace

// ---- files that return

bool Catalogue::resume_former_files() {
  bool has_resumed = false;
  for (const auto& [id, seen] : seen_) {
    if (!is_known(id) && resume(*seen)) has_resumed = true;
  }
  return has_resumed;
}

bool Catalogue::resume(const Seen& seen) {
  for (const FileRecord* former : former_.with_inode(seen.info.id.inode)) {
    if (former->is_ignored && logs_.contains(seen.path)) continue;
    if (!is_same_file(*former, seen) || !is_named_by(options_.patterns, former->log)) continue;
    auto each = std::make_unique<Followed>();
    each->record = *former;
    each->record.id = seen.info.id;
    each->is_current = former->path == former->log;
    each->info.modified_ns = seen.info.modified_ns;
    former_.erase(each->record.key);
    Log& log = logs_[each->record.log];
    log.was_looked_at = true;
    std::erase_if(log.files, [&](const auto& gone) { return gone->record.key == each->record.key; });
    note(*each);
    insert_by_age(log, std::move(each));
    has_changed_ = true;
    return true;
  }
  return false;
}

// A new file may have the inode number and the first lines of a deleted one, but not its birth time.
bool Catalogue::is_same_file(const FileRecord& former, const Seen& seen) {
  if (former.born_ns != 0 && seen.info.born_ns != 0) return former.born_ns == seen.info.born_ns;
  if (former.content.head.bytes == 0) return false;
  const auto file = files_.open(seen.path);
  return file && fits(**file, former.content).value_or(false);
}

// ---- new files

void Catalogue::welcome(const std::string& path, Log& log) {
  const std::optional<Seen>& current = log.listing.current;
  const auto is_here = [&](const auto& each) { return current && each->record.id == current->info.id; };
  const bool is_known_here = std::ranges::any_of(log.files, is_here);
  // The path is a link to a file that another log has.
  if (current && is_known(current->info.id) && !is_known_here) return log.undecided.clear();
  const auto in_place = std::ranges::find_if(
      log.files, [&](const auto& each) { return each->is_current && !each->is_gone && is_here(each); });
  const Followed* unmoved = in_place == log.files.end() ? nullptr : in_place->get();
  if (current && !is_known(current->info.id) &&
      (log.is_named || !log.was_looked_at || !leave_to_other_log(*current))) {
    const bool begins_at_end =
        options_.from_end && !is_named_by({known_patterns_.begin(), known_patterns_.end()}, path);
    add_file(path, log, *current, begins_at_end ? at_end : 0);
  }
  welcome_rotated(path, log, unmoved);
  for (const auto& each : log.files) {
    each->is_current = current && !each->is_gone && each->record.id == current->info.id;
    if (each->is_current) note_target(log, *each);
  }
  put_current_last(log);
  log.was_looked_at = true;
}

void Catalogue::note_target(const Log& log, Followed& current) {
  if (log.resolved == current.record.log || log.resolved == current.record.target) return;
  current.record.target = log.resolved;
  has_changed_ = true;
}

// A file like app.log.1 that nobody knows: is it older than all that we ship, a copy, or did the log have this file while
// nobody looked? Only if another file has the log's name by now can it be the last.
void Catalogue::welcome_rotated(const std::string& path, Log& log, const Followed* unmoved) {
  std::vector<Seen> unknown;
  for (const Seen& seen : log.listing.rotated) {
    if (seen.info.size > 0 && !is_known(seen.info.id)) unknown.push_back(seen);
  }
  std::ranges::sort(unknown, [](const Seen& left, const Seen& right) {
    return std::pair(left.info.modified_ns, right.path) < std::pair(right.info.modified_ns, left.path);
  });
  for (const Seen& seen : unknown) {
    const FileId id = seen.info.id;
    if (is_known(id)) continue;  // by its other name
    const std::string own_path = path_as_other_log(path, log, seen);
    if (logs_.contains(own_path)) continue;
    // While the log stays in its place, a new file beside it is none of its rotations. Only an empty log may
    // have been filled, copied and truncated unnoticed, and then the copy is not newer than the log.
    const bool is_no_rotation = unmoved != nullptr && !unmoved->was_empty;
    const bool is_newer = unmoved != nullptr && seen.info.modified_ns > unmoved->info.modified_ns;
    const bool is_undecided = log.undecided.contains(id);
    if (!log.was_looked_at) {
      welcome_at_first_look(path, log, seen, own_path);
    } else if (log.awaited.contains(id)) {
      if (add_file(path, log, seen, 0) != nullptr) log.awaited.erase(id);
    } else if (!is_undecided && is_link_to_rotation(path, log) && is_older_than_all_shipped(seen, log)) {
      add_file(path, log, seen, 0, copy_of_nothing);
    } else if (!own_path.empty() && (is_no_rotation || is_newer || is_undecided)) {
      judge(path, log, seen, own_path);
    } else if (is_no_rotation || is_beginning_of_log(files_, seen, log)) {
      add_file(path, log, seen, own_path.empty() ? 0 : seen.info.size, key_of_current(log));
    } else if (add_file(path, log, seen, 0) == nullptr) {
      log.awaited.insert(id);
    }
  }
  // Only the files that this look has judged stay undecided.
  std::erase_if(log.undecided, [&](const auto& each) { return each.second.judged_in != looks_; });
}

// An editor, `sed -i` or rsync puts a new file in the place of a rotation. The content then proves nothing.
bool Catalogue::replaces_rotation(const Log& log, const Seen& seen) const {
  const auto had_its_name = [&](const FileRecord& record) {
    return record.path == seen.path && record.origin.empty() && record.id != seen.info.id;
  };
  return std::ranges::any_of(log.files, [&](const auto& each) { return had_its_name(each->record); }) ||
         std::ranges::any_of(former_.records(), had_its_name);
}

// A log such as app.1.log may get a copy of app.log as its new file. Returns true if the file is such a copy, or
// is still empty and may become one.
bool Catalogue::leave_to_other_log(const Seen& seen) {
  for (const std::string& path : Lister::paths_before_rotation(seen.path)) {
    const auto other = logs_.find(path);
    if (other == logs_.end() || !is_beginning_of_log(files_, seen, other->second)) continue;
    return seen.info.size == 0 ||
           add_file(path, other->second, seen, seen.info.size, key_of_current(other->second)) != nullptr;
  }
  return false;
}

// At the first look, nothing tells a rotation from another log. So matching files go before the log and into
// its partition, but a file that might be another log keeps its own name as the origin.
void Catalogue::welcome_at_first_look(const std::string& path, Log& log, const Seen& seen,
                                      const std::string& own_path) {
  if (lister_.matching_path(path, seen).empty()) return (void)add_file(path, log, seen, 0, copy_of_nothing);
  Followed* added = add_file(path, log, seen, options_.from_end ? at_end : 0);
  if (added != nullptr && !is_link_to_rotation(path, log)) added->record.origin = own_path;
}

// Returns the matching path of a file whose name does not prove that it is a rotation, or else an empty text.
std::string Catalogue::path_as_other_log(const std::string& path, const Log& log, const Seen& seen) {
  if (!has_same_extension(seen.path, path) && !is_link_to_rotation(path, log)) return {};
  return lister_.matching_path(path, seen);
}

// Two looks must agree that the file has new lines. If it is the copy of a log that was truncated during the
// first look, the second look notices the truncation before it gets here.
void Catalogue::judge(const std::string& path, Log& log, const Seen& seen, const std::string& own_path) {
  const Result<Likeness> likeness = compare_with_log(files_, seen, path, log, former_);
  if (!likeness) {
    if (!is_missing(likeness.error())) on_problem(seen.path, "cannot be read: " + likeness.error().what);
    return;
  }
  on_problem(seen.path, {});
  const std::uint64_t place = likeness->known_bytes;
  if (likeness->kind == Likeness::Kind::copy)
    return (void)add_file(path, log, seen, place, key_of_current(log));
  const bool is_rewritten = lister_.has_had_archive(seen.path) ||
                            (!log.undecided.contains(seen.info.id) && replaces_rotation(log, seen));
  if (place == 0 && is_rewritten) return (void)add_file(path, log, seen, seen.info.size, key_of_current(log));
  Undecided& file = log.undecided[seen.info.id];
  if (std::exchange(file.info, seen.info) != seen.info) file.unchanged_since = now_;
  const bool seems_new =
      likeness->kind == Likeness::Kind::new_lines || now_ - file.unchanged_since >= complete_after;
  if (!std::exchange(file.seemed_new, seems_new) || !seems_new) return (void)(file.judged_in = looks_);
  // The file continues one of the log's, or the link is about to move to it. Its lines keep the log's origin and partition.
  if (place > 0 || is_link_to_rotation(path, log)) return (void)add_file(path, log, seen, place);
  Log& own = add_log(own_path);
  own.listing = lister_.list(own_path, own);
  add_file(own_path, own, {own_path, seen.info}, 0);
  welcome(own_path, own);
}

Followed* Catalogue::add_file(const std::string& path, Log& log, const Seen& seen, std::uint64_t place,
                              std::optional<std::uint32_t> copy_of) {
  Result<std::unique_ptr<OpenFile>> file = files_.open(seen.path);
  if (!file) {
    if (!is_missing(file.error())) on_problem(seen.path, "cannot be read: " + file.error().what);
    return nullptr;
  }
  const Result<FileInfo> info = (*file)->info();
  if (!info || info->id != seen.info.id) return nullptr;
  auto each = std::make_unique<Followed>();
  each->info = *info;
  const Result<Content> content = each->data_end.search(**file, *info, 0, now_).and_then([&] {
    return content_up_to(**file, std::min(place, each->written()));
  });
  if (!content) {
    on_problem(seen.path, "cannot be read: " + content.error().what);
    return nullptr;
  }
  each->record.content = *content;
  (void)complete_head(**file, each->written(), each->record.content);
  if (place == at_end && content->place > 0) {
    std::byte last{};
    const Result<std::size_t> read = (*file)->read(content->place - 1, std::span(&last, 1));
    each->record.is_inside_line = read && *read == 1 && last != std::byte{'\n'};
  }
  each->record.key = ++last_key_;
  each->record.log = path;
  each->record.path = seen.path;
  each->record.id = seen.info.id;
  each->record.is_ignored = copy_of.has_value();
  each->record.copy_of = copy_of.value_or(copy_of_nothing);
  each->record.born_ns = info->born_ns;
  each->beginning = beginning_of(**file, each->written());
  each->unchanged_since = now_;
  if (!copy_of) {
    each->file = std::move(*file);
    open_files_ += 1;
    spare_descriptor(*each);
  }
  on_problem(seen.path, {});
  note(*each);
  Followed* added = each.get();
  insert_by_age(log, std::move(each));
  has_changed_ = true;
  return added;
}

// A log that was copied, truncated and renamed between two looks: the copy is unknown, and older than the file that is known.
void Catalogue::insert_by_age(Log& log, std::unique_ptr<Followed> file) {
  const auto is_newer = [&](const auto& each) { return each->info.modified_ns > file->info.modified_ns; };
  const auto place = std::ranges::find_if(log.files, is_newer);
  log.files.insert(place, std::move(file));
}

void Catalogue::put_current_last(Log& log) {
  std::ranges::stable_partition(log.files, [](const auto& each) { return !each->is_current; });
}

}  // namespace bellwether::producer::files

#include "producer/files/catalogue.hpp"

#include <algorithm>
#include <utility>

#include "producer/files/patterns.hpp"
#include "producer/files/rotated_names.hpp"

namespace bellwether::producer::files {
namespace {

// A rotation renames one file after the other, and a look in between may miss one.
constexpr std::chrono::seconds gone_after{5};
constexpr int listings_max = 10;
constexpr std::uint32_t copy_of_nothing = 0;

using Listing = Catalogue::Log::Listing;
using Seen = Catalogue::Log::Seen;

bool is_same(const Seen& left, const Seen& right) {
  return left.path == right.path && left.info.id == right.info.id;
}

bool is_same(const Listing& left, const Listing& right) {
  if (left.current.has_value() != right.current.has_value()) return false;
  if (left.current && !is_same(*left.current, *right.current)) return false;
  return std::ranges::equal(left.rotated, right.rotated,
                            [](const Seen& one, const Seen& other) { return is_same(one, other); });
}

std::string beginning_of(const OpenFile& file) {
  std::string text(head_bytes_max, '\0');
  const Result<std::size_t> read = file.read(0, std::as_writable_bytes(std::span(text)));
  text.resize(read.value_or(0));
  return text;
}

std::pair<std::string, std::string> split(const std::string& path) {
  const auto slash = path.rfind('/');
  if (slash == std::string::npos) return {".", path};
  return {slash == 0 ? "/" : path.substr(0, slash), path.substr(slash + 1)};
}

std::string in_folder(const std::string& folder, const std::string& name) {
  return folder == "/" ? folder + name : folder + "/" + name;
}

bool matches(const auto& patterns, const std::string& path) {
  return std::ranges::any_of(
      patterns, [&](const std::string& pattern) { return pattern == path || fits_pattern(pattern, path); });
}

std::vector<Followed*> all_of(const Catalogue::Log& log) {
  std::vector<Followed*> files;
  for (const auto& each : log.files) files.push_back(each.get());
  return files;
}

bool is_missing(const Error& error) { return error.code == std::errc::no_such_file_or_directory; }

}  // namespace

bool is_named_by(const std::vector<std::string>& patterns, const std::string& path) {
  return matches(patterns, path);
}

Catalogue::Catalogue(FileSystem& files, Options options, const State& known, Say say)
    : files_(files),
      options_(std::move(options)),
      say_(std::move(say)),
      known_patterns_(known.patterns.begin(), known.patterns.end()) {
  for (const FileRecord& record : known.files) {
    last_key_ = std::max(last_key_, record.key);
    if (!matches(options_.patterns, record.log)) {
      asleep_.push_back(record);
      continue;
    }
    auto each = std::make_unique<Followed>();
    each->record = record;
    each->is_current = record.path == record.log;
    Log& log = logs_[record.log];
    log.was_looked_at = true;
    log.files.push_back(std::move(each));
  }
}

// ---- a look at the names

void Catalogue::look(TimePoint now) {
  now_ = now;
  find_logs();
  list_all();
  seen_.clear();
  for (auto& [path, log] : logs_) {
    if (log.listing.current) seen_.emplace(log.listing.current->info.id, &*log.listing.current);
    for (const Seen& seen : log.listing.rotated) seen_.emplace(seen.info.id, &seen);
  }
  known_ids_.clear();
  followed_ids_.clear();
  // From the newest to the oldest: what is in a newer file was written before the size of the older one was asked for, so
  // that the older one's lines go first.
  for (auto& [path, log] : logs_) {
    for (auto each = log.files.rbegin(); each != log.files.rend(); ++each) locate(**each);
  }
  for (auto& [path, log] : logs_) {
    for (Followed* each : all_of(log)) {  // copies are added meanwhile
      const bool is_missing = !each->is_gone && !each->is_displaced && !seen_.contains(each->record.id);
      if (is_missing) find_same_content(log, *each);
      if (each->is_displaced) find_copy(log, *each);
    }
  }
  for (auto& [path, log] : logs_) welcome(path, log);
  for (auto& [path, log] : logs_) {
    for (const auto& each : log.files) tidy_up(*each);
  }
  for (const std::string& pattern : options_.patterns)
    has_changed_ = known_patterns_.insert(pattern).second || has_changed_;
}

void Catalogue::find_logs() {
  for (const std::string& pattern : options_.patterns) {
    const bool is_literal = !has_wildcard(pattern);
    std::vector<std::string> paths = files_.matches(pattern);
    if (paths.empty() && !has_looked_) say_unmatched(pattern);
    const std::set<std::string> all(paths.begin(), paths.end());
    for (const std::string& path : paths) {
      if (logs_.contains(path)) continue;
      const auto [folder, name] = split(path);
      const auto is_log = [&, &in = folder](const std::string& before) {
        const std::string log = in_folder(in, before);
        return all.contains(log) || logs_.contains(log);
      };
      // `app*` names app.log.1, too, which belongs to app.log.
      const bool belongs_to_another = std::ranges::any_of(names_before_rotation(name), is_log);
      if (is_literal || (!is_compressed(name) && !belongs_to_another)) add_log(path);
    }
  }
  has_looked_ = true;
}

// A folder may well be empty for a while, so this is no failure. But the pattern may also be misspelt.
void Catalogue::say_unmatched(const std::string& pattern) {
  const bool has_braces = pattern.find('{') != std::string::npos;
  say_(pattern + " matches no file at present" +
       (has_braces ? "; braces are not expanded, so give each alternative a --file of its own" : ""));
}

void Catalogue::add_log(const std::string& path) {
  Log& log = logs_[path];
  // What a known pattern names anew has come since the last look.
  log.was_looked_at = known_patterns_.contains(path);
  log.is_named = std::ranges::find(options_.patterns, path) != options_.patterns.end();
}

// Names change while they are read, so what they say counts when a second look at them finds the same.
void Catalogue::list_all() {
  for (int listings = 0; listings < listings_max; ++listings) {
    bool has_changed = false;
    rotated_names_.clear();
    for (auto& [path, log] : logs_) {
      Listing now = list(path, log);
      has_changed = has_changed || !is_same(now, log.listing);
      log.listing = std::move(now);
    }
    if (!has_changed) return;
  }
}

Listing Catalogue::list(const std::string& path, Log& log) {
  Listing listing;
  const Result<FileInfo> current = files_.info(path);
  if (current && current->not_a_file.empty()) listing.current = Seen{path, *current};
  if (current && !current->not_a_file.empty() && log.is_named)
    on_problem(path, "is " + current->not_a_file + ", and no file");
  if (!current && !is_missing(current.error())) on_problem(path, "cannot be read: " + current.error().what);
  if (!current && is_missing(current.error()) && log.files.empty())
    on_problem(path, "does not exist; it is shipped as soon as it appears");
  const bool is_same_file =
      listing.current && log.listing.current && is_same(*listing.current, *log.listing.current);
  if (log.resolved.empty() || (listing.current && !is_same_file)) log.resolved = files_.resolved(path);
  const auto [folder, name] = split(log.resolved);
  const auto& rotated = rotated_names_in(folder);
  for (auto [other, end] = rotated.equal_range(name); other != end; ++other) {
    const std::string other_path = in_folder(folder, other->second);
    const Result<FileInfo> info = files_.info(other_path);
    if (info && info->not_a_file.empty()) listing.rotated.push_back({other_path, *info});
  }
  list_former_targets(log, listing);
  return listing;
}

// Only the inode is compared, because the device may have another number after a restart of the machine.
void Catalogue::list_former_targets(const Log& log, Listing& listing) {
  for (const auto& each : log.files) {
    const FileRecord& record = each->record;
    if (record.target.empty() || each->is_gone) continue;
    const auto is_it = [&](const Seen& seen) { return seen.info.id == record.id; };
    if (listing.current && (is_it(*listing.current) || record.target == log.resolved)) continue;
    if (std::ranges::any_of(listing.rotated, is_it)) continue;
    const Result<FileInfo> info = files_.info(record.target);
    if (info && info->not_a_file.empty() && info->id.inode == record.id.inode)
      listing.rotated.push_back({record.target, *info});
  }
}

const std::multimap<std::string, std::string>& Catalogue::rotated_names_in(const std::string& folder) {
  const auto [place, is_new] = rotated_names_.try_emplace(folder);
  if (!is_new) return place->second;
  for (const std::string& name : files_.names_in(folder)) {
    if (is_compressed(name)) continue;
    for (std::string& log : names_before_rotation(name)) place->second.emplace(std::move(log), name);
  }
  return place->second;
}

// ---- files that are known

void Catalogue::locate(Followed& each) {
  if (each.is_gone) return;
  const auto found = seen_.find(each.record.id);
  const Seen* seen = found == seen_.end() ? nullptr : found->second;
  if (each.record.is_ignored) return locate_ignored(each, seen);
  const bool is_where_it_was = seen != nullptr && seen->path == each.record.path;
  const bool is_at_end = each.info.size == each.record.content.place;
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
void Catalogue::locate_ignored(Followed& each, const Seen* seen) {
  each.is_gone = seen == nullptr;
  if (seen != nullptr && seen->info != each.info) {
    const auto file = files_.open(seen->path);
    const auto is_it = file ? fits(**file, each.record.content) : tl::unexpected(file.error());
    each.is_gone = seen->path == each.record.log || (is_it && !*is_it);
    each.info = seen->info;
  }
  if (!each.is_gone) note(each);
  has_changed_ = has_changed_ || each.is_gone;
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
  if (*info == each.info) return;
  const Result<bool> is_it = fits(*each.file, content);
  if (!is_it) return on_problem(each.record.path, "cannot be read: " + is_it.error().what);
  each.is_displaced = info->size < content.place || !*is_it;
  if (each.is_displaced) return;
  each.info = *info;
  each.unchanged_since = now_;
  (void)complete_head(*each.file, info->size, content);
  each.beginning = beginning_of(*each.file);
}

// ---- files whose content is not where it was

// Several files may begin like the log: somebody has copied it by hand, too. The longest has all that the log had.
void Catalogue::find_copy(Log& log, Followed& displaced) {
  displaced.is_displaced = false;
  close(displaced);
  has_changed_ = true;
  const Seen* longest = nullptr;
  for (const Seen& seen : log.listing.rotated) {
    if (followed_ids_.contains(seen.info.id) || !is_copy_of(displaced, seen, log)) continue;
    if (!is_known(seen.info.id)) add_file(displaced.record.log, log, seen, false, displaced.record.key);
    if (longest == nullptr || seen.info.size > longest->info.size) longest = &seen;
  }
  if (longest != nullptr) return move_to_copy(log, displaced, *longest);
  displaced.is_gone = true;
  if (displaced.is_current) say_lost(displaced, "was truncated or rewritten");
}

// What is written between the copy and the truncation is in no file any more. This producer may have read it before, so that
// the copy is shorter than what it knows.
bool Catalogue::is_copy_of(const Followed& displaced, const Seen& seen, const Log& log) {
  const Content& content = displaced.record.content;
  if (content.head.bytes == 0 || seen.info.size == 0) return false;
  const bool was_noted = std::ranges::any_of(log.files, [&](const auto& each) {
    return each->record.copy_of == displaced.record.key && each->record.id == seen.info.id;
  });
  const Result<std::unique_ptr<OpenFile>> file = files_.open(seen.path);
  if (!file) return was_noted;
  const std::string beginning = beginning_of(**file);
  const bool is_alike =
      was_noted || (!displaced.beginning.empty() && (beginning.starts_with(displaced.beginning) ||
                                                     displaced.beginning.starts_with(beginning)));
  if (seen.info.size < content.place) return is_alike;
  const Content up_to_place{content.place, is_alike ? Fingerprint() : content.head, content.tail};
  return fits(**file, up_to_place).value_or(false);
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
  const std::uint64_t place = std::min(each.record.content.place, seen.info.size);
  each.record.content = content_up_to(*each.file, place).value_or(each.record.content);
  examine(each);
  spare_descriptor(each);
}

void Catalogue::say_lost(const Followed& each, const std::string& what_happened) {
  const std::uint64_t place = each.record.content.place;
  const bool was_seen = each.info.id == each.record.id;  // in this run
  const bool may_have_more = was_seen ? each.info.size > place : each.record.path == each.record.log;
  if (!may_have_more || each.is_refused) return;
  const std::string how_many = was_seen ? std::to_string(each.info.size - place) + " bytes after byte " +
                                              std::to_string(place) + " are lost"
                                        : "whatever followed byte " + std::to_string(place) + " is lost";
  say_(each.record.path + " " + what_happened + ", and no copy of it was found: " + how_many);
  note_loss();
}

// ---- new files

void Catalogue::welcome(const std::string& path, Log& log) {
  const std::optional<Seen>& current = log.listing.current;
  const auto is_here = [&](const auto& each) { return current && each->record.id == current->info.id; };
  const bool is_known_here = std::ranges::any_of(log.files, is_here);
  if (current && is_known(current->info.id) && !is_known_here)
    return;  // a link to a file that another log has
  const auto in_place = std::ranges::find_if(
      log.files, [&](const auto& each) { return each->is_current && !each->is_gone && is_here(each); });
  const Followed* unmoved = in_place == log.files.end() ? nullptr : in_place->get();
  const bool begins_at_end = options_.from_end && !matches(known_patterns_, path);
  if (current && !is_known(current->info.id)) add_file(path, log, *current, begins_at_end);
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
  const auto current = std::ranges::find_if(log.files, [&](const auto& each) {
    return log.listing.current && each->record.id == log.listing.current->info.id && !each->is_gone;
  });
  const std::uint32_t current_key = current == log.files.end() ? copy_of_nothing : (*current)->record.key;
  for (const Seen& seen : unknown) {
    const FileId id = seen.info.id;
    if (is_known(id)) continue;  // by its other name
    if (!log.was_looked_at) {
      const bool is_wanted = matches(options_.patterns, seen.path);
      add_file(path, log, seen, options_.from_end, is_wanted ? std::nullopt : std::optional(copy_of_nothing));
    } else if (log.awaited.contains(id) || !is_copy(seen, log, unmoved)) {
      const bool is_added = add_file(path, log, seen, false);
      is_added ? (void)log.awaited.erase(id) : (void)log.awaited.insert(id);
    } else {
      add_file(path, log, seen, false, current_key);
    }
  }
}

// What the log itself begins with is a copy of it, perhaps one that is not finished. While the log stays in its place, any other
// new file beside it is none of its own, unless the log was empty: then it may have been filled, copied and truncated since.
bool Catalogue::is_copy(const Seen& seen, const Log& log, const Followed* unmoved) {
  if (unmoved != nullptr && !unmoved->was_empty) return true;
  if (!log.listing.current || seen.info.size > log.listing.current->info.size) return false;
  const auto file = files_.open(seen.path);
  const auto current = files_.open(log.listing.current->path);
  if (!file || !current) return false;
  const Result<Content> content = content_up_to(**file, seen.info.size);
  return content && fits(**current, *content).value_or(false);
}

bool Catalogue::add_file(const std::string& path, Log& log, const Seen& seen, bool is_at_end,
                         std::optional<std::uint32_t> copy_of) {
  Result<std::unique_ptr<OpenFile>> file = files_.open(seen.path);
  if (!file) {
    if (!is_missing(file.error())) on_problem(seen.path, "cannot be read: " + file.error().what);
    return false;
  }
  const Result<FileInfo> info = (*file)->info();
  if (!info || info->id != seen.info.id) return false;
  auto each = std::make_unique<Followed>();
  const Result<Content> content = content_up_to(**file, is_at_end && !copy_of ? info->size : 0);
  if (!content) {
    on_problem(seen.path, "cannot be read: " + content.error().what);
    return false;
  }
  each->record.content = *content;
  (void)complete_head(**file, info->size, each->record.content);
  if (content->place > 0) {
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
  each->info = *info;
  each->beginning = beginning_of(**file);
  each->unchanged_since = now_;
  if (!copy_of) {
    each->file = std::move(*file);
    open_files_ += 1;
    spare_descriptor(*each);
  }
  on_problem(seen.path, {});
  note(*each);
  insert_by_age(log, std::move(each));
  has_changed_ = true;
  return true;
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

// ---- files that are done

void Catalogue::tidy_up(Followed& each) {
  if (each.is_gone || each.record.is_ignored) return;
  const bool is_seen = seen_.contains(each.record.id);
  const bool is_done = !each.has_more() && each.is_complete(now_);
  if (each.file) {
    // When descriptors are short, a log without news leaves its descriptor to a busy one.
    const bool is_idle = is_seen && each.info.size == each.record.content.place &&
                         now_ - each.unchanged_since >= complete_after;
    const bool makes_way = is_idle && open_files_ >= options_.open_files_max;
    if (!is_done && !makes_way) return;
    close(each);
    each.is_gone = !is_seen;
  } else if (is_seen) {
    each.missing_since.reset();
  } else {
    if (!each.missing_since) each.missing_since = now_;
    each.is_gone = now_ - *each.missing_since >= gone_after;
    if (each.is_gone) say_lost(each, "was removed");
  }
  has_changed_ = has_changed_ || each.is_gone;
}

void Catalogue::forget_gone_files(const std::set<std::uint32_t>& needed) {
  for (auto& [path, log] : logs_) {
    for (const auto& each : log.files) {
      if (each->is_gone) close(*each);
    }
    std::erase_if(log.files,
                  [&](const auto& each) { return each->is_gone && !needed.contains(each->record.key); });
  }
  std::erase_if(logs_, [](const auto& each) {
    return each.second.files.empty() && !each.second.listing.current && !each.second.is_named;
  });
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

void Catalogue::on_problem(const std::string& path, const std::string& problem) {
  std::string& known = problems_[path];
  if (known == problem) return;
  known = problem;
  if (!problem.empty()) say_(path + " " + problem);
}

bool Catalogue::is_all_read() const {
  bool is_all = !has_lost_lines_ &&
                std::ranges::all_of(problems_, [](const auto& each) { return each.second.empty(); });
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
  for (const auto& [path, log] : logs_) {
    for (const auto& each : log.files) state.files.push_back(each->record);
  }
}

}  // namespace bellwether::producer::files

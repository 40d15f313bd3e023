#include "producer/files/file_table.hpp"

#include <algorithm>
#include <utility>

#include "producer/files/rotated_names.hpp"

namespace bellwether::producer::files {
namespace {

bool is_older(const Followed& each, const Followed& other) {
  // A file that this run has not found has the time of its record.
  const std::int64_t time_ns = each.info.modified_ns != 0 ? each.info.modified_ns : each.record.modified_ns;
  return !each.record.is_ignored && !each.is_gone && time_ns <= other.info.modified_ns;
}

}  // namespace

Result<std::unique_ptr<OpenFile>> open_same(FileSystem& files, const std::string& path,
                                            const FileRecord& record, FileInfo* info) {
  Result<std::unique_ptr<OpenFile>> file = files.open(path);
  if (!file) return file;
  const Result<FileInfo> found = (*file)->info();
  if (!found) return std::unexpected(found.error());
  if (found->id != record.id || compare_inodes(record, *found) == Inode::other)
    return failure(std::errc::no_such_file_or_directory, "it was renamed");
  if (info != nullptr) *info = *found;
  return file;
}

FileTable::FileTable(FileSystem& files, Limits limits, FileReports& reports, const Archives& archives)
    : files_(files), limits_(limits), reports_(reports), archives_(archives) {}

void FileTable::add_former(const FileRecord& record) {
  last_key_ = std::max(last_key_, record.key);
  former_.add(record);
  former_files_max_ = std::max(former_files_max_, former_.records().size());
}

void FileTable::reserve_key(std::uint32_t key) { last_key_ = std::max(last_key_, key); }

void FileTable::begin_look(std::set<std::uint32_t> awaited) {
  awaited_ = std::move(awaited);
  former_files_max_ = std::max(former_files_max_, limits_.former_files_max + claims_.size());
}

Followed* FileTable::owner_of(const FileId& id) const {
  const auto claim = claims_.find(id);
  return claim == claims_.end() ? nullptr : claim->second;
}

void FileTable::take_descriptor(Followed& each, std::unique_ptr<OpenFile> file) {
  open_files_ += 1;
  each.file = std::move(file);
  each.missing_since.reset();
}

Log& FileTable::log_at(const std::string& path) {
  Log& log = logs_[path];
  log.path = path;
  return log;
}

// Returns the logs of which a file in the folder of `log` is named like a rotation.
std::vector<Log*> FileTable::logs_above(const Log& log, const std::string& path) {
  std::vector<Log*> found;
  for (const std::string& name : names_before_rotation(name_of(path))) {
    const auto other = logs_.find(in_folder(folder_of(log.path), name));
    if (other != logs_.end()) found.push_back(&other->second);
  }
  return found;
}

Followed& FileTable::add_record(Log& log, const std::string& path, const FileInfo& info,
                                const Content& content) {
  auto each = std::make_unique<Followed>();
  Followed& added = *each;
  added.record.key = ++last_key_;
  added.record.log = log.path;
  added.record.path = path;
  added.record.id = info.id;
  added.record.born_ns = info.born_ns;
  added.record.content = content;
  added.record.modified_ns = info.modified_ns;
  added.info = info;
  added.is_listed = true;
  claim(added);
  insert_by_age(log, std::move(each));
  note_change(added.record);
  return added;
}

// An edit makes a finished file look new, so the file goes after the last older one, wherever that stands.
void FileTable::insert_by_age(Log& log, std::unique_ptr<Followed> file) {
  const auto older = std::find_if(log.files.rbegin(), log.files.rend(),
                                  [&](const auto& each) { return is_older(*each, *file); });
  touch(log.path);
  log.files.insert(older.base(), std::move(file));
}

void FileTable::move_by_age(Followed& each, Passing passing) {
  Log& log = logs_.at(each.record.log);
  const auto position = std::ranges::find(log.files, &each, &std::unique_ptr<Followed>::get);
  const auto older =
      std::find_if(log.files.rbegin(), std::reverse_iterator(position + 1), [&](const auto& later) {
        return (passing == Passing::all || later->record.path != log.path) && is_older(*later, each);
      });
  std::rotate(position, position + 1, older.base());
  touch(log.path);
}

void FileTable::unclaim(const Followed& each) {
  const auto claim = claims_.find(each.record.id);
  if (claim != claims_.end() && claim->second == &each) claims_.erase(claim);
}

void FileTable::drop(Followed& each) {
  unclaim(each);
  each.is_gone = true;
  note_change(each.record);
}

std::size_t FileTable::erase_files(Log& log, const std::function<bool(const Followed&)>& is_unwanted) {
  return std::erase_if(log.files, [&](const auto& each) {
    if (!is_unwanted(*each)) return false;
    touch(log.path);
    unclaim(*each);
    close(*each);
    return true;
  });
}

void FileTable::retire(Followed& each, Fate fate) {
  drop(each);
  FileRecord& record = each.record;
  if (fate == Fate::deleted) {
    // The record serves only to recognize a copy, and to tell Recovery when the log was last seen.
    const Log& log = logs_.at(record.log);
    const bool has_other_record =
        !former_.of_log(log.path).empty() ||
        std::ranges::any_of(log.files, [](const auto& other) { return !other->is_gone; });
    const bool has_files =
        has_other_record || log.listing.current || !log.listing.rotated.empty() ||
        archives_.has_rotation_of(log.resolved) ||
        archives_.find(record.path == log.path ? log.resolved : record.path) != Facts::Archive::none;
    record.id = {};
    if (record.content.place == 0 || !has_files) return;
  }
  former_.add(record);
  former_.trim(former_files_max_);
}

void FileTable::say_lost(const Followed& each, const std::string& what_happened, const std::string& outcome) {
  const std::uint64_t place = each.record.content.place;
  const bool was_seen = each.info.id != FileId();
  const std::uint64_t size = std::max(each.record.size, each.examined.place);
  const bool may_have_more = size > place || (!was_seen && is_current_by_name(each.record));
  if (!may_have_more || each.is_refused) return;
  const std::string how_many =
      was_seen ? std::to_string(size - place) + " bytes after byte " + std::to_string(place) + " are "
               : "whatever followed byte " + std::to_string(place) + " is ";
  reports_.say(each.record.path + " " + what_happened + ", and no copy of it was found: " + how_many +
               outcome);
  note_loss();
}

Result<std::unique_ptr<OpenFile>> FileTable::open_gzip(const Followed& each) {
  Result<std::unique_ptr<OpenFile>> file = files_.open(each.stored_path());
  if (!file) return file;
  if ((*file)->info().value_or(FileInfo()) != each.gzip->compressed)
    return failure(std::errc::no_such_file_or_directory, "it was renamed");
  return gzip_files_.open(std::move(*file), each.gzip);
}

void FileTable::open(Followed& each, const std::string& path) {
  Result<std::unique_ptr<OpenFile>> file = each.gzip ? open_gzip(each) : open_same(files_, path, each.record);
  if (!file) {
    each.is_stale = is_missing(file.error());
    if (each.is_stale) return;
    each.is_put_aside = false;
    return reports_.on_problem(path, "cannot be read: " + file.error().what);
  }
  reports_.on_problem(path, {});
  take_descriptor(each, std::move(*file));
}

void FileTable::close(Followed& each) {
  if (each.file) open_files_ -= 1;
  each.file.reset();
  each.is_put_aside = false;
}

void FileTable::spare_descriptor(Followed& each) {
  if (!each.file || open_files_ <= limits_.open_files_max) return;
  close(each);
  each.is_put_aside = true;
}

}  // namespace bellwether::producer::files

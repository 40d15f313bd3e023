#include "producer/files/file_syncer.hpp"

#include <algorithm>
#include <filesystem>
#include <utility>
#include <vector>

namespace bellwether::producer::files {
namespace {

std::vector<const Followed*> present_files(Catalogue& catalogue, const std::string& path) {
  std::vector<const Followed*> files;
  const auto log = catalogue.logs().find(path);
  if (log == catalogue.logs().end()) return files;
  for (const auto& each : log->second.files) {
    if (!each->is_gone) files.push_back(each.get());
  }
  return files;
}

// The fingerprint of a file's head may include bytes that have not been shipped yet.
std::uint64_t described_bytes(const FileRecord& record) {
  return std::max<std::uint64_t>(record.content.place, record.content.head.bytes);
}

void add_folders_of(const auto& file, std::set<std::string>& folders) {
  folders.insert(std::filesystem::path(file.path).parent_path());
  if (!file.target.empty()) folders.insert(std::filesystem::path(file.target).parent_path());
}

}  // namespace

FileSyncer::FileSyncer(FileSystem& files, Catalogue& catalogue, Catalogue::Say say)
    : files_(files), catalogue_(catalogue), say_(std::move(say)) {
  for (const auto& [path, log] : catalogue_.logs()) {
    for (const auto& each : log.files) {
      const FileRecord& record = each->record;
      synced_[path][record.key] = {record.id, record.path, record.target, described_bytes(record)};
    }
  }
}

void FileSyncer::find_unsynced(const std::string& log, std::vector<const Followed*>& unsynced,
                               std::set<std::string>& folders) {
  auto& synced = synced_[log];
  auto former = std::exchange(synced, {});
  for (const Followed* each : present_files(catalogue_, log)) {
    const FileRecord& record = each->record;
    const auto known = former.find(record.key);
    if (known != former.end() && known->second.id == record.id && known->second.path == record.path &&
        known->second.target == record.target) {
      if (known->second.bytes < described_bytes(record)) unsynced.push_back(each);
      synced.insert(former.extract(known));
    } else {
      // An empty file is synced too, because it may have been truncated.
      unsynced.push_back(each);
      add_folders_of(record, folders);
      synced[record.key] = {record.id, record.path, record.target};
    }
  }
  // The remaining files were renamed or removed.
  for (const auto& [key, file] : former) add_folders_of(file, folders);
  if (synced.empty()) synced_.erase(log);
}

void FileSyncer::sync(const std::set<std::string>& logs) {
  std::vector<const Followed*> unsynced;
  std::set<std::string> folders;
  for (const std::string& log : logs) find_unsynced(log, unsynced, folders);
  // When all writes are started first, the files share one commit of the file system's journal.
  for (const Followed* each : unsynced) {
    if (each->file && unsynced.size() > 1) each->file->start_sync();
  }
  for (const Followed* each : unsynced) sync_file(*each);
  for (const std::string& folder : folders) report(folder, files_.sync_folder(folder));
}

void FileSyncer::sync_file(const Followed& each) {
  const FileRecord& record = each.record;
  if (each.file) {
    report(record.path, each.file->sync());
  } else {
    // A closed file that was renamed just now is synced once the catalogue has found it again.
    const auto file = files_.open(each.stored_path());
    const FileId id = each.gzip ? each.gzip->compressed.id : record.id;
    if (!file || (*file)->info().value_or(FileInfo()).id != id) return;
    report(record.path, (*file)->sync());
  }
  synced_.at(record.log).at(record.key).bytes = std::max(each.written(), described_bytes(record));
}

void FileSyncer::report(const std::string& path, const Result<void>& synced) {
  if (synced || !reported_.insert(synced.error().what).second) return;
  say_(path + " cannot be synced: " + synced.error().what +
       ". Shipping continues, but lines may be stored twice after a power cut");
}

}  // namespace bellwether::producer::files

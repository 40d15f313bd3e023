#include "producer/files/file_syncer.hpp"

#include <algorithm>
#include <filesystem>
#include <utility>
#include <vector>

namespace bellwether::producer::files {
namespace {

std::vector<const Followed*> present_files(Catalogue& catalogue) {
  std::vector<const Followed*> files;
  for (const auto& [path, log] : catalogue.logs()) {
    for (const auto& each : log.files) {
      if (!each->is_gone) files.push_back(each.get());
    }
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
  for (const Followed* each : present_files(catalogue_)) {
    const FileRecord& record = each->record;
    synced_[record.key] = {record.id, record.path, record.target, described_bytes(record)};
  }
}

void FileSyncer::sync() {
  std::vector<const Followed*> unsynced;
  std::set<std::string> folders;
  auto former = std::exchange(synced_, {});
  for (const Followed* each : present_files(catalogue_)) {
    const FileRecord& record = each->record;
    const auto known = former.find(record.key);
    if (known != former.end() && known->second.id == record.id && known->second.path == record.path &&
        known->second.target == record.target) {
      if (known->second.bytes < described_bytes(record)) unsynced.push_back(each);
      synced_.insert(former.extract(known));
    } else {
      // An empty file is synced too, because it may have been truncated.
      unsynced.push_back(each);
      add_folders_of(record, folders);
      synced_[record.key] = {record.id, record.path, record.target};
    }
  }
  // The remaining files were renamed or removed.
  for (const auto& [key, file] : former) add_folders_of(file, folders);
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
    const auto file = files_.open(record.path);
    if (!file || (*file)->info().value_or(FileInfo()).id != record.id) return;
    report(record.path, (*file)->sync());
  }
  synced_.at(record.key).bytes = std::max(each.written(), described_bytes(record));
}

void FileSyncer::report(const std::string& path, const Result<void>& synced) {
  if (synced || !reported_.insert(synced.error().what).second) return;
  say_(path + " cannot be synced: " + synced.error().what +
       ". Shipping continues, but lines may be stored twice after a power cut");
}

}  // namespace bellwether::producer::files

#include "producer/files/former_files.hpp"

namespace bellwether::producer::files {

void FormerFiles::add(FileRecord record) {
  const std::uint32_t key = record.key;
  erase(key);
  if (may_return(record)) inodes_.emplace(record.id.inode, key);
  const auto added = records_.insert(records_.end(), std::move(record));
  by_key_[key] = {added, ++adds_};
  by_log_[{added->log, adds_}] = by_path_[{added->path, adds_}] = &*added;
  changes_.insert(key);
}

void FormerFiles::erase(std::uint32_t key) {
  const auto found = by_key_.find(key);
  if (found == by_key_.end()) return;
  const auto [record, number] = found->second;
  inodes_.erase({record->id.inode, key});
  by_log_.erase({record->log, number});
  by_path_.erase({record->path, number});
  records_.erase(record);
  by_key_.erase(found);
  changes_.insert(key);
}

void FormerFiles::trim(std::size_t records_max) {
  while (records_.size() > records_max) erase(records_.front().key);
}

const FileRecord* FormerFiles::find(std::uint32_t key) const {
  const auto found = by_key_.find(key);
  return found == by_key_.end() ? nullptr : &*found->second.record;
}

std::vector<const FileRecord*> FormerFiles::find_all(const Index& index, const std::string& path) {
  std::vector<const FileRecord*> found;
  for (auto each = index.lower_bound({path, 0}); each != index.end() && each->first.first == path; ++each)
    found.push_back(each->second);
  return found;
}

std::vector<const FileRecord*> FormerFiles::with_inode(std::uint64_t inode) const {
  std::vector<const FileRecord*> found;
  for (auto each = inodes_.lower_bound({inode, 0}); each != inodes_.end() && each->first == inode; ++each)
    found.push_back(find(each->second));
  return found;
}

}  // namespace bellwether::producer::files

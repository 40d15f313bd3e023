// A file system in memory, in which a test writes, rotates and removes files. It gives the inode number of a removed file to the
// next new one, as ext4 does.
#pragma once

#include <algorithm>
#include <cstring>
#include <functional>
#include <iterator>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "producer/files/file_system.hpp"
#include "producer/files/patterns.hpp"

namespace bellwether::producer::files {

class MemoryFiles : public FileSystem {
 public:
  // ---- what writers and rotations do
  void append(const std::string& path, const std::string& text) {
    File& file = *at(path);
    file.text += text;
    file.modified_ns = ++clock_;
  }
  void create(const std::string& path) { names_[path] = made(); }
  void rename(const std::string& from, const std::string& to) {
    names_[to] = names_.at(from);
    names_.erase(from);
  }
  void remove(const std::string& path) { names_.erase(path); }
  // Writes as into a mapped file, without a change of the modification time.
  void overwrite(const std::string& path, std::size_t offset, const std::string& text) {
    at(path)->text.replace(offset, text.size(), text);
  }
  void resize(const std::string& path, std::size_t bytes) {
    at(path)->text.resize(bytes);
    at(path)->modified_ns = ++clock_;
  }
  void rename_folder(const std::string& from, const std::string& to) {
    for (const auto& [path, file] : std::map(names_)) {
      if (folder_of(path) == from) rename(path, to + path.substr(from.size()));
    }
  }
  void truncate(const std::string& path) {
    at(path)->text.clear();
    at(path)->modified_ns = ++clock_;
  }
  void copy(const std::string& from, const std::string& to) {
    const std::string text = at(from)->text;
    create(to);
    append(to, text);
  }
  void link(const std::string& path, const std::string& target) { names_[path] = at(target); }
  void symlink(const std::string& path, const std::string& target) {
    link(path, target);
    targets_[path] = target;
  }
  void make_unreadable(const std::string& path, bool is_unreadable = true) {
    at(path)->is_unreadable = is_unreadable;
  }
  void make_special(const std::string& path, const std::string& kind) { at(path)->kind = kind; }
  const std::string& text(const std::string& path) const { return names_.at(path)->text; }
  std::int64_t& modified_ns(const std::string& path) { return names_.at(path)->modified_ns; }
  bool exists(const std::string& path) const { return names_.contains(path); }
  std::uint64_t inode(const std::string& path) { return at(path)->inode; }

  // ---- power cuts
  // Makes everything durable. From now on, a removed file keeps its inode until its folder is synced.
  void sync_all() {
    durable_names_ = names_;
    for (const auto& [path, file] : names_) file->durable_text = file->text;
  }
  // Undoes every change that was not synced. sync_all() must have been called before.
  void cut_power() {
    names_ = durable_names_.value();
    for (const auto& [path, file] : names_) file->text = file->durable_text;
  }
  std::size_t bytes_read = 0;
  int syncs = 0;
  bool syncs_fail = false;

  bool has_birth_times = true;
  std::size_t descriptors_left = SIZE_MAX;
  std::uint64_t device = 1;                 // may change when the machine starts anew
  std::function<void()> on_access = [] {};  // before each call; may throw, as if the process was killed there

  // ---- FileSystem
  std::vector<std::string> matches(const std::string& pattern) override {
    on_access();
    if (pattern.find_first_of("*?[") == std::string::npos) return {pattern};
    std::vector<std::string> found;
    for (const auto& [path, file] : names_) {
      if (fits_pattern(pattern, path)) found.push_back(path);
    }
    return found;
  }
  std::string resolved(const std::string& path) override {
    on_access();
    return targets_.contains(path) ? targets_[path] : path;
  }
  std::vector<std::string> names_in(const std::string& folder) override {
    on_access();
    std::vector<std::string> found;
    for (const auto& [path, file] : names_) {
      if (folder_of(path) == folder) found.push_back(path.substr(path.rfind('/') + 1));
    }
    return found;
  }
  std::vector<std::string> folders_in(const std::string& folder) override {
    on_access();
    std::set<std::string> found;
    for (const auto& [path, file] : names_) {
      const std::string parent = folder_of(path);
      if (parent != folder && folder_of(parent) == folder) found.insert(parent.substr(parent.rfind('/') + 1));
    }
    return {found.begin(), found.end()};
  }
  std::int64_t now_ns() override { return clock_; }
  Result<FileInfo> info(const std::string& path) override {
    on_access();
    const auto found = names_.find(path);
    if (found == names_.end()) return failure(std::errc::no_such_file_or_directory, "no such file");
    return found->second->info(device);
  }
  Result<std::unique_ptr<OpenFile>> open(const std::string& path) override {
    on_access();
    const auto found = names_.find(path);
    if (found == names_.end()) return failure(std::errc::no_such_file_or_directory, "no such file");
    if (found->second->is_unreadable) return failure(std::errc::permission_denied, "permission denied");
    if (descriptors_left == 0) return failure(std::errc::too_many_files_open, "too many open files");
    return std::make_unique<Open>(found->second, *this);
  }
  Result<void> sync_folder(const std::string& folder) override {
    if (auto begun = begin_sync(); !begun || !durable_names_) return begun;
    const auto is_inside = [&](const auto& name) { return folder_of(name.first) == folder; };
    std::erase_if(*durable_names_, is_inside);
    std::ranges::copy_if(names_, std::inserter(*durable_names_, durable_names_->end()), is_inside);
    return {};
  }

 private:
  struct File {
    std::string text;
    std::string durable_text;
    std::uint64_t inode = 1;
    std::int64_t modified_ns = 0;
    std::uint64_t born_ns = 0;
    std::string kind;
    bool is_unreadable = false;
    std::set<std::uint64_t>* inodes = nullptr;
    ~File() { inodes->erase(inode); }
    FileInfo info(std::uint64_t device) const {
      return {{device, inode}, kind, text.size(), modified_ns, born_ns};
    }
  };
  class Open : public OpenFile {
   public:
    Open(std::shared_ptr<File> file, MemoryFiles& files) : file_(std::move(file)), files_(files) {
      files_.descriptors_left -= 1;
    }
    ~Open() override { files_.descriptors_left += 1; }
    Result<FileInfo> info() const override {
      files_.on_access();
      return file_->info(files_.device);
    }
    Result<std::size_t> read(std::uint64_t offset, std::span<std::byte> into) const override {
      files_.on_access();
      if (offset >= file_->text.size()) return 0;
      const std::size_t bytes = std::min<std::size_t>(into.size(), file_->text.size() - offset);
      files_.bytes_read += bytes;
      if (bytes > 0) std::memcpy(into.data(), file_->text.data() + offset, bytes);
      return bytes;
    }
    bool is_deleted() const override {
      files_.on_access();
      return std::ranges::none_of(files_.names_, [this](const auto& name) { return name.second == file_; });
    }
    bool is_hole(std::uint64_t from, std::uint64_t to) const override {
      return file_->text.find_first_not_of('\0', from) >= to;
    }
    void start_sync() const override {}
    Result<void> sync() const override {
      return files_.begin_sync().transform([this] { file_->durable_text = file_->text; });
    }

   private:
    std::shared_ptr<File> file_;
    MemoryFiles& files_;
  };

  static std::string folder_of(const std::string& path) {
    return path.substr(0, std::max<std::size_t>(path.rfind('/'), 1));
  }
  Result<void> begin_sync() {
    on_access();
    syncs += 1;
    if (syncs_fail) return failure(std::errc::io_error, "input/output error");
    return {};
  }
  std::shared_ptr<File> made() {
    auto file = std::make_shared<File>();
    while (inodes_.contains(file->inode)) file->inode += 1;
    inodes_.insert(file->inode);
    file->inodes = &inodes_;
    file->modified_ns = ++clock_;
    if (has_birth_times) file->born_ns = static_cast<std::uint64_t>(clock_);
    return file;
  }
  std::shared_ptr<File>& at(const std::string& path) {
    std::shared_ptr<File>& file = names_[path];
    if (!file) file = made();
    return file;
  }

  std::set<std::uint64_t> inodes_;
  std::map<std::string, std::shared_ptr<File>> names_;
  std::optional<decltype(names_)> durable_names_;
  std::map<std::string, std::string> targets_;
  std::int64_t clock_ = 0;
};

}  // namespace bellwether::producer::files

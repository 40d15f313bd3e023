// simulate/world/watched_folder.hpp: a folder that asks the simulator for its free space, and tells it before a file
// is opened. At that moment another thread of a real node may replace the file.
#pragma once

#include <functional>
#include <memory>
#include <utility>

#include "storage/files/folder.hpp"

namespace bellwether::simulation {

class WatchedFolder final : public storage::Folder {
 public:
  using FreeBytes = std::function<std::optional<std::uint64_t>()>;

  WatchedFolder(std::unique_ptr<Folder> inner, std::function<void()> before_open, FreeBytes free)
      : inner_(std::move(inner)), before_open_(std::move(before_open)), free_(std::move(free)) {}

  Result<std::unique_ptr<storage::Disk>> open(const std::string& file) override {
    before_open_();
    return inner_->open(file);
  }
  std::optional<std::uint64_t> free_bytes() const override { return free_(); }

  const std::string& name() const override { return inner_->name(); }
  Result<std::vector<std::string>> list() override { return inner_->list(); }
  Result<std::unique_ptr<storage::Disk>> create(const std::string& file) override {
    return inner_->create(file);
  }
  Result<void> rename(const std::string& from, const std::string& to) override {
    return inner_->rename(from, to);
  }
  Result<void> remove(const std::string& file) override { return inner_->remove(file); }
  Result<void> sync() override { return inner_->sync(); }
  bool is_unshared(const std::string& file) override { return inner_->is_unshared(file); }

 private:
  const std::unique_ptr<Folder> inner_;
  const std::function<void()> before_open_;
  const FreeBytes free_;
};

}  // namespace bellwether::simulation

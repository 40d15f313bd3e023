#include "storage/files/staged_file.hpp"

#include <algorithm>
#include <atomic>
#include <utility>

namespace bellwether::storage {
namespace {

// Larger steps hold up a sync of the log for longer (docs/internals/decisions.md, "The disk").
constexpr std::uint64_t sync_step_bytes = 1024 * 1024;

}  // namespace

Result<StagedFile> StagedFile::create(Folder& folder, const std::string& file) {
  static std::atomic<std::uint64_t> last_number{0};
  std::string staging_name = file + "." + std::to_string(++last_number) + std::string(staging_suffix);
  auto disk = folder.create(staging_name);
  if (!disk) return std::unexpected(std::move(disk.error()));
  return StagedFile(folder, file, std::move(staging_name), *std::move(disk));
}

StagedFile::StagedFile(StagedFile&& other) noexcept
    : folder_(other.folder_),
      file_(std::move(other.file_)),
      staging_name_(std::move(other.staging_name_)),
      disk_(std::move(other.disk_)),
      end_(other.end_),
      unsynced_(other.unsynced_) {}

StagedFile::~StagedFile() {
  if (disk_) (void)folder_.remove(staging_name_);
}

Result<void> StagedFile::append(std::span<const Piece> pieces) {
  std::uint64_t bytes = 0;
  for (const Piece piece : pieces) bytes += piece.size();
  if (unsynced_ + bytes <= sync_step_bytes) {
    if (auto written = disk_->write(end_, pieces); !written) return written;
    end_ += bytes;
    unsynced_ += bytes;
    return {};
  }
  for (Piece rest : pieces) {
    while (!rest.empty()) {
      const Piece step = rest.first(std::min<std::size_t>(rest.size(), sync_step_bytes - unsynced_));
      if (auto written = disk_->write(end_, {&step, 1}); !written) return written;
      rest = rest.subspan(step.size());
      end_ += step.size();
      unsynced_ += step.size();
      if (unsynced_ < sync_step_bytes) continue;
      if (auto synced = sync(); !synced) return synced;
    }
  }
  return {};
}

Result<void> StagedFile::overwrite(std::uint64_t position, Piece piece) {
  unsynced_ += piece.size();
  return disk_->write(position, {&piece, 1});
}

Result<void> StagedFile::sync() {
  if (unsynced_ == 0) return {};
  unsynced_ = 0;
  return disk_->sync();
}

Result<void> StagedFile::commit() {
  if (auto synced = sync(); !synced) return synced;
  if (auto renamed = folder_.rename(staging_name_, file_); !renamed) return renamed;
  disk_.reset();
  return folder_.sync();
}

}  // namespace bellwether::storage

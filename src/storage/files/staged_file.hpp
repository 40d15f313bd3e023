// storage/files/staged_file.hpp: a file of any size that replaces another one as a whole. It is written under a staging name and
// synced 1 MiB at a time, so that the log's own syncs do not wait for hundreds of MiB. commit() gives the file its name.
// Until then a crash leaves the former file.
// Errors:  of the disk. A file that does not get its name is removed, since it may have taken the last room.
// Threads: one for each StagedFile. Of several for one name the last commit() counts.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>

#include "storage/files/folder.hpp"

namespace bellwether::storage {

class StagedFile {
 public:
  static Result<StagedFile> create(Folder& folder,
                                   const std::string& file);  // `folder` outlives the StagedFile
  ~StagedFile();
  StagedFile(StagedFile&& other) noexcept;
  StagedFile& operator=(StagedFile&&) = delete;

  Result<void> append(std::span<const Piece> pieces);
  Result<void> overwrite(std::uint64_t position, Piece piece);  // of what was appended
  Result<void> sync();
  Result<void> commit();  // durable when it returns

  std::uint64_t size() const { return end_; }
  Disk& disk() { return *disk_; }

 private:
  StagedFile(Folder& folder, std::string file, std::string staging_name, std::unique_ptr<Disk> disk)
      : folder_(folder),
        file_(std::move(file)),
        staging_name_(std::move(staging_name)),
        disk_(std::move(disk)) {}

  Folder& folder_;
  std::string file_;
  // Two threads may write the same file at the same time, as when a member gets the snapshot of an entry whose checkpoint it is
  // writing. Each has a staging name of its own, or one would give the other's unfinished bytes the file's name.
  std::string staging_name_;
  std::unique_ptr<Disk> disk_;  // null: committed, or moved from
  std::uint64_t end_ = 0;
  std::uint64_t unsynced_ = 0;  // bytes
};

}  // namespace bellwether::storage

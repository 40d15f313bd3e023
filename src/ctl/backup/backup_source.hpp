// ctl/backup/backup_source.hpp: opens the backup that `check` or `restore` names, in a directory or in a bucket.
// Threads: one.
#pragma once

#include "backup/restore.hpp"
#include "ctl/options.hpp"
#include "storage/files/scratch_directory.hpp"

namespace bellwether::ctl {

class BackupSource {
 public:
  explicit BackupSource(const Options& options)
      : options_(options), directory_(options.backup), limit_(options.log_limit) {}

  // A bucket's backup is downloaded first, if `destination`, where the caller restores to, has space for it, too.
  Result<backup::Reader> open(const std::filesystem::path& destination = {});

  const std::string& directory() const { return directory_; }
  // The URL is empty for a backup in a directory.
  const std::string& folder_url() const { return folder_url_; }
  const backup::LogLimit& limit() const { return limit_; }

 private:
  Result<void> download(const std::filesystem::path& destination);
  Result<void> check_end(backup::Reader& reader) const;

  const Options& options_;
  storage::ScratchDirectory scratch_;
  std::string directory_;
  std::string folder_url_;
  backup::LogLimit limit_;
};

}  // namespace bellwether::ctl

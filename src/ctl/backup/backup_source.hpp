// ctl/backup/backup_source.hpp: opens the backup that `check` or `restore` names, in a directory or in a bucket.
// Threads: one.
#pragma once

#include "backup/restore.hpp"
#include "ctl/options.hpp"

namespace bellwether::ctl {

class BackupSource {
 public:
  explicit BackupSource(const Options& options) : options_(options), limit_(options.log_limit) {}

  // A bucket's backup is read once to verify it, but is not stored.
  Result<backup::Reader> open();

  // The URL names the bucket's folder, if the operator can remove that after a restore. Otherwise it is empty.
  const std::string& removable_url() const { return removable_url_; }
  const backup::LogLimit& limit() const { return limit_; }
  const backup::RestoreOptions& restore_options() const { return restore_options_; }

 private:
  Result<backup::Reader> open_bucket();
  Result<void> check_end(backup::Reader& reader) const;

  const Options& options_;
  std::string removable_url_;
  backup::RestoreOptions restore_options_;
  backup::LogLimit limit_;
};

}  // namespace bellwether::ctl

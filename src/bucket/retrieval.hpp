// bucket/retrieval.hpp: chooses the restore point for a restore or a check, and downloads it
// (docs/internals/bucket.md, OS9 to OS11).
// Errors:  where the choice is not certain, the message lists the URLs that could be used instead.
// Threads: one.
#pragma once

#include "backup/shortened_log.hpp"
#include "bucket/download.hpp"
#include "bucket/settings.hpp"

namespace bellwether::bucket {

struct RetrievalRequest {
  // The prefix may also name a folder or a restore point.
  Settings settings;
  OpenStore open_store;
  std::filesystem::path scratch;
  // The caller goes on to restore into this directory, unless the path is empty.
  std::filesystem::path destination = {};
  backup::LogLimit limit = {};
  bool needs_revocations = false;
  backup::Progress progress = [](double) {};
};

struct Retrieved {
  // This backup directory is below the scratch directory.
  std::filesystem::path directory;
  std::string folder_url;
  state::Revoked revoked_later = {};
  std::string warning = {};
};

Result<Retrieved> retrieve(const RetrievalRequest& request);

}  // namespace bellwether::bucket

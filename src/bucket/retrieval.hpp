// bucket/retrieval.hpp: chooses the restore point for a restore or a check, and opens it
// (docs/internals/bucket.md, OS9 to OS11).
// Errors:  where the choice is not certain, the message lists the URLs that could be used instead.
// Threads: one.
#pragma once

#include "backup/restore.hpp"
#include "bucket/download.hpp"
#include "bucket/settings.hpp"

namespace bellwether::bucket {

struct RetrievalRequest {
  // The prefix may also name a folder or a restore point.
  Settings settings;
  OpenStore open_store;
  backup::LogLimit limit = {};
  // A new cluster also has to know what happened after its restore point: revocations, and other restores.
  bool is_for_new_cluster = false;
  backup::Progress progress = [](double) {};
};

struct Retrieved {
  backup::Reader reader;
  // The URL is empty if the folder contains another cluster's folder, so that it must not be removed.
  std::string removable_url = {};
  backup::RestoreOptions options = {};
  state::Revoked revoked_later = {};
  std::vector<std::string> warnings = {};
};

Result<Retrieved> retrieve(const RetrievalRequest& request);

}  // namespace bellwether::bucket

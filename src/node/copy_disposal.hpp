// node/copy_disposal.hpp: deletes the redundant copies of earlier memberships once this member has caught up, and
// lets no purge succeed while a copy of this cluster's data remains (docs/internals/storage.md).
// Threads: the I/O thread. A worker reads and deletes the copies.
#pragma once

#include <filesystem>
#include <string>

#include "node/engine/engine.hpp"
#include "node/member_states.hpp"
#include "protocol/packets.hpp"
#include "storage/directory/data_directory.hpp"

namespace bellwether::node {

class CopyDisposal {
 public:
  CopyDisposal(Engine& engine, std::filesystem::path directory, storage::Identity member);

  void on_step(const MemberStates& states);
  // Takes the progress of a purge in the member's own files, and returns the progress including the copies.
  PurgeAnswer purge(PurgeAnswer own);

 private:
  void dispose();

  Engine& engine_;
  const std::filesystem::path directory_;
  const storage::Identity member_;
  bool has_copies_;
  bool has_caught_up_ = false;
  bool is_working_ = false;
  // This text says why the last attempt has kept a copy of this cluster's data.
  std::string problem_;
  std::string logged_;
};

}  // namespace bellwether::node

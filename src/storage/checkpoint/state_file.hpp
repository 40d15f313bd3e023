// storage/checkpoint/state_file.hpp: a checkpoint from which the encoded state is read in pieces, to be decoded, or sent to a member
// that needs it. First the whole file is checked against its sum, a piece at a time, and each
// block of the state gets a sum of its own. So no byte is given away later that was not in the file as it was written.
//
// The file stays readable while it is open, also after it was removed: a member can be sent the rest of a base that has
// moved on.
// Errors:  a file that cannot be read or fails its check; from then on read() fails, too.
// Threads: one at a time.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "base/bytes.hpp"
#include "base/result.hpp"
#include "replication/snapshot.hpp"
#include "storage/checkpoint/checkpoint_file.hpp"
#include "storage/files/folder.hpp"
#include "storage/files/side_file.hpp"

namespace bellwether::storage {

class StateFile {
 public:
  static Result<StateFile> open(Folder& folder, StorageId log, Index index);

  // Checks some MiB more. Returns true when the whole file is checked, and the following may be called.
  Result<bool> check_some();
  const replication::SnapshotPtr& snapshot() const { return snapshot_; }  // without its state
  Result<Bytes> read(std::uint64_t position, std::uint64_t count);

  // Until the whole file is checked, these two may say what damage has made of it.
  const CheckpointFront& front() const { return front_; }
  bool is_for_base() const { return front_.is_for_base; }

 private:
  StateFile(std::unique_ptr<Disk> disk, Index index, CheckpointFront front,
            std::vector<std::byte> front_bytes);
  Result<std::span<const std::byte>> read_block(std::uint64_t block, std::span<std::byte> into);
  std::uint64_t block_count() const;

  std::unique_ptr<Disk> disk_;
  Index index_;
  CheckpointFront front_;
  std::vector<std::byte> header_;
  std::unique_ptr<SideFileSum> sum_;
  std::vector<std::uint64_t> block_sums_;  // of the blocks that are checked
  std::vector<std::byte> state_front_;     // has the offsets, until all is checked
  replication::SnapshotPtr snapshot_;      // null: not all is checked
};

// Opens and checks all of it.
Result<StateFile> open_checked(Folder& folder, StorageId log, Index index);

}  // namespace bellwether::storage

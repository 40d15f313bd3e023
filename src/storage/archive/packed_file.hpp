// storage/archive/packed_file.hpp: an immutable file of batches in the log's order. It consists of sections:
//
//   [block] [block] ... [list of all blocks] [list of a partition's blocks] ... [usage] [timestamps]
//
// The blocks alone suffice to rewrite the file. Older releases neither write nor read the timestamps.
// docs/internals/retention.md has the format.
// Threads: one for each writer or reader.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "protocol/limits.hpp"
#include "storage/archive/chunk.hpp"
#include "storage/archive/usage.hpp"
#include "storage/files/staged_file.hpp"
#include "storage/format/timestamp_index.hpp"

namespace bellwether::storage {

// What the manifest says about a file, which stands for the entries (from, to].
struct PackedFile {
  std::uint64_t id = 0;
  // This random number plus a section's position seeds the section's sum.
  std::uint64_t seed = 0;
  Index from = 0;
  Index to = 0;
  std::uint64_t bytes = 0;
  std::uint64_t blocks_end = 0;
  std::uint64_t usage_at = 0;
  // These are the latest time of a batch, and the time of the first batch that is no compacted copy.
  std::uint64_t latest_ms = 0;
  std::uint64_t first_ms = 0;
};

constexpr std::string_view packed_suffix = ".packed";
std::string packed_name(std::uint64_t id);

struct BlockRef {
  std::uint64_t position = 0;
  // In a partition's list this is the offset after the block. In the list of all blocks it is the last entry.
  std::uint64_t end = 0;
  std::uint64_t latest_ms = 0;
};

class PackedWriter {
 public:
  // A reader of one partition reads whole blocks, so they are small. A larger batch is a block of its own.
  static constexpr std::size_t usual_block_bytes = 16 * limits::kib;

  // `file` has its id, seed and `from`. Nothing is created before the first block is full.
  PackedWriter(Folder& folder, const PackedFile& file, std::size_t block_bytes)
      : folder_(folder), file_(file), block_bytes_(block_bytes) {}

  Result<void> add(const StoredBatch& batch);
  // Sends the new blocks to the device, unless they are very few. A sync of the log then queues behind little.
  Result<void> write_back();
  std::uint64_t bytes() const { return file_.bytes + block_.bytes().size(); }
  state::NextOffsets next_offsets() const;
  // Makes the file durable under its name. At least one batch has been added.
  Result<PackedFile> finish(Index to);

 private:
  struct Listed {
    UsageLine line;
    std::vector<BlockRef> blocks;
  };

  Result<void> write_section(std::string_view body);
  Result<void> write_list(const std::vector<BlockRef>& blocks);

  Folder& folder_;
  PackedFile file_;
  const std::size_t block_bytes_;
  std::optional<StagedFile> staged_;
  std::uint64_t written_back_bytes_ = 0;
  FieldWriter block_;
  std::vector<BlockRef> blocks_;
  std::map<PartitionId, Listed> partitions_;
  TimestampIndex timestamps_;
};

class PackedReader {
 public:
  struct Block {
    std::vector<StoredBatch> batches;
    std::uint64_t bytes = 0;  // in the file
    // The batches are slices of the bytes that the caller has loaded.
    bool is_as_loaded = false;
  };

  PackedReader(Folder& folder, const PackedFile& file) : folder_(folder), file_(file) {}

  const PackedFile& file() const { return file_; }
  Result<Usage> usage();
  // Returns nullopt if the file has no timestamps.
  Result<std::optional<TimestampIndex>> timestamps();
  Result<std::vector<BlockRef>> list(std::uint64_t position);
  // `loaded` may have the file's bytes from `position` on. Unless it has the intact block, the block is read.
  Result<Block> block(std::uint64_t position, const Bytes& loaded = {});
  void prefetch(std::uint64_t position, std::size_t count);
  // Returns the batches of whole entries after `from` and up to `to`, about `bytes_max` of them, or fewer before
  // damage. The chunk has only its range and batches.
  Result<ArchiveChunk> read(Index from, Index to, std::size_t bytes_max);

 private:
  Result<Disk*> disk();
  Result<Bytes> section(std::uint64_t position);
  // Returns these bytes by one call, without any check, or none after an error.
  Bytes load(std::uint64_t position, std::size_t count);

  Folder& folder_;
  const PackedFile file_;
  std::unique_ptr<Disk> disk_;
};

}  // namespace bellwether::storage

// storage/reading/archive_read.hpp: gives a BatchPicker the batches that it wants from the archive, in the log's
// order. Each partition's file is found by a binary search, and only the blocks that have the partition are read.
// Errors:  a partition whose next batch may be in a damaged file is given up, and the archive is told.
// Threads: one reader thread.
#pragma once

#include <map>
#include <optional>
#include <span>
#include <unordered_map>
#include <utility>
#include <vector>

#include "storage/archive/archive.hpp"
#include "storage/reading/batch_picker.hpp"
#include "storage/reading/read_plan.hpp"

namespace bellwether::storage {

// A reader thread remembers the usage and the blocks' positions of some packed files, and for each file a bitmap of its
// partitions, of at most 2 KiB.
class PackedUsages {
 public:
  bool knows(const PackedFile& file) const { return bits_.contains(file.id); }
  // Returns nullopt if the file has nothing of the partition.
  Result<std::optional<UsageLine>> find(Folder& folder, const PackedFile& file, PartitionId partition);
  // Returns where the file's blocks begin and where the last one ends, or nothing if their list is damaged. The result is
  // valid until the next call.
  std::span<const std::uint64_t> block_borders(PackedReader& reader);
  void forget_unlisted(const Manifest& manifest);

 private:
  static constexpr std::size_t bits_max = 16'384;
  static constexpr std::size_t lines_max = 256 * 1024;
  static constexpr std::size_t borders_max = 256 * 1024;

  std::unordered_map<std::uint64_t, std::vector<bool>> bits_;
  std::unordered_map<std::uint64_t, Usage> usages_;
  std::size_t lines_ = 0;
  std::unordered_map<std::uint64_t, std::vector<std::uint64_t>> borders_;
  std::size_t border_count_ = 0;
};

class ArchiveRead final : ReadPlan::Files {
 public:
  enum class Turn {
    more,
    // The picker is full, or the archive has nothing more for it.
    done,
    // A file has been replaced, so the read has to go on with the new manifest (RT10).
    outdated,
  };

  // Reads the entries before `end`.
  ArchiveRead(Archive& archive, ManifestPtr manifest, PackedUsages& usages, BatchPicker& picker, Index end);

  Turn take_turn();
  // A read that is abandoned before its last turn ends with this call.
  void finish() { plan_.finish(); }

 private:
  struct Block {
    // The extent is empty if the block's size is not known.
    ReadPlan::Extent extent;
    // The partition's batches in the block begin at this offset or later.
    Offset offset = 0;
    // Their size is estimated from their offsets, and from the partition's average message in the file.
    std::size_t wanted_bytes = 0;
  };
  struct Cursor {
    WantedPartition* want = nullptr;
    // The files before this one have nothing more for the partition.
    std::size_t file = 0;
    std::vector<Block> blocks = {};  // the next one last
  };
  struct Found {
    std::size_t file = 0;
    UsageLine line;
  };
  // A block is named by its file's place in the manifest, and by its position.
  using BlockName = std::pair<std::size_t, std::uint64_t>;

  Turn go_on();
  bool aim(Cursor& cursor);
  bool find_file(Cursor& cursor, std::optional<Found>& found);
  void list_blocks(Cursor& cursor, const Found& found);
  void read_next_block();
  void list(ReadPlan::Needs& needs) override;
  Bytes read(const ReadPlan::Extent& extent) override;
  void prefetch(const ReadPlan::Extent& extent) override;
  PackedReader& reader_of(std::size_t file);
  void give_up(WantedPartition& want, std::size_t file, const Error& error);

  Archive& archive_;
  const ManifestPtr manifest_;
  PackedUsages& usages_;
  BatchPicker& picker_;
  const Index end_;
  std::vector<Cursor> cursors_;
  std::vector<Cursor*> unaimed_;
  std::map<BlockName, std::map<PartitionId, Cursor*>> aimed_;
  std::optional<PackedReader> reader_;
  ReadPlan plan_{*this, picker_};
  std::uint64_t read_bytes_ = 0;
  std::size_t new_files_left_ = 0;
  bool is_outdated_ = false;
};

}  // namespace bellwether::storage

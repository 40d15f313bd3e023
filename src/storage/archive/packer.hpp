// storage/archive/packer.hpp: writes consecutive chunks into one packed file, which then extends the archive or
// replaces the files of its range. Nothing else may change the archive meanwhile.
// Threads: one.
#pragma once

#include "storage/archive/archive.hpp"

namespace bellwether::storage {

// A slower pace delays appends less (RT21). Background work writes in small steps, and gentle work also reads in them.
enum class Pace { gentle, background, full_speed };

class Packer {
 public:
  // `from` is the archive's end or the start of a file. `seed` is random.
  Packer(Archive& archive, Index from, std::uint64_t seed,
         std::size_t block_bytes = PackedWriter::usual_block_bytes);

  // The next chunk has to begin after this entry.
  Index position() const { return position_; }
  std::uint64_t bytes() const { return writer_.bytes(); }
  // Returns true if the chunk's ballots show that it continues other entries than these (OC8).
  bool is_of_another_history(const ArchiveChunk& chunk) const;

  // Stores the batches that are live by `table`, and takes over the chunk's cut.
  Result<void> add(const ArchiveChunk& chunk, const state::LiveTable& table, Pace pace = Pace::full_speed);
  // position() must not be inside a file.
  Result<void> commit();

 private:
  void add_ballots(const ArchiveChunk& chunk);

  Archive& archive_;
  Manifest next_;
  const Index from_;
  Index position_;
  PackedWriter writer_;
};

}  // namespace bellwether::storage

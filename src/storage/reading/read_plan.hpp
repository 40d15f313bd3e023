// storage/reading/read_plan.hpp: turns the pieces that a read needs from segments or packed files into few large calls, and
// tells the system what it cannot guess. Neighbouring pieces share a buffer.
// Bounds:  one buffer of at most 4 MiB, or of one piece. It has little more than the read may still return.
// Threads: one reader thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "base/bytes.hpp"
#include "storage/reading/batch_picker.hpp"

namespace bellwether::storage {

class ReadPlan {
 public:
  // The bytes [begin, end) of a file. A later file has a greater number.
  struct Extent {
    std::size_t file = 0;
    std::uint64_t begin = 0;
    std::uint64_t end = 0;

    std::size_t bytes() const { return end - begin; }
    bool contains(const Extent& other) const {
      return file == other.file && begin <= other.begin && other.end <= end;
    }
  };

  // Collects what so many reads like this one will need.
  class Needs {
   public:
    Needs(const BatchPicker& picker, std::size_t reads);

    // The calls of add() that follow list this partition's pieces, in the order in which it needs them.
    void begin_partition(const WantedPartition& want);
    // The piece has about `wanted_bytes` of the partition, from `offset` on. Returns false if the reads end before it.
    bool add(const Extent& piece, Offset offset, std::size_t wanted_bytes);
    // Returns the pieces in ascending order, with neighbours joined.
    std::vector<Extent> joined();

   private:
    const BatchPicker& picker_;
    const std::size_t reads_;
    const std::size_t read_bytes_max_;
    std::vector<Extent> pieces_;
    // These three are of the partition that is being listed.
    const WantedPartition* want_ = nullptr;
    std::size_t wanted_pieces_ = 0;
    std::size_t wanted_bytes_ = 0;
  };

  class Files {
   public:
    virtual ~Files() = default;

    virtual void list(Needs& needs) = 0;
    // Returns fewer bytes at the end of the file, and none after an error.
    virtual Bytes read(const Extent& extent) = 0;
    virtual void prefetch(const Extent& extent) = 0;
  };

  ReadPlan(Files& files, BatchPicker& picker) : files_(files), picker_(picker) {}

  // Returns the piece, or no bytes if it cannot be read. If that takes a call, it reads at least `bytes_min`.
  Bytes load(const Extent& piece, std::size_t bytes_min = 0);
  // Forgets the plan and the buffer. Every read ends with this call, because it enforces LG14.
  void finish();

  // Returns true if the buffer has little after the last piece, so that the read can end without waste.
  bool is_used_up() const;
  std::uint64_t read_bytes() const { return read_bytes_; }

 private:
  void plan();
  void fill(const Extent& piece, std::size_t bytes_min);
  void release_buffer();

  Files& files_;
  BatchPicker& picker_;
  std::vector<Extent> planned_;
  // A call has failed here, so the pieces of this extent are read one by one.
  Extent unreadable_;
  Bytes buffer_;
  Extent buffered_;
  // The picker had this many batches when the buffer was filled.
  std::size_t batches_before_ = 0;
  std::uint64_t last_end_ = 0;
  std::uint64_t read_bytes_ = 0;
};

}  // namespace bellwether::storage

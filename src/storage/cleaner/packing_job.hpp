// storage/cleaner/packing_job.hpp: packs a range of entries into one file, chunk by chunk. What this member lacks
// or cannot read comes from another one. So cleaning, catch-up and repair are the same job
// (docs/internals/retention.md, RT7 and RT8).
// Threads: the cleaner's.
#pragma once

#include <optional>
#include <vector>

#include "storage/archive/packer.hpp"
#include "storage/cleaner/batch_source.hpp"
#include "storage/cleaner/cleaner_view.hpp"

namespace bellwether::storage {

// Notes for how long the sender of a snapshot has been unable to read its archive. It outlives the jobs that fail.
class SenderDamage {
 public:
  // The sender has so long to repair the damage.
  static constexpr std::uint64_t repair_ms = 30'000;

  void on_chunk(const ArchiveChunk& chunk, std::uint64_t now_ms);
  bool is_lasting() const { return is_lasting_; }

 private:
  std::optional<Index> position_;
  std::uint64_t since_ms_ = 0;
  bool is_lasting_ = false;
};

class PackingJob {
 public:
  enum class State { working, waiting, done };

  static constexpr std::uint64_t response_timeout_ms = 2'000;

  // The view may change between steps.
  struct Context {
    Archive& archive;
    BatchSource& source;
    SenderDamage& sender_damage;
    const CleanerView& view;
    const CleanerEvents& events;
    const LogOptions& options;
  };

  // A job that extends the archive ends early when its file is as large as a segment.
  PackingJob(const Context& context, Index from, Index to);

  // After an error the job is over. What it has added to the archive's end until then is kept.
  Result<State> step(Pace pace);
  void on_chunk(NodeId sender, ArchiveChunk chunk);

  Index position() const { return packer_.position(); }
  std::uint64_t written_bytes() const { return packer_.bytes(); }

 private:
  Result<State> add(const ArchiveChunk& chunk, Pace pace);
  Result<State> ask_next();
  bool is_catching_up() const;
  bool drops_live_data(const Cut& cut) const;

  const Context context_;
  const ManifestPtr before_;
  const Index to_;
  const bool extends_;
  Packer packer_;

  // This says why the next chunk is missing, while other members are asked for it.
  std::optional<Error> missing_;
  std::vector<NodeId> unasked_;
  NodeId asked_ = nobody;
  std::uint64_t deadline_ms_ = 0;
  std::uint64_t missing_since_ms_ = 0;
  std::uint64_t timeout_ms_ = response_timeout_ms;
  std::optional<ArchiveChunk> received_;
};

}  // namespace bellwether::storage

// storage/cleaner/cleaner.hpp: makes this member's disk follow the live data, and keeps its archive complete
// (docs/internals/retention.md). It makes all changes of the archive, one at a time.
// Errors:  become warnings, and the work is retried after a backoff.
// Threads: one. The cleaner has no clock or thread of its own, so the simulator runs it as it is.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>

#include "storage/cleaner/archive_server.hpp"
#include "storage/cleaner/packing_job.hpp"
#include "storage/cleaner/purge.hpp"
#include "storage/cleaner/space_meter.hpp"
#include "storage/cleaner/survey.hpp"

namespace bellwether::storage {

class Cleaner {
 public:
  // `make_checkpoint` asks for the checkpoint of an old entry, in the background.
  Cleaner(LogFiles& files, LogOptions options, CleanerEvents events,
          std::function<void(Index)> make_checkpoint);

  // The runtime calls this function first, and then about once a second.
  void on_view(CleanerView view);
  // Takes one of Output::for_cleaner.
  void on_message(NodeId from, const Message& message);
  // Does up to a chunk of work, and returns false if there is none until the next view or message.
  bool step(Pace pace);

  // Returns the live batches of at least one entry of (from, to], for another member or a backup.
  Result<ArchiveChunk> read(Index from, Index to) { return server_.read(*manifest(), from, to); }

  std::uint64_t read_bytes() const { return source_.read_bytes(); }
  // Urgent work is not throttled, and gentle work needs disk space to spare (RT21).
  Pace slowest_pace() const;

 private:
  struct Backoff {
    std::uint64_t since_ms = 0;
    unsigned failures = 0;
    std::string cause = {};
  };
  // Backoffs are kept by the id of a packed file, or by this one for the work at the archive's end.
  static constexpr std::uint64_t archive_end = 0;

  bool is_urgent() const { return is_low_on_space_ || view_.awaited > 0; }
  ManifestPtr manifest() const;
  void find_lost_files();
  Index successor_of_lost_base() const;
  void borrow_table();
  void choose_table();
  DiskLayout survey();
  void measure_space();
  void share_out_space(const DiskLayout& layout, std::uint64_t capacity);
  void end_segment(std::uint64_t number);
  void begin_purge();
  void follow_purge(const DiskLayout& layout);
  bool begin_work(Pace pace);
  bool prepare_archive();
  bool apply_cut(const DiskLayout& layout, const CleaningRules& rules);
  void cut_log(Manifest& next, const CleaningRules& rules, std::span<const Extent> segments,
               std::uint64_t uncounted_bytes);
  bool remove_dead_files(const DiskLayout& layout);
  bool begin_repair(const DiskLayout& layout);
  bool begin_extension(const CleaningRules& rules, Pace pace);
  Index end_past_damage(bool awaits_replay);
  bool begin_rewrite(std::span<const Extent> files);
  bool scan_old_segment(const DiskLayout& layout);
  bool continue_job(Pace pace);
  bool commit(Manifest next);
  void tell_base();
  Index base_due(const Manifest& stored) const;
  bool holds_base(const Manifest& stored) const;
  std::vector<Index> checkpoints_upto(Index last) const;
  bool is_backing_off(std::uint64_t id) const;
  void on_failure(std::span<const std::uint64_t> ids, const Error& error);

  LogFiles& files_;
  Archive& archive_;
  const LogOptions options_;
  const CleanerEvents events_;
  const std::function<void(Index)> make_checkpoint_;
  // choose_table() makes the view's table from the two tables after it.
  CleanerView view_;
  state::LiveTable own_table_;
  state::LiveTable borrowed_table_;
  BatchSource source_;
  Survey survey_{files_, source_};
  ArchiveServer server_{source_, view_};
  SpaceMeter meter_{files_, options_.segment_bytes};
  SenderDamage sender_damage_;
  const PackingJob::Context context_{archive_, source_, sender_damage_, view_, events_, options_};

  std::optional<PackingJob> job_;
  std::optional<Purge> purge_;
  Index purged_ = 0;
  std::vector<std::uint64_t> job_ids_;
  std::optional<SegmentPlace> scanned_;
  std::set<std::uint64_t> unscannable_;
  std::map<std::uint64_t, Backoff> backoffs_;
  // The files with later ids were packed by the present table.
  std::uint64_t last_stale_id_ = 0;

  bool is_prepared_ = false;
  bool is_low_on_space_ = false;
  bool has_space_to_spare_ = false;
  bool needs_sweep_ = true;
  std::uint64_t next_sweep_ms_ = 0;
  std::uint64_t next_borrow_ms_ = 0;
  std::uint64_t next_file_check_ms_ = 0;
  // The segments that could be packed wait for more until then.
  std::optional<std::uint64_t> packs_by_ms_;
  // The awaited snapshot's sender has this cut.
  std::optional<Cut> senders_cut_;
  // A reader has failed at this entry of the log, unless it is 0.
  Index damaged_entry_ = 0;
  std::uint64_t damaged_since_ms_ = 0;
  std::uint64_t rewritten_bytes_ = 0;
};

}  // namespace bellwether::storage

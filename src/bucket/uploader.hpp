// bucket/uploader.hpp: decides which series a leader writes (docs/internals/bucket.md, OS5 and OS6).
// Threads: one, which its calls block.
#pragma once

#include <list>

#include "bucket/series_ends.hpp"
#include "bucket/series_writer.hpp"

namespace bellwether::bucket {

class Uploader {
 public:
  explicit Uploader(Surroundings around) : around_(std::move(around)) {}
  Uploader(const Uploader&) = delete;
  Uploader& operator=(const Uploader&) = delete;

  // Uploads at most one object for each series. Returns false if there is nothing to do at the moment.
  // A member that is about to stop `hurries`.
  bool step(bool hurries = false);

 private:
  using Tip = SeriesWriter::Tip;

  Result<bool> work(bool hurries);
  Result<void> resume();
  Result<Tip> find_tip(const SeriesEnd& end);
  void count_upload(const SeriesWriter& writer, const LogState& state);
  void probe_if_due();
  void note_loss(std::uint64_t series, const std::string& why);
  // Ends the series that have lost an object, and completes the figures of the others.
  void apply_findings();
  bool needs_renewal(const LogState& state) const;
  void begin_series_if_due(const LogState& state);
  void end_series(std::uint64_t series, const std::string& why);
  void publish();

  const Surroundings around_;
  std::uint64_t term_ = 0;
  bool has_listed_ = false;
  // These series are being written, the older one first.
  std::list<SeriesWriter> writers_;
  std::uint64_t newest_series_ = 0;
  // This is the latest series that this leader has begun because another one had ended.
  std::uint64_t replacement_ = 0;
  // This process has uploaded this object, maybe in an earlier term, so its history needs no proof.
  Tip own_tip_;
  std::optional<Error> error_;
  std::optional<Error> probe_error_;
  // These times are by the steady clock. The first are those at which the last hour's replacements began.
  std::vector<std::uint64_t> replacements_ms_;
  std::uint64_t next_probe_ms_ = 0;
  std::uint64_t next_replacement_ms_ = 0;
  std::uint64_t next_renewal_ms_ = 0;
  std::uint64_t retry_ms_ = 0;
  std::uint64_t pause_ms_ = 0;
};

}  // namespace bellwether::bucket

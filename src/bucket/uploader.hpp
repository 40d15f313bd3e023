// bucket/uploader.hpp: decides which series a leader writes (docs/internals/bucket.md, OS5 and OS6).
// Threads: one, which its calls block.
#pragma once

#include <list>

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
  Result<Tip> find_tip(const Listing& listing, std::uint64_t series);
  bool needs_renewal(const LogState& state) const;
  void begin_series_if_due(const LogState& state);
  void end_series(std::uint64_t series, const std::string& why);
  void publish(const std::optional<Error>& error);

  const Surroundings around_;
  std::uint64_t term_ = 0;
  bool has_listed_ = false;
  // These series are being written, the older one first.
  std::list<SeriesWriter> writers_;
  std::uint64_t newest_series_ = 0;
  // The newest series replaces one that has ended, rather than one that is merely old or large.
  bool is_replacement_ = false;
  // This process has uploaded this object, maybe in an earlier term, so its history needs no proof.
  Tip own_tip_;
  // These times are by the steady clock.
  std::uint64_t next_replacement_ms_ = 0;
  std::uint64_t next_renewal_ms_ = 0;
  std::uint64_t retry_ms_ = 0;
  std::uint64_t pause_ms_ = 0;
};

}  // namespace bellwether::bucket

// bucket/series_writer.hpp: adds runs to one series, one object at a time (docs/internals/bucket.md, OS4).
// Threads: the uploader's.
#pragma once

#include "bucket/member.hpp"

namespace bellwether::bucket {

// An error with this code says why the series cannot go on (OS6).
constexpr std::errc series_ended = std::errc::result_out_of_range;

class SeriesWriter {
 public:
  // A tip is an object in the bucket that belongs to this member's history. The default one begins a new chain.
  struct Tip {
    ObjectName name = {.ending = Ending::entry};
    Ballot ballot = {};
    ChainFigures chain = {};
    // The figures count from this object, which is the oldest one of the chain that this leader has seen.
    ObjectName first = {};

    bool knows_origin() const { return first.parent == no_parent; }
  };

  SeriesWriter(const Surroundings& around, std::uint64_t number, const Tip& tip);

  // With `hurries`, new entries do not wait for the end of the interval.
  bool is_due(const LogState& state, bool hurries) const;
  // Uploads the next object. After a failed PUT, that is the same object again (OS1).
  Result<void> upload(const LogState& state);
  // Checks that the bucket has the chain's first object and its latest ones (OS13).
  Result<void> probe();
  void set_origin(const ChainOrigin& origin);

  std::uint64_t number() const { return number_; }
  const Tip& tip() const { return tips_.back(); }
  RestorePoint point() const {
    return {point_.name.last, point_.name.time_ms, point_.knows_origin() ? point_.chain.bytes : 0};
  }
  // Returns true if the last run was short, so that the series before this one is no longer needed.
  bool has_caught_up() const { return has_caught_up_; }

 private:
  struct Run {
    Member::Stream stream;
    ChainEnd end;
    std::uint64_t time_ms = 0;
    Index upto = 0;
  };
  struct Upload {
    Tip tip;
    Bytes body;
    bool has_failed = false;
  };

  Run begin_run(const LogState& state);
  Result<Upload> next_object(Run& run) const;
  // Returns true if the run has ended.
  Result<bool> fill(Run& run, BodyWriter& body) const;
  Result<void> put(Upload& upload);
  void push(const Tip& tip);

  const Surroundings& around_;
  const std::uint64_t number_;
  // These are the chain's objects since the last one that every leader can continue.
  std::vector<Tip> tips_;
  Tip point_;
  // These are the tip at the last probe, and the latest uploads since then.
  std::vector<ObjectName> unprobed_;
  std::optional<Run> run_;
  std::optional<Upload> upload_;
  std::optional<std::uint64_t> run_began_ms_;
  bool has_caught_up_ = false;
};

}  // namespace bellwether::bucket

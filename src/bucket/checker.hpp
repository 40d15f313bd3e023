// bucket/checker.hpp: checks the backup at every member, and deletes expired series at the leader
// (docs/internals/bucket.md, OS7 and OS8).
// Threads: one, which its calls block.
#pragma once

#include "bucket/member.hpp"

namespace bellwether::bucket {

class Checker {
 public:
  explicit Checker(Surroundings around) : around_(std::move(around)) {}

  // Makes one check or deletes one object. Returns false if there is nothing to do at the moment.
  bool step();

 private:
  using Problems = std::vector<std::string>;
  // An object that a listing should have had.
  struct Absence {
    std::uint64_t series = 0;
    std::uint64_t since_ms = 0;
  };

  // Returns the time until the next check.
  Result<std::uint64_t> check();
  Result<void> verify_best_point(const Listing& listing);
  void mark_damage(Listing& listing, Problems& problems);
  // Returns true if an object is absent, but not yet lost.
  bool find_losses(const Listing& listing, const LogState& state, Problems& problems);
  void check_times(const Listing& listing, const LogState& state, Problems& problems) const;
  void find_other_writers(const Listing& listing, const LogState& state, Problems& problems);
  void delete_next();

  const Surroundings around_;
  // These times are by the steady clock.
  std::optional<std::uint64_t> started_ms_;
  std::uint64_t term_began_ms_ = 0;
  std::uint64_t due_ms_ = 0;
  std::uint64_t pause_ms_ = 0;
  std::uint64_t term_ = 0;

  std::map<ObjectId, Absence> absent_;
  std::set<std::uint64_t> series_with_losses_;
  // These are the sorted ids of the last listing, if no earlier leader can have uploaded anything since.
  std::optional<std::vector<ObjectId>> known_;
  // The last of these objects is deleted first.
  std::vector<ObjectName> expired_;
  std::string refused_deletion_;
};

}  // namespace bellwether::bucket

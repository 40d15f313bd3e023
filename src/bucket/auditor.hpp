// bucket/auditor.hpp: lists the whole folder at the leader, finds lost objects, and deletes expired series
// (docs/internals/bucket.md, OS7 and OS13). An auditor lasts for one term.
// Threads: the checker's.
#pragma once

#include "bucket/verifier.hpp"

namespace bellwether::bucket {

class Auditor {
 public:
  Auditor(const Surroundings& around, const LogState& state)
      : around_(around), term_(state.term), term_began_ms_(state.steady_ms), verifier_(around) {}

  // Makes one listing, or reads or deletes one object. Returns false if there is nothing to do at the moment.
  bool step(const LogState& state);
  std::uint64_t term() const { return term_; }

 private:
  using Problems = std::vector<std::string>;
  using Uploads = std::map<std::uint64_t, ObjectId>;
  // An object that a listing should have had.
  struct Absence {
    std::uint64_t series = 0;
    std::uint64_t since_ms = 0;
  };

  // Returns the time until the next listing.
  Result<std::uint64_t> audit();
  void mark_damage(Listing& listing);
  // Returns true if an object is absent, but not yet lost.
  bool find_losses(const Listing& listing, const Uploads& uploads, const LogState& state);
  void note_loss(std::uint64_t series, const std::string& why);
  void check_times(const Listing& listing, const LogState& state, Problems& problems) const;
  void find_other_writers(const Listing& listing, const LogState& state);
  void publish(const Listing& listing, const Problems& problems);
  void delete_next();

  const Surroundings& around_;
  const std::uint64_t term_;
  // These times are by the steady clock.
  const std::uint64_t term_began_ms_;
  std::uint64_t due_ms_ = 0;
  std::uint64_t pause_ms_ = 0;
  std::uint64_t reports_clone_until_ms_ = 0;

  Verifier verifier_;
  // The last listing that could serve a request began after this ticket was issued.
  std::uint64_t ticket_ = 0;
  std::map<ObjectId, Absence> absent_;
  // These are the sorted ids of the last listing, if no earlier leader can have uploaded anything since.
  std::optional<std::vector<ObjectId>> known_;
  // The last of these objects is deleted first.
  std::vector<ObjectName> expired_;
  std::string refused_deletion_;
};

}  // namespace bellwether::bucket

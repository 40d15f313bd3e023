// bucket/verifier.hpp: reads the leader's chains back from the bucket (docs/internals/bucket.md, OS14).
// Threads: the checker's.
#pragma once

#include <deque>

#include "bucket/member.hpp"

namespace bellwether::bucket {

class Verifier {
 public:
  explicit Verifier(const Surroundings& around) : around_(around) {}

  // Begins a pass over the objects, if one is due. They come from a listing that began after `ticket` was issued.
  void offer(const Listing::Objects& objects, std::uint64_t ticket, const LogState& state);
  // Reads one object. Returns false if there is nothing to do at the moment.
  bool step(const LogState& state);
  // Returns true during a pass that an operator has asked for.
  bool hurries() const { return ticket_ != 0; }

 private:
  struct Unread {
    ObjectName name;
    std::uint64_t bytes = 0;
  };

  void count(std::uint64_t bytes, const LogState& state);
  void skip_series(std::uint64_t series);

  const Surroundings& around_;
  std::deque<Unread> unread_;
  std::uint64_t ticket_ = 0;
  // These times are by the steady clock.
  std::uint64_t next_read_ms_ = 0;
  std::uint64_t next_pass_ms_ = 0;
  std::uint64_t rest_ms_ = 0;
  std::uint64_t pause_ms_ = 0;
};

}  // namespace bellwether::bucket

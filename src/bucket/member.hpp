// bucket/member.hpp: what the uploader and the checker need of their member, and what they tell it and each other.
// Threads: the uploader and the checker have one each.
#pragma once

#include <algorithm>
#include <map>
#include <mutex>
#include <set>

#include "bucket/folder.hpp"
#include "protocol/packets.hpp"

namespace bellwether::bucket {

// All periods are in milliseconds. A history below one day shortens them, for tests.
struct Periods {
  std::uint64_t history = 0;
  std::uint64_t hour = std::min<std::uint64_t>(3'600'000, history / 24);
  std::uint64_t day = 24 * hour;
  std::uint64_t minute = std::min<std::uint64_t>(60'000, hour / 2);
  std::uint64_t run_every = std::min<std::uint64_t>(10'000, minute);
  // An entry without a restore point causes a warning after this time.
  std::uint64_t overdue = 5 * minute;

  std::uint64_t retry_after(std::uint64_t last_pause) const {
    return std::min(std::max<std::uint64_t>(1000, 2 * last_pause), minute);
  }
};

struct LogState {
  // The term is 0 unless the member leads, and differs each time that it does.
  std::uint64_t term = 0;
  Index decided = 0;
  Index base = 0;
  // This is the time of day, unless the majority contradicts the member's clock (RT22).
  std::uint64_t now_ms = 0;
  std::uint64_t steady_ms = 0;
  std::uint32_t level = 0;
  bool is_secured = false;
};

// All calls block.
class Member {
 public:
  // A stream returns the next packet of a backup session. Destroying it ends the session.
  using Stream = std::function<Packet()>;

  virtual ~Member() = default;
  virtual LogState state() = 0;
  // Returns the checksum of a committed entry, or nullopt if the member cannot read that entry any more.
  virtual std::optional<std::uint64_t> sum_of(Index index) = 0;
  virtual Stream open(Index after, Ballot ballot) = 0;
  virtual ObjectId new_id() = 0;
  virtual void warn(const std::string& text) = 0;
};

struct RestorePoint {
  Index last = 0;
  std::uint64_t time_ms = 0;
  std::uint64_t chain_bytes = 0;
};

struct Findings {
  // The uploader writes these four. The point is the best one of the series that it is writing.
  RestorePoint uploaded_point;
  std::optional<Error> upload_error;
  std::map<std::uint64_t, ObjectId> newest_upload_by_series;
  // The checker removes an id once it has seen it in a listing.
  std::set<ObjectId> own_objects;

  // The checker writes the rest.
  RestorePoint listed_point;
  std::optional<Error> check_error;
  // Each text has the form "what is wrong; what to do".
  std::vector<std::string> problems;
  std::set<std::uint64_t> series_with_losses;
  // The uploader may add to these, too.
  std::set<ObjectId> damaged_objects;
};

class SharedFindings {
 public:
  auto with(const auto& use) {
    const std::scoped_lock lock(mutex_);
    return use(findings_);
  }

 private:
  std::mutex mutex_;
  Findings findings_;
};

struct Surroundings {
  Member& member;
  ObjectStore& store;
  SharedFindings& findings;
  Folder folder;
  Periods periods;
  // An object ends once it has this size.
  std::size_t object_bytes = 16UL * 1024 * 1024;
};

}  // namespace bellwether::bucket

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
  std::uint64_t probe_every = minute / 2;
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
  // The size is 0 until a new leader has listed the chain.
  std::uint64_t chain_bytes = 0;
};

// A leader that has seen only the end of a chain learns this from the next full listing (OS5).
struct ChainOrigin {
  ObjectName first;
  // The figures reach up to the object from which the leader has continued.
  ChainFigures figures;
};

// The uploader and the auditor tell each other this during one term.
struct LeaderFindings {
  // The term is 0 until the uploader has chosen its series.
  std::uint64_t term = 0;
  std::map<std::uint64_t, ObjectId> newest_upload_by_series;
  std::uint64_t newest_whole_series = 0;
  bool wants_listing = false;
  // The uploader adds the ids, and the auditor the values.
  std::map<ObjectId, std::optional<ChainOrigin>> origins;
  // These series cannot be restored, for these reasons.
  std::map<std::uint64_t, std::string> losses;
  std::optional<Error> audit_error;
  std::optional<Error> read_error;
  // Reading one object back has failed for so long that the retries are a minute apart.
  bool is_unreadable = false;
  std::vector<std::string> problems;
};

// Each request of an operator gets the next ticket (OS14).
struct Verification {
  std::uint64_t requested = 0;
  std::uint64_t completed = 0;
  VerifyBucketAnswer progress;

  bool is_pending() const { return requested > completed; }
};

struct Findings {
  // The point is the best one of the series that the uploader is writing.
  RestorePoint uploaded_point;
  std::optional<Error> upload_error;
  // The auditor removes an id once it has seen it in a listing.
  std::set<ObjectId> own_objects;
  std::set<ObjectId> damaged_objects;
  LeaderFindings leader;
  Verification verification;

  // This is the newest restore point that this member has seen, also in a series that has ended.
  RestorePoint known_point;
  std::optional<Error> check_error;
  std::vector<std::string> check_problems;

  // Returns the reason why the last listing or check has failed.
  std::optional<Error> failed_check() const { return check_error ? check_error : leader.audit_error; }
  // Each text has the form "what is wrong; what to do".
  std::vector<std::string> problems() const {
    std::vector<std::string> texts;
    // Nobody can repair a series, so the problem ends when a later one is whole.
    if (const auto loss = leader.losses.rbegin();
        loss != leader.losses.rend() && loss->first >= leader.newest_whole_series) {
      texts.push_back("series " + std::to_string(loss->first) + " of the backup has lost an object (" +
                      loss->second +
                      "); wait for the leader's new series, and remove any rule of the bucket that expires "
                      "or archives objects");
    }
    texts.insert(texts.end(), leader.problems.begin(), leader.problems.end());
    texts.insert(texts.end(), check_problems.begin(), check_problems.end());
    return texts;
  }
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
  // The search for the end of a series lists pages of this size.
  std::size_t page_keys = 100;
  std::uint64_t verified_bytes_per_day = 1024UL * 1024 * 1024;
};

}  // namespace bellwether::bucket

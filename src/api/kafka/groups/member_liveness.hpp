// api/kafka/groups/member_liveness.hpp: says when a group has to store how long its members have been silent
// (KA7). Otherwise each new coordinator would grant a dead member a full session, and the member would never
// expire under frequent leader changes. Only silence since the group was loaded is recorded, so a stable
// leader writes nothing.
// Units:   times are milliseconds of the coordinator's clock.
// Threads: none, no lock.
#pragma once

#include <cstdint>
#include <functional>
#include <limits>
#include <map>
#include <string>
#include <string_view>

namespace bellwether::kafka {

class MemberLiveness {
 public:
  static constexpr std::uint64_t never = std::numeric_limits<std::uint64_t>::max();
  // Silence is recorded after this time, and again whenever it has doubled. A new coordinator also grants
  // each member at least this time, because its predecessor may have heard the member without recording it.
  static constexpr std::int32_t first_record_ms = 2'000;

  explicit MemberLiveness(std::uint64_t now) : loaded_at_(now), silence_due_(now + first_record_ms) {}

  // Takes a member that a new coordinator has read from the store, and returns the rest of its session.
  std::int32_t load(const std::string& member_id, std::int32_t silent_ms, std::int32_t session_timeout_ms);
  void on_heard(std::string_view member_id, std::uint64_t now);
  void forget(const std::string& member_id) { unheard_.erase(member_id); }
  void record_soon(std::uint64_t now);

  // Returns the time at which record() has something new to store.
  std::uint64_t due() const;
  // Brings silence_of() up to date. The caller must store its results.
  void record(std::uint64_t now);
  std::int32_t silence_of(std::string_view member_id) const;

 private:
  struct Silence {
    // Earlier coordinators have recorded this part.
    std::int32_t inherited_ms = 0;
    std::int32_t recorded_ms = 0;
  };

  // This coordinator has not heard these members yet.
  std::map<std::string, Silence, std::less<>> unheard_;
  std::uint64_t loaded_at_;
  std::uint64_t silence_due_;
  std::uint64_t change_due_ = never;
};

}  // namespace bellwether::kafka

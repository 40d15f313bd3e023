// api/kafka/groups/member_liveness.hpp: records in a group's stored metadata which members are silent or removed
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

#include "api/kafka/groups/group_metadata.hpp"

namespace bellwether::kafka {

class MemberLiveness {
 public:
  static constexpr std::uint64_t never = std::numeric_limits<std::uint64_t>::max();
  // Silence is recorded after this time, and again whenever it has doubled. A new coordinator also grants
  // each member at least this time, because its predecessor may have heard the member without recording it.
  static constexpr std::int32_t first_record_ms = 2'000;

  // Starts from the metadata that a new coordinator has read from the store.
  void load(GroupMetadata stored, std::uint64_t now);
  void on_rebalanced(GroupMetadata metadata);
  void on_heard(std::string_view member_id, std::uint64_t now);
  void on_removed(std::string_view member_id, std::uint64_t now);

  // Returns the time at which record() has something new to store.
  std::uint64_t due() const;
  // Returns the metadata with each member's current silence. The caller must store it.
  const GroupMetadata& record(std::uint64_t now);

 private:
  // Returns null if the metadata has no such member.
  MemberMetadata* find(std::string_view member_id);
  void record_soon(std::uint64_t now);

  GroupMetadata metadata_;
  // Maps each member that this coordinator has not heard yet to the silence recorded by earlier coordinators.
  std::map<std::string, std::int32_t, std::less<>> unheard_;
  std::uint64_t loaded_at_ = 0;
  std::uint64_t silence_due_ = never;
  std::uint64_t change_due_ = never;
};

}  // namespace bellwether::kafka

// api/kafka/attendance.hpp: keeps the stored agreement of a group up to date on the members that are silent or have gone (KA7).
// Without that, each new coordinator would give a dead member a full session, and the member would never expire while leaders change
// more often than that. Only silence since the group was taken from the store is recorded, so a steady leader writes nothing.
// Units:   times are milliseconds of the coordinator's clock.
// Threads: none, no lock.
#pragma once

#include <cstdint>
#include <functional>
#include <limits>
#include <map>
#include <string>
#include <string_view>

#include "api/kafka/agreed_terms.hpp"

namespace bellwether::kafka {

class Attendance {
 public:
  static constexpr std::uint64_t never = std::numeric_limits<std::uint64_t>::max();
  // Silence is recorded after this time, and again whenever the time has doubled. A new coordinator also gives each member at
  // least this time, because its predecessor may have heard the member and failed to record that.
  static constexpr std::int32_t first_record_ms = 2'000;

  // Begins with the terms that a new coordinator has found in the store.
  void take_up(AgreedTerms stored, std::uint64_t now);
  // Replaces the terms with those that a rebalance has led to.
  void on_agreed(AgreedTerms agreed);
  void on_heard(std::string_view id, std::uint64_t now);
  void on_removed(std::string_view id, std::uint64_t now);

  // Returns the time from which record() has something new to store.
  std::uint64_t due() const;
  // Returns the terms with the silence of each member as it is now. The caller has to store them.
  const AgreedTerms& record(std::uint64_t now);

 private:
  // Returns null if the terms have no such member.
  AgreedMember* find(std::string_view id);
  void record_soon(std::uint64_t now);

  AgreedTerms agreed_;
  // The members that this coordinator has not heard yet, with the silence that its predecessors have recorded.
  std::map<std::string, std::int32_t, std::less<>> unheard_;
  std::uint64_t taken_up_ = 0;
  std::uint64_t silence_due_ = never;
  std::uint64_t change_due_ = never;
};

}  // namespace bellwether::kafka

#include "node/report/floor.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <string_view>

#include "state/floor.hpp"

namespace bellwether::node {
namespace {

// Returns the numbers of a text like "0.2.0 (commit 133608f3)". A missing number counts as 0.
std::array<unsigned, 3> version_numbers(std::string_view release) {
  std::array<unsigned, 3> numbers{};
  for (unsigned& part : numbers) {
    const char* end = std::from_chars(release.data(), release.data() + release.size(), part).ptr;
    release.remove_prefix(static_cast<std::size_t>(end - release.data()));
    if (!release.starts_with('.')) break;
    release.remove_prefix(1);
  }
  return numbers;
}

}  // namespace

std::string below_floor_text(const std::string& subject) {
  const std::string version(state::floor_version);
  return subject + " runs a release before " + version + " (level " + std::to_string(state::floor_level) +
         "), which cannot be in one cluster with a release after " + version +
         ". Either upgrade all members to " + version + " (commit " + std::string(state::floor_commit) +
         ") first, one at a time, or stop all nodes and start the new release on their data";
}

// A status has no level of the program, but it has the program's version. The oldest releases omit that, too.
bool is_below_floor(const StatusAnswer& status) {
  const auto self = std::ranges::find(status.members, status.id, &MemberStatus::id);
  // A node that has just joined does not list itself yet.
  if (self == status.members.end()) return false;
  return version_numbers(self->version) < version_numbers(state::floor_version);
}

// Such a program finds this node's lowest version too high. Only the text tells that from a newer cluster's refusal.
bool is_from_below_floor(const ErrorAnswer& refusal) {
  return refusal.code == ErrorCode::version && refusal.message.starts_with("this node speaks versions 1 to ");
}

bool RefusedPrograms::note(const std::string& address, Clock::time_point now) {
  std::erase_if(quiet_until_, [now](const auto& known) { return known.second <= now; });
  return quiet_until_.size() < addresses_max && quiet_until_.emplace(address, now + quiet_for).second;
}

}  // namespace bellwether::node

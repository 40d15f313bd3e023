#include "service/prefix_shares.hpp"

#include <utility>

#include "base/printable.hpp"

namespace bellwether::service {

ErrorAnswer too_much_in_flight(const std::string& prefix) {
  return refusal(ErrorCode::busy,
                 "the requests in flight may use up the share of the prefix " + printable(prefix),
                 "nothing was changed; try again a little later");
}

void RefusedHolders::note(UsedUpShare share, std::uint64_t more, Clock::time_point now) {
  std::erase_if(refusals_, [&share](const Refusal& known) {
    return known.share.of == share.of && known.share.holder == share.holder;
  });
  if (refusals_.size() == holders_max) refusals_.erase(refusals_.begin());
  refusals_.push_back({std::move(share), more, now});
}

std::vector<UsedUpShare> RefusedHolders::list(
    const std::function<bool(const UsedUpShare&, std::uint64_t more)>& is_allowed,
    Clock::time_point now) const {
  std::vector<UsedUpShare> shares;
  for (const auto& [share, more, at] : refusals_) {
    if (now - at < shown_for && !is_allowed(share, more)) shares.push_back(share);
  }
  return shares;
}

}  // namespace bellwether::service

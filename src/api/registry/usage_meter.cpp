#include "api/registry/usage_meter.hpp"

#include <utility>

#include "api/registry/keys.hpp"
#include "api/registry/view.hpp"

namespace bellwether::registry {
namespace {

LongestSubject find_longest_subject(const View& view) {
  LongestSubject longest;
  view.visit_subjects({}, [&](std::string_view subject, std::span<const Version> versions) {
    if (versions.size() > longest.versions) longest = {std::string(subject), versions.size()};
    return true;
  });
  return longest;
}

}  // namespace

Usage UsageMeter::measure(const state::Store& store, service::WorkService& workers) {
  const View view(store);
  if (view.guard() != last_count_->guard && count_in_flight_.expired()) {
    const auto token = std::make_shared<bool>();
    count_in_flight_ = token;
    auto count = [store] { return Count{View(store).guard(), find_longest_subject(View(store))}; };
    auto keep = [last = last_count_, token](Count counted) { *last = std::move(counted); };
    workers.run({.records = view.size_of(keys::versions()).records}, std::move(count), std::move(keep));
  }
  return {.bytes = view.size_of(keys::root).bytes,
          .ids = view.size_of(keys::ids()).records,
          .longest_subject = last_count_->longest_subject};
}

}  // namespace bellwether::registry

#include "quick_builds.hpp"

#include <optional>
#include <string_view>

#include "base/version.hpp"
#include "own_cluster.hpp"

namespace bellwether::bench {
namespace {

Result<void> refuse_if_quick(const std::string& program, std::string_view version) {
  if (!version.contains("quick build")) return {};
  return failure(std::errc::invalid_argument,
                 program +
                     " is a quick build, which is not optimized. Measure the programs of "
                     "`tools/build release`, or add --allow-quick");
}

}  // namespace

Result<void> refuse_quick_builds(const Options& options, const std::vector<std::string>& addresses) {
  if (options.allows_quick) return {};
  for (const std::string& address : addresses) {
    const std::optional<StatusAnswer> status = ask_for_status(address);
    if (!status) continue;
    for (const MemberStatus& member : status->members) {
      Result<void> checked = refuse_if_quick("the node at " + member.address, member.version);
      if (!checked) return checked;
    }
    break;
  }
  return refuse_if_quick("this program", version_with_commit());
}

}  // namespace bellwether::bench

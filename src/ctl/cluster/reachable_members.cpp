#include "ctl/cluster/reachable_members.hpp"

#include <algorithm>
#include <asio/io_context.hpp>
#include <chrono>
#include <set>
#include <system_error>
#include <utility>
#include <variant>

#include "client/request.hpp"
#include "client/routes.hpp"
#include "transport/coroutine.hpp"

namespace bellwether::ctl {
namespace {

class StatusRound {
 public:
  explicit StatusRound(const Options& options)
      : within_(std::min<std::chrono::milliseconds>(options.timeout, std::chrono::seconds(2))) {
    for (const std::string& address : options.members) begin(address, {});
  }

  FoundMembers run() {
    io_.run();
    return std::move(found_);
  }

 private:
  // `cluster` is that of the member that has listed the address. It is empty for a named address.
  void begin(const std::string& address, const std::string& cluster) {
    if (asked_.insert(address).second) transport::start_coroutine(io_.get_executor(), ask(address, cluster));
  }

  asio::awaitable<void> ask(std::string address, std::string cluster) {
    Packet request = StatusRequest();
    const Result<Packet> response = co_await client::ask_member(address, std::move(request), within_);
    const auto* status = response ? std::get_if<StatusAnswer>(&*response) : nullptr;
    if (status == nullptr) co_return;
    if (!cluster.empty() && !client::is_of_cluster(*status, cluster)) {
      found_.foreign.push_back(address);
      co_return;
    }
    found_.statuses.emplace(address, *status);
    if (!cluster.empty()) co_return;
    client::Members listed(std::vector<std::string>(1, address));
    co_await client::learn_routes(&listed, address, status->members);
    for (const MemberStatus& member : status->members) listed.learn(member.address);
    for (const std::string& other : listed.candidates()) begin(other, status->cluster);
  }

  const std::chrono::milliseconds within_;
  std::set<std::string> asked_;
  FoundMembers found_;
  asio::io_context io_{1};
};

// Returns an empty string if the member has not responded. A named address comes last, because it may be a load
// balancer's, which leads to another member next time.
std::string best_address_of(const MemberStatus& member, const FoundMembers& found, const Options& options) {
  std::string best;
  for (const auto& [address, status] : found.statuses) {
    if (status.id != member.id || !client::is_advertised(member.address, status.members)) continue;
    if (address == member.address) return address;
    if (best.empty() || std::ranges::count(options.members, best) > 0) best = address;
  }
  return best;
}

}  // namespace

FoundMembers find_members(const Options& options) { return StatusRound(options).run(); }

Result<std::vector<MemberStatus>> with_reachable_addresses(const Options& options,
                                                           std::vector<MemberStatus> members) {
  const auto is_direct = [&](const std::string& address) { return client::is_advertised(address, members); };
  if (std::ranges::all_of(options.members, is_direct)) return members;
  const FoundMembers found = find_members(options);
  for (MemberStatus& member : members) {
    if (std::string address = best_address_of(member, found, options); !address.empty()) {
      member.address = std::move(address);
    } else if (std::ranges::count(found.foreign, member.address) > 0) {
      return failure(std::errc::host_unreachable,
                     "from this machine " + member.address + " leads to another cluster, and not to member " +
                         std::to_string(number(member.id)) + "; add that member's address to --clusterip");
    }
  }
  return members;
}

}  // namespace bellwether::ctl

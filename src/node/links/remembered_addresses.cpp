#include "node/links/remembered_addresses.hpp"

#include <asio/ip/address.hpp>
#include <utility>

#include "transport/address.hpp"

namespace bellwether::node {
namespace {

bool is_numeric_address(const std::string& address) {
  const auto where = transport::parse_address(address);
  if (!where) return false;
  std::error_code not_a_number;
  asio::ip::make_address(where->host, not_a_number);
  return !not_a_number;
}

}  // namespace

RememberedAddresses::RememberedAddresses(const std::filesystem::path& directory, std::string cluster)
    : file_(directory / "addresses", std::move(cluster),
            "the members' addresses could not be noted, so the next start depends on their host names") {}

std::string RememberedAddresses::of(NodeId member) const {
  const auto found = file_.words().find(member);
  return found != file_.words().end() && is_numeric_address(found->second) ? found->second : std::string();
}

void RememberedAddresses::note(NodeId member, const std::string& advertised, const std::string& reached) {
  if (is_numeric_address(advertised)) return forget(member);
  if (reached.empty()) return;
  MemberFile::Words addresses = file_.words();
  addresses[member] = reached;
  file_.write(std::move(addresses));
}

void RememberedAddresses::forget(NodeId member) {
  MemberFile::Words addresses = file_.words();
  if (addresses.erase(member) > 0) file_.write(std::move(addresses));
}

}  // namespace bellwether::node

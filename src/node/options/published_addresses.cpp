#include "node/options/published_addresses.hpp"

#include <algorithm>
#include <asio/ip/address.hpp>
#include <string_view>
#include <system_error>
#include <utility>

#include "base/ascii.hpp"
#include "protocol/limits.hpp"
#include "transport/address.hpp"
#include "transport/same_address.hpp"

namespace bellwether::node {
namespace {

using service::ClientOrigin;

asio::ip::address ip_of_client(const std::string& text) {
  std::error_code unknown;
  return transport::plain(asio::ip::make_address(text, unknown));
}

// The result has an empty `dialled` unless that is a well-formed HOST:PORT. Some clients of etcd send a URL.
ClientOrigin checked_origin(const ClientOrigin& client) {
  std::string_view text = client.dialled;
  if (text.starts_with("http://") || text.starts_with("https://")) text.remove_prefix(text.find('/') + 2);
  const bool is_valid =
      text.size() <= limits::address_bytes_max && transport::parse_address(text).has_value() &&
      ascii::lower_case(text).find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_.:[]") ==
          std::string::npos;
  return {ip_of_client(client.ip).to_string(), is_valid ? std::string(text) : std::string()};
}

transport::HostAndPort host_and_port_of(const std::string& address) {
  return transport::parse_address(address).value_or(transport::HostAndPort());
}

bool has_loopback_host(const std::string& address) { return is_loopback(host_and_port_of(address).host); }

bool has_dialled(const ClientOrigin& client, const std::string& address) {
  return !client.dialled.empty() && transport::is_same_address(client.dialled, address);
}

}  // namespace

PublishedAddresses::PublishedAddresses(const Options& options)
    : port_(options.port),
      advertised_(options.advertise),
      inside_(options.inside),
      learns_from_probes_(options.is_dev && options.advertise_outside.empty()) {}

service::ShownAddresses PublishedAddresses::shown_to(const ClientOrigin& client,
                                                     const std::vector<OfMember>& members) const {
  const ClientOrigin origin = checked_origin(client);
  if (std::ranges::any_of(members, [&](const OfMember& one) { return has_dialled(origin, one.advertised); }))
    return {};
  // A program in this node's container cannot use the published ports, even if it has dialled the same text.
  const bool is_local = is_loopback(origin.ip) && host_and_port_of(origin.dialled).port == port_;
  const bool has_dialled_loopback = has_loopback_host(origin.dialled);
  service::ShownAddresses shown;
  if (!is_local && is_outside(origin, members)) {
    for (const OfMember& one : members) {
      if (!one.outside.empty()) shown.replaced[one.advertised] = one.outside;
    }
  }
  if (std::ranges::any_of(shown.replaced, [&](const auto& pair) { return has_dialled(origin, pair.second); }))
    return shown;
  // With several members the dialled address may be a load balancer's, so it stands for none of them.
  if (members.size() == 1 && !is_local && !origin.dialled.empty() &&
      (has_dialled_loopback || has_loopback_host(advertised_))) {
    shown.replaced[members.front().advertised] = origin.dialled;
  } else if (has_dialled_loopback) {
    shown.tunnel = origin.dialled;
  }
  return shown;
}

// Without --inside, a client that has dialled some third name may be on either side, and keeps the advertised addresses.
bool PublishedAddresses::is_outside(const ClientOrigin& client, const std::vector<OfMember>& members) const {
  if (inside_.empty())
    return std::ranges::any_of(members,
                               [&](const OfMember& one) { return has_dialled(client, one.outside); });
  const asio::ip::address ip = ip_of_client(client.ip);
  return std::ranges::none_of(inside_, [&](const transport::Network& network) { return network.has(ip); });
}

void PublishedAddresses::on_readiness_probe(const ClientOrigin& client) {
  if (!learns_from_probes_) return;
  ClientOrigin origin = checked_origin(client);
  if (origin.dialled.empty()) return;
  std::erase_if(probes_, [&](const ClientOrigin& earlier) { return earlier.ip == origin.ip; });
  // An --advertise with another port names a proxy, which the test wants its clients to use.
  const bool is_behind_proxy = host_and_port_of(advertised_).port != port_;
  if (is_behind_proxy || has_dialled(origin, advertised_)) return;
  if (probes_.size() == probes_max) probes_.pop_front();
  probes_.push_back(std::move(origin));
}

std::string PublishedAddresses::mapped_address(const std::string& ip) const {
  const auto found = std::ranges::find(probes_, ip, &ClientOrigin::ip);
  return found == probes_.end() ? std::string() : found->dialled;
}

}  // namespace bellwether::node

// Any bytes as a DNS query, and as a registered name: ldns can read the response, which fits its transport.
#define HAVE_STDBOOL_H 1
#include <ldns/ldns.h>

#include <algorithm>

#include "../unit/service/fake_node.hpp"
#include "api/catalog/registry.hpp"
#include "api/dns/answer.hpp"
#include "api/dns/limits.hpp"
#include "base/assert.hpp"
#include "transport/first_byte.hpp"

namespace {

using namespace bellwether;

void add(service::FakeNode& node, const std::string& name, const std::string& address) {
  catalog::Service service;
  service.name = name;
  service.id = name + address;
  service.address = address;
  service.tags = {"v1.2", address};
  catalog::Registry(node).add(service, {}, {}, {}, {}, service::Actor(), [](const auto&) {});
}

state::Store usual_services() {
  service::FakeNode node;
  for (int i = 0; i < 12; ++i) add(node, "web", "2001:db8::" + std::to_string(i));
  add(node, "web", "192.0.2.1");
  add(node, "alias", "web.service.consul");
  add(node, "loop", "pool.service.consul");
  add(node, "pool", "loop.service.consul");
  return node.keys.store;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string message(data, data + size);
  transport::recognise(message);
  const auto query = dns::read_query(message);
  if (!query) return 0;

  static const state::Store usual = usual_services();
  service::FakeNode node;
  node.keys.store = usual;
  // The bytes after the last zero become the address and a tag of the service `odd`.
  add(node, "odd", message.substr(message.rfind('\0') + 1));
  const dns::Zone zone(node.keys.store, consul::Nodes(node), "consul");

  dns::Response response(*query, dns::Transport::udp);
  BELLWETHER_ASSERT(response.finish(dns::Rcode::refused).size() <= size);
  dns::Random random;
  const auto dual_stack = [](const dns::Host&) {
    return std::vector{std::string(4, '4'), std::string(16, '6')};
  };
  const bool is_valid = query->error == dns::Rcode::noerror;
  const std::string bytes =
      response.finish(is_valid ? answer(zone, *query, dual_stack, random, response) : query->error);
  BELLWETHER_ASSERT(bytes.size() <=
                    std::max<std::size_t>(dns::plain_udp_bytes_max, query->edns_bytes.value_or(0)));
  ldns_pkt* parsed = nullptr;
  const auto status =
      ldns_wire2pkt(&parsed, reinterpret_cast<const std::uint8_t*>(bytes.data()), bytes.size());
  BELLWETHER_ASSERT(status == LDNS_STATUS_OK);
  ldns_pkt_free(parsed);
  return 0;
}

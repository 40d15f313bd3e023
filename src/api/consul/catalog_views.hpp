// api/consul/catalog_views.hpp: what each call for services, checks and nodes reads of the catalogue, and how it shows that.
// Source:  https://developer.hashicorp.com/consul/api-docs/catalog, .../health and .../agent/service
// Threads: any.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/catalog/catalog.hpp"
#include "api/catalog/unwritten_outputs.hpp"
#include "api/consul/answer.hpp"
#include "api/consul/filter.hpp"
#include "api/consul/member_health.hpp"
#include "api/consul/nodes.hpp"

namespace bellwether::consul {

// An answer is made from these parts.
struct Sight {
  state::Store store;
  Nodes nodes;
  MemberHealth health;
  Filter filter;
  bool with_output = false;
  catalog::UnwrittenOutputs unwritten;
  // The instances of these ranges are still to be told.
  std::vector<KeyRange> rest;
  catalog::NamedTexts node_meta;

  // Returns whether the node has all of `node_meta`.
  bool shows(NodeId node) const;
  // As catalog::take_instances().
  bool take(const std::function<bool(const catalog::Instance&)>& visit);
  // These add to the piece what the filter keeps.
  void add(Piece& piece, const std::string& json) const;
  void add(Piece& piece, std::string_view name, const std::string& json) const;
};

struct View {
  enum class Reads : std::uint8_t { nothing, nodes, all, service, service_and_members };
  // Which items a filter is about.
  enum class Items : std::uint8_t {
    none,
    services,
    agent_services,
    catalog_entries,
    health_entries,
    checks,
    nodes,
    members
  };

  Reads reads = Reads::all;
  Items items = Items::none;
  std::function<Answer(Sight)> tell;
  std::string service = {};
  // Each of the tags that the client asks for is searched among those of each instance.
  std::size_t wanted_tags = 0;
  catalog::NamedTexts node_meta = {};
};

// Returns nullopt if there is no such call.
std::optional<View> view_of(std::string_view path, std::string_view query);
// Returns such an item as Filter::read() wants it.
std::string sample_of(View::Items items, const Nodes& nodes);

}  // namespace bellwether::consul

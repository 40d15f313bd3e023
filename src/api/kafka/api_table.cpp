#include "api/kafka/api_table.hpp"

#include <optional>
#include <string>
#include <vector>

#include "base/assert.hpp"

namespace bellwether::kafka {
namespace {

struct ApiVersionsRequest {
  std::string_view client_software_name;
  std::string_view client_software_version;
  std::optional<std::string_view> cluster_id;
  std::int32_t node_id = -1;

  void fields(Wire& io) {
    if (io.from(3)) io.field(client_software_name);
    if (io.from(3)) io.field(client_software_version);
    if (io.from(5)) io.field(cluster_id);
    if (io.from(5)) io.field(node_id);
  }
};

struct ApiVersionsResponse {
  struct ApiVersion {
    Api api;
    void fields(Wire& io) {
      io.field(api.api_key);
      io.field(api.min_version);
      io.field(api.max_version);
    }
  };
  Code error_code = Code::none;
  std::vector<ApiVersion> api_keys;

  void fields(Wire& io) {
    io.field(error_code);
    io.field(api_keys);
    if (io.from(1)) io.constant(std::int32_t{0});  // throttle_time_ms
  }
};

// A supported feature has its lowest level first, and a finalized feature its highest.
struct Feature {
  std::string_view name;
  std::int16_t first_level = 2;
  std::int16_t second_level = 2;
  void fields(Wire& io) {
    io.field(name);
    io.field(first_level);
    io.field(second_level);
  }
};

// Clients follow KIP-890 only if its feature is finalized, and Java also wants an epoch for that.
Encoded encode_with_features(ApiVersionsResponse& response, Version version) {
  if (!version.is_flexible) return encode(response, version);
  // Older Java clients fail on a lowest level of 0 (KAFKA-17011).
  const auto lowest = static_cast<std::int16_t>(version.number >= 4 ? 0 : 1);
  const std::vector<Feature> supported{{"transaction.version", lowest}, {"share.version", lowest}};
  const std::vector<Feature> finalized{{"transaction.version"}, {"share.version"}};
  constexpr std::int64_t finalized_features_epoch = 1;
  Wire io = Wire::writing(version);
  response.fields(io);
  io.write_tagged_fields(supported, finalized_features_epoch, finalized);
  return {io.take_output()};
}

}  // namespace

void ApiTable::add_entry(const Api& api, std::function<Dispatch(Wire&)> decode) {
  const StepName step("Kafka/" + std::string(api.name));
  const bool is_new = entries_.emplace(api.api_key, Entry{api, step, std::move(decode)}).second;
  BELLWETHER_ASSERT(is_new);
}

const ApiTable::Entry* ApiTable::find(std::int16_t api_key) const {
  const auto found = entries_.find(api_key);
  return found == entries_.end() ? nullptr : &found->second;
}

void add_api_versions(ApiTable& apis) {
  static constexpr Api api{.api_key = api_versions_key,
                           .name = "ApiVersions",
                           .max_version = 5,
                           .flexible_from = 3,
                           .allows_unauthenticated = true};
  apis.add<ApiVersionsRequest>(api, [&apis](const ContextPtr& context, ApiVersionsRequest request) {
    context->client().software =
        ClientSoftware::named(request.client_software_name, request.client_software_version);
    // Kafka sends a client that names another broker back to its bootstrap servers (KIP-1242). Those may be gone, so
    // this node still tells the client where the brokers are (KA2).
    if (request.node_id >= 0)
      context->client().intended_broker = NodeId{static_cast<std::uint64_t>(request.node_id)};
    ApiVersionsResponse response;
    for (const auto& [api_key, entry] : apis.all()) response.api_keys.push_back({entry.api});
    if (context->version().number <= api.max_version)
      return context->send(encode_with_features(response, context->version()));
    // A newer client gets a version 0 response, which tells it the version to retry with (KIP-511).
    response.error_code = Code::unsupported_version;
    context->send(encode(response, Version()));
  });
}

}  // namespace bellwether::kafka

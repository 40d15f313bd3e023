// api/kafka/admin/config_entries.hpp: changes a topic's configs, and lists those of topics and brokers (LG15).
// Source:  Apache Kafka's documentation, "Topic-Level Configs" and "Broker Configs".
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/kafka/admin/admin_runner.hpp"
#include "protocol/config_definitions.hpp"
#include "service/topic_service.hpp"

namespace bellwether::kafka {

struct AlterableConfig {
  // The values are those of IncrementalAlterConfigs. The other APIs always use `set`.
  enum Operation : std::int8_t { set, reset, append, subtract };

  std::string_view name;
  std::int8_t config_operation = set;
  std::optional<std::string_view> value;

  void fields(Wire& io) {
    io.field(name);
    io.field(value);
  }
};

// Returns the checked value after an operation that has one.
std::expected<std::string, ApiError> value_after(const AlterableConfig& config,
                                                 const ConfigDefinition& definition,
                                                 std::string_view configs);

// The configs of one topic while a request changes them. The functions return the reason for a refusal.
struct ConfigChange {
  // 0 means that the topic has no retention of its own.
  std::uint64_t retain_ms = 0;
  std::string configs = {};

  template <typename Config>
  std::optional<ApiError> apply_all(const std::vector<Config>& all) {
    if (all.size() > limits::topic_configs_max)
      return ApiError{Code::invalid_config, "the request has more configs for one topic than Kafka knows"};
    for (auto config = all.begin(); config != all.end(); ++config) {
      if (std::ranges::find(all.begin(), config, config->name, &Config::name) != config)
        return ApiError{Code::invalid_request, "the request names " + std::string(config->name) + " twice"};
      if (auto refusal = apply(*config)) return refusal;
    }
    return std::nullopt;
  }
  std::optional<ApiError> apply(const AlterableConfig& config);

  // Returns the edits that lead from `former` to `configs`.
  std::string edits_since(std::string_view former) const;
};

struct ConfigEntry {
  // These are values of Kafka's ConfigSource.
  enum Source : std::int8_t { topic_source = 1, default_source = 5, group_source = 8 };

  std::string_view name;
  ConfigType config_type = ConfigType::text;
  std::string value;
  bool is_default = true;
  std::optional<std::string_view> documentation = {};
  Source source_if_set = topic_source;

  std::int8_t config_source() const { return is_default ? default_source : source_if_set; }
};

// Some topic and broker configs are derived from these numbers.
struct ClusterSize {
  std::size_t brokers = 1;
  std::size_t majority = 1;
};
ClusterSize size_of_cluster(service::Service& service);

// Shows a flag of the node as the default of the topic's retention, if the flag applies (RT11).
std::vector<ConfigEntry> topic_configs(std::uint64_t retain_ms, std::string_view configs,
                                       const ClusterSize& size, const service::NodeRetention& flags);
std::vector<ConfigEntry> broker_configs(const ClusterSize& size, std::uint32_t num_partitions);

}  // namespace bellwether::kafka

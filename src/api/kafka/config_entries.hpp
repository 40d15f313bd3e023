// api/kafka/config_entries.hpp: topic and broker configs. Only `retention.ms` can be set, and compaction is
// refused (KA10). Other configs are accepted and ignored, because scripts set them by habit. Responses always
// show the values in effect.
// Source:  Apache Kafka's documentation, "Topic-Level Configs" and "Broker Configs".
// Threads: any; no state.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/kafka/admin_runner.hpp"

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

// Returns a topic's retention after the change. 0 means that the topic has no retention of its own.
tl::expected<std::uint64_t, ApiError> retention_after(const AlterableConfig& config, std::uint64_t retain_ms);

template <typename Config>
tl::expected<std::uint64_t, ApiError> retention_after_all(const std::vector<Config>& all,
                                                          std::uint64_t retain_ms) {
  if (all.size() > limits::topic_configs_max)
    return tl::unexpected(
        ApiError{Code::invalid_config, "the request has more settings for one log than Kafka knows"});
  tl::expected<std::uint64_t, ApiError> retention = retain_ms;
  for (auto config = all.begin(); retention && config != all.end(); ++config)
    retention = retention_after(*config, *retention);
  return retention;
}

struct ConfigEntry {
  // The values are Kafka's ConfigType.
  enum class Type : std::int8_t { boolean = 1, text = 2, int32 = 3, int64 = 5, list = 7 };

  std::string_view name;
  Type config_type = Type::text;
  std::string value;
  bool is_default = true;

  // Returns Kafka's ConfigSource: DEFAULT_CONFIG or DYNAMIC_TOPIC_CONFIG.
  std::int8_t config_source() const { return is_default ? 5 : 1; }
};

// Some topic and broker configs are derived from these numbers.
struct ClusterSize {
  std::size_t brokers = 1;
  std::size_t majority = 1;
};
ClusterSize size_of_cluster(service::Service& service);

std::vector<ConfigEntry> topic_configs(std::uint64_t retain_ms, const ClusterSize& size);
std::vector<ConfigEntry> broker_configs(const ClusterSize& size, std::uint32_t num_partitions);

}  // namespace bellwether::kafka

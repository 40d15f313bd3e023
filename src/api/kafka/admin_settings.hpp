// api/kafka/admin_settings.hpp: the settings of Kafka's topics and brokers. A log has one of them, `retention.ms`. Compaction is refused
// (KA10). All others are taken and have no effect, because scripts set them by habit; what is shown is always what holds.
// Source:  Apache Kafka's documentation, "Topic-Level Configs" and "Broker Configs".
// Threads: any; no state.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/kafka/admin_series.hpp"

namespace bellwether::kafka {

// A client asks for this change of one setting.
struct WantedSetting {
  // The numbers are those of IncrementalAlterConfigs. The other calls only set.
  enum Operation : std::int8_t { set, reset, append, subtract };

  std::string_view name;
  std::int8_t operation = set;
  std::optional<std::string_view> value;

  void fields(Wire& io) {
    io.field(name);
    io.field(value);
  }
};

// Returns the retention of a log behind the change. A retention of 0 is none of its own.
tl::expected<std::uint64_t, Verdict> retention_after(const WantedSetting& wanted, std::uint64_t retain_ms);

template <typename Setting>
tl::expected<std::uint64_t, Verdict> retention_after_all(const std::vector<Setting>& all,
                                                         std::uint64_t retain_ms) {
  if (all.size() > limits::log_settings_max)
    return tl::unexpected(
        Verdict{Code::invalid_config, "the request has more settings for one log than Kafka knows"});
  tl::expected<std::uint64_t, Verdict> retention = retain_ms;
  for (auto wanted = all.begin(); retention && wanted != all.end(); ++wanted)
    retention = retention_after(*wanted, *retention);
  return retention;
}

struct ShownSetting {
  // The numbers are Kafka's ConfigType.
  enum class Type : std::int8_t { boolean = 1, text = 2, int32 = 3, int64 = 5, list = 7 };

  std::string_view name;
  Type type = Type::text;
  std::string value;
  bool is_default = true;

  // Returns Kafka's ConfigSource: DEFAULT_CONFIG or DYNAMIC_TOPIC_CONFIG.
  std::int8_t source() const { return is_default ? 5 : 1; }
};

// The settings that are shown for members and logs follow from these numbers.
struct ClusterSize {
  std::size_t members = 1;
  std::size_t majority = 1;
};
ClusterSize size_of_cluster(service::Service& service);

std::vector<ShownSetting> settings_of_log(std::uint64_t retain_ms, const ClusterSize& size);
std::vector<ShownSetting> settings_of_member(const ClusterSize& size, std::uint32_t default_parts);

}  // namespace bellwether::kafka

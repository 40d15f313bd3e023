#include "api/kafka/config_entries.hpp"

#include <algorithm>
#include <charconv>

namespace bellwether::kafka {
namespace {

tl::unexpected<ApiError> invalid_config(std::string message) {
  return tl::unexpected(ApiError{Code::invalid_config, std::move(message)});
}

tl::expected<std::uint64_t, ApiError> parse_retention(std::string_view text) {
  std::int64_t ms = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), ms);
  if (error != std::errc() || end != text.data() + text.size() || ms < -1)
    return invalid_config(
        "retention.ms is a number of milliseconds, or -1 for as long as the nodes keep messages");
  // In Kafka 0 retains nothing, whereas a retain_ms of 0 retains everything.
  return ms < 0 ? 0 : std::max<std::uint64_t>(static_cast<std::uint64_t>(ms), 1);
}

}  // namespace

tl::expected<std::uint64_t, ApiError> retention_after(const AlterableConfig& config,
                                                      std::uint64_t retain_ms) {
  if (config.config_operation < AlterableConfig::set || config.config_operation > AlterableConfig::subtract)
    return tl::unexpected(ApiError{Code::invalid_request, "a setting has an operation that is not known"});
  if (config.name != "cleanup.policy" && config.name != "retention.ms") return retain_ms;
  if (config.value.value_or("").size() > limits::config_value_bytes_max)
    return invalid_config("the value of " + std::string(config.name) +
                          " is longer than any that it can have");
  const bool adds = config.value && (config.config_operation == AlterableConfig::set ||
                                     config.config_operation == AlterableConfig::append);
  if (config.name == "cleanup.policy" && adds && config.value->find("compact") != std::string_view::npos) {
    return invalid_config(
        "Bellwether does not compact logs: leave cleanup.policy at delete, and keep the latest value of each "
        "key in its store of keys and values");
  }
  if (config.name != "retention.ms") return retain_ms;
  if (config.config_operation > AlterableConfig::reset)
    return invalid_config("retention.ms is no list: set it instead");
  return adds ? parse_retention(*config.value) : 0;
}

ClusterSize size_of_cluster(service::Service& service) {
  const Packet response = service.members();
  const auto* known = std::get_if<MembersAnswer>(&response);
  if (known == nullptr) return {};
  const auto voters = static_cast<std::size_t>(std::ranges::count(known->members, true, &MemberStatus::vote));
  return {known->members.size(), voters / 2 + 1};
}

std::vector<ConfigEntry> topic_configs(std::uint64_t retain_ms, const ClusterSize& size) {
  using enum ConfigEntry::Type;
  return {{"cleanup.policy", list, "delete"},
          {"compression.type", text, "producer"},
          {"flush.messages", int64, "1"},
          {"max.message.bytes", int32, std::to_string(limits::batch_bytes_max)},
          {"message.timestamp.type", text, "CreateTime"},
          {"min.insync.replicas", int32, std::to_string(size.majority)},
          {"retention.bytes", int64, "-1"},
          {"retention.ms", int64, retain_ms == 0 ? "-1" : std::to_string(retain_ms), retain_ms == 0},
          {"unclean.leader.election.enable", boolean, "false"}};
}

std::vector<ConfigEntry> broker_configs(const ClusterSize& size, std::uint32_t num_partitions) {
  using enum ConfigEntry::Type;
  return {{"compression.type", text, "producer"},
          {"connections.max.idle.ms", int64, std::to_string(limits::idle_timeout.count())},
          {"default.replication.factor", int32, std::to_string(size.brokers)},
          {"delete.topic.enable", boolean, "true"},
          {"log.cleanup.policy", list, "delete"},
          {"log.message.timestamp.type", text, "CreateTime"},
          {"message.max.bytes", int32, std::to_string(limits::batch_bytes_max)},
          {"min.insync.replicas", int32, std::to_string(size.majority)},
          {"num.partitions", int32, std::to_string(num_partitions)},
          {"socket.request.max.bytes", int32, std::to_string(limits::produce_bytes_max)},
          {"unclean.leader.election.enable", boolean, "false"}};
}

}  // namespace bellwether::kafka

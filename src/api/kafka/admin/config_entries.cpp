#include "api/kafka/admin/config_entries.hpp"

#include <set>

#include "base/join.hpp"
#include "base/printable.hpp"
#include "protocol/topic_configs.hpp"

namespace bellwether::kafka {
namespace {

ApiError invalid_config(std::string message) { return {Code::invalid_config, std::move(message)}; }

ApiError configs_too_long() { return invalid_config("the configs of a topic may have 2 KiB together"); }

std::string edit_list(std::string_view list, std::string_view operand, bool appends) {
  std::vector<std::string_view> items = items_of(list);
  const std::vector<std::string_view> named = items_of(operand);
  std::set<std::string_view> left_out;
  if (appends) items.insert(items.end(), named.begin(), named.end());
  if (!appends) left_out.insert(named.begin(), named.end());
  std::string edited;
  for (const std::string_view item : items) {
    if (left_out.insert(item).second) add_to_list(edited, item, ",");
  }
  return edited;
}

void limit_by_flag(ConfigEntry& config, std::uint64_t flag) {
  if (flag == 0 || flag > INT64_MAX || !config.is_default) return;
  config.value = std::to_string(flag);
  config.documentation = "This node's --retain-age or --retain-bytes, which limits all topics together.";
}

}  // namespace

std::expected<std::string, ApiError> value_after(const AlterableConfig& config,
                                                 const ConfigDefinition& definition,
                                                 std::string_view configs) {
  if (config.value->size() > bellwether::limits::topic_configs_bytes_max)
    return std::unexpected(configs_too_long());
  const std::string name(config.name);
  std::string value(trim_blanks(*config.value));
  if (config.config_operation != AlterableConfig::set) {
    if (definition.type != ConfigType::list)
      return std::unexpected(invalid_config(name + " is not a list: set it instead"));
    value = edit_list(find_config(configs, name).value_or(*definition.default_value), value,
                      config.config_operation == AlterableConfig::append);
  }
  if (const auto rule = definition.refuse(value))
    return std::unexpected(invalid_config(name + " has to be " + *rule));
  return value;
}

std::optional<ApiError> ConfigChange::apply(const AlterableConfig& config) {
  constexpr std::size_t shown_name_bytes = 64;
  if (config.config_operation < AlterableConfig::set || config.config_operation > AlterableConfig::subtract)
    return ApiError{Code::invalid_request, "a setting has an operation that is not known"};
  const ConfigDefinition* definition = find_definition(config.name);
  if (definition == nullptr)
    return invalid_config("there is no topic config " + printable(config.name.substr(0, shown_name_bytes)) +
                          "; kafka-configs --describe --all lists the names");
  std::optional<std::string> value;
  if (config.value && config.config_operation != AlterableConfig::reset) {
    auto checked = value_after(config, *definition, configs);
    if (!checked) return std::move(checked.error());
    value = *std::move(checked);
  }
  if (config.name == "retention.ms") retain_ms = retain_ms_of(value);
  if (value) value = definition->stored_form(*value);
  configs = edit_configs(configs, config_edit(config.name, value));
  if (configs.size() > bellwether::limits::topic_configs_bytes_max) return configs_too_long();
  return std::nullopt;
}

std::string ConfigChange::edits_since(std::string_view former) const {
  std::string edits;
  for (const ConfigDefinition& definition : config_definitions()) {
    const auto value = find_config(configs, definition.name);
    if (value != find_config(former, definition.name)) edits += config_edit(definition.name, value);
  }
  return edits;
}

ClusterSize size_of_cluster(service::Service& service) {
  const Packet response = service.members();
  const auto* known = std::get_if<MembersAnswer>(&response);
  if (known == nullptr) return {};
  const auto voters = static_cast<std::size_t>(std::ranges::count(known->members, true, &MemberStatus::vote));
  return {known->members.size(), voters / 2 + 1};
}

std::vector<ConfigEntry> topic_configs(std::uint64_t retain_ms, std::string_view configs,
                                       const ClusterSize& size, const service::NodeRetention& flags) {
  const std::string set = configs_as_set(configs, retain_ms);
  const TopicPolicy policy = policy_of(configs);
  // Tools raise an alarm if a partition shows fewer replicas than its min.insync.replicas.
  const std::size_t factor = policy.replication_factor;
  const std::string majority =
      std::to_string(factor == 0 ? size.majority : std::min(size.majority, factor / 2 + 1));
  std::vector<ConfigEntry> entries;
  for (const ConfigDefinition& definition : config_definitions()) {
    auto value = find_config(set, definition.name);
    const bool is_default = !value;
    if (is_default) value = definition.default_value;
    if (is_default && definition.name == "min.insync.replicas") value = majority;
    if (value)
      entries.push_back(
          {definition.name, definition.type, std::string(*value), is_default, definition.documentation});
  }
  if (policy.compacts) return entries;
  for (ConfigEntry& entry : entries) {
    if (entry.name == "retention.ms") limit_by_flag(entry, flags.age_ms);
    if (entry.name == "retention.bytes") limit_by_flag(entry, flags.bytes);
  }
  return entries;
}

std::vector<ConfigEntry> broker_configs(const ClusterSize& size, std::uint32_t num_partitions) {
  using enum ConfigType;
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

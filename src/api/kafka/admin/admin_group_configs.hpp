// api/kafka/admin/admin_group_configs.hpp: the part of Kafka's config calls that concerns groups (QU2).
// Threads: the I/O thread.
#pragma once

#include <span>

#include "api/kafka/admin/config_entries.hpp"

namespace bellwether::kafka {

// These are Kafka's values of resource_type.
constexpr std::int8_t topic_resource = 2;
constexpr std::int8_t broker_resource = 4;
constexpr std::int8_t group_resource = 32;

// The plan fills `found`, which must outlive it.
Plan plan_group_description(std::string_view group_id, std::vector<ConfigEntry>& found);
// With `replaces_all`, each config that the list does not name is reset.
Plan plan_group_change(std::string_view group_id, std::span<const AlterableConfig> configs,
                       bool replaces_all);

// Without ListConfigResources, kafka-configs would not show the configs of a name that has no group yet.
void add_list_config_resources(ApiTable& apis);

}  // namespace bellwether::kafka

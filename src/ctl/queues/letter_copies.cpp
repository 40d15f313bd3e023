#include "ctl/queues/letter_copies.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "protocol/group_configs.hpp"

namespace bellwether::ctl {

// Kafka's own config also covers topics that the group reads later, so it is preferred if the token may set it.
nlohmann::json edit_for_copies(const nlohmann::json& configs, const nlohmann::json& token,
                               const std::string& topic) {
  if (configs.contains(dead_letter_copy_config) || configs.contains(dead_letter_source_config))
    return nlohmann::json::object();
  const nlohmann::json viewed = token.value("view", nlohmann::json::array({"*"}));
  if (topic.empty() || std::find(viewed.begin(), viewed.end(), "*") != viewed.end())
    return {{dead_letter_copy_config, "true"}};
  return {{dead_letter_source_config, topic}};
}

}  // namespace bellwether::ctl

#include "ctl/queues/letter_copies.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "base/join.hpp"
#include "protocol/group_configs.hpp"

namespace bellwether::ctl {

// Kafka's own config also covers topics that the group reads later, so it is preferred if the token may set it.
nlohmann::json edit_for_copies(const nlohmann::json& configs, const nlohmann::json& token,
                               const std::vector<std::string>& topics) {
  if (configs.contains(dead_letter_copy_config)) return nlohmann::json::object();
  const std::string before = configs.value(std::string(dead_letter_source_config), "");
  const nlohmann::json viewed = token.value("view", nlohmann::json::array({"*"}));
  const bool views_all = std::find(viewed.begin(), viewed.end(), "*") != viewed.end();
  if (!configs.contains(dead_letter_source_config) && (topics.empty() || views_all))
    return {{dead_letter_copy_config, "true"}};
  std::string after = before;
  for (const std::string& topic : topics) {
    if (!std::ranges::contains(copied_topics_in(before), topic)) add_to_list(after, topic, ",");
  }
  return after == before ? nlohmann::json::object() : nlohmann::json{{dead_letter_source_config, after}};
}

}  // namespace bellwether::ctl

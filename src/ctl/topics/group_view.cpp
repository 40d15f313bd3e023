#include "ctl/topics/group_view.hpp"

#include <nlohmann/json.hpp>

#include "base/printable.hpp"
#include "base/size_text.hpp"
#include "ctl/http_calls.hpp"

namespace bellwether::ctl {
namespace {

std::string holding_line(const nlohmann::json& open, const nlohmann::json& held) {
  const std::string id = open.value("id", "");
  return (id.empty() ? "a transaction" : "the transaction " + printable(id)) + ", open for " +
         duration_in_words(open.at("age_ms").get<std::uint64_t>()) + ", holds back partition " +
         held.at("partition").dump() + " of " + printable(held.value("topic", "")) + " from offset " +
         held.at("first_offset").dump() + "\n";
}

}  // namespace

std::string transactions_holding(const GroupOffsets& offsets, const Options& options) {
  if (offsets.empty()) return {};
  const auto response = ask_http(options.members, options.timeout, {.target = "/v1/transactions?limit=1000"})
                            .and_then(json_about_logs);
  if (!response) return {};
  const auto list = nlohmann::json::parse(*response);
  std::string text;
  for (const auto& open : list.at("transactions")) {
    for (const auto& held : open.at("partitions")) {
      const auto offset = offsets.find({held.value("topic", ""), held.value("partition", 0U)});
      const auto& first = held.at("first_offset");
      if (offset == offsets.end() || first.is_null() || offset->second < first.get<Offset>()) continue;
      text += holding_line(open, held);
      break;
    }
  }
  return text;
}

std::string transactions_holding_topic(const std::vector<std::string>& members, const Options& options) {
  // The topic `messages` takes no transactions.
  if (options.log.name.empty()) return {};
  const std::string target =
      "/v1/transactions?limit=1000&topic=" + options.log.name + (options.local ? "&local" : "");
  const auto response =
      ask_http(members, std::chrono::seconds(1), {.target = target}).and_then(json_about_logs);
  if (!response) return {};
  const auto is_read = [&options](const nlohmann::json& held) {
    const std::uint32_t partition = held.value("partition", 0U);
    return held.value("topic", "") == options.log.name && !held.at("first_offset").is_null() &&
           options.log.part.value_or(partition) == partition;
  };
  constexpr std::size_t lines_max = 3;
  std::size_t count = 0;
  std::string text;
  const auto list = nlohmann::json::parse(*response);
  for (const auto& open : list.at("transactions")) {
    for (const auto& held : open.at("partitions"))
      if (is_read(held) && ++count <= lines_max) text += holding_line(open, held);
  }
  return count > lines_max ? text + "more is held back; see bellwetherctl transactions\n" : text;
}

}  // namespace bellwether::ctl

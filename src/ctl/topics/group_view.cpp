#include "ctl/topics/group_view.hpp"

#include <nlohmann/json.hpp>

#include "base/printable.hpp"
#include "base/size_text.hpp"
#include "ctl/http_calls.hpp"

namespace bellwether::ctl {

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
      const std::string id = open.value("id", "");
      text += (id.empty() ? "a transaction" : "the transaction " + printable(id)) + ", open for " +
              duration_in_words(open.at("age_ms").get<std::uint64_t>()) + ", holds back partition " +
              held.at("partition").dump() + " of " + printable(offset->first.first) + " from offset " +
              first.dump() + "\n";
      break;
    }
  }
  return text;
}

}  // namespace bellwether::ctl

// bellwetherctl transactions [abort ID] (docs/transactions.md).
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "base/printable.hpp"
#include "ctl/commands.hpp"
#include "ctl/confirmation.hpp"
#include "ctl/progress_line.hpp"
#include "ctl/table.hpp"
#include "ctl/topics/topic_commands.hpp"

namespace bellwether::ctl {
namespace {

std::string partitions_in_words(const nlohmann::json& partitions) {
  constexpr std::size_t shown_max = 4;
  std::string text;
  for (std::size_t at = 0; at < partitions.size() && at < shown_max; ++at) {
    text += at == 0 ? "" : ", ";
    text += printable(partitions[at].value("topic", "")) + "/" + partitions[at].at("partition").dump();
  }
  if (partitions.size() > shown_max)
    text += " and " + std::to_string(partitions.size() - shown_max) + " more";
  return text.empty() ? "-" : text;
}

int print_transactions(const Options& options) {
  const auto response = ask_for_json(options, {.target = "/v1/transactions"});
  if (!response) return not_done(response.error().what);
  if (options.json) return print(response->dump(-1, ' ', true) + "\n");
  std::vector<TableRow> rows = {{"id", "age", "timeout", "partitions"}};
  for (const nlohmann::json& open : response->at("transactions")) {
    const std::string id = printable(open.value("id", ""));
    rows.push_back({id.empty() ? "(hidden)" : id, duration_in_words(open.at("age_ms").get<std::uint64_t>()),
                    duration_in_words(open.at("timeout_ms").get<std::uint64_t>()),
                    partitions_in_words(open.at("partitions"))});
  }
  return print(rows.size() == 1 ? "no transaction is open\n" : as_table(rows));
}

}  // namespace

int run_transactions(const Options& options) {
  if (options.log.transaction_action != "abort") return print_transactions(options);
  const std::string what = "the transaction of " + printable(options.log.transactional_id);
  if (!is_meant(options, "Abort " + what + ", and discard its messages?")) return 1;
  std::string path = "/v1/transactions/";
  for (const char letter : client::percent_encoded(options.log.transactional_id))
    path += letter == '/' ? "%2F" : std::string(1, letter);
  const auto done = ask_for_json(options, {.method = "DELETE", .target = path});
  return done ? print_done(options, what + " is aborted") : not_done(done.error().what);
}

}  // namespace bellwether::ctl

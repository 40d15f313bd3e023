// The commands that read keys of the store: get, keys and export.
#include <algorithm>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>
#include <utility>

#include "base/printable.hpp"
#include "ctl/commands.hpp"
#include "ctl/http_calls.hpp"
#include "ctl/terminal.hpp"

namespace bellwether::ctl {

std::string for_reader(std::string value) {
  if (!Terminal::is_there()) return value;
  std::string shown;
  for (std::size_t at = 0; at < value.size();) {
    const std::size_t end = std::min(value.find('\n', at), value.size());
    shown += printable(std::string_view(value).substr(at, end - at)) + "\n";
    at = end + 1;
  }
  return shown;
}

int run_get(const Options& options) {
  const std::string query = std::string(options.json ? "?" : "?raw&") + (options.stale ? "stale" : "");
  const auto answer = ask_store(options, {.target = path_of_key(options.key) + query}, {404});
  if (!answer) {
    const std::string& why = answer.error().what;
    return not_done(why + (why.ends_with("ask for a stale read") ? " by --stale" : ""));
  }
  if (answer->status == 404) return not_done("there is no key " + options.key);
  return print(options.json ? answer->body + "\n" : for_reader(answer->body));
}

int run_keys(const Options& options) {
  const auto answer = ask_store(options, {.target = path_of_key(options.key) + "?keys"}, {404});
  if (!answer) return not_done(answer.error().what);
  const std::string list = answer->status == 404 ? "[]" : answer->body;
  if (options.json) return print(list + "\n");
  std::string lines;
  for (const auto& name : nlohmann::json::parse(list)) lines += printable(name.get<std::string>()) + "\n";
  return print(lines);
}

// Prints keys as lines that a person can read, compare and edit (docs/store.md).
int run_export(const Options& options) {
  if (options.registry) return run_schema_copy(options);
  if (options.log.is_named) return run_topic_export(options);
  const auto answer = ask_store(options, {.target = path_of_key(options.key) + "?recurse&lines"}, {404});
  if (!answer) return not_done(answer.error().what);
  if (answer->status == 404) return not_done("there is no key that begins with " + options.key);
  if (header_of(*answer, "Content-Type") != "application/x-ndjson")
    return not_done(answer->member +
                    " is not a Bellwether member; for the keys of Consul, use consul kv export");
  std::string lasting;
  std::size_t leased = 0;
  for (std::string_view rest = answer->body; !rest.empty();) {
    const std::string_view line = rest.substr(0, std::min(rest.find('\n'), rest.size()) + 1);
    rest.remove_prefix(line.size());
    if (line.ends_with(",\"lease\":true}\n")) {
      ++leased;
    } else {
      lasting += line;
    }
  }
  if (leased > 0)
    warn("keys with a lease would never expire after an import, and are left out: " + std::to_string(leased));
  return print(for_reader(std::move(lasting)));
}

}  // namespace bellwether::ctl

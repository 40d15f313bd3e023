// The commands that read keys of the store: get and keys.
#include <algorithm>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>
#include <utility>

#include "base/printable.hpp"
#include "ctl/commands.hpp"
#include "ctl/store_call.hpp"
#include "ctl/terminal.hpp"

namespace bellwether::ctl {

Result<client::HttpAnswer> ask_store(const Options& options, const client::HttpCall& call, Retry retry) {
  Result<client::HttpAnswer> answer = failure(std::errc::invalid_argument, "no member is named");
  for (std::size_t at = 0; at < options.members.size(); ++at) {
    HttpAttempt attempt = attempt_at(options.members, at, call, options.timeout, retry);
    if (attempt.is_final) return std::move(attempt.answer);
    if (attempt.answer || !answer) answer = std::move(attempt.answer);
  }
  return answer;
}

std::string path_of_key(const std::string& key) { return "/v1/kv/" + client::percent_encoded(key); }

std::string why_refused_by_store(const client::HttpAnswer& answer) { return client::reason_of(answer); }

int refused_by_store(const client::HttpAnswer& answer) { return not_done(why_refused_by_store(answer)); }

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
  const auto answer = ask_store(options, {.target = path_of_key(options.key) + query});
  if (!answer) return not_done(answer.error().what);
  if (answer->status == 404) return not_done("there is no key " + options.key);
  if (answer->status != 200 && why_refused_by_store(*answer).ends_with("ask for a stale read"))
    return not_done(why_refused_by_store(*answer) + " by --stale");
  if (answer->status != 200) return refused_by_store(*answer);
  return print(options.json ? answer->body + "\n" : for_reader(answer->body));
}

int run_keys(const Options& options) {
  const auto answer = ask_store(options, {.target = path_of_key(options.key) + "?keys"});
  if (!answer) return not_done(answer.error().what);
  if (answer->status != 200 && answer->status != 404) return refused_by_store(*answer);
  const std::string list = answer->status == 404 ? "[]" : answer->body;
  if (options.json) return print(list + "\n");
  std::string lines;
  for (const auto& name : nlohmann::json::parse(list)) lines += printable(name.get<std::string>()) + "\n";
  return print(lines);
}

}  // namespace bellwether::ctl

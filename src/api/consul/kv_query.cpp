#include "api/consul/kv_query.hpp"

#include <algorithm>
#include <utility>

#include "api/http/query_names.hpp"
#include "base/parse_integer.hpp"
#include "base/percent.hpp"
#include "protocol/key_range.hpp"
#include "settings/amount.hpp"

namespace bellwether::consul {
namespace {

constexpr std::string_view path_of_keys = "/v1/kv/";
constexpr std::chrono::minutes usual_wait{5};
constexpr std::chrono::minutes wait_max{10};

// 10s, 1m30s, 500ms. Returns nullopt for a number without a unit: that is no duration for Consul either.
std::optional<std::chrono::nanoseconds> duration_in(const std::string& text) {
  const auto duration = settings::read_duration(text);
  return duration ? std::optional(*duration) : std::nullopt;
}

}  // namespace

http::Response refuse(int status, std::string why) {
  return {
      .status = status, .type = "text/plain; charset=utf-8", .body = std::move(why) + "\n", .allowed = {}};
}

http::Response refuse_filter() {
  return refuse(501,
                "filter is not supported for this call, only for the lists of services, checks and nodes");
}

std::string parameter(std::string_view query, std::string_view name) {
  std::string value(http::query_value(query, name).value_or(""));
  std::ranges::replace(value, '+', ' ');
  return percent_decoded(value);
}

std::variant<Waiting, http::Response> read_waiting(std::string_view query) {
  const auto value = [&](std::string_view name) { return http::query_value(query, name); };
  Waiting read;
  read.stale = value("stale").has_value();
  if (read.stale && value("consistent"))
    return refuse(400, "Cannot specify ?stale with ?consistent, conflicting semantics.");
  if (const auto index = value("index"); index && !index->empty()) {
    const auto number = parse_integer<std::uint64_t>(*index);
    if (!number) return refuse(400, "Invalid index");
    read.index = *number;
  }
  read.wait = usual_wait;
  if (const auto wait = value("wait"); wait && !wait->empty()) {
    const auto duration = duration_in(percent_decoded(*wait));
    if (!duration) return refuse(400, "Invalid wait time");
    if (duration->count() > 0) read.wait = std::min<std::chrono::nanoseconds>(*duration, wait_max);
  }
  return read;
}

std::variant<KvQuery, http::Response> read_kv_query(std::string_view path, std::string_view query) {
  const auto value = [&](std::string_view name) { return http::query_value(query, name); };
  const auto is_set = [&](std::string_view name) { return value(name).has_value(); };
  auto waiting = read_waiting(query);
  if (auto* refusal = std::get_if<http::Response>(&waiting)) return std::move(*refusal);
  if (!parameter(query, "filter").empty()) return refuse_filter();
  KvQuery read;
  read.waiting = std::get<Waiting>(waiting);
  read.key = percent_decoded(path.substr(path_of_keys.size()));
  // Consul lacks this parameter. It carries a key with `..` or `//`, which browsers and proxies resolve in a path.
  if (read.key.empty()) read.key = parameter(query, "key");
  read.encoded = is_set("encoded");
  if (is_own_key(read.key)) return refuse(400, "a key cannot begin with a zero byte");
  read.recurse = is_set("recurse");
  read.keys = is_set("keys");
  read.separator = parameter(query, "separator");
  read.lines = is_set("lines");
  read.raw = is_set("raw");
  if (const auto flags = value("flags")) {
    const auto number = parse_integer<std::uint64_t>(*flags);
    if (!number)
      return refuse(400, "Invalid flags: '" + percent_decoded(*flags) + "' is not a number from 0 to 2^64-1");
    read.flags = *number;
  }
  if (const auto cas = value("cas")) {
    const auto number = parse_integer<std::uint64_t>(*cas);
    if (!number) return refuse(400, "Invalid cas: '" + percent_decoded(*cas) + "' is not an index");
    read.cas = *number;
  }
  for (const auto& [name, session] :
       {std::pair{"acquire", &read.acquire}, std::pair{"release", &read.release}}) {
    const auto text = value(name);
    if (!text) continue;
    *session = session_id_in(*text);
    // A text that is no session id holds no key, so its release is answered with `false`.
    if (!*session && session == &read.release) *session = no_session;
    if (!*session) return refuse(500, "invalid session \"" + percent_decoded(*text) + "\"");
  }
  if (is_set("cas") + is_set("acquire") + is_set("release") > 1)
    return refuse(400, "Conflicting flags: only one of cas, acquire and release can be given");
  return read;
}

}  // namespace bellwether::consul

#include "api/http/call_input.hpp"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "api/http/limits.hpp"
#include "api/http/query_names.hpp"
#include "base/ascii.hpp"
#include "base/join.hpp"
#include "base/printable.hpp"
#include "settings/suggestion.hpp"

namespace bellwether::http {
namespace {

// Browsers' libraries add this parameter to defeat caches.
constexpr std::string_view cache_breaker = "_";
// These parameters are flags in every call that takes them.
constexpr std::string_view flag_parameters =
    "brief,defaults,dry_run,encoded,etcd,follow,force,idle,jobs,leader,lines,local,stale,uncommitted,"
    "unstarted";
constexpr std::size_t shown_name_bytes_max = 64;

bool is_listed(std::string_view name, std::string_view list) {
  bool is_found = false;
  for_each_item(list, [&](std::string_view item) { is_found = is_found || item == name; });
  return is_found;
}

Refusal bad_input(std::string message, std::string hint) {
  return refuse(400, ErrorCode::bad_packet, std::move(message), std::move(hint));
}

std::string quoted_name(std::string_view name) {
  return '"' + printable(name.substr(0, shown_name_bytes_max)) + '"';
}

std::string names_in_words(std::string_view list) {
  std::string words;
  for_each_item(list, [&](std::string_view name) { add_to_list(words, name); });
  return words;
}

// Returns an empty text if no name of the list is close to the typed one.
std::string suggestion_for(std::string_view typed, std::string_view list) {
  std::vector<std::string> names;
  for_each_item(list, [&](std::string_view name) { names.emplace_back(name); });
  typed = typed.substr(0, shown_name_bytes_max);
  const std::string_view successor = settings::successor_of(typed);
  const std::string meant =
      is_listed(successor, list) ? std::string(successor) : settings::nearest(typed, names);
  return meant.empty() ? meant : "did you mean " + meant + "?";
}

std::string hint_for_parameter(std::string_view name, const CallInput& input) {
  if (is_listed(name, input.fields)) return "send " + std::string(name) + " as a field of the JSON body";
  if (std::string suggestion = suggestion_for(name, input.parameters); !suggestion.empty()) return suggestion;
  if (!input.advice.empty()) return std::string(input.advice);
  return input.parameters.empty() ? "send no query" : "it takes " + names_in_words(input.parameters);
}

std::optional<Refusal> refuse_parameter(const CallInput& input, std::string_view name,
                                        std::string_view value) {
  if (!is_listed(name, input.parameters))
    return bad_input("this call takes no parameter " + quoted_name(name), hint_for_parameter(name, input));
  if (is_listed(name, flag_parameters) && !flag_of(value))
    return bad_input(std::string(name) + " has to be true or false", "write " + std::string(name) + "=true");
  return std::nullopt;
}

}  // namespace

std::optional<Refusal> refuse_unapplied(const CallInput& input, std::string_view query,
                                        std::string_view body) {
  if (input.is_tolerant) return std::nullopt;
  std::optional<Refusal> refusal;
  for_each_parameter(query, [&](std::string_view name, std::string_view value) {
    if (name == cache_breaker || (name.empty() && value.empty())) return true;
    refusal = refuse_parameter(input, name, value);
    // A call reads the first value of a name, so the position of the value tells whether this is a later one.
    if (!refusal && query_value(query, name).value_or(value).data() != value.data())
      refusal =
          bad_input(std::string(name) + " is repeated", "send it once; a list has commas between its items");
    return !refusal;
  });
  if (refusal || input.body != CallInput::Body::none || is_no_body(body)) return refusal;
  if (!input.advice.empty()) return bad_input("this call takes no body", std::string(input.advice));
  return bad_input("this call takes no body", input.parameters.empty()
                                                  ? "send none"
                                                  : "its query takes " + names_in_words(input.parameters));
}

std::optional<Refusal> refuse_unknown_field(std::string_view name, std::string_view fields) {
  if (is_listed(name, fields)) return std::nullopt;
  const std::string suggestion = suggestion_for(name, fields);
  return bad_input("this call takes no field " + quoted_name(name),
                   suggestion.empty() ? "it takes " + names_in_words(fields) : suggestion);
}

bool is_no_body(std::string_view body) {
  constexpr std::string_view white_space = " \t\r\n";
  if (body.size() > limits::json_body_bytes_max) return false;
  body = ascii::trim(body, white_space);
  if (body.empty() || body == "null") return true;
  return body.starts_with('{') && ascii::trim(body.substr(1), white_space) == "}";
}

}  // namespace bellwether::http

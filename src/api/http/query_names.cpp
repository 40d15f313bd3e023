#include "api/http/query_names.hpp"

#include <algorithm>
#include <cstddef>
#include <vector>

#include "base/join.hpp"
#include "base/parse_integer.hpp"

namespace bellwether::http {
namespace {

// Calls `visit` with each name and value until that returns false. `value` is null where there is no =.
template <typename Visit>
void for_each_part(std::string_view query, Visit visit) {
  while (!query.empty()) {
    const auto end = query.find('&');
    const auto part = query.substr(0, end);
    query.remove_prefix(end == std::string_view::npos ? query.size() : end + 1);
    const auto equals = part.find('=');
    const auto value = equals == std::string_view::npos ? std::string_view() : part.substr(equals + 1);
    if (!visit(part.substr(0, equals), value)) return;
  }
}

// One letter more, less or another one, or two that changed places.
bool is_nearly(std::string_view typed, std::string_view known) {
  const auto [t, k] = std::ranges::mismatch(typed, known);
  const std::string_view typed_rest(t, typed.end());
  const std::string_view known_rest(k, known.end());
  if (typed_rest.empty() || known_rest.empty()) return typed_rest.size() + known_rest.size() <= 1;
  const bool is_swapped = typed_rest.size() > 1 && known_rest.size() > 1 && typed_rest[0] == known_rest[1] &&
                          typed_rest[1] == known_rest[0] && typed_rest.substr(2) == known_rest.substr(2);
  return is_swapped || typed_rest.substr(1) == known_rest.substr(1) || typed_rest.substr(1) == known_rest ||
         typed_rest == known_rest.substr(1);
}

}  // namespace

std::optional<std::string_view> query_value(std::string_view query, std::string_view name) {
  std::optional<std::string_view> found;
  for_each_part(query, [&](std::string_view each, std::string_view value) {
    if (each == name) found = value;
    return !found;
  });
  return found;
}

std::optional<std::uint64_t> number_of(std::string_view value) { return parse_integer<std::uint64_t>(value); }

std::optional<bool> flag_of(std::string_view value) {
  if (value.empty() || value == "true" || value == "1") return true;
  if (value == "false" || value == "0") return false;
  return std::nullopt;
}

std::optional<Refusal> refuse_misspelt(std::string_view query, std::span<const std::string_view> known) {
  std::optional<Refusal> refusal;
  for_each_part(query, [&](std::string_view name, std::string_view) {
    const auto is_meant = [name](std::string_view one) {
      return is_same_word(name, one) || is_nearly(name, one);
    };
    const auto meant = std::ranges::find_if(known, is_meant);
    if (meant != known.end() && std::ranges::find(known, name) == known.end()) {
      refusal = refuse(400, ErrorCode::bad_packet, "this call knows no " + std::string(name),
                       "did you mean " + std::string(*meant) + "?");
    }
    return !refusal;
  });
  return refusal;
}

std::string ignored_names(std::string_view query, std::string_view known) {
  constexpr std::size_t name_bytes_max = 24;
  constexpr std::size_t list_bytes_max = 200;
  std::vector<std::string_view> unused;
  for_each_item(known, [&](std::string_view name) { unused.push_back(name); });
  std::string list;
  for_each_part(query, [&](std::string_view name, std::string_view) {
    if (!name.empty() && std::erase(unused, name) == 0)
      add_to_list(list, access::as_name(name.substr(0, name_bytes_max)));
    return list.size() < list_bytes_max;
  });
  return list;
}

}  // namespace bellwether::http

#include "settings/suggestion.hpp"

#include <algorithm>
#include <array>
#include <numeric>
#include <utility>

#include "settings/plain_text.hpp"

namespace bellwether::settings {
namespace {

constexpr std::size_t too_far = 4;  // so many letters apart, it is no typing error

constexpr auto successors = std::to_array<std::pair<std::string_view, std::string_view>>({
    {"log", "topic"},
    {"logs", "topics"},
    {"reader", "group"},
    {"readers", "groups"},
    {"part", "partition"},
    {"parts", "partitions"},
    {"retain", "retention"},
    {"syslog-log", "syslog-topic"},
    {"no-new-logs", "no-new-topics"},
});

// How many letters have to be changed, added or removed to get from one to the other.
std::size_t edit_distance(std::string_view a, std::string_view b) {
  std::vector<std::size_t> row(b.size() + 1);
  std::iota(row.begin(), row.end(), std::size_t{0});
  for (std::size_t i = 0; i < a.size(); ++i) {
    auto diagonal = std::exchange(row[0], i + 1);
    for (std::size_t j = 0; j < b.size(); ++j) {
      const auto change = diagonal + (a[i] == b[j] ? 0 : 1);
      diagonal = row[j + 1];
      row[j + 1] = std::min({change, row[j] + 1, diagonal + 1});
    }
  }
  return row.back();
}

// A part of a name is as good as one wrong letter: stat for status, port for myport.
std::size_t distance(std::string_view typed, std::string_view known) {
  const bool is_part = typed.size() >= 3 && (known.starts_with(typed) || known.ends_with(typed));
  const bool has_more = known.size() >= 4 && typed.starts_with(known);
  const std::size_t letters = edit_distance(typed, known);
  if (letters > 0 && (is_part || has_more)) return 1;
  return letters <= typed.size() / 2 ? letters : too_far;
}

}  // namespace

std::string nearest(std::string_view typed, const std::vector<std::string>& known) {
  std::string best;
  std::size_t best_distance = too_far;
  for (const std::string& name : known) {
    const std::size_t letters = distance(name_key(typed), name_key(name));
    if (letters < best_distance) {
      best = name;
      best_distance = letters;
    }
  }
  return best;
}

std::string_view successor_of(std::string_view typed) {
  for (const auto& [removed, successor] : successors) {
    if (name_key(removed) == name_key(typed)) return successor;
  }
  return {};
}

std::string did_you_mean(std::string_view typed, const std::vector<std::string>& known) {
  const auto successor = std::ranges::find(known, name_key(successor_of(typed)), name_key);
  const std::string name = successor != known.end() ? *successor : nearest(typed, known);
  return name.empty() ? "" : " (did you mean " + name + "?)";
}

}  // namespace bellwether::settings

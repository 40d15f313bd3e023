#include "settings/readers.hpp"

#include <algorithm>
#include <array>
#include <cstdlib>

#include "base/join.hpp"
#include "protocol/topic_name.hpp"
#include "settings/address.hpp"
#include "settings/amount.hpp"
#include "settings/number.hpp"
#include "settings/plain_text.hpp"

namespace bellwether::settings {
namespace {

using std::string_view_literals::operator""sv;

constexpr std::array words_for_on{"true"sv, "yes"sv, "on"sv, "1"sv, "enable"sv, "enabled"sv, "t"sv, "y"sv};
constexpr std::array words_for_off{"false"sv,   "no"sv,       "off"sv, "0"sv,
                                   "disable"sv, "disabled"sv, "f"sv,   "n"sv};

// Commas cannot separate choices that have commas themselves, such as compact,delete.
std::string joined(const std::vector<std::string>& choices) {
  const bool has_comma = join(choices, "").find(',') != std::string::npos;
  return join(choices, has_comma ? "|" : ",");
}

std::string size_in_words(std::uint64_t bytes) {
  constexpr std::string_view letters = "KMGT";
  std::string unit = bytes == 1 ? " byte" : " bytes";
  for (const char letter : letters) {
    if (bytes == 0 || bytes % 1024 != 0) break;
    bytes /= 1024;
    unit = letter;
  }
  return std::to_string(bytes) + unit;
}

std::string duration_in_words(nanoseconds length) {
  constexpr std::array<std::pair<nanoseconds, const char*>, 6> units{{{std::chrono::days(1), "d"},
                                                                      {std::chrono::hours(1), "h"},
                                                                      {std::chrono::minutes(1), "m"},
                                                                      {std::chrono::seconds(1), "s"},
                                                                      {std::chrono::milliseconds(1), "ms"},
                                                                      {nanoseconds(1), "ns"}}};
  const auto* unit =
      std::ranges::find_if(units, [&](const auto& each) { return length % each.first == nanoseconds(0); });
  return length == nanoseconds(0) ? "0" : std::to_string(length / unit->first) + unit->second;
}

template <typename Value, typename InWords>
Result<Value> within(std::string_view text, Result<Value> value, Value least, Value most, InWords in_words) {
  if (value && *value < least) return bad_value(text, " is less than " + in_words(least));
  if (value && *value > most) return bad_value(text, " is more than " + in_words(most));
  return value;
}

}  // namespace

Reader into_switch(bool& to) {
  return {[&to](std::string_view text) -> Result<void> {
    const std::string word = lower_case(unquoted(text));
    const bool is_on = std::ranges::count(words_for_on, word) > 0;
    if (!is_on && std::ranges::count(words_for_off, word) == 0)
      return bad_value(text, " is neither true nor false");
    to = is_on;
    return {};
  }};
}

Reader into_text(std::string& to) {
  return {[&to](std::string_view text) -> Result<void> {
    to = text;
    return {};
  }};
}

Reader into_text(std::optional<std::string>& to) {
  return {[&to](std::string_view text) -> Result<void> {
    to.emplace(text);
    return {};
  }};
}

Reader into_path(std::string& to) {
  return {[&to](std::string_view text) -> Result<void> {
    to = unquoted(text);
    if (!to.starts_with('~')) return {};
    const char* home = std::getenv("HOME");
    if (to.size() > 1 && to[1] != '/')
      return bad_value(text, " begins with a user's home directory: write the path in full");
    if (home == nullptr || *home == '\0')
      return bad_value(text, " begins with the home directory, but HOME is not set: write the path in full");
    to.replace(0, 1, home);
    return {};
  }};
}

Reader into_choice(std::string& to, const std::vector<std::string>& choices) {
  const std::string listed = joined(choices);
  const auto take = [&to, choices](std::string_view text) -> Result<void> {
    const std::string word = lower_case(unquoted(text));
    if (std::ranges::count(choices, word) == 0) {
      return bad_value(text, " is not one of '" + join(choices, "', '") + "'");
    }
    to = word;
    return {};
  };
  return {take, listed};
}

Reader into_choices(std::vector<std::string>& to, const std::vector<std::string>& choices) {
  const auto take = [&to, choices](std::string_view text) -> Result<void> {
    std::string choice;
    const Reader reader = into_choice(choice, choices);
    for (const std::string_view part : parts_of_list(text)) {
      if (auto taken = reader.take(part); !taken) return taken;
      to.push_back(choice);
    }
    return {};
  };
  return {take, joined(choices)};
}

Reader into_log(std::string& to) {
  return {[&to](std::string_view text) -> Result<void> {
    if (!is_log_name(text)) return bad_value(text, " cannot be used: " + std::string(log_name_rule));
    to = text == messages_log_name ? std::string_view() : text;
    return {};
  }};
}

Reader into_texts(std::vector<std::string>& to) {
  return {[&to](std::string_view text) -> Result<void> {
    to.emplace_back(text);
    return {};
  }};
}

Reader into_paths(std::vector<std::string>& to) {
  return {[&to](std::string_view text) -> Result<void> {
    std::string path;
    return into_path(path).take(text).transform([&] { to.push_back(std::move(path)); });
  }};
}

Reader into_members(std::vector<std::string>& to) {
  return {[&to](std::string_view text) -> Result<void> {
    return read_members(text).transform([&to](const std::vector<Address>& members) {
      for (const Address& member : members) to.push_back(transport::to_string(member));
    });
  }};
}

Flag members_flag(std::vector<std::string>& to, const std::string& help) {
  return {.names = "--clusterip",
          .value = "HOST:PORT",
          .usual = usual_member,
          .help = help,
          .reader = into_members(to),
          .may_repeat = true,
          .has_variable = true};
}

Reader into_address(std::string& to) {
  return {[&to](std::string_view text) -> Result<void> {
    return read_address(text, {"", usual_port}).transform([&](const Address&) { to = text; });
  }};
}

Reader into_number(double& to, double least, double most) {
  return {[&to, least, most](std::string_view text) -> Result<void> {
    const auto in_words = [](double number) {
      std::string words = std::to_string(number);
      words.erase(words.find_last_not_of('0') + 1);
      return words.ends_with('.') ? words.substr(0, words.size() - 1) : words;
    };
    const auto number =
        read_number(text).transform([](long double exact) { return static_cast<double>(exact); });
    return within<double>(text, number, least, most, in_words).transform([&to](double fit) { to = fit; });
  }};
}

Result<std::uint64_t> whole_number_within(std::string_view text, std::uint64_t least, std::uint64_t most) {
  const auto in_words = [](std::uint64_t number) { return std::to_string(number); };
  return within(text, read_whole_number(text), least, most, in_words);
}

Result<std::uint64_t> size_within(std::string_view text, std::uint64_t least, std::uint64_t most) {
  return within(text, read_size(text), least, most, size_in_words);
}

Result<nanoseconds> duration_within(std::string_view text, std::optional<nanoseconds> bare_unit,
                                    nanoseconds least, nanoseconds most) {
  return within(text, read_duration(text, bare_unit), least, most, duration_in_words);
}

}  // namespace bellwether::settings

#include "state/eviction.hpp"

#include <algorithm>

namespace bellwether::state {

namespace {

// Fewer samples than this are no evidence of an application with many names.
constexpr std::size_t family_samples_min = 3;

bool is_name_digit(char letter) { return letter >= '0' && letter <= '9'; }
bool is_hex_letter(char letter) {
  return (letter >= 'a' && letter <= 'f') || (letter >= 'A' && letter <= 'F');
}
// Each eviction classifies the letters of 16 names, and a search in a string would cost a call for each letter.
bool is_name_separator(char letter) {
  return letter == '-' || letter == '_' || letter == '.' || letter == ':' || letter == '/' || letter == '@' ||
         letter == ' ';
}

// Replaces the generated words of a name by '#': "ui17-3f2a" becomes "ui#-#".
std::string pattern_of_name(std::string_view name) {
  constexpr std::size_t hex_letters_min = 4;
  std::string pattern;
  while (!name.empty()) {
    const std::string_view word(name.begin(), std::ranges::find_if(name, is_name_separator));
    const std::string_view stem(word.begin(), std::ranges::find_if(word, is_name_digit));
    const bool has_digit = stem.size() < word.size();
    const bool is_hex =
        std::ranges::all_of(stem, is_hex_letter) && (has_digit || stem.size() >= hex_letters_min);
    if (!is_hex && std::ranges::all_of(word.substr(stem.size()), is_name_digit)) pattern += stem;
    if (is_hex || has_digit) pattern += '#';
    pattern += name.substr(word.size(), 1);
    name.remove_prefix(std::min(word.size() + 1, name.size()));
  }
  return pattern;
}

// Names with random letters have no common pattern, but share their length and their first word.
std::string outline_of_name(std::string_view name) {
  const std::string_view word(name.begin(), std::ranges::find_if(name, is_name_separator));
  return std::to_string(name.size()) + ' ' + (word.size() < name.size() ? pattern_of_name(word) : "");
}

struct NameFamily {
  std::string (*key_of)(std::string_view) = nullptr;
  std::string key = {};
  std::size_t count = 0;
  const EvictionSample* victim = nullptr;

  bool has(std::string_view name) const { return key_of(name) == key; }
};

NameFamily largest_family(const EvictionSamples& samples, std::string (*key_of)(std::string_view)) {
  // A large group counts once, however often it was sampled. Its other keys stay empty.
  std::array<std::string, std::tuple_size_v<EvictionSamples>> keys;
  for (std::size_t at = 0; at < samples.size(); ++at) {
    if (at == 0 || samples.at(at).name != samples.at(at - 1).name) keys.at(at) = key_of(samples.at(at).name);
  }
  NameFamily family{key_of};
  for (const std::string& key : keys) {
    // No other family can be larger than one that has half of the samples.
    if (2 * family.count >= keys.size()) break;
    const auto count = static_cast<std::size_t>(std::ranges::count(keys, key));
    if (!key.empty() && count > family.count) family = {key_of, key, count};
  }
  for (std::size_t at = 0; at < samples.size(); ++at) {
    const EvictionSample& sample = samples.at(at);
    if (keys.at(at) != family.key || !sample.may_go) continue;
    if (family.victim == nullptr || sample.last_use < family.victim->last_use) family.victim = &sample;
  }
  return family;
}

}  // namespace

std::optional<std::string_view> choose_victim(const EvictionSamples& samples, std::string_view oldest,
                                              std::string_view newcomer) {
  NameFamily family = largest_family(samples, pattern_of_name);
  if (2 * family.count < samples.size())
    family = std::ranges::max(family, largest_family(samples, outline_of_name), {}, &NameFamily::count);
  if (family.count < family_samples_min || family.has(oldest)) return oldest;
  if (family.victim != nullptr) return family.victim->name;
  return family.has(newcomer) ? std::nullopt : std::optional(oldest);
}

}  // namespace bellwether::state

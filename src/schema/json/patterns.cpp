#include "schema/json/patterns.hpp"

#include <re2/re2.h>

#include <iterator>
#include <string>

#include "base/ascii.hpp"
#include "schema/json/node.hpp"

namespace bellwether::schema::json {
namespace {

// RE2 expands counted repetitions and Unicode classes before it checks its own limit, so the text is bounded
// too.
constexpr std::size_t pattern_bytes_max = 1024;
constexpr std::int64_t compiled_bytes_max = 256 << 10;
constexpr std::size_t compiled_patterns_max = 64;
constexpr std::size_t steps_per_pattern = 1000;
constexpr std::size_t steps_per_pattern_byte = 100;
constexpr std::size_t steps_per_oversized_pattern = 20'000;

// Returns a text with which every name that matches the pattern begins.
std::string_view literal_prefix_of(std::string_view pattern) {
  if (!pattern.starts_with('^') || pattern.find('|') != pattern.npos) return {};
  pattern.remove_prefix(1);
  std::size_t size = 0;
  for (const char c : pattern) {
    // A quantifier may make the character before it optional.
    if (size > 0 && (c == '?' || c == '*' || c == '{')) return pattern.substr(0, size - 1);
    if (!ascii::is_alphanumeric(c) && c != '_' && c != '-') break;
    ++size;
  }
  return pattern.substr(0, size);
}

}  // namespace

Patterns::Patterns(WalkBudget& budget) : budget_(budget) {}
Patterns::~Patterns() = default;

const re2::RE2* Patterns::compiled(std::string_view pattern) {
  if (pattern.size() > pattern_bytes_max) return nullptr;
  if (const auto known = compiled_.find(pattern); known != compiled_.end()) return known->second.get();
  if (!budget_.spend(steps_per_pattern + steps_per_pattern_byte * pattern.size())) return nullptr;
  // The last entry goes, so that an object with slightly too many patterns keeps most of them for its next
  // name.
  if (compiled_.size() == compiled_patterns_max) compiled_.erase(std::prev(compiled_.end()));
  RE2::Options options(RE2::Quiet);
  options.set_max_mem(compiled_bytes_max);
  options.set_never_capture(true);
  auto regex = std::make_unique<RE2>(std::string(pattern), options);
  // A short text may still make a large program, or fail only when the program has reached its limit.
  if (regex->ok()) budget_.spend(static_cast<std::size_t>(regex->ProgramSize()));
  if (regex->error_code() == RE2::ErrorPatternTooLarge) budget_.spend(steps_per_oversized_pattern);
  if (!regex->ok()) regex.reset();
  return (compiled_[pattern] = std::move(regex)).get();
}

Match Patterns::match(std::string_view pattern, std::string_view name) {
  const RE2* regex = budget_.spend(steps_for(pattern.size())) ? compiled(pattern) : nullptr;
  // At worst, RE2 runs each instruction of its program for each byte.
  if (!regex || !budget_.spend(steps_for(name.size() * static_cast<std::size_t>(regex->ProgramSize()))))
    return Match::unknown;
  return RE2::PartialMatch({name.data(), name.size()}, *regex) ? Match::yes : Match::no;
}

bool exclude_each_other(std::string_view left, std::string_view right) {
  const std::string_view left_prefix = literal_prefix_of(left);
  const std::string_view right_prefix = literal_prefix_of(right);
  return !left_prefix.starts_with(right_prefix) && !right_prefix.starts_with(left_prefix);
}

}  // namespace bellwether::schema::json

// schema/json/patterns.hpp: matches the names of properties against `patternProperties`, during one
// comparison.
// Bounds:  compiling and matching are paid from the budget, and the compiled patterns take at most 16 MiB
//          (SR12).
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string_view>

#include "schema/walk_budget.hpp"

namespace re2 {
class RE2;
}

namespace bellwether::schema::json {

// A valid pattern may be too large for us, or use syntax that RE2 lacks, such as a lookahead. The result is
// then `unknown`, and the comparison must hold either way.
enum class Match : std::uint8_t { no, yes, unknown };

class Patterns {
 public:
  explicit Patterns(WalkBudget& budget);
  ~Patterns();

  // The pattern's text must outlive this object.
  Match match(std::string_view pattern, std::string_view name);

 private:
  // Returns nullptr if RE2 cannot compile the pattern.
  const re2::RE2* compiled(std::string_view pattern);

  WalkBudget& budget_;
  std::map<std::string_view, std::unique_ptr<re2::RE2>> compiled_;
};

// Returns true if the patterns demand different beginnings, like `^a_` and `^b_`, so that no name matches
// both.
bool exclude_each_other(std::string_view left, std::string_view right);

}  // namespace bellwether::schema::json

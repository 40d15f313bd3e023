// schema/json/problem.hpp: one reason why a reader refuses a value that the writer allows. Most problems
// arise while a branch is tried and are then dropped, so a problem only points into the schemas, and its text
// is written at the end.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "schema/json/value.hpp"
#include "schema/limits.hpp"

namespace bellwether::schema::json {

enum class Cause : std::uint8_t {
  missing_type,
  missing_value,
  new_enum,
  stricter_keyword,
  unequal_constraint,
  other_evaluation,
  newly_required,
  added_to_open_object,
  refused_property,
  closed_object,
  refused_item,
  missing_branch,
};

struct Problem {
  Cause cause = Cause::missing_type;
  // The place is in the reader. It is null for the schema `false`, until the enclosing schema fills it in.
  const Value* place = nullptr;
  // This is the type, keyword or property that the cause is about.
  std::string_view name = {};
  const Value* value = nullptr;
  // This is the innermost property on the way to the place, which a pointer to a definition does not show.
  std::string_view property = {};

  // Returns the place, the cause and the remedy.
  std::string text() const;
};

class Problems {
 public:
  Problems() = default;
  Problems(const Problem& problem) : list_{problem} {}

  // Both functions drop duplicates, and all problems beyond the limit.
  void add(const Problem& problem);
  void add(const Problems& others);
  // Adds the problems of a subschema of `outer`.
  void add_nested(const Problems& nested, const Value* outer, std::string_view property = {});

  bool is_empty() const { return list_.empty(); }
  bool is_full() const { return list_.size() >= limits::incompatibilities_max; }
  const std::vector<Problem>& list() const { return list_; }

 private:
  std::vector<Problem> list_;
};

}  // namespace bellwether::schema::json

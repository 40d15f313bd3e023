#include "schema/json/problem.hpp"

#include <algorithm>

namespace bellwether::schema::json {
namespace {

std::string cause_and_remedy(const Problem& problem) {
  const std::string name = excerpt(problem.name);
  const std::string quoted = "\"" + name + "\"";
  const std::string value = problem.value ? excerpt(canonical_text(*problem.value)) : "";
  switch (problem.cause) {
    case Cause::missing_type:
      return "the writer allows the type " + name + ", but the reader does not; keep the type, or allow both";
    case Cause::missing_value:
      return "the writer allows the value " + value + ", but the reader's " + name +
             " refuses it; allow that value in both";
    case Cause::new_enum:
      return "the reader lists its values with enum or const, but the writer does not; remove the list";
    case Cause::stricter_keyword:
      return "the reader's " + name +
             " is stricter than the writer's, or the writer has none; keep it as it was";
    case Cause::unequal_constraint:
      return "the writer has no equal constraint; keep it the same in both";
    case Cause::other_evaluation:
      return "the subschemas beside " + name + " evaluate other things than the writer's; keep them the same";
    case Cause::newly_required:
      return "the reader requires the property " + quoted +
             ", but the writer does not; make it optional, or give it a default";
    case Cause::added_to_open_object:
      return "only the reader describes the property " + quoted +
             ", and the writer's object is open, so it allows any value there; use a new subject, or close "
             "the "
             "object with \"additionalProperties\": false while the level is NONE";
    case Cause::refused_property:
      return "the writer allows the property " + quoted +
             ", but the reader refuses it; keep it as an optional property";
    case Cause::closed_object:
      return "the writer allows further properties, but the reader refuses them; keep additionalProperties "
             "and "
             "patternProperties as they were";
    case Cause::refused_item:
      return "the writer allows more items than the reader; allow the same positions in both";
    case Cause::missing_branch:
      break;
  }
  return "the writer allows " +
         (problem.value ? "an object whose " + quoted + " is " + value : "a value of the type " + name) +
         " that fits no branch of the reader; keep a branch for it";
}

}  // namespace

std::string Problem::text() const {
  std::string line = place ? place_of(*place) : "#";
  if (!property.empty() && line.find("/properties/" + excerpt(property)) == std::string::npos)
    line += " (for the property \"" + excerpt(property) + "\")";
  return line + ": " + cause_and_remedy(*this);
}

void Problems::add(const Problem& problem) {
  // Names are compared by address, since they may be long.
  const auto is_duplicate = [&](const Problem& known) {
    return known.cause == problem.cause && known.place == problem.place &&
           known.name.data() == problem.name.data() && known.property.data() == problem.property.data();
  };
  if (!is_full() && std::none_of(list_.begin(), list_.end(), is_duplicate)) list_.push_back(problem);
}

void Problems::add(const Problems& others) {
  for (const Problem& problem : others.list_) add(problem);
}

void Problems::add_nested(const Problems& nested, const Value* outer, std::string_view property) {
  for (Problem problem : nested.list_) {
    if (!problem.place) problem.place = outer;
    if (problem.property.empty()) problem.property = property;
    add(problem);
  }
}

}  // namespace bellwether::schema::json

#include "schema/json/object_rules.hpp"

#include <algorithm>
#include <string_view>
#include <vector>

namespace bellwether::schema::json {
namespace {

// A subschema of the reader applies to a name only in a certain case, and the writer needs to fit it only in
// that case. So the comparison can be exact even where RE2 cannot compile a pattern that both sides have.
struct Premise {
  // The name matches this pattern.
  const Property* matched = nullptr;
  // The name matches none of these patterns.
  const std::vector<Property>* unmatched = nullptr;

  Match about(std::string_view pattern) const {
    if (matched && matched->name() == pattern) return Match::yes;
    if (matched && exclude_each_other(matched->name(), pattern)) return Match::no;
    return unmatched && find_property(*unmatched, pattern) ? Match::no : Match::unknown;
  }
  std::size_t steps_about(std::string_view pattern) const {
    return steps_for(pattern.size() + (matched ? matched->name().size() : 0));
  }
};

// Returns the subschemas of the writer that are known to apply to the property.
std::vector<const Node*> schemas_of_property(Comparison& comparison, const Conjunction& writer,
                                             std::string_view name, const Premise& premise) {
  std::vector<const Node*> schemas;
  for (const Node* part : writer.parts) {
    if (!comparison.budget().spend(steps_for(name.size()))) break;
    const Property* property = find_property(part->properties, name);
    if (property) schemas.push_back(property->schema);
    bool is_additional = property == nullptr;
    for (const Property& pattern : part->pattern_properties) {
      if (!comparison.budget().spend(premise.steps_about(pattern.name()))) break;
      Match match = premise.about(pattern.name());
      if (match == Match::unknown) match = comparison.patterns().match(pattern.name(), name);
      if (match == Match::yes) schemas.push_back(pattern.schema);
      if (match != Match::no) is_additional = false;
    }
    if (is_additional && part->additional_properties) schemas.push_back(part->additional_properties);
  }
  return schemas;
}

class ObjectRules {
 public:
  ObjectRules(Comparison& comparison, const Conjunction& writer, const Node& reader)
      : comparison_(comparison), writer_(writer), reader_(reader) {}

  Problems run() {
    for (const Property& property : reader_.properties) {
      if (!may_go_on(0)) break;
      check_named(property.name(), &property);
    }
    check_required();
    if (restricts_additional() || !reader_.pattern_properties.empty()) check_names_of_writer();
    for (const Property& pattern : reader_.pattern_properties) {
      if (!may_go_on(1)) break;
      check_unnamed({.matched = &pattern}, *pattern.schema);
    }
    if (restricts_additional())
      check_unnamed({.unmatched = &reader_.pattern_properties}, *reader_.additional_properties);
    if (reader_.property_names) check_property_names();
    return std::move(problems_);
  }

 private:
  bool may_go_on(std::size_t steps) { return comparison_.budget().spend(steps) && !problems_.is_full(); }
  bool restricts_additional() const {
    return reader_.additional_properties && reader_.additional_properties != &anything();
  }

  void check_required() {
    for (const std::string_view name : reader_.required) {
      if (!may_go_on((1 + writer_.parts.size()) * steps_for(name.size()))) break;
      const auto requires_name = [&](const Node* part) { return part->is_required(name); };
      if (std::any_of(writer_.parts.begin(), writer_.parts.end(), requires_name)) continue;
      const Property* property = find_property(reader_.properties, name);
      if (!property || !comparison_.conjunctions().has_default(*property))
        problems_.add({Cause::newly_required, reader_.source, name});
    }
  }

  void check_names_of_writer() {
    for (const Node* part : writer_.parts) {
      for (const Property& property : part->properties) {
        if (!may_go_on(steps_for(property.name().size()))) return;
        if (!find_property(reader_.properties, property.name())) check_named(property.name(), nullptr);
      }
    }
  }

  // `property` is the reader's entry for the name, if it has one.
  void check_named(std::string_view name, const Property* property) {
    if (property) check_property(name, {}, *property->schema, property->source);
    bool may_be_additional = property == nullptr;
    for (const Property& pattern : reader_.pattern_properties) {
      if (!may_go_on(0)) return;
      const Match match = comparison_.patterns().match(pattern.name(), name);
      if (match != Match::no) check_property(name, {.matched = &pattern}, *pattern.schema, pattern.source);
      if (match == Match::yes) may_be_additional = false;
    }
    if (may_be_additional && restricts_additional())
      check_property(name, {.unmatched = &reader_.pattern_properties}, *reader_.additional_properties,
                     reader_.source);
  }

  void check_property(std::string_view name, const Premise& premise, const Node& wanted, const Value* place) {
    if (!may_go_on(1) || &wanted == &anything()) return;
    const std::vector<const Node*> written = schemas_of_property(comparison_, writer_, name, premise);
    const Problems problems = comparison_.check(written, wanted);
    if (problems.is_empty()) return;
    const auto names_it = [&](const Node* part) { return find_property(part->properties, name) != nullptr; };
    const auto is_open = [](const Node* schema) { return schema == &anything(); };
    if (&wanted == &nothing()) {
      problems_.add({Cause::refused_property, place, name});
    } else if (std::all_of(written.begin(), written.end(), is_open) &&
               std::none_of(writer_.parts.begin(), writer_.parts.end(), names_it)) {
      problems_.add({Cause::added_to_open_object, place, name});
    } else {
      problems_.add_nested(problems, place, name);
    }
  }

  // Checks the names that neither side lists. It is enough that one part of the writer keeps their values
  // within the reader's.
  void check_unnamed(const Premise& premise, const Node& wanted) {
    Problems problems = comparison_.check({}, wanted);
    for (const Node* part : writer_.parts) {
      if (problems.is_empty() || !may_go_on(1)) return;
      if (part->additional_properties || !part->pattern_properties.empty())
        problems = check_unnamed_in(*part, premise, wanted);
    }
    if (&wanted == &nothing() && !problems.is_empty())
      problems_.add({Cause::closed_object, reader_.source});
    else
      problems_.add_nested(problems, reader_.source);
  }

  Problems check_unnamed_in(const Node& part, const Premise& premise, const Node& wanted) {
    if (premise.matched && may_go_on(premise.steps_about({}))) {
      if (const Property* same = find_property(part.pattern_properties, premise.matched->name()))
        return comparison_.check({&same->schema, 1}, wanted);
    }
    // The name may match any pattern that the premise does not rule out, or none.
    const Node* additional = part.additional_properties ? part.additional_properties : &anything();
    Problems problems = comparison_.check({&additional, 1}, wanted);
    for (const Property& pattern : part.pattern_properties) {
      if (!problems.is_empty() || !may_go_on(premise.steps_about(pattern.name()))) break;
      if (premise.about(pattern.name()) != Match::no)
        problems = comparison_.check({&pattern.schema, 1}, wanted);
    }
    return problems;
  }

  // The keys of a map are often an enum, which may grow like any other.
  void check_property_names() {
    std::vector<const Node*> written;
    for (const Node* part : writer_.parts) {
      if (part->property_names) written.push_back(part->property_names);
    }
    problems_.add_nested(comparison_.check(written, *reader_.property_names, type::string), reader_.source);
  }

  Comparison& comparison_;
  const Conjunction& writer_;
  const Node& reader_;
  Problems problems_;
};

}  // namespace

Problems check_object(Comparison& comparison, const Conjunction& writer, const Node& reader) {
  return ObjectRules(comparison, writer, reader).run();
}

bool requires_impossible_property(Comparison& comparison, const Conjunction& writer) {
  for (const Node* part : writer.parts) {
    for (const std::string_view name : part->required) {
      if (comparison.check(schemas_of_property(comparison, writer, name, {}), nothing()).is_empty())
        return true;
    }
  }
  return false;
}

}  // namespace bellwether::schema::json

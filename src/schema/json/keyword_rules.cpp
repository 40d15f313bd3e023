#include "schema/json/keyword_rules.hpp"

#include <algorithm>
#include <optional>
#include <string>

#include "schema/json/object_rules.hpp"

namespace bellwether::schema::json {
namespace {

// An upper bound is negated, so that on both sides the greater limit is the stricter one.
struct Limit {
  Decimal value;
  bool is_exclusive = false;
  auto operator<=>(const Limit&) const = default;
};

Limit limit_of(const Bound& bound, Types types) {
  const Decimal value = bound.is_upper ? bound.number->number().negated() : bound.number->number();
  // Among integers, "above 0" and "at least 0.5" both mean "at least 1".
  const auto floor = (types & type::fraction) == 0 ? value.floor() : std::nullopt;
  if (!floor || (value.is_integer() && !bound.is_exclusive)) return {value, bound.is_exclusive};
  return {Decimal::parse(std::to_string(*floor + 1)).value(), false};
}

std::optional<Limit> strictest_limit(const Conjunction& writer, bool is_upper) {
  std::optional<Limit> strictest;
  for (const Node* part : writer.parts) {
    for (const Bound& bound : part->bounds) {
      if (bound.is_upper != is_upper) continue;
      Limit limit = limit_of(bound, writer.types);
      if (!strictest || *strictest < limit) strictest = std::move(limit);
    }
  }
  return strictest;
}

SizeRange size_range_of(const Conjunction& writer, std::size_t index) {
  SizeRange range;
  for (const Node* part : writer.parts) {
    range.min = std::max(range.min, part->sizes[index].min);
    range.max = std::min(range.max, part->sizes[index].max);
    if (index == array_size && part->items == &nothing())
      range.max = std::min<std::uint64_t>(range.max, part->prefix_items.size());
  }
  return range;
}

const Node* schema_of_item(const Node& node, std::size_t position) {
  return position < node.prefix_items.size() ? node.prefix_items[position] : node.items;
}

bool is_unevaluated(const Constraint& constraint) { return constraint.key.starts_with("unevaluated"); }

class KeywordRules {
 public:
  KeywordRules(Comparison& comparison, const Conjunction& writer, const Node& reader)
      : comparison_(comparison), writer_(writer), reader_(reader), types_(writer.types) {}

  Problems run() {
    if (const auto values = comparison_.conjunctions().values_of(writer_))
      check_values(*values);
    else
      check_ranges();
    if ((types_ & type::array) != 0) check_items();
    if ((types_ & type::object) != 0) problems_.add(check_object(comparison_, writer_, reader_));
    for (const Constraint& constraint : reader_.constraints) {
      if (!may_go_on(1)) break;
      if ((constraint.types & types_) != 0) check_constraint(constraint);
    }
    return std::move(problems_);
  }

 private:
  bool may_go_on(std::size_t steps) { return comparison_.budget().spend(steps) && !problems_.is_full(); }
  void report(Cause cause, std::string_view name = {}, const Value* value = nullptr) {
    problems_.add({cause, reader_.source, name, value});
  }

  void check_values(const std::vector<const Value*>& values) {
    types_ = 0;
    for (const Value* value : values) {
      if (!may_go_on(steps_for(value->bytes))) break;
      const std::string_view keyword = keyword_that_refuses(reader_, *value);
      if (keyword.empty())
        types_ |= type_of(*value);
      else if (keyword == "type")
        report(Cause::missing_type, name_of_type(type_of(*value)));
      else
        report(Cause::missing_value, keyword, value);
    }
  }

  void check_ranges() {
    if (reader_.types == 0) remove_impossible_types();
    if (reader_.values && types_ != 0)
      report(Cause::new_enum);
    else if (const Types missing = types_ & ~reader_.types)
      report(Cause::missing_type, name_of_type(missing));
    types_ &= reader_.types;
    if ((types_ & type::number) != 0) check_numbers();
    for (std::size_t i = 0; i < size_keywords.size(); ++i) {
      if ((types_ & size_keywords[i].type) == 0) continue;
      const SizeRange range = size_range_of(writer_, i);
      if (range.min < reader_.sizes[i].min) report(Cause::stricter_keyword, size_keywords[i].min);
      if (range.max > reader_.sizes[i].max) report(Cause::stricter_keyword, size_keywords[i].max);
    }
  }

  // Contradictions arise where the branches of a `oneOf` are combined to show that they do not overlap.
  void remove_impossible_types() {
    const auto lower = strictest_limit(writer_, false);
    const auto upper = strictest_limit(writer_, true);
    if (lower && upper) {
      const auto order = lower->value <=> upper->value.negated();
      if (std::is_eq(order) ? lower->is_exclusive || upper->is_exclusive : std::is_gt(order))
        types_ &= ~type::number;
    }
    for (std::size_t i = 0; i < size_keywords.size(); ++i) {
      const SizeRange range = size_range_of(writer_, i);
      if (range.min > range.max) types_ &= ~size_keywords[i].type;
    }
    if (types_ == type::object && requires_impossible_property(comparison_, writer_)) types_ = 0;
  }

  void check_numbers() {
    for (const Bound& bound : reader_.bounds) {
      const auto limit = strictest_limit(writer_, bound.is_upper);
      if (!limit || *limit < limit_of(bound, writer_.types))
        report(Cause::stricter_keyword, bound.number->name);
    }
    if (!reader_.multiple_of) return;
    const Decimal divisor = reader_.multiple_of->number();
    bool is_implied =
        (writer_.types & type::fraction) == 0 && Decimal::parse("1").value().is_multiple_of(divisor);
    for (const Node* part : writer_.parts)
      is_implied = is_implied || (part->multiple_of && part->multiple_of->number().is_multiple_of(divisor));
    if (!is_implied) report(Cause::stricter_keyword, "multipleOf");
  }

  void check_items() {
    const std::uint64_t items_max = size_range_of(writer_, array_size).max;
    bool are_unique = items_max <= 1;
    // The last position stands for all later ones.
    std::size_t last = reader_.prefix_items.size();
    for (const Node* part : writer_.parts) {
      are_unique = are_unique || part->has_unique_items;
      last = std::max(last, part->prefix_items.size());
    }
    if (reader_.has_unique_items && !are_unique) report(Cause::stricter_keyword, "uniqueItems");
    for (std::size_t at = 0; at <= last && at < items_max && may_go_on(1 + writer_.parts.size()); ++at) {
      const Node* wanted = schema_of_item(reader_, at);
      if (!wanted) break;
      std::vector<const Node*> written;
      for (const Node* part : writer_.parts) {
        if (const Node* schema = schema_of_item(*part, at)) written.push_back(schema);
      }
      const Problems problems = comparison_.check(written, *wanted);
      if (wanted == &nothing() && !problems.is_empty()) return report(Cause::refused_item);
      problems_.add_nested(problems, reader_.source);
    }
  }

  void check_constraint(const Constraint& wanted) {
    Cause cause = Cause::unequal_constraint;
    for (const Node* part : writer_.parts) {
      if (!may_go_on(steps_for(wanted.key.size()))) return;
      const auto found =
          std::partition_point(part->constraints.begin(), part->constraints.end(),
                               [&](const Constraint& other) { return other.key < wanted.key; });
      if (found == part->constraints.end() || !comparison_.sameness().are_same(*found, wanted)) continue;
      // These two keywords apply to whatever the rest of their schema leaves over, so that rest must not
      // change either.
      if (!is_unevaluated(wanted) || comparison_.sameness().evaluate_the_same(*part, reader_)) return;
      cause = Cause::other_evaluation;
    }
    problems_.add({cause, wanted.source, wanted.source->name});
  }

  Comparison& comparison_;
  const Conjunction& writer_;
  const Node& reader_;
  // These are the types of the writer's values that have passed so far.
  Types types_;
  Problems problems_;
};

}  // namespace

Problems check_keywords(Comparison& comparison, const Conjunction& writer, const Node& reader) {
  return KeywordRules(comparison, writer, reader).run();
}

}  // namespace bellwether::schema::json

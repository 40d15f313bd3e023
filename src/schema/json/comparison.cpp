#include "schema/json/comparison.hpp"

#include <algorithm>
#include <bit>

#include "schema/json/keyword_rules.hpp"

namespace bellwether::schema::json {
namespace {

std::uintptr_t address_of(const void* pointer) { return reinterpret_cast<std::uintptr_t>(pointer); }

template <typename Goal>
Verdicts::Key key_of(const Conjunction& writer, const Goal& goal) {
  Verdicts::Key key{address_of(&goal), writer.types, address_of(writer.value)};
  for (const Node* part : writer.parts) key.push_back(address_of(part));
  for (const Union* alternatives : writer.unions) key.push_back(address_of(alternatives));
  return key;
}

}  // namespace

template <typename Goal>
Problems Comparison::meet(const Conjunction& writer, const Goal& goal) {
  const WalkBudget::Level level(budget_);
  if (writer.types == 0 || !budget_.spend(writer.size())) return {};
  return verdicts_.decide(key_of(writer, goal), [&] { return prove(writer, goal); });
}

// Splits the writer at its first union.
template <typename Goal>
Problems Comparison::meet_in_each_branch(const Conjunction& writer, const Goal& goal) {
  Conjunction rest = writer;
  // One union usually suffices, whereas splitting at all of them multiplies their branches.
  for (std::size_t i = 0; writer.unions.size() > 1 && i < writer.unions.size(); ++i) {
    rest.unions = {writer.unions[i]};
    if (meet(rest, goal).is_empty()) return {};
  }
  const Union& split = *writer.unions.front();
  rest.unions.assign(writer.unions.begin() + 1, writer.unions.end());
  for (std::size_t i = 0; i < split.branches.size() && !budget_.is_exhausted(); ++i) {
    Problems problems = meet(conjunctions_.extended(rest, {&split.branches[i], 1}), goal);
    if (!problems.is_empty()) return problems;
  }
  return {};
}

Problems Comparison::check(std::span<const Node* const> writers, const Node& reader, Types types) {
  const auto is_reader = [&](const Node* writer) { return sameness_.are_same(*writer, reader); };
  if (&reader == &anything() || std::any_of(writers.begin(), writers.end(), is_reader)) return {};
  return meet_all_goals(conjunctions_.extended({.types = types}, writers), reader);
}

Problems Comparison::meet_all_goals(const Conjunction& writer, const Node& reader) {
  const Conjunction& goals = conjunctions_.of(reader);
  Problems problems;
  const auto meet_each = [&](const auto& list) {
    for (std::size_t i = 0; i < list.size() && !problems.is_full() && !budget_.is_exhausted(); ++i)
      problems.add(meet(writer, *list[i]));
  };
  meet_each(goals.parts);
  meet_each(goals.unions);
  return problems;
}

Problems Comparison::prove(const Conjunction& writer, const Node& goal) {
  for (const Node* part : writer.parts) {
    if (sameness_.are_same(*part, goal)) return {};
  }
  Problems problems = check_keywords(*this, writer, goal);
  if (problems.is_empty() || writer.unions.empty()) return problems;
  return meet_in_each_branch(writer, goal);
}

Problems Comparison::prove(const Conjunction& writer, const Union& goal) {
  for (const Union* alternatives : writer.unions) {
    if (sameness_.are_same(*alternatives, goal)) return {};
  }
  if (!writer.unions.empty()) return meet_in_each_branch(writer, goal);
  if (std::has_single_bit(writer.types)) return fit_some_branch(writer, goal);
  Conjunction of_one_type = writer;
  for (Types one = 1; one < type::any; one <<= 1) {
    if ((writer.types & one) == 0) continue;
    of_one_type.types = one;
    if (Problems problems = meet(of_one_type, goal); !problems.is_empty()) return problems;
  }
  return {};
}

// The writer has one type and no unions. Branches of a `oneOf` may overlap, as they do in a list of open event types, to
// which users add further types (SR11).
Problems Comparison::fit_some_branch(const Conjunction& writer, const Union& goal) {
  const std::vector<Tag> tags = conjunctions_.tags_of(writer);
  const std::size_t first = next_branches_[{&goal, writer.types}];
  std::size_t candidates = 0;
  Problems closest;
  for (std::size_t tried = 0; tried < goal.branches.size() && !budget_.is_exhausted(); ++tried) {
    const std::size_t index = (first + tried) % goal.branches.size();
    if (!may_fit(writer, tags, *goal.branches[index])) continue;
    Problems problems = meet_all_goals(writer, *goal.branches[index]);
    if (problems.is_empty()) {
      next_branches_[{&goal, writer.types}] = index + 1;
      return {};
    }
    if (++candidates == 1 || problems.list().size() < closest.list().size()) closest = std::move(problems);
  }
  if (candidates == 1) return closest;
  if (candidates == 0 && meet(writer, nothing()).is_empty()) return {};
  if (candidates > 1 && !writer.value) {
    if (const auto values = conjunctions_.values_of(writer)) return fit_each_value(writer, *values, goal);
  }
  Problems problems = tags.empty() ? Problem{Cause::missing_branch, goal.source, name_of_type(writer.types)}
                                   : Problem{Cause::missing_branch, goal.source, tags[0].name, tags[0].value};
  problems.add(closest);
  return problems;
}

// The values of one enum may belong to different branches of the reader.
Problems Comparison::fit_each_value(Conjunction writer, const std::vector<const Value*>& values,
                                    const Union& goal) {
  for (const Value* value : values) {
    writer.value = value;
    if (!meet(writer, goal).is_empty())
      return Problem{Cause::missing_value, goal.source, goal.source->name, value};
  }
  return {};
}

// This is the cheap test, which tells most branches apart.
bool Comparison::may_fit(const Conjunction& writer, const std::vector<Tag>& tags, const Node& branch) {
  const Conjunction& demands = conjunctions_.of(branch);
  const auto is_refused = [&](const Tag& tag) { return conjunctions_.refuses(demands, tag); };
  return budget_.spend() && (writer.types & demands.types) != 0 &&
         std::none_of(tags.begin(), tags.end(), is_refused);
}

}  // namespace bellwether::schema::json

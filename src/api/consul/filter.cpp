#include "api/consul/filter.hpp"

#include <algorithm>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "api/consul/kv_query.hpp"
#include "base/ascii.hpp"

namespace bellwether::consul {

struct Filter::Expression {
  enum class Kind : std::uint8_t { any_of, all_of, equals, contains, is_empty };
  Kind kind = Kind::any_of;
  bool is_negated = false;
  // The first two kinds have parts. The others look at the field that the selector leads to.
  std::vector<Expression> parts = {};
  std::vector<std::string> selector = {};
  std::string value = {};
};

namespace {

using OwnJson = nlohmann::ordered_json;
using Expression = Filter::Expression;
using Selector = std::span<const std::string>;

bool is_written_as(const OwnJson& field, const std::string& value) {
  return field.is_string() ? field.get_ref<const std::string&>() == value
                           : (field.is_number() || field.is_boolean()) && field.dump() == value;
}

bool field_fits(const Expression& test, const OwnJson& field) {
  if (test.kind == Expression::Kind::equals) return is_written_as(field, test.value);
  if (test.kind == Expression::Kind::is_empty) return field.empty() || field == "";
  if (field.is_string()) return field.get_ref<const std::string&>().find(test.value) != std::string::npos;
  if (field.is_object()) return field.contains(test.value);
  return std::ranges::any_of(field, [&](const OwnJson& item) { return is_written_as(item, test.value); });
}

// A selector that leads through a list holds if it holds for one of its items.
bool test_holds(const Expression& test, const OwnJson& json, Selector rest) {
  if (rest.empty()) return field_fits(test, json) != test.is_negated;
  if (json.is_array())
    return std::ranges::any_of(json, [&](const OwnJson& item) { return test_holds(test, item, rest); });
  const auto field = json.find(rest.front());
  return field == json.end() ? test_holds(test, OwnJson(), {}) : test_holds(test, *field, rest.subspan(1));
}

bool expression_holds(const Expression& expression, const OwnJson& item) {
  const auto holds = [&](const Expression& part) { return expression_holds(part, item); };
  if (expression.kind == Expression::Kind::any_of)
    return std::ranges::any_of(expression.parts, holds) != expression.is_negated;
  if (expression.kind == Expression::Kind::all_of) return std::ranges::all_of(expression.parts, holds);
  return test_holds(expression, item, expression.selector);
}

// Users name the fields of an object that is empty in the sample.
bool leads_to_field(const OwnJson& sample, Selector rest) {
  if (rest.empty() || (sample.is_object() && sample.empty())) return true;
  if (sample.is_array()) return !sample.empty() && leads_to_field(sample.front(), rest);
  const auto field = sample.find(rest.front());
  return field != sample.end() && leads_to_field(*field, rest.subspan(1));
}

// Reads by recursive descent. After the first complaint the text counts as ended.
class ExpressionReader {
 public:
  ExpressionReader(std::string_view text, OwnJson sample) : rest_(text), sample_(std::move(sample)) {}

  Expression read_all() {
    Expression all = alternatives(0);
    if (skip_blanks(); !rest_.empty()) complain("`and` or `or` is missing");
    return all;
  }

  std::optional<http::Response> refusal;

 private:
  Expression alternatives(std::size_t depth) {
    Expression any;
    do {
      Expression& all = any.parts.emplace_back(Expression{.kind = Expression::Kind::all_of});
      do {
        all.parts.push_back(factor(depth));
      } while (take_word("and"));
    } while (take_word("or"));
    return any;
  }

  Expression factor(std::size_t depth) {
    if (depth > Filter::depth_max)
      complain("it is nested more than " + std::to_string(Filter::depth_max) + " levels deep");
    if (take_word("not")) return {.is_negated = true, .parts = {factor(depth + 1)}};
    if (!take("(")) return test();
    Expression inner = alternatives(depth + 1);
    if (!take(")")) complain("`)` is missing");
    return inner;
  }

  Expression test() {
    Expression test;
    const std::string_view start = rest_;
    test.value = value();
    test.is_negated = take_word("not");
    if (take_word("in")) {
      test.kind = Expression::Kind::contains;
      test.selector = selector();
      return test;
    }
    if (!refusal) rest_ = start;
    test.selector = selector();
    read_operator(test);
    return test;
  }

  void read_operator(Expression& test) {
    if (take_word("is")) {
      test.kind = Expression::Kind::is_empty;
      test.is_negated = take_word("not");
      if (!take_word("empty")) complain("`empty` is missing");
      return;
    }
    test.is_negated = take("!=");
    test.kind = Expression::Kind::equals;
    if (!test.is_negated && !take("==")) {
      test.kind = Expression::Kind::contains;
      test.is_negated = take_word("not");
      if (take_word("matches"))
        refusal = refuse(501, "`matches` is not supported: a filter has ==, !=, in, contains and is empty");
      if (!take_word("contains")) complain("an operator is missing");
    }
    test.value = value();
  }

  std::vector<std::string> selector() {
    skip_blanks();
    std::vector<std::string> names{word("_-/")};
    while (rest_.starts_with('.') || rest_.starts_with('[')) {
      const bool is_index = take("[");
      if (!is_index) take(".");
      names.push_back(is_index ? value() : word("_-/"));
      if (is_index && !take("]")) complain("`]` is missing");
    }
    if (!leads_to_field(sample_, names))
      complain("this call's items have no field " + names.back() + " there");
    return names;
  }

  std::string value() {
    skip_blanks();
    if (!rest_.starts_with('"') && !rest_.starts_with('`')) return word("_-/.");
    const char quote = rest_.front();
    std::string text;
    for (std::size_t at = 1; at < rest_.size(); ++at) {
      if (rest_[at] == quote) {
        rest_.remove_prefix(at + 1);
        return text;
      }
      if (quote == '"' && rest_[at] == '\\') {
        if (++at == rest_.size() || (rest_[at] != '"' && rest_[at] != '\\')) break;
      }
      text += rest_[at];
    }
    complain(
        "a text lacks its closing quote, or has a backslash before something other than a quote or a "
        "backslash");
    return text;
  }

  std::size_t length_of_word(std::string_view marks) const {
    const auto is_part = [&](char letter) {
      return ascii::is_alphanumeric(letter) || marks.find(letter) != marks.npos;
    };
    return static_cast<std::size_t>(std::ranges::find_if_not(rest_, is_part) - rest_.begin());
  }
  std::string word(std::string_view marks) {
    std::string word(rest_.substr(0, length_of_word(marks)));
    rest_.remove_prefix(word.size());
    if (word.empty()) complain("a field or a value is missing");
    return word;
  }
  bool take_word(std::string_view word) {
    skip_blanks();
    return length_of_word("_-/.") == word.size() && take(word);
  }
  bool take(std::string_view text) {
    skip_blanks();
    if (!rest_.starts_with(text)) return false;
    rest_.remove_prefix(text.size());
    return true;
  }
  void skip_blanks() { rest_.remove_prefix(std::min(rest_.find_first_not_of(" \t\r\n"), rest_.size())); }
  void complain(const std::string& why) {
    if (!refusal)
      refusal = refuse(400, "Failed to create boolean expression evaluator: in the filter, " + why);
    rest_ = {};
  }

  std::string_view rest_;
  const OwnJson sample_;
};

}  // namespace

std::variant<Filter, http::Response> Filter::read(std::string_view text, const std::string& sample) {
  if (text.size() > bytes_max)
    return refuse(400, "a filter has at most " + std::to_string(bytes_max) + " bytes");
  ExpressionReader reader(text, OwnJson::parse(sample));
  Filter filter;
  filter.expression_ = std::make_shared<const Expression>(reader.read_all());
  if (reader.refusal) return *std::move(reader.refusal);
  return filter;
}

bool Filter::keeps(const std::string& json) const {
  return keeps_all() || (!expression_->parts.empty() &&
                         expression_holds(*expression_, OwnJson::parse(json, nullptr, false)));
}

}  // namespace bellwether::consul

#include "schema/avro/defaults.hpp"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <string>
#include <utility>

#include "schema/walk_budget.hpp"

namespace bellwether::schema::avro {
namespace {

template <typename Integer>
bool is_integer_of(const nlohmann::json& value) {
  if (value.is_number_unsigned()) return std::in_range<Integer>(value.get<std::uint64_t>());
  return value.is_number_integer() && std::in_range<Integer>(value.get<std::int64_t>());
}

class DefaultCheck {
 public:
  const WalkBudget& budget() const { return budget_; }

  bool has_valid_default(const Field& field) {
    if (!field.default_value) return false;
    if (!is_floating(field.type->kind) || !field.default_value->is_string()) {
      return fits(*field.default_value, *field.type);
    }
    // JSON has no numbers for these values.
    const auto& text = field.default_value->get_ref<const std::string&>();
    return budget_.spend() && (text == "NaN" || text == "Infinity" || text == "-Infinity");
  }

 private:
  bool fits(const nlohmann::json& value, const Type& type) {
    const WalkBudget::Level level(budget_);
    if (budget_.is_exhausted()) return false;
    switch (type.kind) {
      case Kind::null:
        return value.is_null();
      case Kind::boolean:
        return value.is_boolean();
      case Kind::int32:
        return is_integer_of<std::int32_t>(value);
      case Kind::int64:
        return is_integer_of<std::int64_t>(value);
      case Kind::float32:
      case Kind::float64:
        return value.is_number();
      case Kind::bytes:
      case Kind::string:
      case Kind::enumeration:
      case Kind::fixed:
        return value.is_string();
      case Kind::array:
        return value.is_array() && items_fit(value, *type.children.front());
      case Kind::map:
        return value.is_object() && items_fit(value, *type.children.front());
      case Kind::record:
        return value.is_object() && fields_fit(value, type);
      case Kind::union_of:
        return std::ranges::any_of(type.children, [&](const Type* branch) { return fits(value, *branch); });
    }
    return false;
  }

  bool items_fit(const nlohmann::json& items, const Type& type) {
    return std::all_of(items.begin(), items.end(),
                       [&](const nlohmann::json& item) { return fits(item, type); });
  }

  // An omitted field takes its own default. Following it also finds a default that contains itself.
  bool fields_fit(const nlohmann::json& object, const Type& record) {
    return std::ranges::all_of(record.fields, [&](const Field& field) {
      const auto given = object.find(field.name);
      return given == object.end() ? has_valid_default(field) : fits(*given, *field.type);
    });
  }

  WalkBudget budget_;
};

}  // namespace

std::shared_ptr<const nlohmann::json> default_of(const nlohmann::json& value, const Type& type) {
  if (is_floating(type.kind) && value.is_string()) {
    const auto& text = value.get_ref<const std::string&>();
    double number = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
    if (error == std::errc() && end == text.data() + text.size() && std::isfinite(number)) {
      return std::make_shared<const nlohmann::json>(number);
    }
  }
  return std::make_shared<const nlohmann::json>(value);
}

Result<void> check_defaults(const TypeGraph& graph) {
  DefaultCheck check;
  for (const Type& type : graph.types) {
    if (type.is_imported) continue;
    for (const Field& field : type.fields) {
      if (!field.default_value || check.has_valid_default(field)) continue;
      const std::string place = "field " + in_quotes(field.name) + " of the " + describe(type) + ": ";
      if (const auto excess = check.budget().excess()) {
        return failure(std::errc::invalid_argument,
                       place + "the check of the defaults " + *excess + "; simplify or remove the default");
      }
      return failure(std::errc::invalid_argument, place + "the default is not a value of its type, " +
                                                      describe(*field.type) +
                                                      "; correct or remove the default");
    }
  }
  return {};
}

}  // namespace bellwether::schema::avro

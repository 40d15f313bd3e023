#include "schema/avro/logical_types.hpp"

#include <algorithm>
#include <array>
#include <limits>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>

#include "schema/avro/types.hpp"

namespace bellwether::schema::avro {
namespace {

using Form = LogicalType::Form;

struct KnownLogicalType {
  std::string_view name;
  Kind kind;
  Form form;
  std::int64_t units_per_second = 1;
};

constexpr auto known_logical_types = std::to_array<KnownLogicalType>({
    {"decimal", Kind::bytes, Form::decimal},
    {"decimal", Kind::fixed, Form::decimal},
    {"big-decimal", Kind::bytes, Form::big_decimal},
    {"uuid", Kind::fixed, Form::uuid},
    {"date", Kind::int32, Form::date},
    {"time-millis", Kind::int32, Form::time, 1'000},
    {"time-micros", Kind::int64, Form::time, 1'000'000},
    {"timestamp-millis", Kind::int64, Form::timestamp, 1'000},
    {"timestamp-micros", Kind::int64, Form::timestamp, 1'000'000},
    {"timestamp-nanos", Kind::int64, Form::timestamp, 1'000'000'000},
    {"local-timestamp-millis", Kind::int64, Form::local_timestamp, 1'000},
    {"local-timestamp-micros", Kind::int64, Form::local_timestamp, 1'000'000},
    {"local-timestamp-nanos", Kind::int64, Form::local_timestamp, 1'000'000'000},
});

// Returns 0 if the attribute is absent, and nullopt if it is not an integer from 0 to 2^31 - 1.
std::optional<std::int32_t> digit_count(const nlohmann::json& declaration, const char* attribute) {
  const auto found = declaration.find(attribute);
  if (found == declaration.end()) return 0;
  constexpr std::uint64_t count_max = std::numeric_limits<std::int32_t>::max();
  if (!found->is_number_unsigned() || found->get<std::uint64_t>() > count_max) return std::nullopt;
  return found->get<std::int32_t>();
}

}  // namespace

LogicalType logical_type_of(const nlohmann::json& declaration, const Type& type) {
  const auto name = declaration.find("logicalType");
  if (name == declaration.end() || !name->is_string()) return {};
  const auto known = std::ranges::find_if(known_logical_types, [&](const KnownLogicalType& candidate) {
    return candidate.kind == type.kind && candidate.name == name->get_ref<const std::string&>();
  });
  if (known == known_logical_types.end() || (known->form == Form::uuid && type.size_bytes != 16)) return {};
  if (known->form != Form::decimal) return {.form = known->form, .units_per_second = known->units_per_second};
  const auto precision = digit_count(declaration, "precision");
  const auto scale = digit_count(declaration, "scale");
  if (!precision || !scale || *precision == 0 || *scale > *precision) return {};
  return {.form = Form::decimal, .scale = *scale};
}

}  // namespace bellwether::schema::avro

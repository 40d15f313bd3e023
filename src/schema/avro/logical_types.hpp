// schema/avro/logical_types.hpp: recognizes the logical types that change how a decoded value is shown.
// Source:  the Avro specification 1.12, "Logical Types".
#pragma once

#include <cstdint>
#include <nlohmann/json_fwd.hpp>

namespace bellwether::schema::avro {

struct Type;

struct LogicalType {
  enum class Form : std::uint8_t { none, decimal, big_decimal, uuid, date, time, timestamp, local_timestamp };

  Form form = Form::none;
  // Only a decimal has a scale.
  std::int32_t scale = 0;
  // Only times and timestamps have a unit.
  std::int64_t units_per_second = 1;
};

// `type` needs only its kind and size. An unknown or invalid logical type is ignored, as the specification demands.
LogicalType logical_type_of(const nlohmann::json& declaration, const Type& type);

}  // namespace bellwether::schema::avro

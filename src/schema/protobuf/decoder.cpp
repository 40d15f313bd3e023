#include "schema/protobuf/decoder.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <variant>

#include "schema/decoded_json.hpp"
#include "schema/protobuf/message_reader.hpp"

namespace bellwether::schema::protobuf {
namespace {

// Reads the count and the positions, and returns the message that they name.
Result<const pb::Descriptor*> read_message_type(const pb::FileDescriptor& file, WireReader& reader) {
  const auto count = reader.next_number(WireType::varint);
  if (!count) return invalid("the value lacks the position of its message");
  const std::int64_t depth = from_zigzag(*count);
  if (depth < 0) return invalid("the position of the message has a negative length");
  const pb::Descriptor* type = nullptr;
  for (std::int64_t level = 0; level < std::max<std::int64_t>(depth, 1); ++level) {
    const auto bits = depth == 0 ? std::optional<std::uint64_t>(0) : reader.next_number(WireType::varint);
    if (!bits) return invalid("the value ends within the position of its message");
    const std::int64_t position = from_zigzag(*bits);
    if (position < 0 || position >= (type ? type->nested_type_count() : file.message_type_count())) {
      return invalid((type ? full_name_of(*type) : "the schema") + " has no message at position " +
                     std::to_string(position));
    }
    type =
        type ? type->nested_type(static_cast<int>(position)) : file.message_type(static_cast<int>(position));
  }
  return type;
}

// Returns the last value of a singular scalar field, or its zero. A schema may declare a well-known name with
// other fields, so this returns nullopt if the type has no such field.
template <typename Value>
std::optional<Value> part_of(const pb::Descriptor& type, const MessageFields& fields, int number) {
  const pb::FieldDescriptor* field = type.FindFieldByNumber(number);
  if (!field || field->is_repeated() || field->message_type()) return std::nullopt;
  const FieldValues values = fields.of(number);
  const Scalar scalar = scalar_of(values.empty() ? FieldValue{field} : values.back());
  const Value* value = std::get_if<Value>(&scalar);
  return value ? std::optional(*value) : std::nullopt;
}

bool is_wrapper(const pb::Descriptor& type) {
  constexpr std::array<std::string_view, 9> names = {"DoubleValue", "FloatValue",  "Int64Value",
                                                     "UInt64Value", "Int32Value",  "UInt32Value",
                                                     "BoolValue",   "StringValue", "BytesValue"};
  return type.field_count() == 1 && type.file()->package() == "google.protobuf" && !type.containing_type() &&
         !type.field(0)->is_repeated() && !type.field(0)->message_type() &&
         std::find(names.begin(), names.end(), type.name()) != names.end();
}

std::string map_key_text(const Scalar& key) {
  if (const auto* text = std::get_if<std::string_view>(&key)) return std::string(*text);
  if (const auto* flag = std::get_if<bool>(&key)) return *flag ? "true" : "false";
  if (const auto* number = std::get_if<std::int64_t>(&key)) return std::to_string(*number);
  return std::to_string(std::get<std::uint64_t>(key));
}

// Each function that returns a bool returns false when decoding has to stop.
class ValueDecoder {
 public:
  Decoded decode(const pb::FileDescriptor& file, std::string_view payload) {
    WireReader reader(payload, budget_);
    const auto type = read_message_type(file, reader);
    if (!type) return json_.finish(type.error().what);
    const FieldValue whole{.bytes = reader.rest()};
    write_message(**type, {&whole, 1});
    if (const auto excess = budget_.excess()) error_ = "the value " + *excess;
    return json_.finish(error_);
  }

 private:
  bool write_message(const pb::Descriptor& type, FieldValues parts) {
    const WalkBudget::Level level(budget_);
    const MessageFields fields = read_message(type, parts, budget_);
    // Passing over an unset field costs far less than a step.
    if (!budget_.spend(static_cast<std::size_t>(type.field_count()) / 4)) return false;
    if (!fields.error && write_well_known(type, fields)) return may_go_on();
    json_.open_object();
    for (int index = 0; index < type.field_count(); ++index) {
      const pb::FieldDescriptor& field = *type.field(index);
      const FieldValues values = fields.of(field.number());
      // After an error, the missing fields may well have been set.
      if (values.empty() && (field.has_presence() || fields.error)) continue;
      json_.key(field.name());
      if (!write_field(field, values)) return false;
    }
    if (type.extension_range_count() > 0 && !write_extensions(fields)) return false;
    if (fields.error) return fail(full_name_of(type), *fields.error);
    json_.close_object();
    return may_go_on();
  }

  bool write_extensions(const MessageFields& fields) {
    for (const FieldValues values : fields.by_field()) {
      const pb::FieldDescriptor& field = *values.front().field;
      if (!field.is_extension()) continue;
      json_.key("[" + full_name_of(field) + "]");
      if (!write_field(field, values)) return false;
    }
    return true;
  }

  // Returns false, and writes nothing, if the message has no plain form.
  bool write_well_known(const pb::Descriptor& type, const MessageFields& fields) {
    if (type.full_name() == "google.protobuf.Timestamp") {
      const auto seconds = part_of<std::int64_t>(type, fields, 1);
      const auto nanos = part_of<std::int64_t>(type, fields, 2);
      return seconds && nanos && json_.timestamp(*seconds, *nanos);
    }
    if (type.full_name() == "confluent.type.Decimal") {
      const auto unscaled = part_of<std::string_view>(type, fields, 1);
      const auto scale = part_of<std::int64_t>(type, fields, 3);
      return unscaled && scale && json_.decimal(*unscaled, static_cast<std::int32_t>(*scale));
    }
    if (!is_wrapper(type)) return false;
    write_value(*type.field(0), fields.of(type.field(0)->number()));
    return true;
  }

  bool write_field(const pb::FieldDescriptor& field, FieldValues values) {
    if (field.is_map()) return write_map(field, values);
    if (!field.is_repeated()) return write_value(field, values);
    json_.open_array();
    for (const FieldValue& value : values) {
      if (!write_value(field, {&value, 1})) return false;
    }
    json_.close_array();
    return may_go_on();
  }

  bool write_map(const pb::FieldDescriptor& field, FieldValues parts) {
    const MapEntries map = read_map(parts, budget_);
    if (!may_go_on()) return false;
    json_.open_object();
    for (const auto& [key, values] : map.entries) {
      json_.key(map_key_text(key));
      if (!write_value(*values.front().field, values)) return false;
    }
    if (map.error) return fail(full_name_of(field), *map.error);
    json_.close_object();
    return may_go_on();
  }

  bool write_value(const pb::FieldDescriptor& field, FieldValues values) {
    if (field.message_type()) return write_message(*field.message_type(), values);
    const Scalar scalar = scalar_of(values.empty() ? FieldValue{&field} : values.back());
    std::visit([&](auto value) { write_scalar(field, value); }, scalar);
    return may_go_on();
  }

  void write_scalar(const pb::FieldDescriptor&, bool value) { json_.boolean(value); }
  void write_scalar(const pb::FieldDescriptor&, std::uint64_t value) { json_.unsigned_integer(value); }
  void write_scalar(const pb::FieldDescriptor&, float value) { json_.number(value); }
  void write_scalar(const pb::FieldDescriptor&, double value) { json_.number(value); }
  void write_scalar(const pb::FieldDescriptor& field, std::int64_t value) {
    const pb::EnumDescriptor* type = field.enum_type();
    const pb::EnumValueDescriptor* named = type ? type->FindValueByNumber(static_cast<int>(value)) : nullptr;
    named ? json_.string(named->name()) : json_.integer(value);
  }
  void write_scalar(const pb::FieldDescriptor& field, std::string_view value) {
    field.type() == pb::FieldDescriptor::TYPE_STRING ? json_.string(value) : json_.bytes(value);
  }

  bool may_go_on() const { return !json_.is_full() && !budget_.is_exhausted(); }
  bool fail(const std::string& place, const std::string& cause) {
    error_ = place + ": " + cause;
    return false;
  }

  WalkBudget budget_;
  DecodedJson json_;
  std::optional<std::string> error_;
};

}  // namespace

Decoded decode_value(const pb::FileDescriptor& file, std::string_view payload) {
  return ValueDecoder().decode(file, payload);
}

}  // namespace bellwether::schema::protobuf

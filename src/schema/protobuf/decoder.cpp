#include "schema/protobuf/decoder.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "schema/decoded_json.hpp"
#include "schema/protobuf/message_reader.hpp"

namespace bellwether::schema::protobuf {
namespace {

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
  ValueDecoder(const pb::DescriptorPool& pool, WalkBudget& budget) : pool_(pool), budget_(budget) {}

  Decoded decode(const pb::Descriptor& type, std::string_view bytes) {
    const FieldValue whole{.bytes = bytes};
    write_message(type, {&whole, 1});
    is_misfit_ |= error_.has_value();
    if (const auto excess = budget_.excess()) error_ = "the value " + *excess;
    return json_.finish(error_);
  }

  // Returns true if the value is malformed as this type, or has fields that the type lacks.
  bool is_misfit() const { return is_misfit_; }

 private:
  bool write_message(const pb::Descriptor& type, FieldValues parts) {
    const WalkBudget::Level level(budget_);
    const MessageFields fields = read_message(type, pool_, parts, budget_);
    is_misfit_ |= fields.has_unknown;
    // Passing over an unset field costs far less than a step.
    if (!budget_.spend(static_cast<std::size_t>(type.field_count()) / 4)) return false;
    if (!fields.error && write_well_known(type, fields)) return may_go_on();
    json_.open_object();
    for (int index = 0; index < type.field_count(); ++index) {
      const pb::FieldDescriptor& field = *type.field(index);
      const FieldValues values = fields.of(field.number());
      // After an error, the missing fields may well have been set.
      if (values.empty() && (field.has_presence() || fields.error)) continue;
      is_disguised(field.name()) ? json_.key(name_of(field)) : json_.key(field.name());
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
    if (is_map(field)) return write_map(field, values);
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
    named ? json_.string(name_of(*named)) : json_.integer(value);
  }
  void write_scalar(const pb::FieldDescriptor& field, std::string_view value) {
    field.type() == pb::FieldDescriptor::TYPE_STRING ? json_.string(value) : json_.bytes(value);
  }

  bool may_go_on() const { return !json_.is_full() && !budget_.is_exhausted(); }
  bool fail(const std::string& place, const std::string& cause) {
    error_ = place + ": " + cause;
    return false;
  }

  const pb::DescriptorPool& pool_;
  WalkBudget& budget_;
  bool is_misfit_ = false;
  DecodedJson json_;
  std::optional<std::string> error_;
};

Decoded refuse_ambiguous(const pb::Descriptor& one, const pb::Descriptor& other) {
  return {.json = {},
          .error = "the value may be " + full_name_of(other) + " or " + full_name_of(one) +
                   ", because clients disagree on whether maps count for a nested message's position; send "
                   "top-level messages"};
}

}  // namespace

Decoded decode_value(const pb::FileDescriptor& file, const UncertainEntries& uncertain,
                     std::string_view payload) {
  WalkBudget budget;
  WireReader reader(payload, budget);
  const auto types = read_message_types(file, uncertain, reader);
  if (!types) return {.json = {}, .error = types.error().what};
  if (types->size() == 1) return ValueDecoder(*file.pool(), budget).decode(*types->front(), reader.rest());

  const pb::Descriptor* fitting = nullptr;
  Decoded result = refuse_ambiguous(*types->at(0), *types->at(1));
  for (const pb::Descriptor* type : *types) {
    ValueDecoder decoder(*file.pool(), budget);
    Decoded decoded = decoder.decode(*type, reader.rest());
    if (decoder.is_misfit()) continue;
    if (fitting) return refuse_ambiguous(*fitting, *type);
    fitting = type;
    result = std::move(decoded);
  }
  return result;
}

}  // namespace bellwether::schema::protobuf

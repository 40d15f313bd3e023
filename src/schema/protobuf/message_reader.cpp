#include "schema/protobuf/message_reader.hpp"

#include <algorithm>
#include <bit>
#include <utility>

namespace bellwether::schema::protobuf {
namespace {

int number_of(const FieldValue& value) { return value.field->number(); }

void add_value(MessageFields& fields, const FieldValue& value) {
  const pb::EnumDescriptor* type = value.field->enum_type();
  if (type && is_closed(*type) && !type->FindValueByNumber(static_cast<std::int32_t>(value.bits))) {
    fields.has_unknown = true;
  } else {
    fields.values.push_back(value);
  }
}

// A record of another wire type than its field's counts as an unknown field.
void add_record(MessageFields& fields, const pb::FieldDescriptor& field, const WireRecord& record,
                WalkBudget& budget) {
  const WireType type = wire_type_of(field);
  if (record.type == type) {
    add_value(fields, {&field, record.bits, record.bytes});
  } else if (record.type == WireType::delimited && field.is_packable()) {
    WireReader packed(record.bytes, budget);
    while (const auto bits = packed.next_number(type)) add_value(fields, {&field, *bits});
    fields.error = packed.error();
  } else {
    fields.has_unknown = true;
  }
}

// Setting a member of a oneof clears the others, so only the last unbroken run of one member remains.
void drop_replaced_members(std::vector<FieldValue>& values) {
  std::map<const pb::OneofDescriptor*, const pb::FieldDescriptor*> running;
  for (auto value = values.rbegin(); value != values.rend(); ++value) {
    const pb::OneofDescriptor* oneof = value->field->real_containing_oneof();
    if (!oneof) continue;
    const pb::FieldDescriptor*& member = running.try_emplace(oneof, value->field).first->second;
    if (member == value->field) continue;
    member = nullptr;
    value->field = nullptr;
  }
  std::erase_if(values, [](const FieldValue& value) { return !value.field; });
}

}  // namespace

FieldValues MessageFields::of(int number) const {
  const auto is_before = [number](const FieldValue& value) { return number_of(value) < number; };
  const auto is_equal = [number](const FieldValue& value) { return number_of(value) == number; };
  const auto first = std::partition_point(values.begin(), values.end(), is_before);
  return {first, std::find_if_not(first, values.end(), is_equal)};
}

std::vector<FieldValues> MessageFields::by_field() const {
  std::vector<FieldValues> fields;
  for (std::size_t at = 0; at < values.size(); at += fields.back().size()) {
    fields.push_back(of(number_of(values[at])));
  }
  return fields;
}

MessageFields read_message(const FieldFinder& find, FieldValues parts, WalkBudget& budget) {
  MessageFields fields;
  for (const FieldValue& part : parts) {
    WireReader reader(part.bytes, budget);
    while (const auto record = reader.next_record()) {
      const pb::FieldDescriptor* field = find(record->number);
      if (field) add_record(fields, *field, *record, budget);
      fields.has_unknown |= field == nullptr;
      if (fields.error) break;
    }
    if (reader.error()) fields.error = reader.error();
    if (fields.error) break;
  }
  drop_replaced_members(fields.values);
  const auto is_before = [](const FieldValue& a, const FieldValue& b) { return number_of(a) < number_of(b); };
  if (!std::is_sorted(fields.values.begin(), fields.values.end(), is_before)) {
    std::stable_sort(fields.values.begin(), fields.values.end(), is_before);
  }
  return fields;
}

MessageFields read_message(const pb::Descriptor& type, const pb::DescriptorPool& pool, FieldValues parts,
                           WalkBudget& budget) {
  const FieldFinder find = [&type, &pool](int number) {
    const pb::FieldDescriptor* field = type.FindFieldByNumber(number);
    return field ? field : pool.FindExtensionByNumber(&type, number);
  };
  return read_message(find, parts, budget);
}

MapEntries read_map(FieldValues parts, WalkBudget& budget) {
  MapEntries map;
  for (const FieldValue& part : parts) {
    const pb::Descriptor& type = *part.field->message_type();
    MessageFields entry = read_message(type, *type.file()->pool(), {&part, 1}, budget);
    map.error = std::move(entry.error);
    if (map.error || !budget.spend()) break;
    const FieldValues keys = entry.of(1);
    const FieldValues values = entry.of(2);
    auto& kept = map.entries[scalar_of(keys.empty() ? FieldValue{type.field(0)} : keys.back())];
    kept.assign(values.begin(), values.end());
    if (kept.empty()) kept.push_back({type.field(1)});
  }
  return map;
}

Scalar scalar_of(const FieldValue& value) {
  using Field = pb::FieldDescriptor;
  const auto low_bits = static_cast<std::uint32_t>(value.bits);
  switch (value.field->type()) {
    case Field::TYPE_BOOL:
      return value.bits != 0;
    case Field::TYPE_INT32:
    case Field::TYPE_SFIXED32:
    case Field::TYPE_ENUM:
      return std::int64_t{static_cast<std::int32_t>(low_bits)};
    case Field::TYPE_INT64:
    case Field::TYPE_SFIXED64:
      return static_cast<std::int64_t>(value.bits);
    case Field::TYPE_SINT32:
      return from_zigzag(low_bits);
    case Field::TYPE_SINT64:
      return from_zigzag(value.bits);
    case Field::TYPE_UINT32:
    case Field::TYPE_FIXED32:
      return std::uint64_t{low_bits};
    case Field::TYPE_UINT64:
    case Field::TYPE_FIXED64:
      return value.bits;
    case Field::TYPE_FLOAT:
      return std::bit_cast<float>(low_bits);
    case Field::TYPE_DOUBLE:
      return std::bit_cast<double>(value.bits);
    default:
      return value.bytes;
  }
}

WireType wire_type_of(const pb::FieldDescriptor& field) {
  using Field = pb::FieldDescriptor;
  switch (field.type()) {
    case Field::TYPE_FIXED32:
    case Field::TYPE_SFIXED32:
    case Field::TYPE_FLOAT:
      return WireType::fixed32;
    case Field::TYPE_FIXED64:
    case Field::TYPE_SFIXED64:
    case Field::TYPE_DOUBLE:
      return WireType::fixed64;
    case Field::TYPE_STRING:
    case Field::TYPE_BYTES:
    case Field::TYPE_MESSAGE:
      return WireType::delimited;
    case Field::TYPE_GROUP:
      return WireType::start_group;
    default:
      return WireType::varint;
  }
}

}  // namespace bellwether::schema::protobuf

#include "schema/protobuf/positions.hpp"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "schema/protobuf/elements.hpp"

namespace bellwether::schema::protobuf {
namespace {

bool is_entry_proto(const pb::DescriptorProto& message) { return message.options().map_entry(); }

void move_nested_entries(pb::DescriptorProto& message, const std::string& scope,
                         UncertainEntries& overtaken) {
  const std::string name = qualified(scope, message.name());
  auto& nested = *message.mutable_nested_type();
  int entries = 0;
  for (pb::DescriptorProto& type : nested) {
    if (is_entry_proto(type)) {
      ++entries;
    } else if (entries > 0) {
      overtaken[qualified(name, type.name())] = entries;
    }
    move_nested_entries(type, name, overtaken);
  }
  std::stable_partition(nested.pointer_begin(), nested.pointer_end(),
                        [](const pb::DescriptorProto* type) { return !is_entry_proto(*type); });
}

void add_trailing_entries(const pb::DescriptorProto& message, const std::string& scope,
                          UncertainEntries& found) {
  const std::string name = qualified(scope, message.name());
  const auto entries = static_cast<int>(std::ranges::count_if(message.nested_type(), is_entry_proto));
  for (const pb::DescriptorProto& type : message.nested_type()) {
    if (entries > 0 && !is_entry_proto(type)) found[qualified(name, type.name())] = entries;
    add_trailing_entries(type, name, found);
  }
}

bool has_entry_before_nested(const pb::DescriptorProto& message) {
  return !std::ranges::is_partitioned(message.nested_type(), std::not_fn(is_entry_proto)) ||
         std::ranges::any_of(message.nested_type(), has_entry_before_nested);
}

void add_nested_at(std::vector<const pb::Descriptor*>& found, const pb::Descriptor& parent,
                   std::int64_t position, const UncertainEntries& uncertain) {
  if (position < 0 || position >= parent.nested_type_count()) return;
  for (auto index = static_cast<int>(position); index >= 0; --index) {
    const pb::Descriptor* type = parent.nested_type(index);
    if (is_map_entry(*type)) continue;
    const auto entries = uncertain.find(type->full_name());
    // No earlier message has more uncertain entry types than this one.
    if (index + (entries == uncertain.end() ? 0 : entries->second) < position) break;
    found.push_back(type);
  }
}

}  // namespace

UncertainEntries move_map_entries(pb::FileDescriptorProto& file) {
  UncertainEntries overtaken;
  for (pb::DescriptorProto& message : *file.mutable_message_type())
    move_nested_entries(message, file.package(), overtaken);
  return overtaken;
}

UncertainEntries trailing_entries(const pb::FileDescriptorProto& file) {
  UncertainEntries found;
  if (has_entry_before_message(file)) return found;
  for (const pb::DescriptorProto& message : file.message_type())
    add_trailing_entries(message, file.package(), found);
  return found;
}

bool has_entry_before_message(const pb::FileDescriptorProto& file) {
  return std::ranges::any_of(file.message_type(), has_entry_before_nested);
}

Result<std::vector<const pb::Descriptor*>> read_message_types(const pb::FileDescriptor& file,
                                                              const UncertainEntries& uncertain,
                                                              WireReader& reader) {
  const auto count = reader.next_number(WireType::varint);
  if (!count) return invalid("the value lacks the position of its message");
  const std::int64_t depth = from_zigzag(*count);
  if (depth < 0) return invalid("the position of the message has a negative length");
  std::vector<const pb::Descriptor*> types;
  for (std::int64_t level = 0; level < std::max<std::int64_t>(depth, 1); ++level) {
    const auto bits = depth == 0 ? std::optional<std::uint64_t>(0) : reader.next_number(WireType::varint);
    if (!bits) return invalid("the value ends within the position of its message");
    const std::int64_t position = from_zigzag(*bits);
    const std::vector<const pb::Descriptor*> parents = std::exchange(types, {});
    for (const pb::Descriptor* parent : parents) add_nested_at(types, *parent, position, uncertain);
    if (level == 0 && position >= 0 && position < file.message_type_count())
      types.push_back(file.message_type(static_cast<int>(position)));
    if (types.empty()) {
      return invalid((level == 0 ? "the schema" : full_name_of(*parents.front())) +
                     " has no message at position " + std::to_string(position));
    }
  }
  return types;
}

}  // namespace bellwether::schema::protobuf

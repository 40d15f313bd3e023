#include "schema/protobuf/raw_options.hpp"

#include <algorithm>
#include <string_view>
#include <type_traits>

#include "schema/protobuf/elements.hpp"
#include "schema/protobuf/wire.hpp"

namespace bellwether::schema::protobuf {
namespace {

// This is `retention = RETENTION_SOURCE`, which is newer than version 3.21 and so has no accessor there.
constexpr WireRecord source_retention{.number = 17, .bits = 2};

bool states(const RawOptions& options, std::string_view name, std::string_view value = "true") {
  return std::any_of(options.statements.begin(), options.statements.end(), [&](const auto& option) {
    return option.name_size() == 1 && !option.name(0).is_extension() && option.name(0).name_part() == name &&
           option.identifier_value() == value;
  });
}

void keep_structure(const pb::MessageOptions& all, const RawOptions& raw, pb::MessageOptions& kept) {
  if (all.map_entry() || states(raw, "map_entry")) kept.set_map_entry(true);
  if (all.message_set_wire_format() || states(raw, "message_set_wire_format")) {
    kept.set_message_set_wire_format(true);
  }
}

void keep_structure(const pb::FieldOptions& all, const RawOptions& raw, pb::FieldOptions& kept) {
  if (has_source_retention(all) || states(raw, "retention", "RETENTION_SOURCE")) {
    std::string wire;
    append_record(wire, source_retention);
    (void)kept.ParseFromString(wire);
  }
  if (all.packed() || states(raw, "packed")) kept.set_packed(true);
}

void keep_structure(const pb::EnumOptions& all, const RawOptions& raw, pb::EnumOptions& kept) {
  if (all.allow_alias() || states(raw, "allow_alias")) kept.set_allow_alias(true);
}

void keep_structure(const pb::Message&, const RawOptions&, pb::Message&) {}

}  // namespace

DetachedOptions detach_options(pb::FileDescriptorProto& file) {
  DetachedOptions detached;
  for_each_element(file, [&detached](auto& element, const std::string&) {
    if (!element.has_options()) return true;
    RawOptions& raw = detached[&element];
    std::remove_cvref_t<decltype(element.options())> all;
    all.Swap(element.mutable_options());
    raw.statements.Swap(all.mutable_uninterpreted_option());
    raw.wire = all.SerializePartialAsString();
    keep_structure(all, raw, *element.mutable_options());
    if (element.options().ByteSizeLong() == 0) element.clear_options();
    return true;
  });
  return detached;
}

bool has_source_retention(const pb::FieldOptions& options) {
  const std::string wire = options.SerializePartialAsString();
  WalkBudget budget;
  WireReader reader(wire, budget);
  while (const auto record = reader.next_record()) {
    if (record->number == source_retention.number && record->bits == source_retention.bits) return true;
  }
  return false;
}

}  // namespace bellwether::schema::protobuf

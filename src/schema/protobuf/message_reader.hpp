// schema/protobuf/message_reader.hpp: reads one level of an encoded message, and keeps the values that a
// deserializer would keep. Both the decoder and the options use it.
// Source:  https://protobuf.dev/programming-guides/encoding/
// Threads: no state.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "schema/protobuf/library.hpp"
#include "schema/protobuf/wire.hpp"
#include "schema/walk_budget.hpp"

namespace bellwether::schema::protobuf {

// With only its field, this is the field's zero: 0, false, the empty string or the empty message.
struct FieldValue {
  const pb::FieldDescriptor* field = nullptr;
  std::uint64_t bits = 0;
  std::string_view bytes = {};
};

// These are all values of one field. Of a singular scalar the last one counts, and those of a singular
// message are merged.
using FieldValues = std::span<const FieldValue>;

// An enum's value is its number.
using Scalar = std::variant<bool, std::int64_t, std::uint64_t, float, double, std::string_view>;

struct MessageFields {
  // The values are sorted by field number, and packed ones are separate. They lack unknown fields, the
  // undeclared numbers of closed enums, and the replaced members of a oneof.
  std::vector<FieldValue> values;
  // This is true if the message has a field or a number of the first two kinds.
  bool has_unknown = false;
  // After an error, `values` has those that came before it.
  std::optional<std::string> error;

  FieldValues of(int number) const;
  // Returns the values of each field that has some.
  std::vector<FieldValues> by_field() const;
};

struct MapEntries {
  // Each entry has at least one value. Of two entries with the same key, the later one counts.
  std::map<Scalar, std::vector<FieldValue>> entries;
  std::optional<std::string> error;
};

// Returns null for an unknown number.
using FieldFinder = std::function<const pb::FieldDescriptor*(int number)>;

// These three merge the `bytes` of all parts. They stop without an error when the budget is exhausted. The pool
// has the extensions of the type.
MessageFields read_message(const FieldFinder& find, FieldValues parts, WalkBudget& budget);
MessageFields read_message(const pb::Descriptor& type, const pb::DescriptorPool& pool, FieldValues parts,
                           WalkBudget& budget);
MapEntries read_map(FieldValues parts, WalkBudget& budget);

Scalar scalar_of(const FieldValue& value);
WireType wire_type_of(const pb::FieldDescriptor& field);

}  // namespace bellwether::schema::protobuf

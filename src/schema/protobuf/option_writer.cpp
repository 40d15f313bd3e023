#include "schema/protobuf/option_writer.hpp"

#include <concepts>
#include <cstdint>
#include <optional>
#include <utility>
#include <variant>

#include "base/join.hpp"
#include "schema/protobuf/literals.hpp"
#include "schema/protobuf/message_reader.hpp"
#include "schema/protobuf/raw_options.hpp"

namespace bellwether::schema::protobuf {
namespace {

struct ScalarLiteral {
  const pb::FieldDescriptor& field;

  std::string operator()(bool value) const { return value ? "true" : "false"; }
  std::string operator()(std::uint64_t value) const { return std::to_string(value); }
  std::string operator()(std::string_view value) const { return string_literal(value); }
  std::string operator()(std::int64_t value) const {
    const pb::EnumDescriptor* type = field.enum_type();
    const pb::EnumValueDescriptor* named = type ? type->FindValueByNumber(static_cast<int>(value)) : nullptr;
    return named ? name_of(*named) : std::to_string(value);
  }
  std::string operator()(std::floating_point auto value) const {
    // The parser of version 3.21 refuses a minus before a word in an option.
    const std::string text = real_literal(value);
    return text == "-inf" ? "-1e999" : text;
  }
};

// A field without presence that holds its zero is the same as an unset one.
bool is_implicit_zero(const FieldValue& value) {
  return !value.field->is_repeated() && !value.field->has_presence() && value.bits == 0 &&
         value.bytes.empty();
}

std::string member_name(const pb::FieldDescriptor& field) {
  if (field.is_extension()) return "[" + full_name_of(field) + "]";
  return field.type() == pb::FieldDescriptor::TYPE_GROUP ? name_of(*field.message_type()) : name_of(field);
}

class OptionWriter {
 public:
  OptionWriter(const pb::DescriptorPool& pool, WalkBudget& budget) : pool_(pool), budget_(budget) {}

  Result<std::vector<std::string>> write(std::string_view wire, const OptionTypes& types) {
    const FieldValue whole{.bytes = wire};
    const FieldFinder find = [&types](int number) { return types.find_by_number(number); };
    const MessageFields fields = read_message(find, {&whole, 1}, budget_);
    note(fields.error);
    std::vector<std::string> options;
    for (const FieldValues values : fields.by_field()) {
      const pb::FieldDescriptor& field = *values.front().field;
      const std::string name =
          field.is_extension() ? "(" + full_name_of(field) + ")" : std::string(field.name());
      add_field(options, name + " = ", values);
    }
    if (error_) return invalid("an option is malformed: " + *error_);
    return options;
  }

 private:
  // Adds one item for each value that the field holds in the end.
  void add_field(std::vector<std::string>& items, const std::string& prefix, FieldValues values) {
    const pb::FieldDescriptor& field = *values.front().field;
    if (has_source_retention(field.options()) || is_implicit_zero(values.back())) return;
    if (is_map(field)) {
      const MapEntries map = read_map(values, budget_);
      note(map.error);
      for (const auto& [key, entry] : map.entries) {
        const std::string key_text = std::visit(ScalarLiteral{*field.message_type()->field(0)}, key);
        if (!add(items, prefix + "{ key: " + key_text + ", value: " + value_text(entry) + " }")) return;
      }
    } else if (field.is_repeated()) {
      for (const FieldValue& value : values) {
        if (!add(items, prefix + value_text({&value, 1}))) return;
      }
    } else {
      add(items, prefix + value_text(values));
    }
  }

  std::string value_text(FieldValues values) {
    const pb::FieldDescriptor& field = *values.front().field;
    if (!field.message_type()) return std::visit(ScalarLiteral{field}, scalar_of(values.back()));
    const WalkBudget::Level level(budget_);
    const MessageFields fields = read_message(*field.message_type(), pool_, values, budget_);
    note(fields.error);
    std::vector<std::string> items;
    for (const FieldValues member : fields.by_field()) {
      if (!budget_.is_exhausted()) add_field(items, member_name(*member.front().field) + ": ", member);
    }
    return items.empty() ? "{}" : "{ " + join(items) + " }";
  }

  // A short value may have a long name, so the text costs steps too. Returns false if the budget is
  // exhausted.
  bool add(std::vector<std::string>& items, std::string item) {
    constexpr std::size_t bytes_per_step = 8;
    items.push_back(std::move(item));
    return budget_.spend(items.back().size() / bytes_per_step);
  }

  void note(const std::optional<std::string>& error) {
    if (!error_) error_ = error;
  }

  const pb::DescriptorPool& pool_;
  WalkBudget& budget_;
  std::optional<std::string> error_;
};

}  // namespace

Result<std::vector<std::string>> write_options(std::string_view wire, const OptionTypes& types,
                                               WalkBudget& budget) {
  return OptionWriter(types.pool(), budget).write(wire, types);
}

}  // namespace bellwether::schema::protobuf

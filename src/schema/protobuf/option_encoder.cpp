#include "schema/protobuf/option_encoder.hpp"

#include <google/protobuf/io/tokenizer.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>

#include <bit>
#include <cstdint>
#include <limits>
#include <optional>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "base/ascii.hpp"
#include "base/join.hpp"
#include "schema/protobuf/message_reader.hpp"
#include "schema/protobuf/token_errors.hpp"

namespace bellwether::schema::protobuf {
namespace {

using Literal = pb::UninterpretedOption;
using Tokenizer = pb::io::Tokenizer;

// The functions of this file throw a SyntaxError, as the tokenizer does. Its line and column are not used.
[[noreturn]] void refuse_option(std::string cause) { throw SyntaxError{.cause = std::move(cause)}; }

template <typename Integer>
std::optional<std::uint64_t> integer_bits(const Literal& literal) {
  if (literal.has_positive_int_value() && std::in_range<Integer>(literal.positive_int_value())) {
    return literal.positive_int_value();
  }
  if (literal.has_negative_int_value() && std::in_range<Integer>(literal.negative_int_value())) {
    return static_cast<std::uint64_t>(literal.negative_int_value());
  }
  return std::nullopt;
}

std::optional<double> real_of(const Literal& literal) {
  if (literal.has_double_value()) return literal.double_value();
  if (literal.has_positive_int_value()) return static_cast<double>(literal.positive_int_value());
  if (literal.has_negative_int_value()) return static_cast<double>(literal.negative_int_value());
  const std::string word = ascii::lower_case(literal.identifier_value());
  if (word == "inf" || word == "infinity") return std::numeric_limits<double>::infinity();
  if (word == "nan") return std::numeric_limits<double>::quiet_NaN();
  return std::nullopt;
}

std::optional<std::uint64_t> bool_bits(const Literal& literal) {
  const std::string& word = literal.identifier_value();
  if (word == "true" || word == "True" || word == "t") return 1;
  if (word == "false" || word == "False" || word == "f") return 0;
  const auto bits = integer_bits<std::uint8_t>(literal);
  return bits && *bits <= 1 ? bits : std::nullopt;
}

std::optional<std::uint64_t> enum_bits(const pb::EnumDescriptor& type, const Literal& literal) {
  const auto* value = type.FindValueByName(literal.identifier_value());
  if (!value) value = type.FindValueByName(disguised_member(type.name(), literal.identifier_value()));
  if (value) return static_cast<std::uint64_t>(std::int64_t{value->number()});
  const auto bits = integer_bits<std::int32_t>(literal);
  return bits && (!is_closed(type) || type.FindValueByNumber(static_cast<int>(*bits))) ? bits : std::nullopt;
}

// Returns nullopt if the literal does not fit the field.
std::optional<std::uint64_t> bits_of(const pb::FieldDescriptor& field, const Literal& literal) {
  using Field = pb::FieldDescriptor;
  const std::optional<double> real = real_of(literal);
  switch (field.cpp_type()) {
    case Field::CPPTYPE_INT32:
      return integer_bits<std::int32_t>(literal);
    case Field::CPPTYPE_INT64:
      return integer_bits<std::int64_t>(literal);
    case Field::CPPTYPE_UINT32:
      return integer_bits<std::uint32_t>(literal);
    case Field::CPPTYPE_UINT64:
      return integer_bits<std::uint64_t>(literal);
    case Field::CPPTYPE_FLOAT:
      if (!real) return std::nullopt;
      return std::bit_cast<std::uint32_t>(static_cast<float>(*real));
    case Field::CPPTYPE_DOUBLE:
      if (!real) return std::nullopt;
      return std::bit_cast<std::uint64_t>(*real);
    case Field::CPPTYPE_BOOL:
      return bool_bits(literal);
    case Field::CPPTYPE_ENUM:
      return enum_bits(*field.enum_type(), literal);
    default:
      return std::nullopt;
  }
}

void append_content(std::string& wire, const pb::FieldDescriptor& field, std::string_view bytes) {
  append_record(wire, {.number = field.number(), .type = wire_type_of(field), .bytes = bytes});
}

void append_literal(std::string& wire, const pb::FieldDescriptor& field, const Literal& literal) {
  using Field = pb::FieldDescriptor;
  if (field.cpp_type() == Field::CPPTYPE_STRING && literal.has_string_value()) {
    return append_content(wire, field, literal.string_value());
  }
  std::optional<std::uint64_t> bits = bits_of(field, literal);
  if (!bits) {
    refuse_option("the value of " + name_of(field) + " is not a valid " + std::string(field.type_name()));
  }
  if (field.type() == Field::TYPE_SINT32 || field.type() == Field::TYPE_SINT64) {
    bits = to_zigzag(static_cast<std::int64_t>(*bits));
  }
  append_record(wire, {.number = field.number(), .type = wire_type_of(field), .bits = *bits});
}

struct OptionScope {
  const OptionTypes& types;
  const std::string& name;
  WalkBudget& budget;

  const pb::FieldDescriptor& member_of(const pb::Descriptor& type, const std::string& member,
                                       bool is_extension) const {
    const auto* field =
        is_extension ? types.find_extension(member, name, budget) : type.FindFieldByName(member);
    if (!field && !is_extension) field = type.FindFieldByName(disguised_member(type.name(), member));
    if (!field && !is_extension) {
      // A group goes by the name of its type.
      field = type.FindFieldByName(ascii::lower_case(member));
      if (field && field->type() != pb::FieldDescriptor::TYPE_GROUP) field = nullptr;
    }
    if (!field || field->containing_type() != &type || !budget.spend()) {
      refuse_option(full_name_of(type) + " has no field \"" + excerpt(member) + "\"");
    }
    return *field;
  }
};

// This class reads a value in braces. The scan of the file's text has bounded its nesting.
class MessageLiteral {
 public:
  MessageLiteral(const std::string& text, const OptionScope& scope)
      : stream_(text.data(), static_cast<int>(text.size())), tokens_(&stream_, &errors_), scope_(scope) {
    tokens_.Next();
  }

  // The end of the text is the empty token.
  std::string read_fields(const pb::Descriptor& type, std::string_view closer) {
    std::string wire;
    while (!take(closer)) {
      const pb::FieldDescriptor& field = read_field_name(type);
      if (!field.message_type() || tokens_.current().text == ":") expect(":");
      if (field.is_repeated() && take("[")) {
        for (bool is_first = true; !take("]"); is_first = false) {
          if (!is_first) expect(",");
          read_value(wire, field);
        }
      } else {
        read_value(wire, field);
      }
      if (!take(",")) take(";");
    }
    return wire;
  }

 private:
  const pb::FieldDescriptor& read_field_name(const pb::Descriptor& type) {
    const bool is_extension = take("[");
    std::string name = read_identifier();
    while (is_extension && take(".")) name += "." + read_identifier();
    if (is_extension) expect("]");
    return scope_.member_of(type, name, is_extension);
  }

  void read_value(std::string& wire, const pb::FieldDescriptor& field) {
    if (!field.message_type()) return append_literal(wire, field, read_literal());
    const bool has_angles = take("<");
    if (!has_angles) expect("{");
    append_content(wire, field, read_fields(*field.message_type(), has_angles ? ">" : "}"));
  }

  Literal read_literal() {
    Literal literal;
    for (; tokens_.current().type == Tokenizer::TYPE_STRING; tokens_.Next()) {
      Tokenizer::ParseStringAppend(tokens_.current().text, literal.mutable_string_value());
    }
    if (literal.has_string_value()) return literal;
    const bool is_negative = take("-");
    const Tokenizer::Token& token = tokens_.current();
    const bool is_integer = token.type == Tokenizer::TYPE_INTEGER;
    const std::uint64_t magnitude_max = is_negative ? std::uint64_t{1} << 63 : ~std::uint64_t{0};
    if (std::uint64_t magnitude = 0;
        is_integer && Tokenizer::ParseInteger(token.text, magnitude_max, &magnitude)) {
      is_negative ? literal.set_negative_int_value(static_cast<std::int64_t>(0 - magnitude))
                  : literal.set_positive_int_value(magnitude);
    } else if (token.type == Tokenizer::TYPE_FLOAT || (is_integer && token.text.front() != '0')) {
      literal.set_double_value((is_negative ? -1 : 1) * Tokenizer::ParseFloat(token.text));
    } else if (token.type == Tokenizer::TYPE_IDENTIFIER) {
      literal.set_identifier_value(token.text);
      if (is_negative) negate_word(literal);
    } else {
      refuse_expected("a value");
    }
    tokens_.Next();
    return literal;
  }

  void negate_word(Literal& literal) {
    const auto real = real_of(literal);
    if (!real) refuse_expected("a number");
    literal.Clear();
    literal.set_double_value(-*real);
  }

  std::string read_identifier() {
    if (tokens_.current().type != Tokenizer::TYPE_IDENTIFIER) refuse_expected("the name of a field");
    tokens_.Next();
    return tokens_.previous().text;
  }

  bool take(std::string_view text) {
    if (tokens_.current().text != text) return false;
    tokens_.Next();
    return true;
  }
  void expect(std::string_view text) {
    if (!take(text)) refuse_expected("\"" + std::string(text) + "\"");
  }
  [[noreturn]] void refuse_expected(const std::string& what) {
    refuse_option("expected " + what + " instead of \"" + excerpt(tokens_.current().text) + "\"");
  }

  pb::io::ArrayInputStream stream_;
  TokenErrors errors_;
  Tokenizer tokens_;
  const OptionScope& scope_;
};

using OptionPath = std::vector<const pb::FieldDescriptor*>;

const pb::FieldDescriptor& find_option(const Literal::NamePart& name, const OptionScope& scope) {
  const pb::FieldDescriptor* field =
      name.is_extension() ? scope.types.find_extension(name.name_part(), scope.name, scope.budget)
                          : scope.types.find_standard(name.name_part());
  if (!field) refuse_option(name.is_extension() ? "unknown; import the file that declares it" : "unknown");
  const pb::FieldDescriptor* owner = scope.types.find_by_number(field->number());
  if (owner != field) {
    const bool is_rival = owner && owner->containing_type()->name() == field->containing_type()->name();
    refuse_option(is_rival ? "its number is that of " + full_name_of(*owner)
                           : "it extends " + full_name_of(*field->containing_type()));
  }
  return *field;
}

OptionPath path_of(const Literal& statement, const OptionScope& scope) {
  OptionPath path = {&find_option(statement.name(0), scope)};
  for (int at = 1; at < statement.name_size(); ++at) {
    const pb::FieldDescriptor& parent = *path.back();
    if (!parent.message_type() || parent.is_repeated()) {
      refuse_option(name_of(parent) + " is not a singular message");
    }
    const Literal::NamePart& part = statement.name(at);
    path.push_back(&scope.member_of(*parent.message_type(), part.name_part(), part.is_extension()));
  }
  return path;
}

std::string encode_statement(const Literal& statement, const OptionPath& path, const OptionScope& scope) {
  const pb::FieldDescriptor& field = *path.back();
  // Only a value in braces may abbreviate a bool, or give an enum by number.
  const std::string& word = statement.identifier_value();
  if (field.type() == pb::FieldDescriptor::TYPE_BOOL && word != "true" && word != "false") {
    refuse_option("the value must be true or false");
  }
  if (field.enum_type() && word.empty())
    refuse_option("the value must be a name of " + full_name_of(*field.enum_type()));
  std::string wire;
  if (field.message_type() && statement.has_aggregate_value()) {
    append_content(wire, field,
                   MessageLiteral(statement.aggregate_value(), scope).read_fields(*field.message_type(), ""));
  } else {
    append_literal(wire, field, statement);
  }
  for (std::size_t at = path.size() - 1; at-- > 0;) append_content(wire, *path[at], std::exchange(wire, {}));
  return wire;
}

std::string written_name(const Literal& statement) {
  return excerpt(join(statement.name(), ".", [](const Literal::NamePart& part) {
    return part.is_extension() ? "(" + part.name_part() + ")" : part.name_part();
  }));
}

// Newer releases of descriptor.proto use these options of editions. A descriptor loses them, and so does a text.
bool is_option_of_editions(const Literal& statement) {
  const std::string& name = statement.name(0).name_part();
  return !statement.name(0).is_extension() &&
         (name == "features" || name == "edition_defaults" || name == "feature_support");
}

// Confluent's registry prints a value in braces with its own punctuation.
Digest digest_of_statement(Literal statement) {
  if (statement.has_aggregate_value())
    std::erase_if(*statement.mutable_aggregate_value(),
                  [](char c) { return std::string_view(" ,;:").contains(c); });
  return digest_of(statement.SerializePartialAsString());
}

}  // namespace

Result<SkippedOptions> encode_options(RawOptions& options, const OptionTypes& types, const std::string& scope,
                                      bool is_lenient, WalkBudget& budget) {
  constexpr std::size_t steps_per_exception = 50;
  const OptionScope option_scope{types, scope, budget};
  std::set<OptionPath> assigned;
  SkippedOptions skipped;
  for (const Literal& statement : options.statements) {
    if (is_option_of_editions(statement)) continue;
    try {
      const OptionPath path = path_of(statement, option_scope);
      if (!path.back()->is_repeated() && !assigned.insert(path).second) refuse_option("it is set twice");
      options.wire += encode_statement(statement, path, option_scope);
    } catch (const SyntaxError& error) {
      if (!is_lenient || !budget.spend(steps_per_exception))
        return invalid("option " + written_name(statement) + ": " + error.cause);
      (statement.name(0).is_extension() ? skipped.custom : skipped.standard) +=
          digest_of_statement(statement);
    }
  }
  return skipped;
}

}  // namespace bellwether::schema::protobuf

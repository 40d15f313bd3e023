#include "schema/protobuf/literals.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <cstdint>

#include "base/utf8.hpp"

namespace bellwether::schema::protobuf {
namespace {

template <typename Real>
std::string shortest_literal(Real value) {
  if (std::isnan(value)) return "nan";
  if (std::isinf(value)) return value < 0 ? "-inf" : "inf";
  // Parsers read digits alone as an integer, which has no negative zero and at most 64 bits.
  if (value == 0 && std::signbit(value)) return "-0.0";
  std::array<char, 32> text{};
  char* const end = text.data() + text.size();
  const bool is_large = std::abs(value) >= static_cast<Real>(1e15);
  return {text.data(), is_large ? std::to_chars(text.data(), end, value, std::chars_format::scientific).ptr
                                : std::to_chars(text.data(), end, value).ptr};
}

// The number of digits in the library's text is not part of any specification.
template <typename Real>
std::string rewritten_real(const std::string& text) {
  Real value = 0;
  const bool is_read = std::from_chars(text.data(), text.data() + text.size(), value).ec == std::errc();
  return is_read ? shortest_literal(value) : text;
}

std::string default_literal(const pb::FieldDescriptorProto& field) {
  switch (field.type()) {
    case pb::FieldDescriptorProto::TYPE_STRING:
      return string_literal(field.default_value());
    case pb::FieldDescriptorProto::TYPE_BYTES:
      // A descriptor holds this default with C's escapes.
      return "\"" + field.default_value() + "\"";
    case pb::FieldDescriptorProto::TYPE_FLOAT:
      return rewritten_real<float>(field.default_value());
    case pb::FieldDescriptorProto::TYPE_DOUBLE:
      return rewritten_real<double>(field.default_value());
    default:
      return field.default_value();
  }
}

std::string default_json_name(std::string_view name) {
  std::string json_name;
  bool follows_underscore = false;
  for (const char c : name) {
    const bool is_raised = follows_underscore && c >= 'a' && c <= 'z';
    follows_underscore = c == '_';
    if (c != '_') json_name += is_raised ? static_cast<char>(c - 'a' + 'A') : c;
  }
  return json_name;
}

}  // namespace

std::string string_literal(std::string_view bytes) {
  std::string text = "\"";
  while (!bytes.empty()) {
    const auto byte = static_cast<std::uint8_t>(bytes.front());
    const std::size_t length = utf8_length(bytes);
    if (byte == '"' || byte == '\\') {
      text += {'\\', bytes.front()};
    } else if (byte == '\n') {
      text += "\\n";
    } else if (length == 0 || byte < 0x20 || byte == 0x7F) {
      text += '\\';
      for (const int shift : {6, 3, 0}) text += static_cast<char>('0' + (byte >> shift & 7));
    } else {
      text += bytes.substr(0, length);
    }
    bytes.remove_prefix(std::max<std::size_t>(length, 1));
  }
  return text + "\"";
}

std::string real_literal(float value) { return shortest_literal(value); }
std::string real_literal(double value) { return shortest_literal(value); }

std::string type_literal(const pb::FieldDescriptorProto& field) {
  if (field.has_type_name()) return field.type_name();
  return std::string(pb::FieldDescriptor::TypeName(static_cast<pb::FieldDescriptor::Type>(field.type())));
}

std::vector<std::string> pseudo_options_of(const pb::FieldDescriptorProto& field) {
  std::vector<std::string> options;
  if (field.has_default_value()) options.push_back("default = " + default_literal(field));
  if (field.has_json_name() && field.json_name() != default_json_name(field.name())) {
    options.push_back("json_name = " + string_literal(field.json_name()));
  }
  return options;
}

}  // namespace bellwether::schema::protobuf

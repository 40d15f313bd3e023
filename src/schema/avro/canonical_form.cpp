#include "schema/avro/canonical_form.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <cstdint>
#include <limits>
#include <nlohmann/json.hpp>
#include <optional>
#include <set>
#include <utility>

#include "base/hex.hpp"
#include "schema/limits.hpp"
#include "schema/walk_budget.hpp"

namespace bellwether::schema::avro {
namespace {

void append_json_string(std::string& out, std::string_view text) {
  constexpr std::string_view with_short_escape = "\"\\\b\f\n\r\t";
  out += '"';
  for (const char c : text) {
    const auto byte = static_cast<std::uint8_t>(c);
    if (byte >= 0x20 && c != '"' && c != '\\') {
      out += c;
    } else if (const std::size_t at = with_short_escape.find(c); at != std::string_view::npos) {
      out += '\\';
      out += "\"\\bfnrt"[at];
    } else {
      out += "\\u";
      out += hex_of(byte, 4, capital_hex_digits);
    }
  }
  out += '"';
}

// Java writes at least one decimal, and an exponent outside of the range from 10^-3 to 10^7.
void append_java_double(std::string& out, double value) {
  const bool is_plain = value == 0 || (std::abs(value) >= 1e-3 && std::abs(value) < 1e7);
  std::array<char, 32> buffer{};
  const char* const end = std::to_chars(buffer.data(), buffer.data() + buffer.size(), value,
                                        is_plain ? std::chars_format::fixed : std::chars_format::scientific)
                              .ptr;
  const std::string_view text(buffer.data(), end);
  const std::string_view mantissa = text.substr(0, text.find('e'));
  out += mantissa;
  if (mantissa.find('.') == std::string_view::npos) out += ".0";
  if (is_plain) return;
  const std::string_view exponent = text.substr(mantissa.size() + 1);
  out += exponent.front() == '-' ? "E-" : "E";
  out += exponent.substr(exponent.find_first_not_of("+-0"));
}

void append_list(std::string& out, std::string_view brackets, const auto& items, const auto& append_item) {
  out += brackets.front();
  bool is_first = true;
  for (const auto& item : items) {
    if (!std::exchange(is_first, false)) out += ',';
    append_item(item);
  }
  out += brackets.back();
}

void append_json_value(std::string& out, const nlohmann::json& value) {
  if (value.is_object()) {
    append_list(out, "{}", value.get_ref<const nlohmann::json::object_t&>(), [&out](const auto& member) {
      append_json_string(out, member.first);
      out += ':';
      append_json_value(out, member.second);
    });
  } else if (value.is_array()) {
    append_list(out, "[]", value, [&out](const nlohmann::json& item) { append_json_value(out, item); });
  } else if (value.is_string()) {
    append_json_string(out, value.get_ref<const std::string&>());
  } else if (value.is_number_float()) {
    append_java_double(out, value.get<double>());
  } else if (value.is_number_unsigned()) {
    out += std::to_string(value.get<std::uint64_t>());
  } else if (value.is_number_integer()) {
    out += std::to_string(value.get<std::int64_t>());
  } else {
    out += value.is_null() ? "null" : value.get<bool>() ? "true" : "false";
  }
}

std::string reference_to(const Name& name, std::string_view space) {
  return name.space == space && !kind_named(name.simple) ? name.simple : name.full();
}

double rounded_to_float(double value) {
  if (std::abs(value) > std::numeric_limits<float>::max()) return value;
  std::array<char, 32> digits{};
  const char* const end =
      std::to_chars(digits.data(), digits.data() + digits.size(), static_cast<float>(value)).ptr;
  std::from_chars(digits.data(), end, value);
  return value;
}

// Java converts a default to the type of its field, or of the union's first branch. Returns nullopt if it drops the default.
std::optional<nlohmann::json> normalized_default(const Field& field) {
  const nlohmann::json& value = *field.default_value;
  const bool is_union = field.type->kind == Kind::union_of && !field.type->children.empty();
  const Kind kind = is_union ? field.type->children.front()->kind : field.type->kind;
  if (value.is_number() && is_floating(kind)) {
    const auto number = value.get<double>();
    return nlohmann::json(kind == Kind::float32 ? rounded_to_float(number) : number);
  }
  const bool is_integral = kind == Kind::int32 || kind == Kind::int64;
  const bool is_textual =
      kind == Kind::string || kind == Kind::bytes || kind == Kind::enumeration || kind == Kind::fixed;
  const bool is_kept = value.is_number()   ? is_integral && value.is_number_integer()
                       : value.is_string() ? is_textual
                                           : true;
  return is_kept ? std::optional(value) : std::nullopt;
}

enum class WrittenForm : std::uint8_t { canonical, resolved, comparable, normalized };

// A type is defined before it is used, so the canonical form nests no deeper than the parsed JSON did. A resolved form follows
// the names of imported types, and needs its own bounds.
class CanonicalWriter {
 public:
  explicit CanonicalWriter(WrittenForm form) : form_(form) {}

  Result<std::string> write_root(const Type& root) {
    write(root, "");
    if (!is_over_limit()) return std::move(out_);
    return failure(
        std::errc::invalid_argument,
        "with its references written out, the schema " +
            budget_.excess().value_or("has more than " + std::to_string(resolved_bytes_max) + " bytes"));
  }

 private:
  // Names get longer where they are written in full.
  static constexpr std::size_t resolved_bytes_max = 2 * limits::text_bytes_max;

  bool is_over_limit() const {
    return form_ != WrittenForm::canonical && (budget_.is_exhausted() || out_.size() > resolved_bytes_max);
  }
  bool normalizes() const { return form_ == WrittenForm::normalized; }

  void write(const Type& type, std::string_view space) {
    const WalkBudget::Level level(budget_);
    if (is_over_limit()) return;
    const bool stays_name = type.is_imported && form_ == WrittenForm::canonical;
    if (is_named(type.kind) && (stays_name || !defined_.insert(&type).second)) {
      append_json_string(out_, reference_to(type.name, space));
    } else if (is_primitive(type.kind) && type.attributes.empty()) {
      append_json_string(out_, name_of(type.kind));
    } else if (type.kind == Kind::union_of) {
      append_list(out_, "[]", type.children, [&](const Type* branch) { write(*branch, space); });
    } else {
      write_object(type, space);
    }
  }

  void write_object(const Type& type, std::string_view space) {
    out_ += "{\"type\":";
    append_json_string(out_, type.is_error && form_ < WrittenForm::comparable ? "error" : name_of(type.kind));
    if (is_named(type.kind)) {
      write_definition(type, space);
    } else if (!is_primitive(type.kind)) {
      key(type.kind == Kind::array ? "items" : "values");
      write(*type.children.front(), space);
    }
    out_ += type.attributes;
    if (!type.aliases.empty()) {
      key("aliases");
      append_list(out_, "[]", type.aliases, [&](const Name& alias) {
        // Java omits this dot, and so moves the alias into the type's namespace when the text is parsed again.
        const bool needs_dot = alias.space.empty() && !type.name.space.empty();
        append_json_string(out_, (needs_dot ? "." : "") + reference_to(alias, type.name.space));
      });
    }
    out_ += '}';
  }

  void write_definition(const Type& type, std::string_view space) {
    member("name", type.name.simple);
    if (type.name.space != space) member("namespace", type.name.space);
    if (type.doc && !(normalizes() && type.doc->empty())) member("doc", *type.doc);
    if (type.kind == Kind::record) {
      key("fields");
      append_list(out_, "[]", type.fields, [&](const Field& field) { write_field(field, type.name.space); });
    } else if (type.kind == Kind::enumeration) {
      strings("symbols", type.symbols);
      if (type.default_symbol) member("default", *type.default_symbol);
    } else {
      key("size");
      out_ += std::to_string(type.size_bytes);
    }
  }

  void write_field(const Field& field, std::string_view space) {
    out_ += "{\"name\":";
    append_json_string(out_, field.name);
    key("type");
    write(*field.type, space);
    if (field.doc) member("doc", *field.doc);
    if (field.default_value && !normalizes()) write_default(*field.default_value);
    if (field.default_value && normalizes()) {
      if (const auto value = normalized_default(field)) write_default(*value);
    }
    if (!field.order.empty()) member("order", field.order);
    if (!field.aliases.empty()) strings("aliases", field.aliases);
    out_ += field.attributes;
    out_ += '}';
  }

  void write_default(const nlohmann::json& value) {
    key("default");
    append_json_value(out_, value);
  }

  void key(std::string_view name) { out_.append(",\"").append(name).append("\":"); }

  void member(std::string_view name, std::string_view text) {
    key(name);
    append_json_string(out_, text);
  }

  template <typename Texts>
  void strings(std::string_view name, const Texts& texts) {
    key(name);
    append_list(out_, "[]", texts, [this](const std::string& text) { append_json_string(out_, text); });
  }

  const WrittenForm form_;
  WalkBudget budget_;
  std::string out_;
  std::set<const Type*> defined_;
};

}  // namespace

std::string canonical_form_of(const Type& root) {
  return *CanonicalWriter(WrittenForm::canonical).write_root(root);
}

Result<std::string> resolved_form_of(const Type& root) {
  return CanonicalWriter(WrittenForm::resolved).write_root(root);
}

Result<std::string> comparable_form_of(const Type& root) {
  return CanonicalWriter(WrittenForm::comparable).write_root(root);
}

Result<std::string> normalized_form_of(const Type& root) {
  return CanonicalWriter(WrittenForm::normalized).write_root(root);
}

std::string canonical_attributes(const nlohmann::json& declaration,
                                 std::span<const std::string_view> reserved) {
  std::string out;
  for (const auto& [name, value] : declaration.get_ref<const nlohmann::json::object_t&>()) {
    if (std::ranges::find(reserved, std::string_view(name)) != reserved.end()) continue;
    out += ',';
    append_json_string(out, name);
    out += ':';
    append_json_value(out, value);
  }
  return out;
}

}  // namespace bellwether::schema::avro

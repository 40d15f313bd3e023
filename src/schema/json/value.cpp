#include "schema/json/value.hpp"

#include <algorithm>

#include "base/assert.hpp"
#include "base/hex.hpp"
#include "base/printable.hpp"

namespace bellwether::schema::json {
namespace {

// The canonical form does not use json_escaped(), which is free to change its spelling.
void append_canonical_string(std::string& out, std::string_view text) {
  out += '"';
  for (const char c : text) {
    if (static_cast<unsigned char>(c) < 0x20) {
      out += "\\u" + hex_of(static_cast<unsigned char>(c), 4);
      continue;
    }
    if (c == '"' || c == '\\') out += '\\';
    out += c;
  }
  out += '"';
}

void append_canonical(std::string& out, const Value& value) {
  if (value.kind == Value::Kind::string) return append_canonical_string(out, value.text);
  const bool is_object = value.kind == Value::Kind::object;
  if (!is_object && value.kind != Value::Kind::array) {
    out += value.text;
    return;
  }
  out += is_object ? '{' : '[';
  for (const Value& child : value.children) {
    if (&child != value.children.data()) out += ',';
    if (is_object) {
      append_canonical_string(out, child.name);
      out += ':';
    }
    append_canonical(out, child);
  }
  out += is_object ? '}' : ']';
}

std::string pointer_token_of(const Value& value) {
  if (value.parent->kind == Value::Kind::array) return std::to_string(&value - value.parent->children.data());
  std::string token;
  for (const char c : excerpt(value.name)) token += c == '~' ? "~0" : c == '/' ? "~1" : std::string(1, c);
  return token;
}

}  // namespace

const Value* Value::find(std::string_view key) const {
  if (kind != Kind::object) return nullptr;
  const auto found = std::partition_point(children.begin(), children.end(),
                                          [&](const Value& child) { return child.name < key; });
  return found != children.end() && found->name == key ? &*found : nullptr;
}

Decimal Value::number() const {
  std::optional<Decimal> parsed = Decimal::parse(text);
  BELLWETHER_ASSERT(kind == Kind::number && parsed);
  return std::move(*parsed);
}

std::strong_ordering compare(const Value& left, const Value& right) {
  if (left.kind != right.kind) return left.kind <=> right.kind;
  if (left.children.size() != right.children.size()) return left.children.size() <=> right.children.size();
  for (std::size_t i = 0; i < left.children.size(); ++i) {
    if (const int order = left.children[i].name.compare(right.children[i].name)) return order <=> 0;
    if (const auto order = compare(left.children[i], right.children[i]); std::is_neq(order)) return order;
  }
  return left.text.compare(right.text) <=> 0;
}

std::string canonical_text(const Value& value) {
  std::string text;
  append_canonical(text, value);
  return text;
}

std::string place_of(const Value& value) {
  // The end of a long pointer says more than its beginning.
  constexpr std::size_t pointer_bytes_max = 300;
  std::string pointer;
  const Value* at = &value;
  for (; at->parent && pointer.size() < pointer_bytes_max; at = at->parent)
    pointer.insert(0, "/" + pointer_token_of(*at));
  if (at->parent) pointer.insert(0, "/...");
  while (at->parent) at = at->parent;
  return excerpt(at->name) + "#" + pointer;
}

std::string excerpt(std::string_view text) {
  constexpr std::size_t excerpt_bytes_max = 120;
  return printable(text.substr(0, excerpt_bytes_max)) + (text.size() > excerpt_bytes_max ? "..." : "");
}

std::unexpected<Error> invalid_at(const Value& value, const std::string& cause) {
  return failure(std::errc::invalid_argument, place_of(value) + ": " + cause);
}

}  // namespace bellwether::schema::json

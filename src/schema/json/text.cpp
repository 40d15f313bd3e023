#include "schema/json/text.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>
#include <vector>

#include "base/ascii.hpp"
#include "base/json_bounds.hpp"
#include "base/printable.hpp"
#include "base/utf8.hpp"
#include "schema/limits.hpp"

namespace bellwether::schema::json {
namespace {

struct SyntaxError {
  // This many bytes of the text precede the error.
  std::size_t offset = 0;
  std::string cause;
};

// Receives the events of the library's parser, and keeps only its error.
class SyntaxChecker : public nlohmann::json_sax<nlohmann::json> {
 public:
  std::optional<SyntaxError> run(std::string_view text) {
    // The library takes a zero byte for the end of the text, and would ignore what follows it.
    const std::size_t zero = text.find('\0');
    nlohmann::json::sax_parse(text.substr(0, zero), this);
    if (zero != text.npos && (!error_ || error_->offset >= zero))
      return SyntaxError{zero, "not JSON: there is a zero byte at offset " + std::to_string(zero)};
    return error_;
  }

  bool null() override { return true; }
  bool boolean(bool) override { return true; }
  bool number_integer(std::int64_t) override { return true; }
  bool number_unsigned(std::uint64_t) override { return true; }
  bool number_float(double, const std::string&) override { return true; }
  bool string(std::string&) override { return true; }
  bool binary(binary_t&) override { return true; }
  bool start_object(std::size_t) override { return true; }
  bool key(std::string&) override { return true; }
  bool end_object() override { return true; }
  bool start_array(std::size_t) override { return true; }
  bool end_array() override { return true; }

  bool parse_error(std::size_t bytes_read, const std::string&,
                   const nlohmann::json::exception& error) override {
    // The library's message begins with the name of the exception, and may quote any amount of the input.
    std::string_view cause = error.what();
    cause.remove_prefix(cause.find("] ") + 2);
    constexpr std::size_t cause_bytes_max = 200;
    cause = cause.substr(0, std::min(cause.find("; last read"), cause_bytes_max));
    error_ = SyntaxError{std::max<std::size_t>(bytes_read, 1) - 1, "not JSON: " + printable(cause)};
    return false;
  }

 protected:
  bool refuse(std::string cause) {
    error_ = SyntaxError{0, std::move(cause)};
    return false;
  }

 private:
  std::optional<SyntaxError> error_;
};

// Builds a Value. The library's own tree would round the numbers.
class ValueBuilder final : public SyntaxChecker {
 public:
  Value take_root() { return std::move(open_.front().children.front()); }

  bool null() override { return add(Value::Kind::null, "null"); }
  bool boolean(bool value) override { return add(Value::Kind::boolean, value ? "true" : "false"); }
  bool number_integer(std::int64_t value) override { return add(Value::Kind::number, std::to_string(value)); }
  bool number_unsigned(std::uint64_t value) override {
    return add(Value::Kind::number, std::to_string(value));
  }
  bool number_float(double, const std::string& text) override {
    if (const auto number = Decimal::parse(text)) return add(Value::Kind::number, number->text());
    return refuse("the number " + excerpt(text) + " has more than " + std::to_string(Decimal::digits_max) +
                  " digits or too large an exponent; round it");
  }
  bool string(std::string& text) override { return add(Value::Kind::string, text); }
  bool key(std::string& text) override {
    key_ = text;
    return true;
  }
  bool start_object(std::size_t) override { return open(Value::Kind::object); }
  bool start_array(std::size_t) override { return open(Value::Kind::array); }
  bool end_array() override { return close(); }
  bool end_object() override {
    // A repeated name keeps its last member in the text, because these two steps move that member first.
    std::vector<Value>& members = open_.back().children;
    std::reverse(members.begin(), members.end());
    std::stable_sort(members.begin(), members.end(),
                     [](const Value& left, const Value& right) { return left.name < right.name; });
    const auto has_same_name = [](const Value& left, const Value& right) { return left.name == right.name; };
    members.erase(std::unique(members.begin(), members.end(), has_same_name), members.end());
    return close();
  }

 private:
  bool add(Value::Kind kind, std::string text) {
    open_.back().children.push_back({.kind = kind, .name = std::exchange(key_, {}), .text = std::move(text)});
    return true;
  }
  bool open(Value::Kind kind) {
    open_.push_back({.kind = kind, .name = std::exchange(key_, {})});
    return true;
  }
  bool close() {
    Value value = std::move(open_.back());
    open_.pop_back();
    // The spare pages of a long list are never touched, whereas shrinking it would double the peak.
    constexpr std::size_t short_list_max = 1000;
    if (value.children.size() <= short_list_max) value.children.shrink_to_fit();
    open_.back().children.push_back(std::move(value));
    return true;
  }

  // These are the containers that have not ended yet. The first one only holds the root.
  std::vector<Value> open_ = std::vector<Value>(1);
  std::string key_;
};

// Sets the parents and the sizes, once no value moves any more.
void link_children(Value& value) {
  constexpr std::size_t bytes_per_child = 16;
  std::size_t bytes = value.text.size();
  for (Value& child : value.children) {
    child.parent = &value;
    link_children(child);
    bytes += bytes_per_child + child.name.size() + child.bytes;
  }
  value.bytes = static_cast<std::uint32_t>(bytes);
}

std::string too_deep(std::size_t depth_max) {
  return "the JSON is nested deeper than " + std::to_string(depth_max) + " levels";
}

struct Minified {
  std::string text;
  std::size_t bytes_read = 0;
  // This names the limit at which the pass has stopped.
  std::optional<std::string> excess;
};

// The text need not be JSON.
Minified minify_within_limits(std::string_view text) {
  Minified out;
  std::size_t& at = out.bytes_read;
  at = text.size() - without_utf8_mark(text).size();
  for (std::size_t depth = 0; at < text.size() && !out.excess;) {
    const char c = text[at];
    if (c == ' ' || c == '\t' || c == '\n' || c == '\r') {
      // In invalid text, the part before the error must not show `1 23` as 123.
      const bool is_after_word = !out.text.empty() && ascii::is_alphanumeric(out.text.back());
      if (++at < text.size() && is_after_word && ascii::is_alphanumeric(text[at])) out.text += ' ';
      continue;
    }
    if ((c == ']' || c == '}') && depth > 0) --depth;
    if ((c == '[' || c == '{') && ++depth > limits::walk_depth_max) {
      out.excess = too_deep(limits::walk_depth_max);
      break;
    }
    std::size_t size = c == '"' ? std::min(end_of_json_string(text, at), text.size() - 1) + 1 - at : 1;
    if (out.text.size() + size > limits::output_bytes_max) {
      size = limits::output_bytes_max - std::min(out.text.size(), limits::output_bytes_max);
      out.excess = "the JSON has more than " + std::to_string(limits::output_bytes_max) + " bytes";
    }
    out.text += text.substr(at, size);
    at += size;
  }
  return out;
}

// An error or a limit may cut the text in the middle of a character.
std::string whole_characters_of(std::string text) {
  std::size_t size = 0;
  while (size < text.size()) {
    const std::size_t length = utf8_length(std::string_view(text).substr(size));
    if (length == 0) break;
    size += length;
  }
  text.resize(size);
  return text;
}

}  // namespace

Result<Document> read_document(std::string_view text, std::string_view name) {
  const std::string prefix = name.empty() ? "" : excerpt(name) + ": ";
  if (excess_of(text, {.depth_max = limits::json_depth_max}) != JsonExcess::none)
    return failure(std::errc::invalid_argument, prefix + too_deep(limits::json_depth_max));
  ValueBuilder builder;
  if (const auto error = builder.run(text))
    return failure(std::errc::invalid_argument, prefix + error->cause);
  auto root = std::make_unique<Value>(builder.take_root());
  root->name = name;
  link_children(*root);
  return Document(std::move(root));
}

std::string minified(std::string_view text) {
  static_assert(limits::text_bytes_max <= limits::output_bytes_max &&
                limits::json_depth_max <= limits::walk_depth_max);
  return minify_within_limits(text).text;
}

Decoded decode_message(std::string_view payload) {
  // Each value takes a byte of the output, and its comma another, so the limit of the output also bounds the
  // steps.
  Minified result = minify_within_limits(payload);
  auto error = SyntaxChecker().run(payload.substr(0, result.bytes_read));
  if (error && (!result.excess || error->offset < result.bytes_read))
    return {whole_characters_of(minified(payload.substr(0, error->offset))), std::move(error->cause)};
  if (result.excess) return {whole_characters_of(std::move(result.text)), std::move(result.excess)};
  return {std::move(result.text), std::nullopt};
}

}  // namespace bellwether::schema::json

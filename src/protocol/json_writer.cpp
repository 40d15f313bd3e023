#include "protocol/json_writer.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <nlohmann/json.hpp>
#include <utility>

#include "base/assert.hpp"
#include "base/json_text.hpp"

namespace bellwether {
namespace {

constexpr std::size_t usual_line_bytes = 120;  // an answer or an Accept fits: one allocation a line
constexpr std::size_t name_bytes_max = 40;     // of a number's, in our own packets
constexpr std::size_t digits_max = 20;         // of 2^64 - 1

}  // namespace

JsonWriter::JsonWriter(std::string front) : out_(std::move(front)), start_(out_.size()) {
  if (out_.empty()) out_.reserve(usual_line_bytes);
}

// Put together first: to append it in one costs half as much as piece by piece, and answers consist of numbers.
JsonWriter& JsonWriter::number(std::string_view field, std::uint64_t value) {
  BELLWETHER_ASSERT(field.size() <= name_bytes_max);
  std::array<char, name_bytes_max + digits_max + 4> piece;
  char* end = piece.data();
  if (needs_comma()) *end++ = ',';
  *end++ = '"';
  end = std::copy(field.begin(), field.end(), end);
  *end++ = '"';
  *end++ = ':';
  end = std::to_chars(end, piece.data() + piece.size(), value).ptr;
  out_.append(piece.data(), end);
  return *this;
}

JsonWriter& JsonWriter::flag(std::string_view field, bool value) {
  return raw(field, value ? "true" : "false");
}

JsonWriter& JsonWriter::text(std::string_view field, std::string_view value) {
  name(field);
  append_text(value);
  return *this;
}

JsonWriter& JsonWriter::word(std::string_view field, std::string_view value) {
  name(field);
  out_ += '"';
  out_ += value;
  out_ += '"';
  return *this;
}

JsonWriter& JsonWriter::raw(std::string_view field, std::string_view json) {
  name(field);
  out_ += json;
  return *this;
}

JsonWriter& JsonWriter::open_object(std::string_view field) { return raw(field, "{"); }

JsonWriter& JsonWriter::open_list(std::string_view field) { return raw(field, "["); }

JsonWriter& JsonWriter::open_object() {
  separate();
  out_ += '{';
  return *this;
}

JsonWriter& JsonWriter::close_object() {
  out_ += '}';
  return *this;
}

JsonWriter& JsonWriter::close_list() {
  out_ += ']';
  return *this;
}

JsonWriter& JsonWriter::item(std::uint64_t value) {
  separate();
  append_number(value);
  return *this;
}

JsonWriter& JsonWriter::item(std::string_view value) {
  separate();
  append_text(value);
  return *this;
}

std::string JsonWriter::take_line() {
  out_ += '\n';
  start_ = 0;
  return std::exchange(out_, {});
}

// What has just been opened needs none; every value ends in another character than these two.
bool JsonWriter::needs_comma() const {
  return out_.size() > start_ && out_.back() != '{' && out_.back() != '[';
}

void JsonWriter::separate() {
  if (needs_comma()) out_ += ',';
}

void JsonWriter::name(std::string_view field) {
  separate();
  out_ += '"';
  out_ += field;
  out_ += '"';
  out_ += ':';
}

void JsonWriter::append_number(std::uint64_t value) {
  std::array<char, digits_max> digits;
  const auto end = std::to_chars(digits.data(), digits.data() + digits.size(), value).ptr;
  out_.append(digits.data(), end);
}

void JsonWriter::append_text(std::string_view value) {
  if (append_json_text(out_, value)) return;
  out_ += nlohmann::json(value).dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

}  // namespace bellwether

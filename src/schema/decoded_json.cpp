#include "schema/decoded_json.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <chrono>
#include <cmath>
#include <utility>
#include <vector>

#include "base/base64.hpp"
#include "base/hex.hpp"
#include "base/utf8.hpp"
#include "schema/limits.hpp"

namespace bellwether::schema {
namespace {

constexpr std::int64_t seconds_per_day = 86'400;
constexpr std::uint32_t billion = 1'000'000'000;

std::string zero_padded(std::int64_t number, std::size_t width) {
  const std::string digits = std::to_string(number);
  return std::string(width - std::min(width, digits.size()), '0') + digits;
}

template <typename Float>
std::string shortest_json(Float value) {
  if (std::isnan(value)) return "\"NaN\"";
  if (std::isinf(value)) return value > 0 ? "\"Infinity\"" : "\"-Infinity\"";
  std::array<char, 32> text{};
  return {text.data(), std::to_chars(text.data(), text.data() + text.size(), value).ptr};
}

// Appends the first character of the text, and returns its length in the text.
std::size_t append_escaped_character(std::string& json, std::string_view text) {
  constexpr std::string_view with_short_escape = "\"\\\n\r\t";
  const std::size_t length = utf8_length(text);
  if (length == 0) {
    json += replacement_character;
    return 1;
  }
  const auto last = static_cast<std::uint8_t>(text[length - 1]);
  const bool is_control = length == 1 ? last < 0x20 || last == 0x7F : text[0] == '\xC2' && last < 0xA0;
  if (const std::size_t at = with_short_escape.find(text[0]); at != std::string_view::npos) {
    json += '\\';
    json += "\"\\nrt"[at];
  } else if (is_control) {
    json += "\\u";
    json += hex_of(last, 4);
  } else {
    json += text.substr(0, length);
  }
  return length;
}

// Returns the absolute value of a two's-complement number in base 10^9, with the lowest digit first.
std::vector<std::uint32_t> magnitude_of(std::string_view bytes, bool is_negative) {
  std::vector<std::uint32_t> digits = {0};
  const auto multiply_and_add = [&digits](std::uint64_t factor, std::uint64_t carry) {
    for (std::uint32_t& digit : digits) {
      carry += digit * factor;
      digit = static_cast<std::uint32_t>(carry % billion);
      carry /= billion;
    }
    if (carry > 0) digits.push_back(static_cast<std::uint32_t>(carry));
  };
  // Three bytes at a time keep the carry below 10^9.
  for (std::size_t at = 0; at < bytes.size(); at += 3) {
    const std::string_view chunk = bytes.substr(at, 3);
    std::uint64_t value = 0;
    for (const char byte : chunk) value = value << 8 | static_cast<std::uint8_t>(is_negative ? ~byte : byte);
    multiply_and_add(std::uint64_t{1} << (8 * chunk.size()), value);
  }
  if (is_negative) multiply_and_add(1, 1);
  return digits;
}

std::string scaled(std::string digits, std::int32_t scale) {
  // An exponent stands for a long run of zeros.
  constexpr std::size_t zeros_max = 64;
  const auto places = static_cast<std::size_t>(scale);
  if (scale < 0 || places > digits.size() + zeros_max) {
    return digits + "e" + std::to_string(-std::int64_t{scale});
  }
  if (places >= digits.size()) digits.insert(0, places + 1 - digits.size(), '0');
  if (places > 0) digits.insert(digits.size() - places, 1, '.');
  return digits;
}

std::optional<std::string> date_text(std::int64_t days) {
  constexpr std::int64_t first_day_of_year_0 = -719'528;
  constexpr std::int64_t last_day_of_year_9999 = 2'932'896;
  if (days < first_day_of_year_0 || days > last_day_of_year_9999) return std::nullopt;
  const std::chrono::year_month_day date{std::chrono::sys_days{std::chrono::days{days}}};
  return zero_padded(static_cast<int>(date.year()), 4) + "-" +
         zero_padded(static_cast<unsigned>(date.month()), 2) + "-" +
         zero_padded(static_cast<unsigned>(date.day()), 2);
}

std::optional<std::string> time_text(std::int64_t seconds, std::int64_t nanoseconds) {
  if (seconds < 0 || seconds >= seconds_per_day || nanoseconds < 0 || nanoseconds >= billion) {
    return std::nullopt;
  }
  std::string fraction = zero_padded(nanoseconds, 9);
  while (fraction.ends_with("000")) fraction.resize(fraction.size() - 3);
  return zero_padded(seconds / 3600, 2) + ":" + zero_padded(seconds / 60 % 60, 2) + ":" +
         zero_padded(seconds % 60, 2) + (fraction.empty() ? "" : ".") + fraction;
}

}  // namespace

void DecodedJson::key(std::string_view name) {
  string(name);
  if (reserve(1)) text_ += ':';
  needs_comma_ = false;
}

void DecodedJson::number(float value) { token(shortest_json(value)); }
void DecodedJson::number(double value) { token(shortest_json(value)); }

void DecodedJson::string(std::string_view text) {
  if (!reserve(text.size())) return;
  std::string json = "\"";
  while (!text.empty()) {
    const auto is_plain = [](char c) { return c >= ' ' && c <= '~' && c != '"' && c != '\\'; };
    const auto plain = static_cast<std::size_t>(std::ranges::find_if_not(text, is_plain) - text.begin());
    json += text.substr(0, plain);
    text.remove_prefix(plain);
    if (!text.empty()) text.remove_prefix(append_escaped_character(json, text));
  }
  json += '"';
  token(json);
}

void DecodedJson::bytes(std::string_view bytes) {
  if (reserve(bytes.size())) token('"' + to_base64(bytes) + '"');
}

bool DecodedJson::decimal(std::string_view unscaled, std::int32_t scale) {
  if (is_full_) return true;
  const bool is_negative = !unscaled.empty() && static_cast<std::uint8_t>(unscaled.front()) >= 0x80;
  unscaled.remove_prefix(std::min(unscaled.find_first_not_of(is_negative ? '\xFF' : '\0'), unscaled.size()));
  if (unscaled.size() > decimal_bytes_max) return false;
  const std::vector<std::uint32_t> magnitude = magnitude_of(unscaled, is_negative);
  std::string digits = std::to_string(magnitude.back());
  for (std::size_t at = magnitude.size() - 1; at-- > 0;) digits += zero_padded(magnitude[at], 9);
  std::string json = is_negative ? "-" : "";
  json += scaled(std::move(digits), scale);
  token(json);
  return true;
}

bool DecodedJson::timestamp(std::int64_t seconds, std::int64_t nanoseconds, Zone zone) {
  const std::int64_t remainder = seconds % seconds_per_day;
  const auto day = date_text(seconds / seconds_per_day - (remainder < 0 ? 1 : 0));
  const auto time = time_text(remainder < 0 ? remainder + seconds_per_day : remainder, nanoseconds);
  if (day && time) string(*day + "T" + *time + (zone == Zone::utc ? "Z" : ""));
  return day && time;
}

bool DecodedJson::date(std::int64_t days) {
  const auto text = date_text(days);
  if (text) string(*text);
  return text.has_value();
}

bool DecodedJson::time_of_day(std::int64_t seconds, std::int64_t nanoseconds) {
  const auto text = time_text(seconds, nanoseconds);
  if (text) string(*text);
  return text.has_value();
}

Decoded DecodedJson::finish(std::optional<std::string> error) {
  if (is_full_)
    error = "the value has more than " + std::to_string(limits::output_bytes_max) + " bytes as JSON";
  return {.json = std::move(text_), .error = std::move(error)};
}

void DecodedJson::open(char bracket) {
  token({&bracket, 1});
  needs_comma_ = false;
}

void DecodedJson::close(char bracket) {
  needs_comma_ = false;
  token({&bracket, 1});
}

void DecodedJson::token(std::string_view json) {
  if (!reserve(json.size() + (needs_comma_ ? 1 : 0))) return;
  if (needs_comma_) text_ += ',';
  text_ += json;
  needs_comma_ = true;
}

bool DecodedJson::reserve(std::size_t bytes) {
  is_full_ = is_full_ || bytes > limits::output_bytes_max - text_.size();
  return !is_full_;
}

}  // namespace bellwether::schema

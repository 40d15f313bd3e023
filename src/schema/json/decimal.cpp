#include "schema/json/decimal.hpp"

#include <algorithm>
#include <cstdlib>

#include "base/ascii.hpp"
#include "base/parse_integer.hpp"

namespace bellwether::schema::json {
namespace {

constexpr std::int64_t machine_digits_max = 18;

std::string zeros(std::int64_t count) { return std::string(static_cast<std::size_t>(count), '0'); }

}  // namespace

std::optional<Decimal> Decimal::parse(std::string_view text) {
  Decimal number;
  const std::size_t mark = std::min(text.find_first_of("eE"), text.size());
  bool is_after_point = false;
  for (const char c : text.substr(0, mark)) {
    if (c == '.') is_after_point = true;
    if (!ascii::is_digit(c)) continue;
    if (is_after_point) --number.exponent_;
    if (c != '0' || !number.digits_.empty()) number.digits_ += c;
  }
  if (number.digits_.empty()) return Decimal();
  for (; number.digits_.back() == '0'; ++number.exponent_) number.digits_.pop_back();
  if (mark < text.size()) {
    const auto exponent = parse_integer<std::int32_t>(ascii::trim(text.substr(mark + 1), "+"));
    if (!exponent) return std::nullopt;
    number.exponent_ += *exponent;
  }
  if (number.digits_.size() > digits_max || std::abs(number.point()) > exponent_max) return std::nullopt;
  number.is_negative_ = text.front() == '-';
  return number;
}

std::string Decimal::text() const {
  if (digits_.empty()) return "0";
  constexpr std::int64_t plain_point_min = -5;
  constexpr std::int64_t plain_point_max = 21;
  std::string text = digits_;
  if (point() < plain_point_min || point() > plain_point_max) {
    if (text.size() > 1) text.insert(1, ".");
    text += "e" + std::to_string(point() - 1);
  } else if (is_integer()) {
    text += zeros(exponent_);
  } else if (point() > 0) {
    text.insert(static_cast<std::size_t>(point()), ".");
  } else {
    text.insert(0, "0." + zeros(-point()));
  }
  return is_negative_ ? "-" + text : text;
}

Decimal Decimal::negated() const {
  Decimal result = *this;
  result.is_negative_ = sign() > 0;
  return result;
}

std::optional<std::int64_t> Decimal::floor() const {
  if (point() > machine_digits_max) return std::nullopt;
  std::int64_t whole = 0;
  for (std::size_t i = 0; static_cast<std::int64_t>(i) < point(); ++i)
    whole = whole * 10 + (i < digits_.size() ? digits_[i] - '0' : 0);
  if (!is_negative_) return whole;
  return is_integer() ? -whole : -whole - 1;
}

bool Decimal::is_multiple_of(const Decimal& divisor) const {
  if (digits_.empty() || *this == divisor) return true;
  // The digits do not end in a zero, so they are no multiple of ten.
  if (exponent_ < divisor.exponent_) return false;
  if (static_cast<std::int64_t>(divisor.digits_.size()) > machine_digits_max) return false;
  const auto modulus = leading_integer<std::uint64_t>(divisor.digits_);
  if (modulus == 0) return false;
  // The modulus has fewer than 64 factors of two or five, so further zeros change nothing.
  const std::int64_t shift = std::min<std::int64_t>(exponent_ - divisor.exponent_, 64);
  std::uint64_t remainder = 0;
  for (const char c : digits_ + zeros(shift))
    remainder = (remainder * 10 + static_cast<std::uint64_t>(c - '0')) % modulus;
  return remainder == 0;
}

std::strong_ordering Decimal::operator<=>(const Decimal& other) const {
  if (sign() != other.sign()) return sign() <=> other.sign();
  const std::strong_ordering magnitude =
      point() != other.point() ? point() <=> other.point() : digits_.compare(other.digits_) <=> 0;
  return is_negative_ ? 0 <=> magnitude : magnitude;
}

}  // namespace bellwether::schema::json
